package watch

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/lockcheck/lockcheck/internal/kinds/services/execute/traffic"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
	"github.com/lockcheck/lockcheck/nemesis/network/proxy"
)

const ms = time.Millisecond

// world has the real traffic of the copies A and B, whose bytes a test writes.
type world struct {
	*Watcher
	busyUntil time.Time // B wants a processor until then
	waits     []contents.Wait
	interrupt func()
}

func (*world) Names() []string             { return []string{"A", "B"} }
func (*world) Runs(string) bool            { return true }
func (w *world) Runnable(name string) bool { return name == "B" && time.Now().Before(w.busyUntil) }

func newWorld() *world {
	w := &world{}
	w.Watcher = &Watcher{
		Traffic: traffic.New(w.Names(), strings.Clone, func(c servicelog.Call) *servicelog.Call { return &c }),
		Copies:  w,
		Waits:   func(context.Context) ([]contents.Wait, error) { return w.waits, nil },
	}
	return w
}

// send passes bytes to a tap as the proxy does. What is held back stays so until the copy is released.
func send(tap proxy.Tap, up bool, data []byte) {
	stops, _ := tap(up, data)
	for _, stop := range stops {
		go stop.During(nil)
	}
}

func frames(messages ...pgproto3.Message) (b []byte) {
	for _, m := range messages {
		b, _ = m.Encode(b)
	}
	return b
}

var ready = &pgproto3.ReadyForQuery{TxStatus: 'I'}

// ask opens a session of PostgreSQL, and sends a statement. It returns the function that answers it.
func (w *world) ask(name string, session uint32, sql string) (answer func()) {
	tap := w.Traffic.Tap(proxy.Link{Source: name, Target: "db"})
	send(tap, true, frames(&pgproto3.StartupMessage{ProtocolVersion: 3 << 16, Parameters: map[string]string{"user": "u"}}))
	send(tap, false, frames(&pgproto3.AuthenticationOk{}, &pgproto3.BackendKeyData{ProcessID: session, SecretKey: []byte("abcd")}, ready))
	send(tap, true, frames(&pgproto3.Query{String: sql}))
	return func() { send(tap, false, frames(&pgproto3.CommandComplete{CommandTag: []byte("UPDATE 1")}, ready)) }
}

func (w *world) tryLock(tap proxy.Tap) {
	send(tap, true, []byte("SET lock v NX\r\n"))
	send(tap, false, []byte("$-1\r\n"))
}

// after returns a condition that holds once span has passed.
func after(span time.Duration) func() bool {
	began := time.Now()
	return func() bool { return time.Since(began) > span }
}

func TestWhatARequestWaitsFor(t *testing.T) {
	const ofA, ofB, pollOfB, stranger, update = 11, 22, 33, 44, "UPDATE a SET n = 1"
	waiting := func(session int, blockers ...int) func(*world, *Request) {
		return func(w *world, _ *Request) {
			w.ask("B", ofB, update)
			w.waits = []contents.Wait{{Server: "db", Session: session, Blockers: blockers}}
		}
	}
	for name, c := range map[string]struct {
		begin    func(*world, *Request)
		want     Progress
		from, to time.Duration // how long that takes
	}{
		"it is answered": {func(w *world, r *Request) {
			began := time.Now()
			r.Ended = func() bool { return time.Since(began) > 30*ms }
		}, Answered, 30 * ms, 33 * ms},
		"the story holds it back": {func(w *world, _ *Request) {
			w.Traffic.Hold("B", func(*traffic.Call, bool) bool { return true })
			w.ask("B", ofB, update)
		}, Held, 0, 0},
		"the server says that it waits for A":     {waiting(ofB, ofA), Blocked, Tick, 2 * Tick},
		"the server does not say for whom":        {waiting(ofB), Blocked, Tick, 2 * Tick},
		"a pooler's session waits":                {waiting(stranger, stranger+1), Blocked, Tick, 2 * Tick},
		"its statement is slow while A waits":     {waiting(ofA, ofB), Silent, time.Second, 1100 * ms},
		"its statement is slow while a poll does": {waiting(pollOfB, ofA), Silent, time.Second, 1100 * ms},
		"it waits for a session of nobody's copy": {waiting(ofB, stranger), Silent, time.Second, 1100 * ms},
		"it is refused the lock again and again": {func(w *world, _ *Request) {
			tap := w.Traffic.Tap(proxy.Link{Source: "B", Target: "redis"})
			w.busyUntil = time.Now().Add(time.Hour)
			go func() {
				for range 3 {
					time.Sleep(5 * ms)
					w.tryLock(tap)
				}
			}()
		}, Blocked, 15 * ms, 17 * ms},
		"it gets its request late, and answers at once": {func(_ *world, r *Request) {
			r.Arrived = after(100 * ms)
			r.Ended = after(120 * ms)
		}, Answered, 120 * ms, 125 * ms},
		"it gets its request after seconds": {func(_ *world, r *Request) {
			r.Arrived = after(3000 * ms)
			r.Ended = after(3030 * ms)
		}, Answered, 3030 * ms, 3060 * ms},
		"it waits for a processor for seconds": {func(w *world, r *Request) {
			w.busyUntil = time.Now().Add(3000 * ms)
			r.Ended = after(3000 * ms)
		}, Answered, 3000 * ms, 3030 * ms},
		"it spins": {func(w *world, _ *Request) {
			w.busyUntil = time.Now().Add(time.Hour)
		}, Silent, 5000 * ms, 5100 * ms},
		"it sleeps":                       {func(*world, *Request) {}, Silent, 40 * ms, 45 * ms},
		"it sleeps as long when alone":    {func(_ *world, r *Request) { r.Usual.Pause = 200 * ms }, Silent, 340 * ms, 450 * ms},
		"it waits for a processor":        {func(w *world, _ *Request) { w.busyUntil = time.Now().Add(150 * ms) }, Silent, 185 * ms, 200 * ms},
		"it has not got its request":      {func(_ *world, r *Request) { r.Arrived = func() bool { return false } }, Silent, 5000 * ms, 5100 * ms},
		"a job has not sent anything yet": {func(_ *world, r *Request) { r.Arrived = nil }, Silent, 300 * ms, 350 * ms},
		"it may wait to connect again":    {func(_ *world, r *Request) { r.Backoff = 5 * time.Second }, Silent, 5 * time.Second, 5100 * ms},
		"the story is interrupted":        {func(w *world, _ *Request) { w.interrupt() }, 0, 0, 0},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld()
				defer w.Traffic.Release("B")
				w.ask("B", pollOfB, "DELETE FROM outbox")()
				w.Traffic.MarkBackground(func(*servicelog.Call) bool { return true })
				w.Traffic.Begin()
				time.Sleep(ms)
				w.ask("A", ofA, update)
				w.ask("B", pollOfB, "DELETE FROM outbox")
				r := Request{To: "B", Sent: w.Traffic.Now(), Usual: learn.Profile{Steps: make([]learn.Step, 9)}, Ended: func() bool { return false }, Arrived: func() bool { return true }}
				ctx, cancel := context.WithCancel(t.Context())
				defer cancel()
				w.interrupt = cancel
				c.begin(w, &r)
				began := time.Now()
				if got, err := w.Follow(ctx, r, Answered|Held|Blocked|Silent, time.Minute); err != nil || got != c.want || time.Since(began) < c.from || time.Since(began) > c.to {
					t.Errorf("got %d after %v, want %d after %v to %v", got, time.Since(began), c.want, c.from, c.to)
				}
			})
		})
	}
}

