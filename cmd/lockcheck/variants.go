package main

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/lockcheck/lockcheck/internal/config/settings"
	"github.com/lockcheck/lockcheck/internal/library"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/internal/sys/registry"
)

const variantFlagName = "variant"

// variantFlag is the value of --variant, with the variants from which it chooses.
type variantFlag struct {
	text    string
	offered []library.Variant
	settled bool // offered is the list that counts, even if it is empty
}

func (f *variantFlag) add(c *cobra.Command, otherwise string) {
	c.Flags().Var(f, variantFlagName, "test only this variant of the lock: a `NAME` from lockcheck.yaml or from the library, or 'NAME=ARGS' with the arguments to append to the client's command. '"+
		library.UsualOptions+"' selects the lock without a variant (default: "+otherwise+")")
}

// String implements pflag.Value.
func (f *variantFlag) String() string { return f.text }

// Type implements pflag.Value.
func (*variantFlag) Type() string { return "string" }

// Set implements pflag.Value.
func (f *variantFlag) Set(text string) error {
	f.text = strings.TrimSpace(text)
	return nil
}

// offerVariants tells a command the variants of its lock. Only the first list counts, which is that of a
// lockcheck.yaml if it has one.
func offerVariants(c *cobra.Command, all []library.Variant) {
	flag := c.Flag(variantFlagName)
	if flag == nil {
		return
	}
	if f := flag.Value.(*variantFlag); !f.settled {
		f.offered = all
		f.settled = true
	}
}

// further returns the variants that generated stories test after the usual options.
func (f *variantFlag) further() []library.Variant {
	if f.text != "" {
		return nil
	}
	return f.offered
}

// chosen returns the variant that the flag names. It is zero for the usual options.
func (f *variantFlag) chosen() (library.Variant, error) {
	if f.text == "" || f.text == library.UsualOptions {
		return library.Variant{}, nil
	}
	if name, args, ok := strings.Cut(f.text, "="); ok {
		return variantWith(name, args)
	}
	if len(f.offered) == 0 {
		return library.Variant{}, usagef("--variant: this lock has no variants: list them under %s in %s, or write --variant 'NAME=ARGS'", settings.VariantsField, settings.FileName)
	}
	var names []string
	for _, v := range f.offered {
		names = append(names, v.Name)
	}
	if i := slices.Index(names, f.text); i >= 0 {
		return f.offered[i], nil
	}
	return library.Variant{}, usagef("--variant: %w", registry.OneOf("variant", f.text, append(names, library.UsualOptions)))
}

// variantWith returns the variant of --variant NAME=ARGS.
func variantWith(name, args string) (v library.Variant, err error) {
	v.Name = name
	if v.Args, err = splitCommand(args); err != nil {
		return v, usagef(`--variant: after "=", write the arguments as words, or as a JSON array of strings`)
	}
	if err := v.Check(nil); err != nil {
		return v, usagef("--variant: %w", err)
	}
	return v, nil
}

// useVariant gives all runs the variant of --variant, if there is one.
func (f *runFlags) useVariant() error {
	v, err := f.variant.chosen()
	switch {
	case err != nil:
		return err
	case v.Name == "":
		f.library.Variants = f.variant.further()
	case !f.ExternalClient():
		return usagef("--variant: a built-in lock has no variants: add --library or --client")
	default:
		f.library.Variants = []library.Variant{v}
		f.Spec = f.WithVariant(v)
	}
	return nil
}

// addVariants adds a subject for each further variant of each lock. With a budget, each gets a whole search, of which
// each shard plays its part. Without one, each gets a short search, and the shards take turns.
func (p *plan) addVariants(hasBudget bool) {
	if len(p.Subjects) == 0 {
		return
	}
	part := p.Subjects[0].Shard
	for i, v := range p.flags.variant.further() {
		if hasBudget || part.Takes(i) {
			p.variants = append(p.variants, v)
		}
	}
	var all []run.Spec
	for _, usual := range p.Subjects {
		all = append(all, usual)
		if !hasBudget {
			usual = usual.Shortened()
		}
		for _, v := range p.variants {
			all = append(all, usual.WithVariant(v))
		}
	}
	p.Subjects = all
}
