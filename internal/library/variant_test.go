package library

import (
	"testing"

	"go.yaml.in/yaml/v3"
)

func TestVariantsAreInheritedAndExpectedOnlyInThePinnedVersion(t *testing.T) {
	const manifest = `
version: 3.0.0
expected: []
variants:
  - {name: no-expiry, args: [x], expected: [{property: liveness, cause: never freed, calls: [release]}]}
older:
  - {below: 2.0.0, variants: []}
`
	const stuck = "liveness: never freed (release)"
	var e entry
	must(t, yaml.Unmarshal([]byte(manifest), &e))
	for _, c := range []struct {
		version, variant string
		variants         int
		known            bool
	}{{"2.0.0", "no-expiry", 1, false}, {"1.0.0", "no-expiry", 0, false}, {"3.0.0", "no-expiry", 1, true}, {"3.0.0", "", 1, false}} {
		l := e.at(c.version)
		if _, known := l.WithVariant(c.variant).Known(stuck); known != c.known || len(l.Variants) != c.variants {
			t.Errorf("%+v: known is %v, with %d variants", c, known, len(l.Variants))
		}
	}
}