func TestSettleWaitsForLateWork(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, began := newWorld(), time.Now()
		go func() {
			time.Sleep(80 * ms)
			answer := w.ask("B", 1, "UPDATE a SET n = 1")
			time.Sleep(500 * ms)
			answer()
		}()
		if w.Settle(t.Context(), 100*ms); time.Since(began) < 680*ms || time.Since(began) > 720*ms {
			t.Errorf("the copies have settled after %v", time.Since(began))
		}
	})
}

func TestAWorkerWorksUntilItsLastStep(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld()
		w.ask("A", 1, "UPDATE jobs SET n = 1")()
		w.ask("A", 1, "DELETE FROM jobs")()
		var usual learn.Profile
		for _, c := range w.Traffic.Calls(false) {
			usual.Steps = append(usual.Steps, learn.Step{Call: c})
		}
		var got []bool
		look := func() {
			works, err := w.Works(t.Context(), "B", w.Traffic.Calls(false).Of("B"), usual)
			if err != nil {
				t.Fatal(err)
			}
			got = append(got, works)
		}
		look()
		time.Sleep(ms)
		answer := w.ask("B", 2, "UPDATE jobs SET n = 1")
		look()
		w.waits = []contents.Wait{{Server: "db", Session: 2, Blockers: []int{1}}}
		look()
		answer()
		look()
		w.ask("B", 2, "DELETE FROM jobs")()
		look()
		if want := "[false true false true false]"; fmt.Sprint(got) != want {
			t.Errorf("got %v, want %s", got, want)
		}
	})
}

func TestOnlyWaitsForLocksAreADeadlock(t *testing.T) {
	const span, update = 2 * time.Second, "UPDATE a SET n = 1"
	for name, c := range map[string]struct {
		change func(*world)
		want   bool
	}{
		"the only call waits for a lock": {func(*world) {}, true},
		"that call is merely slow":       {func(w *world) { w.waits = nil }, false},
		"the holder runs a slow query":   {func(w *world) { w.ask("B", 22, update); time.Sleep(span) }, false},
		"the holder has just got a row":  {func(w *world) { w.ask("B", 22, update)() }, false},
		"the holder wants a processor":   {func(w *world) { w.busyUntil = time.Now().Add(span) }, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			w := newWorld()
			time.Sleep(ms)
			w.ask("A", 11, update)
			w.waits = []contents.Wait{{Server: "db", Session: 11}}
			time.Sleep(span)
			c.change(w)
			if got := w.IsDeadlocked(t.Context(), span); got != c.want {
				t.Errorf("%s: got %v", name, got)
			}
		})
	}
}
