package services

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/kinds/services/execute"
	"github.com/lockcheck/lockcheck/internal/kinds/services/plan"
	"github.com/lockcheck/lockcheck/internal/kinds/services/plan/move"
	"github.com/lockcheck/lockcheck/internal/record"
)

// rerunLanes implements executors with one copy of a recording for each lane.
type rerunLanes struct {
	*rerunLane
	further []*rerunLane
	opened  int
	refusal error // from openLane
}

// rerunLane makes no model until all lanes have a round, so that each lane takes part.
type rerunLane struct {
	*rerun
	arrive func()
	all    *sync.WaitGroup

	editApp func(*execute.Application)
	before  func(explore.Case) error // an error replaces the story
	lost    bool
	isBusy  atomic.Bool
}

func (l *rerunLane) isLost() bool { return l.lost }

func (l *rerunLane) play(c explore.Case, pace execute.Pace) (execution, error) {
	if l.isBusy.Swap(true) {
		panic("two stories on one lane")
	}
	defer l.isBusy.Store(false)
	if c.Scenario.Moves != nil {
		l.arrive()
		l.all.Wait()
		if err := l.before(c); err != nil {
			return execution{}, err
		}
	}
	return l.rerun.play(c, pace)
}

func (l *rerunLanes) wanted() int { return 1 + len(l.further) }

func (l *rerunLanes) openLane(_ context.Context, tests explore.Case, _ bool) (furtherLane, *execute.Application, error) {
	if l.refusal != nil {
		for _, lane := range l.further {
			lane.arrive()
		}
		return nil, nil, l.refusal
	}
	lane := l.further[l.opened]
	l.opened++
	x, err := lane.play(tests, execute.Pace{})
	lane.editApp(x.Application)
	return lane, x.Application, errors.Join(err, x.played.Discard())
}

// rerunOnLanes makes the search of an application on n lanes, which prepare may change first.
func rerunOnLanes(ctx context.Context, t *testing.T, x instance, n int, prepare func(*rerunLanes)) *explore.Result {
	spec := x.spec(t, false)
	spec.Program.Parallel = n
	return runTest(t, true, func(_ context.Context, test *explore.Test) error {
		var arrivals sync.WaitGroup
		arrivals.Add(n)
		var all []*rerunLane
		for range n {
			all = append(all, &rerunLane{
				rerun:   newRerun(test, readRecording(t, x.file()+".jsonl.gz", slices.Clone)),
				arrive:  sync.OnceFunc(arrivals.Done),
				all:     &arrivals,
				editApp: func(*execute.Application) {},
				before:  func(explore.Case) error { return nil },
			})
		}
		all[0].stories[0].result.Tests = execute.Period{Began: time.Now(), Ended: time.Now()}
		lanes := &rerunLanes{rerunLane: all[0], further: all[1:]}
		prepare(lanes)
		return newSearch(test, lanes).run(ctx)
	}, spec)
}

// findingsOf returns the harm and the flaw of each finding, sorted.
func findingsOf(result *explore.Result) string {
	var lines []string
	for _, f := range result.Findings {
		lines = append(lines, fmt.Sprint(f.Run.Harm(), ": ", flawOf(f.Run)))
	}
	slices.Sort(lines)
	return strings.Join(lines, "\n")
}

// outcomeOf returns all that must not depend on the number of lanes.
func outcomeOf(result *explore.Result) string {
	total := result.Totals[0]
	lines := append([]string{findingsOf(result)}, result.Untested...)
	for _, r := range total.Routes {
		slices.Sort(r.Protection)
		lines = append(lines, fmt.Sprintf("route: %+v", r))
	}
	lines = append(lines,
		fmt.Sprint("status: ", result.Status(), total.Reasons),
		fmt.Sprint("stories: ", total.Stories, total.Failed, total.Unproved, total.Beyond, total.Unmet),
		fmt.Sprint("coverage: ", total.Grid, total.Requests, total.Recorded),
		"scope: "+string(record.Encode(result.Scope)),
	)
	slices.Sort(lines)
	return strings.Join(lines, "\n")
}

