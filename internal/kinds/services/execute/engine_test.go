package execute

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/lockcheck/lockcheck/internal/kinds/services/judge/oracle"
	"github.com/lockcheck/lockcheck/internal/kinds/services/plan/move"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
	"github.com/lockcheck/lockcheck/scenarios"
)

var (
	toA    = move.Send(move.Request, 0, a)
	toB    = move.Send(move.Request, 0, b)
	inTurn = []scenarios.Move{toA, move.New(move.Finish, ""), toB}
	kill   = move.New(move.Kill, a)
)

func atWrite(m scenarios.Move, number int) scenarios.Move {
	return move.AtCall(m, &servicelog.Call{Copy: m.Client, Server: "redis", Command: "SET:balance", Number: number})
}

// verdict plays a story that must come to a verdict, and returns its log.
func (f *fake) verdict(t *testing.T, moves ...scenarios.Move) *servicelog.Log {
	t.Helper()
	if result := f.play(t.Context(), moves...); result.Failure != nil || !f.last.Story.Judged {
		t.Fatalf("%v has no verdict: %v", moves, result.Failure)
	}
	return f.engine.env.oracle.Log(f.last.Story)
}

func (f *fake) wantNoVerdict(t *testing.T, result Result, want error) {
	t.Helper()
	if !errors.Is(result.Failure, want) {
		t.Errorf("the failure is %v, want %v", result.Failure, want)
	}
	if s := f.last.Story; s != nil && (s.Judged || s.TriedLater) {
		t.Error("the story has a verdict")
	}
	if slices.ContainsFunc(f.Names(), f.engine.env.watch.Holds) {
		t.Error("a call is still held back")
	}
}

// withService runs a test between two stories without overlap. Both must pass, so the test can leave nothing behind.
func withService(t *testing.T, test func(*testing.T, *fake)) {
	synctest.Test(t, func(t *testing.T) {
		f := newFake(t, servicelog.Service)
		if !f.verdict(t, inTurn...).Explained() {
			t.Fatal("the first story fails")
		}
		test(t, f)
		if !f.engine.canPlay() || !f.verdict(t, inTurn...).Explained() {
			t.Error("the next story fails")
		}
	})
}

func TestAHoldBeforeTheWriteLosesAnUpdate(t *testing.T) {
	withService(t, func(t *testing.T, f *fake) {
		log := f.verdict(t, atWrite(toA, 1), toB)
		if log.Explained() || log.Rows[0].Values[contents.ValueColumn] != "110" {
			t.Errorf("the rows are %v", log.Rows)
		}
	})
}

func TestACopyThatDiesInAStoryIsReportedAndReplaced(t *testing.T) {
	withService(t, func(t *testing.T, f *fake) {
		f.crashes = b
		log := f.verdict(t, atWrite(toA, 1), toB)
		if !log.Had(servicelog.Crashes) || log.Incidents[0].Copy != b || log.Incidents[0].Said != "exit status 3" {
			t.Errorf("the incidents are %+v", log.Incidents)
		}
	})
}

func TestTheRequestOfAKilledCopyIsRetried(t *testing.T) {
	withService(t, func(t *testing.T, f *fake) {
		log := f.verdict(t, atWrite(toA, 1), kill)
		if len(log.Requests) != 2 || log.Requests[1].Outcome != servicelog.Done || !log.Explained() {
			t.Errorf("the requests are %+v", log.Requests)
		}
	})
}

func TestACopyThatDiesInASerialRunLeavesNoModel(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFake(t, servicelog.Service)
		f.crashes = a
		result := f.play(t.Context(), inTurn...)
		if !strings.Contains(fmt.Sprint(result.NoModel), "POST /deposit fails alone") || f.engine.canPlay() {
			t.Errorf("got %v", result.NoModel)
		}
	})
}

