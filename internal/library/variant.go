package library

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
)

// UsualOptions stands for a lock without a variant wherever the name of a variant is expected.
const UsualOptions = "usual"

// Variant is a lock with other options than its usual ones, such as another retry policy.
type Variant struct {
	Name    string   `yaml:"name"`
	Summary string   `yaml:"summary"`
	Args    []string `yaml:"args"` // they are appended to the client's command
	// Expected has the findings of the variant beyond those of the usual options. See Lock.Expected.
	Expected []Finding `yaml:"expected"`
}

var variantName = regexp.MustCompile(`^[a-z0-9][a-z0-9._-]{0,39}$`)

// CheckVariantName returns an error if a name is not safe in commands and in the names of folders.
func CheckVariantName(name string) error {
	if !variantName.MatchString(name) {
		return fmt.Errorf("%q is no name for a variant: use up to 40 small letters, digits and hyphens, as in no-expiry", name)
	}
	return nil
}

// Check returns an error if the variant cannot follow the earlier ones of its list.
func (v Variant) Check(earlier []Variant) error {
	switch {
	case v.Name == "":
		return errors.New("a variant needs a name, as in {name: no-expiry, args: [no-expiry]}")
	case v.Name == UsualOptions:
		return fmt.Errorf("the name %s stands for the lock without a variant, which is always tested: choose another", UsualOptions)
	case slices.ContainsFunc(earlier, func(e Variant) bool { return e.Name == v.Name }):
		return fmt.Errorf("two variants are called %s: rename one", v.Name)
	case len(v.Args) == 0:
		return fmt.Errorf("the variant %s needs args: the arguments that make the client choose its options", v.Name)
	}
	return CheckVariantName(v.Name)
}

// WithVariant returns the lock with the expected findings of a variant added to its own. Any other name changes nothing.
func (l Lock) WithVariant(name string) Lock {
	for _, v := range l.Variants {
		if v.Name == name && len(v.Expected) > 0 {
			l.Expected = slices.Concat(v.Expected, l.Expected)
		}
	}
	return l
}

// withoutExpected returns a copy of variants without their findings.
func withoutExpected(variants []Variant) []Variant {
	variants = slices.Clone(variants)
	for i := range variants {
		variants[i].Expected = nil
	}
	return variants
}