func isStory(c explore.Case) bool {
	_, moves := move.CutCandidate(c.Scenario.Moves)
	return len(moves) > 0
}

// mayBeProbe reports whether an explanation may play the story. Explanations stay on their lane, even without a verdict.
func (x retold) mayBeProbe() bool {
	_, moves := move.CutCandidate(x.Moves)
	return plan.Story{Moves: moves}.HoldIndex() >= 0
}

// spoil lets the stories of a lane that are chosen fail without a verdict.
func (l *rerunLane) spoil(chosen func(retold) bool) {
	for i, x := range l.stories {
		if x.Moves != nil && chosen(x) {
			l.stories[i].judgement = nil
			l.stories[i].result.Failure = record.Inconclusive(errors.New("only this lane has an obstacle"))
		}
	}
}

func TestLanesDoNotChangeTheResult(t *testing.T) {
	troubles := map[string]func(*rerunLanes){
		"no trouble":           func(*rerunLanes) {},
		"the recording fails":  func(l *rerunLanes) { l.refusal = errors.New("the tests failed") },
		"no model can be made": func(l *rerunLanes) { l.further[0].spoil(func(retold) bool { return true }) },
		"some stories have no verdict": func(l *rerunLanes) {
			for _, lane := range l.further {
				lane.spoil(func(x retold) bool { return !x.onlyMakesModel() && !x.mayBeProbe() })
			}
		},
		"the servers die in a story": func(l *rerunLanes) {
			lane := l.further[0]
			lane.before = func(c explore.Case) error {
				if lane.lost {
					panic("a lost lane got a story")
				}
				lane.lost = isStory(c)
				if lane.lost {
					return errors.New("no server")
				}
				return nil
			}
		},
		"candidates are missing": func(l *rerunLanes) {
			lane := l.further[0]
			lane.editApp = func(app *execute.Application) {
				app.Candidates = app.Candidates[2:3]
				lane.before = func(c explore.Case) error {
					round, _ := move.CutCandidate(c.Scenario.Moves)
					if strings.TrimSuffix(round, move.WithFaults) != app.Candidates[0].Name {
						panic("the lane lacks " + round)
					}
					return nil
				}
				lane.arrive()
			}
		},
	}
	eachApplication(t, func(t *testing.T, x instance) {
		want := outcomeOf(rerunOnLanes(t.Context(), t, x, 1, func(*rerunLanes) {}))
		for name, trouble := range troubles {
			if name != "no trouble" && x.subject.name != "boxoffice" { // it has all kinds of stories
				continue
			}
			result := rerunOnLanes(t.Context(), t, x, 3, trouble)
			if got := outcomeOf(result); got != want {
				t.Errorf("%s: three lanes give\n%s\n\nand one gives\n%s", name, got, want)
			}
			if used := result.Totals[0].Phases.Lanes; name == "no trouble" && used != 3 {
				t.Errorf("%d lanes have played stories", used)
			}
			hasNote := slices.Contains(result.Notes, "no further lane was opened, because the tests failed")
			if hasNote != (name == "the recording fails") {
				t.Errorf("%s: the notes are %q", name, result.Notes)
			}
		}
	})
}

func TestAnInterruptLosesNoRound(t *testing.T) {
	eachApplication(t, func(t *testing.T, x instance) {
		var unmet []int
		for _, n := range []int{1, 3} {
			ctx, interrupt := context.WithCancel(t.Context())
			result := rerunOnLanes(ctx, t, x, n, func(l *rerunLanes) {
				for _, lane := range append(l.further, l.rerunLane) {
					lane.before = func(explore.Case) error {
						interrupt()
						return ctx.Err()
					}
				}
			})
			interrupt()
			unmet = append(unmet, result.Totals[0].Unmet)
		}
		if unmet[0] == 0 || unmet[0] != unmet[1] {
			t.Errorf("with one and three lanes, %v meetings were not reached", unmet)
		}
	})
}
