package project

import (
	"reflect"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/lockcheck/lockcheck/internal/config/starter"
	"github.com/lockcheck/lockcheck/internal/library"
)

func TestMistakesInVariantsNameTheirLine(t *testing.T) {
	t.Chdir(t.TempDir())
	const begin = "backend: redis\nclient: x\nvariants:"
	const first = begin + "\n- {name: a, args: a}\n"
	for text, want := range map[string]string{
		begin:                                  ":3: variants: expected a list",
		begin + " fair":                        ":3: variants: expected a list",
		first + "- fair":                       ":5: variants: expected an entry with fields",
		first + "- {args: b}":                  ":5: variants: a variant needs a name",
		first + "- {name: b}":                  ":5: variants: the variant b needs args",
		first + "- {name: a, args: b}":         ":5: variants: two variants are called a",
		first + "- {name: usual, args: b}":     ":5: variants: the name usual stands for",
		first + "- {name: ../b, args: b}":      `:5: variants: "../b" is no name`,
		first + "- name: b\n  args: []":        ":6: args: the list is empty",
		first + "- name: b\n  args: c | d":     ":6: args: no shell reads the arguments",
		first + "- name: b\n  arg: c":          `:6: unknown field "arg": did you mean "args"?`,
		first + "- {name: b, name: c}":         `:5: variants: `,
		"backend: redis\nvariants: [{a: b}]\n": ":2: variants: it needs the field client",
	} {
		put(t, "lockcheck.yaml", text)
		if _, err := Here(); err == nil || !strings.HasPrefix(err.Error(), "lockcheck.yaml"+want) {
			t.Errorf("%q: %v, want %q", text, err, want)
		}
	}
}

func TestAnEmptyListOfVariantsDiffersFromNone(t *testing.T) {
	t.Chdir(t.TempDir())
	put(t, "sub/fair.conf", "")
	for text, want := range map[string]struct {
		all    []library.Variant
		listed bool
	}{
		"":             {},
		"variants: []": {listed: true},
		"variants: [{name: fair, args: --config fair.conf}]": {[]library.Variant{{Name: "fair", Args: []string{"--config", "sub/fair.conf"}}}, true},
	} {
		put(t, "sub/lockcheck.yaml", "library: redis-py\n"+text)
		f, err := Read("sub")
		if err != nil {
			t.Fatal(err)
		}
		if all, listed := f.Lock.Variants(); !reflect.DeepEqual(all, want.all) || listed != want.listed {
			t.Errorf("%q: %+v, %v", text, all, listed)
		}
	}
}

func TestACopyOfAnAdapterKeepsItsVariants(t *testing.T) {
	l, err := library.Find("redis-py")
	if err != nil {
		t.Fatal(err)
	}
	l.Variants = []library.Variant{{Name: "1", Summary: `retries: "3" # times`, Args: []string{"-n", "3", "a, b"}}}
	s, err := starter.CopyOf(l)
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	if _, err := s.Write(dir); err != nil {
		t.Fatal(err)
	}
	f, err := Read(dir)
	if err != nil {
		t.Fatal(err)
	}
	if all, _ := f.Lock.Variants(); !reflect.DeepEqual(all, l.Variants) {
		t.Errorf("the copy has %+v", all)
	}
}

func TestTheSchemaDescribesVariants(t *testing.T) {
	schema, err := Schema().Resolve(nil)
	if err != nil {
		t.Fatal(err)
	}
	for text, valid := range map[string]bool{
		"variants: []": true, "variants: [{name: a, args: [b], summary: c}]": true,
		"variants: [a]": false, "variants: [{name: a}]": false, "variants: [{name: a, args: b, sumary: c}]": false,
	} {
		var fields map[string]any
		if err := yaml.Unmarshal([]byte(text), &fields); err != nil || (schema.Validate(fields) == nil) != valid {
			t.Errorf("%s: %v, %v", text, err, schema.Validate(fields))
		}
	}
}
