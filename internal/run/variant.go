package run

import (
	"slices"

	"github.com/lockcheck/lockcheck/internal/config/shard"
	"github.com/lockcheck/lockcheck/internal/library"
	"github.com/lockcheck/lockcheck/internal/sys/secret"
)

// WithVariant returns the spec for a variant of the lock. s must have the usual options.
func (s Spec) WithVariant(v library.Variant) Spec {
	s.Variant = v.Name
	s.VariantArgs = len(v.Args)
	s.Client = slices.Concat(s.Client, v.Args)
	return s
}

// SplitClient returns the client's command for the usual options, and the arguments that the variant adds.
func (s Spec) SplitClient() (usual, added []string) {
	at := len(s.Client) - min(max(s.VariantArgs, 0), len(s.Client)) // the number may come from a file
	return s.Client[:at:at], s.Client[at:]
}

// variantFlag returns the value of --variant, or "". The value includes the arguments of a variant that is not in
// the catalogue, so that the command works without lockcheck.yaml.
func (s Spec) variantFlag(known secret.Set) string {
	_, added := s.SplitClient()
	if len(added) == 0 {
		return s.Variant
	}
	isListed := func(v library.Variant) bool { return v.Name == s.Variant && slices.Equal(v.Args, added) }
	if l, err := library.Find(s.Library); err == nil && slices.ContainsFunc(l.Variants, isListed) {
		return s.Variant
	}
	hidden := known.HideArgs(s.Client) // an earlier argument may say that the next one is a secret
	return s.Variant + "=" + JoinCommand(hidden[len(hidden)-len(added):])
}

// Shortened returns the spec for a short search, which no shard divides.
func (s Spec) Shortened() Spec {
	s.Short = true
	s.Shard = shard.Part{}
	return s
}
