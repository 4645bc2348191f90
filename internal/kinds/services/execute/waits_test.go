package execute

import (
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

func TestTheWaitForAStackTraceIsShortOnlyAfterASuccess(t *testing.T) {
	const trace = "ERR unknown command"
	for name, c := range map[string]struct {
		outcome servicelog.Outcome
		lingers bool
		delay   time.Duration
		want    string
	}{
		"a handler logs the error that it has caught": {outcome: servicelog.Done, delay: 3 * moment, want: trace},
		"a log long after a success is not awaited":   {outcome: servicelog.Done, delay: second / 2},
		"work after the answer logs the error":        {outcome: servicelog.Done, lingers: true, delay: second / 2, want: trace},
		"a failed request logs the error late":        {outcome: servicelog.Unknown, delay: second / 2, want: trace},
	} {
		t.Run(name, func(t *testing.T) {
			withService(t, func(t *testing.T, f *fake) {
				e := f.engine.env
				e.model.Late.Lingers = c.lingers
				x := &attempt{done: make(chan struct{})}
				x.Outcome = c.outcome
				close(x.done)
				began := time.Now()
				output := func() string {
					if time.Since(began) < c.delay {
						return ""
					}
					return trace
				}
				if got := awaitStackTrace(t.Context(), &story{env: e, attempts: []*attempt{x}}, a, output); got != c.want {
					t.Errorf("got %q, want %q", got, c.want)
				}
			})
		})
	}
}

func TestAnApplicationConfirmsEachHarmOnce(t *testing.T) {
	withService(t, func(t *testing.T, f *fake) {
		f.engine.env.rules.recorded = true
		driver := f.engine.driver.(*service)
		restores := func() (n int) {
			f.onStep = func(method string) error {
				if method == "Undo" {
					n++
				}
				return nil
			}
			if f.verdict(t, atWrite(toA, 1), toB).Explained() {
				t.Error("the lost update is not reported")
			}
			return n
		}
		driver.confirmed = map[string]bool{}
		first := restores()
		if again := restores(); again >= first {
			t.Errorf("the repeated story restores the data %d times, want fewer than the first story's %d", again, first)
		}
		driver.confirmed = map[string]bool{harmKey(&story{log: &servicelog.Log{}}): true}
		if afterOtherHarm := restores(); afterOtherHarm != first {
			t.Errorf("after another harm, the story restores the data %d times instead of %d", afterOtherHarm, first)
		}
	})
}