func TestAFailedRestoreEndsOnlyItsOwnStory(t *testing.T) {
	withService(t, func(t *testing.T, f *fake) {
		refused := errors.New("the password hunter2 was refused")
		f.onStep = func(method string) error { return map[string]error{"Undo": refused}[method] }
		result := f.play(t.Context(), inTurn...)
		f.wantNoVerdict(t, result, refused)
		if f.last.Story != nil || strings.Contains(result.Failure.Error(), "hunter2") {
			t.Errorf("a request was sent, or the error has the secret: %v", result.Failure)
		}
		f.onStep = nil
	})
}

func TestAHoldThatIsNeverReachedGivesNoVerdict(t *testing.T) {
	for name, moves := range map[string][]scenarios.Move{
		"the first hold":  {atWrite(toA, 2), toB},
		"the second hold": {atWrite(toA, 1), atWrite(toB, 2)},
	} {
		t.Run(name, func(t *testing.T) {
			withService(t, func(t *testing.T, f *fake) { f.wantNoVerdict(t, f.play(t.Context(), moves...), oracle.ErrMissed) })
		})
	}
}

// scripts has stories that together take each kind of program through its model, its moves and its endings.
var scripts = map[servicelog.Kind][][]scenarios.Move{
	servicelog.Service: {
		{atWrite(toA, 1), atWrite(toB, 1), move.New(move.Collide, a)},
		{atWrite(toA, 1), kill},
		{atWrite(toA, 1), move.New(move.Cut, a), toB},
		{move.Send(move.Gather, 0, a), move.Send(move.Gather, 0, b)},
	},
	servicelog.Job: {{atWrite(toA, 1), toB}, {atWrite(toA, 1), kill}},
	servicelog.Worker: {
		{atWrite(move.New(move.Work, a), 1), move.New(move.Another, b), move.New(move.Turn, b)},
		{atWrite(move.New(move.Work, a), 1), kill},
	},
	servicelog.Scheduler: {{move.New(move.Alone, a)}, {atWrite(move.New(move.Work, a), 1), kill, move.New(move.Turn, b)}},
}

// atEachStep plays each script again and again, and calls disturb at another step each time. A step is a call to an
// owner, and is known by its call stack. The story in progress must then fail with want.
func atEachStep(t *testing.T, want error, disturb func(interrupt context.CancelCauseFunc) error) {
	for k, script := range scripts {
		t.Run(k.String(), func(t *testing.T) {
			tried := map[callStack]bool{}
			for disturbed := true; disturbed && !t.Failed(); {
				disturbed = false
				synctest.Test(t, func(t *testing.T) {
					ctx, interrupt := context.WithCancelCause(t.Context())
					defer interrupt(nil)
					f := newFake(t, k)
					f.onStep = func(string) error {
						var stack callStack
						runtime.Callers(0, stack[:])
						if disturbed || tried[stack] {
							return nil
						}
						tried[stack] = true
						disturbed = true
						logStackOnFailure(t)
						return disturb(interrupt)
					}
					for _, moves := range script {
						result := f.play(ctx, moves...)
						if disturbed {
							f.wantNoVerdict(t, result, want)
							return
						}
						if result.Failure != nil {
							t.Fatalf("%v fails undisturbed: %v", moves, result.Failure)
						}
					}
				})
			}
			t.Logf("%d steps", len(tried))
		})
	}
}

type callStack [48]uintptr

func logStackOnFailure(t *testing.T) {
	stack := debug.Stack()
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("the step was:\n%s", stack)
		}
	})
}

func TestAnInterruptAtAnyStepGivesNoVerdict(t *testing.T) {
	interrupted := errors.New("interrupted")
	atEachStep(t, interrupted, func(interrupt context.CancelCauseFunc) error {
		interrupt(interrupted)
		return nil
	})
}

func TestAnErrorAtAnyStepIsReturned(t *testing.T) {
	broken := errors.New("broken")
	atEachStep(t, broken, func(context.CancelCauseFunc) error { return broken })
}
