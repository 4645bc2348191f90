package summary

import (
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/config/shard"
	"github.com/lockcheck/lockcheck/internal/library"
	"github.com/lockcheck/lockcheck/reports"
)

func TestAFindingNamesItsVariant(t *testing.T) {
	s := &Summary{Status: reports.Violation, Purpose: "work", Library: someLibrary}
	s.Variants = []library.Variant{
		{Name: "no-expiry", Summary: "Locks never <expire>.", Expected: []library.Finding{{
			Property: checker.Liveness, Cause: checker.NeverFreed, Calls: []string{"release"}, Kind: library.Limit, Why: "Nothing ends it.", Source: "the manual",
		}}},
		{Name: "fair"},
	}
	s.Library.Variants = s.Variants
	stuck := stuckStory("redis", checker.NeverFreed, "release")
	stuck.Variant = "no-expiry"
	s.Add(stuck)
	page, err := s.Page()
	if err != nil || !strings.Contains(page, "(variant no-expiry)") || !strings.Contains(page, "Locks never &lt;expire&gt;") {
		t.Errorf("the page lacks the variant (%v)", err)
	}
	for _, want := range []string{
		"Failed on availability (only in the variant no-expiry): ",
		"Variants\n  no-expiry (Locks never <expire>): failed, with 1 finding\n  fair: not tested\n",
		"stories on redis, fenced, variant no-expiry: ", "a documented limit. Nothing ends it.", `"variant":"no-expiry"`,
	} {
		if text := s.Text(""); !strings.Contains(text, want) {
			t.Errorf("%q is missing in\n%s", want, text)
		}
	}

	s.Add(stuckStory("redis", checker.NeverFreed, "release"))
	if text := s.Text(""); len(s.findings) != 2 || strings.Contains(text, "only in") || strings.Count(text, "Nothing ends it.") != 1 {
		t.Errorf("the usual options share the variant's finding:\n%s", text)
	}
}

func TestAVariantsLineSaysHowMuchWasTested(t *testing.T) {
	short := reports.Coverage{Stories: 9, Covered: 20, Planned: 20, Short: true}
	for want, r := range map[string]variantResult{
		"passed; a short search of 9 stories":                            {Coverage: short},
		"passed in part; 9 stories, which covered 2 of 20 planned pairs": {Coverage: reports.Coverage{Stories: 9, Covered: 2, Planned: 20}},
		"no new finding, but violates token like the usual options":      {Coverage: short, known: []string{checker.Token}},
		"no verdict; ": {Coverage: short, doubts: 1},
	} {
		if r.searches = 1; !strings.HasPrefix(r.String(), want) {
			t.Errorf("got %q, want %q", r, want)
		}
	}
}

func TestAVariantThatWasLeftOutIsAGap(t *testing.T) {
	s := ofLibrary(reports.Pass, runOf("a", reports.Pass))
	s.Variants = []library.Variant{{Name: "fair"}}
	if got := s.Overview().Headline; got != "Passed in part: the test ended before the variant fair" {
		t.Errorf("the headline is %q", got)
	}
	if s.Strict = true; s.Outcome() != reports.Inconclusive {
		t.Errorf("with --strict: %s", s.Outcome())
	}
}

func TestAShardDoesNotPassForTheWhole(t *testing.T) {
	s := ofLibrary(reports.Pass, runOf("a", reports.Pass))
	s.Shard, s.Strict = shard.Part{N: 2, Of: 4}, true
	if got := s.Overview().Headline; got != "Passed (shard 2 of 4): the lock passes only if all 4 shards do" {
		t.Errorf("the headline is %q", got)
	}
	if s.Outcome() != reports.Pass || len(s.Missing()) != 1 {
		t.Errorf("the outcome is %s, and a baseline lacks %q", s.Outcome(), s.Missing())
	}
}
