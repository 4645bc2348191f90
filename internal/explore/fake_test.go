package explore

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/reports"
	"github.com/lockcheck/lockcheck/scenarios"
)

// fake is a runner without servers. The name of a case has a letter for each of its runs, and the last
// letter stands for all further ones:
//
//	p  pass        i  inconclusive    e  error    x  cannot be played    l  pass, but late
//	v  violation   w  another one     s, t  v and w if a slow machine may explain them
//
// A run takes a second of virtual time, or as many as a digit after the letters says.
type fake struct {
	Test
	Kind
	plays    func(*Trial) byte // replaces the letters, unless it is nil
	stubborn bool              // a run that is cut off keeps its letter
	shares   bool              // runs share their servers, except for repeats

	mu       sync.Mutex
	runs     map[string]int // by case
	log      []string       // the runs, as they begin
	running  int
	crowd    map[string]int // the most runs in progress beside each run in log
	folders  int            // that are neither kept nor discarded
	kept     int
	reported string // a letter for each run that was reported
	news     []string
	took     time.Duration
}

var fakeStatuses = map[byte]reports.Status{
	'p': reports.Pass, 'l': reports.Pass, 'i': reports.Inconclusive, 'e': reports.Error, 'v': reports.Violation, 'w': reports.Violation, 's': reports.Violation,
	't': reports.Violation,
	'n': reports.Violation, // an overlap that a loss notice ends
	'c': reports.Violation, // like v, with a deciding call
	'd': reports.Violation, // like v, with another deciding call
	'b': reports.Violation, // like v and w in one run
	'o': reports.Violation, // like w, and the property of v has held
}

func fakeCases(names string) (all []Case) {
	for i, name := range strings.Fields(names) {
		all = append(all, Case{Scenario: &scenarios.Scenario{Name: name, Key: fmt.Sprint(i)}, Spec: run.Spec{TTL: 100 * time.Millisecond}})
	}
	return all
}

func (f *fake) play(ctx context.Context, t *Trial) (*run.Played, error) {
	t.Shared = f.shares && !t.Fresh
	f.mu.Lock()
	letters, took := strings.TrimRight(t.Scenario.Name, "0123456789"), 1
	_, _ = fmt.Sscan(t.Scenario.Name[len(letters):], &took)
	letter := letters[min(f.runs[t.Scenario.Key], len(letters)-1)]
	if f.plays != nil {
		letter = f.plays(t)
	}
	f.runs[t.Scenario.Key]++
	f.running++
	id := fmt.Sprintf("%c%v", letter, t.Spec.TTL)
	f.log, f.crowd[id] = append(f.log, id), max(f.crowd[id], f.running)
	f.mu.Unlock()
	select {
	case <-time.After(time.Duration(took) * time.Second):
	case <-ctx.Done():
		if !f.stubborn {
			letter = 'i'
		}
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.crowd[id] = max(f.crowd[id], f.running)
	if f.running--; letter == 'x' {
		return nil, errors.New("no server")
	}
	r := &reports.Run{Scenario: "fake", Summary: string(letter), Status: fakeStatuses[letter], TTL: t.Spec.TTL, Takes: t.Takes.Takes(), History: &history.History{}}
	if r.Status == reports.Violation {
		name := map[bool]string{false: checker.Lease, true: checker.Token}[letter == 'w' || letter == 'o' || letter == 't']
		r.Properties = map[string]*checker.Property{name: {Name: name, Verdict: checker.Violated}}
	}
	if letter == 'c' || letter == 'd' {
		r.Properties[checker.Lease].Call = string(letter)
	}
	if letter == 'n' {
		witness := &checker.Witness{Holds: []checker.Hold{{End: "loss notice"}}}
		r.Properties = map[string]*checker.Property{checker.Mutex: {Name: checker.Mutex, Verdict: checker.Violated, Witness: witness}}
	}
	if letter == 'b' {
		r.Properties[checker.Token] = &checker.Property{Name: checker.Token, Verdict: checker.Violated}
	}
	if letter == 'o' {
		r.Properties[checker.Lease] = &checker.Property{Name: checker.Lease, Verdict: checker.Held}
	}
	f.folders++
	closed := false
	end := func(kept int) {
		f.mu.Lock()
		defer f.mu.Unlock()
		if !closed {
			closed, f.folders, f.kept = true, f.folders-1, f.kept+kept
		} else if kept > 0 {
			panic("a run was kept after it was discarded")
		}
	}
	return &run.Played{Run: r, Keep: func() (*reports.Run, error) { end(1); return r, nil }, Discard: func() error { end(0); return nil }}, nil
}

// search searches through some cases in virtual time, and checks that no folder is left over.
func (f *fake) search(t *testing.T, cases ...Case) (result *Result, outcome *Outcome, err error) {
	t.Helper()
	f.runs, f.crowd = map[string]int{}, map[string]int{}
	f.Kind.Play, f.Crowd = f.play, max(f.Crowd, 1)
	if f.Next == nil {
		f.Next = Each(cases...)
	}
	f.Assess = func(t *Trial) {
		switch t.Run.Summary {
		case "s", "t":
			t.Doubts, t.Needs = t.Doubts|Slow, Never
			if f.Production != nil && t.Run.TTL < time.Minute {
				t.calmLease = 4 * t.Run.TTL
			}
		case "l":
			t.Doubts |= Late
		}
	}
	f.OnRun = func(t *Trial) { f.reported += t.Run.Summary }
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		f.OnNews = func(line string) {
			word, _, _ := strings.Cut(line, ":")
			f.news = append(f.news, fmt.Sprint(word, " ", time.Since(began)))
		}
		result, err = f.Run(t.Context(), func(ctx context.Context, test *Test) (err error) {
			outcome, err = test.Search(ctx, f.Kind)
			return err
		})
		f.took = time.Since(began)
	})
	if want := len(f.reported) + len(result.Repeated) + len(result.TooSlow); f.folders != 0 || f.kept != want {
		t.Errorf("%d folders are left over, and %d are kept for %d runs", f.folders, f.kept, want)
	}
	return result, outcome, err
}

func (f *fake) played() string { return strings.ReplaceAll(strings.Join(f.log, " "), "100ms", "") }
