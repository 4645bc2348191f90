package stories

import (
	"slices"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/run"
)

// withVariant runs a test whose second subject is a variant that behaves like the usual options.
func withVariant(t *testing.T, s virtualTest) *explore.Result {
	t.Helper()
	s.Spec = s.Spec.Shortened()
	variant := s.Spec
	variant.Variant = "same"
	s.Subjects = []run.Spec{s.Spec, variant}
	result, err := s.Run(t.Context(), s.Options.Test)
	if err != nil {
		t.Fatal(err)
	}
	return result
}

func TestAVariantDoesNotRepeatTheUsualFindings(t *testing.T) {
	result := withVariant(t, virtualStories(t, "reentrant", true))
	if len(result.Findings) == 0 || len(result.Totals) != 2 {
		t.Fatalf("%d findings and %d totals", len(result.Findings), len(result.Totals))
	}
	reported := map[string]bool{}
	for _, f := range result.Findings {
		signature := f.Run.Primary().Signature()
		if f.Run.Variant != "" && reported[signature] {
			t.Errorf("the variant reports %s again", signature)
		}
		reported[signature] = true
	}
	total := result.Totals[1].Record()
	if total.Variant != "same" || !total.Coverage.Short || !slices.Contains(total.Known, result.Findings[0].Property()) {
		t.Errorf("the variant %q knows %v, and covers %+v", total.Variant, total.Known, total.Coverage)
	}
}

func TestAVariantIsLeftOutIfItsShareOfTheTimeIsTooShort(t *testing.T) {
	s := virtualStories(t, "reentrant", false)
	s.Within = time.Millisecond
	if totals := withVariant(t, s).Totals; len(totals) != 1 || totals[0].Spec.Variant != "" {
		t.Errorf("%d totals", len(totals))
	}
}

func TestVariantsBelongToTheLockBeforeThem(t *testing.T) {
	for want, variants := range map[int][]string{1: {"", "a", "b"}, 2: {"", "a", "", "a"}, 3: {"a", "a", "a"}} {
		var subjects []run.Spec
		for _, name := range variants {
			subjects = append(subjects, run.Spec{Variant: name})
		}
		if got := len(locksOf(subjects)); got != want {
			t.Errorf("%q are %d locks", variants, got)
		}
	}
}
