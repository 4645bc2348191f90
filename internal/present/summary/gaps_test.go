package summary

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/reports"
)

// withRoutes returns the coverage of an application with these routes, and one more that has passed.
func withRoutes(routes ...reports.Route) reports.Coverage {
	passed := reports.Route{Name: "POST /pay", Result: reports.RoutePassed, Requests: reports.RequestCounts{Raced: 1, Alike: 2}}
	return reports.Coverage{Stories: 4, Routes: append(routes, passed)}
}

// summarized returns the summary of a test that has only a total, and the record of that total.
func summarized(c reports.Coverage, status reports.Status, reasons ...string) (*Summary, *reports.Run) {
	total := runOf("shop", status)
	total.Coverage = &c
	total.Reasons = reasons
	s := &Summary{Status: status, Coverage: []reports.Coverage{c}}
	s.Add(total)
	return s, total
}

// wantEverywhere checks that each output has all texts, and no markup or control character of a user.
func wantEverywhere(t *testing.T, s *Summary, total *reports.Run, texts ...string) {
	t.Helper()
	var junit, tap, github strings.Builder
	o := s.Overview()
	cases := append(s.Cases(), reports.JudgedBy(total))
	page, err := s.Page()
	err = errors.Join(err, o.JUnit(&junit, "run", cases), o.TAP(&tap, cases), o.GitHubSummary(&github, "run", cases))
	if err != nil {
		t.Fatal(err)
	}
	markup := regexp.MustCompile(`(?s)<!\[CDATA\[.*?\]\]>`).ReplaceAllString(junit.String(), "") // such a section is text
	if strings.Contains(page+markup, "<blink>") {
		t.Error("a user's text has become markup")
	}
	if strings.Contains(s.Text("")+tap.String()+github.String()+annotations(t, s), "\x1b") {
		t.Error("a user's control character is printed")
	}
	for _, output := range []string{s.Text(""), page, junit.String(), tap.String(), github.String()} {
		for _, text := range texts {
			if !strings.Contains(output, text) {
				t.Errorf("want %q in:\n%s", text, output)
			}
		}
	}
}

func annotations(t *testing.T, s *Summary) string {
	t.Helper()
	var b strings.Builder
	if err := reports.GitHubAnnotations(&b, s.Cases()); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

func TestEachGapIsInAllOutputs(t *testing.T) {
	const hostile = "<blink>\x1b[2J\n::error::x"
	route := func(result reports.RouteResult) reports.Coverage {
		return withRoutes(reports.Route{Name: hostile, Result: result, Reason: hostile, Requests: reports.RequestCounts{Untested: 1}})
	}
	for _, tt := range []struct {
		why            string
		coverage       reports.Coverage
		absent, unseen []string
	}{
		{why: "only 1 of 2 routes tested", coverage: route(reports.RouteUntested)},
		{why: "only 1 of 2 routes tested", coverage: route(reports.RouteUncompared)},
		{why: "2 of 2 routes tested, 1 with untested requests", coverage: route(reports.RoutePassed)},
		{why: "1 of 1 route tested, 2 races not reached", coverage: reports.Coverage{Routes: withRoutes().Routes, Unmet: 2}},
		{why: "only 1 of 9 planned pairs", coverage: reports.Coverage{Covered: 1, Planned: 9}},
		{why: "worker did not start", absent: []string{"worker"}},
		{why: "1 of 1 route tested; the calls to a.test were not seen", coverage: withRoutes(), unseen: []string{"a.test"}},
	} {
		t.Run(tt.why, func(t *testing.T) {
			s, total := summarized(tt.coverage, reports.Pass)
			s.absent, s.unseen = tt.absent, tt.unseen
			check := func(status reports.Status, word, command string) {
				t.Helper()
				wantEverywhere(t, s, total, word+": "+tt.why)
				if s.Outcome() != status || s.Judged(total).Status != status {
					t.Errorf("the test has %s and its total %s, want %s", s.Outcome(), s.Judged(total).Status, status)
				}
				if got := annotations(t, s); !strings.HasPrefix(got, command) || strings.Count(got, "\n") != 1 {
					t.Errorf("want one %s, got %q", command, got)
				}
			}
			check(reports.Pass, "Passed in part", "::warning")
			s.Strict = true
			check(reports.Inconclusive, "Inconclusive", "::error")
			s.Status = reports.Violation
			if s.Outcome() != reports.Violation || len(s.Missing()) != 1 {
				t.Errorf("a failed test has %s, and misses %q", s.Outcome(), s.Missing())
			}
		})
	}
}

func TestRoutesWithNothingToTestAreNoGap(t *testing.T) {
	c := withRoutes(reports.Route{Result: reports.RouteLeftOut}, reports.Route{Result: reports.RouteReads})
	c.Recorded = reports.RequestCounts{Raced: 1, Skipped: 2}
	c.Phases.StartUp = time.Second
	s, total := summarized(c, reports.Pass)
	s.Strict = true
	wantEverywhere(t, s, total, "Passed: 1 of 1 route", "4 of 4 passed", "Recorded 3 requests: 1 raced, 2 skipped", "start-up 1s")
	if got := fmt.Sprint(s.Outcome(), s.Missing(), annotations(t, s)); got != "pass[]" {
		t.Errorf("got %s, want a pass without gaps and annotations", got)
	}
}

func TestAFailedRouteAddsNoFailure(t *testing.T) {
	failed := reports.Route{Name: "POST /a", Result: reports.RouteFailed, Harms: []string{"damage"}}
	partly := failed
	partly.Reason, partly.Requests.Untested = "no time", 1
	s, _ := summarized(withRoutes(failed, partly), reports.Pass)
	var got []reports.Outcome
	for _, c := range s.Cases() {
		got = append(got, c.Outcome)
	}
	if !slices.Equal(got, []reports.Outcome{reports.Skipped, reports.Skipped, reports.Passed}) {
		t.Error(got)
	}
	if got := annotations(t, s); !strings.Contains(got, "failed with damage, and partly not tested: no time") {
		t.Error(got)
	}
}

func TestAnInconclusiveApplicationSaysWhy(t *testing.T) {
	s, total := summarized(withRoutes(), reports.Inconclusive, "the tests failed: mend them", "a route was lost")
	wantEverywhere(t, s, total, "Inconclusive: the tests failed; 1 of 1 route tested", "4 of 4 passed", "a route was lost")
	if len(s.Missing()) != 1 {
		t.Errorf("it misses %q", s.Missing())
	}
	s, total = summarized(reports.Coverage{Phases: reports.Phases{StartUp: time.Second}}, reports.Inconclusive, "no time")
	wantEverywhere(t, s, total, "Inconclusive: no time", "No story was run")
}

func TestAnUnreachedFindingIsNotCalledKnown(t *testing.T) {
	c := withRoutes()
	c.Unreached = []checker.Harm{{Kind: "damage", Cause: "under kill", Requests: []string{"POST /pay"}}}
	s, total := summarized(c, reports.Pass)
	s.known = true
	wantEverywhere(t, s, total, "Passed: 1 of 1 route tested; 1 finding that the baseline never reached",
		"damage by POST /pay, under kill", "add --write-baseline to this command")
}
