package baseline

import (
	"slices"
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/reports"
)

const stuck = "liveness: never freed (release)"

// totalOf returns the total of a search that has covered its plan, with the given violations.
func totalOf(variant string, c reports.Coverage, violations ...string) *reports.Run {
	c.Planned, c.Covered, c.Violations = 10, 10, violations
	return &reports.Run{Scenario: "stories", Backend: "zookeeper", Resource: "unfenced", Variant: variant, Status: reports.Pass, Coverage: &c}
}

func stuckIn(variant string) KnownViolation {
	v := stuckAt("release", "")
	v.Variant = variant
	return v
}

func TestAnEntryWithAVariantAcceptsNothingElse(t *testing.T) {
	for entry, accepted := range map[string][]string{"": {"", "no-expiry", "fair"}, "no-expiry": {"no-expiry"}} {
		k := &Baseline{Violations: []KnownViolation{stuckIn(entry)}}
		for _, variant := range []string{"", "no-expiry", "fair"} {
			known := k.For(variant).Known("stories", "zookeeper", "unfenced")
			if slices.Contains(known, stuck) != slices.Contains(accepted, variant) {
				t.Errorf("the entry for %q gives %q in the variant %q", entry, known, variant)
			}
		}
	}
}

func TestWritingWithVariantsAndShards(t *testing.T) {
	whole, short, shard := reports.Coverage{}, reports.Coverage{Short: true}, reports.Coverage{Shard: "2/4"}
	general, own := []KnownViolation{stuckIn("")}, []KnownViolation{stuckIn("a")}
	anyCall := []KnownViolation{stuckAt("", "")}
	for name, c := range map[string]struct {
		before []KnownViolation
		runs   []*reports.Run
		after  []KnownViolation
		told   string // the beginning
	}{
		"new in a variant":      {nil, []*reports.Run{totalOf("", whole), totalOf("a", short, stuck)}, own, ""},
		"new everywhere":        {nil, []*reports.Run{totalOf("", whole, stuck), totalOf("a", short, stuck)}, general, ""},
		"only usual":            {general, []*reports.Run{totalOf("", whole, stuck), totalOf("a", whole)}, general, "1 known"},
		"usual not tested":      {general, []*reports.Run{totalOf("a", whole)}, general, ""},
		"left in a variant":     {general, []*reports.Run{totalOf("", whole), totalOf("a", short, stuck)}, own, "warning"},
		"repaired everywhere":   {general, []*reports.Run{totalOf("", whole), totalOf("a", short)}, nil, "vanished"},
		"variant not tested":    {own, []*reports.Run{totalOf("", whole), totalOf("b", whole)}, own, ""},
		"short search":          {own, []*reports.Run{totalOf("a", short)}, own, "undecided"},
		"repaired in a variant": {own, []*reports.Run{totalOf("a", whole)}, nil, "vanished: stories on zookeeper, unfenced, variant a:"},
		"another shard's":       {general, []*reports.Run{totalOf("", shard)}, general, "undecided"},
		"variant in a shard":    {general, []*reports.Run{totalOf("", shard), totalOf("a", short, stuck)}, general, "1 known"},
		"any call in a shard":   {anyCall, []*reports.Run{totalOf("", shard, stuck)}, anyCall, "1 known"},
		"any call in a variant": {anyCall, []*reports.Run{totalOf("a", whole, stuck)}, anyCall, "1 known"},
	} {
		k := &Baseline{Violations: c.before}
		if got := k.After(c.runs).Violations; !slices.Equal(got, c.after) {
			t.Errorf("%s: the next baseline has %v", name, got)
		}
		if told := strings.Join(k.Compare(c.runs), "\n"); !strings.HasPrefix(told, c.told) || c.told == "" && told != "" {
			t.Errorf("%s: told as %q", name, told)
		}
	}
}

func TestAnEntryNeedsAProperVariant(t *testing.T) {
	for variant, valid := range map[string]bool{"no-expiry": true, "usual": false, "No expiry": false} {
		if err := stuckIn(variant).check(); (err == nil) != valid {
			t.Errorf("%s: %v", variant, err)
		}
	}
}
