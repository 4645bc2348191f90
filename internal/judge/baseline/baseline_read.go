package baseline

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/backends/resource"
	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/config/document"
	"github.com/lockcheck/lockcheck/internal/library"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers"
	"github.com/lockcheck/lockcheck/internal/sys/registry"
)

// ReadBaseline reads a baseline file and rejects any other format.
func ReadBaseline(path string) (*Baseline, error) {
	file, err := document.ReadFile(path)
	if err != nil {
		return nil, fmt.Errorf("--baseline: %w", err)
	}
	k, err := parseBaseline(file)
	if err != nil {
		return nil, fmt.Errorf("--baseline %s: not a baseline written by --write-baseline: %w", document.Place(path, err), err)
	}
	return k, nil
}

func parseBaseline(file []byte) (*Baseline, error) {
	text, err := document.Text(file)
	if err != nil {
		return nil, err
	}
	var k Baseline
	if err := document.JSON(text, &k); err != nil {
		return nil, err
	}
	if k.Schema != BaselineSchema {
		return nil, fmt.Errorf("the schema is %q: this version reads %q", k.Schema, BaselineSchema)
	}
	locks, resources := slices.Concat(backends.Names(), servers.Names()), resource.Names()
	for i := range k.Violations {
		v := &k.Violations[i]
		v.Backend, v.Resource = spelt(v.Backend, locks), spelt(v.Resource, resources)
		if v.Harm != nil {
			slices.Sort(v.Harm.Requests)
		}
		if err := v.check(); err != nil {
			return nil, &document.Error{Line: lineOfViolation(text, i), Err: fmt.Errorf("violation %d: %w", i+1, err)}
		}
	}
	for i, s := range k.Covers {
		k.Covers[i].Backend = spelt(s.Backend, locks)
	}
	return &k, nil
}

func (v KnownViolation) check() error {
	switch {
	case v.Scenario == "" || v.Backend == "" || v.Resource == "":
		return errors.New("scenario, backend and resource are required")
	case strings.ContainsRune(v.Scenario, utf8.RuneError):
		return errors.New("the name of the scenario is not UTF-8: save the file as UTF-8")
	case !slices.Contains(checker.PropertyNames(), v.Property):
		return fmt.Errorf("unknown property %q: there are %s", v.Property, strings.Join(checker.PropertyNames(), ", "))
	case v.Call != "" && (v.Cause == "" || v.Harm != nil):
		return errors.New("a call needs a cause, and goes with no harm: copy the entry from a file that --write-baseline has written")
	case v.Variant == library.UsualOptions:
		return errors.New("an entry for the usual options has no variant: remove that field")
	case v.Variant != "" && v.Harm != nil:
		return errors.New("a variant belongs to a lock, and goes with no harm: remove one of them")
	case v.Variant != "":
		return library.CheckVariantName(v.Variant)
	case v.Harm == nil:
		return nil
	case len(v.Harm.Requests) == 0 || v.Harm.Cause == "":
		return errors.New("a harm needs its cause and its requests: to accept a whole kind, use --accept")
	}
	return registry.OneOf("harm", v.Harm.Kind, servicelog.HarmKinds())
}

// spelt returns the known name that a person means by one such as "Redis ". It keeps any other name,
// which may belong to another program.
func spelt(name string, known []string) string {
	plain := strings.Trim(strings.ToLower(norm.NFKC.String(name)), " \t.")
	if !slices.Contains(known, name) && slices.Contains(known, plain) {
		return plain
	}
	return name
}

// lineOfViolation returns the line in which a violation of a valid JSON text begins. If two have the
// same text, it is that of the first.
func lineOfViolation(text []byte, index int) int {
	var raw struct{ Violations []json.RawMessage }
	if json.Unmarshal(text, &raw) != nil || index >= len(raw.Violations) {
		return 0
	}
	return document.LineAt(text, bytes.Index(text, raw.Violations[index]))
}
