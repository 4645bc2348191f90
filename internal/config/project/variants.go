package project

import (
	"errors"
	"fmt"
	"slices"

	"github.com/lockcheck/lockcheck/internal/config/settings"
	"github.com/lockcheck/lockcheck/internal/library"
	"github.com/lockcheck/lockcheck/internal/sys/shell"
)

func (l *Lock) variantsField() settings.Field {
	return settings.Field{
		Name: settings.VariantsField,
		Doc:  "other options of your lock, such as a retry policy. The suite ci tests each after the usual options. This list replaces that of a library, and [] means none",
		Value: settings.Sections{
			Fields: variantFields(new(library.Variant)), Required: []string{"name", "args"},
			Example: "{name: no-expiry, args: [no-expiry]}", Read: l.readVariant,
		},
	}
}

func variantFields(v *library.Variant) []settings.Field {
	return []settings.Field{
		{Name: "name", Doc: "name of the variant in findings, in baselines and for --variant", Value: &v.Name},
		{Name: "args", Doc: "arguments to append to the client's command", Value: settings.List{To: &v.Args, Split: splitArgs}, Command: true},
		{Name: "summary", Doc: "what the variant changes, in a few words", Value: &v.Summary},
	}
}

func splitArgs(line string) ([]string, error) {
	words, ok := shell.Split(line)
	if !ok {
		return nil, errors.New("no shell reads the arguments: write words with closed quotes, or a list")
	}
	return words, nil
}

func (l *Lock) readVariant(entry settings.Mapping, place string) error {
	var v library.Variant
	if _, err := entry.Set(variantFields(&v), nil); err != nil {
		return err
	}
	if err := v.Check(l.variants); err != nil {
		return fmt.Errorf("%s: %w", place, err)
	}
	l.variants = append(l.variants, v)
	return nil
}

// Variants returns the variants that the file lists, and whether it has such a list. Their arguments
// are for the working folder, like those of [Lock.Client]. Call it after [Lock.Build].
func (l *Lock) Variants() (all []library.Variant, listed bool) {
	for _, v := range l.variants {
		v.Args = slices.Clone(v.Args)
		l.findFiles(v.Args)
		all = append(all, v)
	}
	return all, l.file.Has(settings.VariantsField)
}
