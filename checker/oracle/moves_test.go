package oracle

import (
	"encoding/json"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/history"
)

// A play is a random story of moves against a simulated lock that knows the truth. The lock has
// at most one flaw, which is named by the cause that the checker must give.

const (
	tick      = int64(time.Millisecond)
	moveLease = 300 * tick
)

type play struct {
	r      *rand.Rand
	can    map[string]bool
	flaw   string
	now    int64
	events []history.Event
	actors []*actor

	restarted bool // the server has been restarted
	shown     bool // the flaw had an effect
	evident   bool // it had one that the checker must see
}

// actor is a client, with the service's record of it.
type actor struct {
	name     string
	expiry   int64 // of the service's grant, 0 for none
	reader   bool
	depth    int   // acquires that it has not released
	deadline int64 // by its own clock; 0 once it knows of a loss
	fault    string
}

func (w *play) record(e history.Event) {
	w.now++
	e.Index, e.Time = int64(len(w.events)), w.now
	w.events = append(w.events, e)
}

func (w *play) note(process string, t history.Type, f string, value any) {
	text, _ := json.Marshal(value)
	w.record(history.Event{Process: process, Type: t, F: f, Value: text})
}

func on(names ...string) any { return map[string]any{"on": names} }

// sleep lets time pass, and the clients renew in the background.
func (w *play) sleep(d int64) {
	for end := w.now + d; w.now < end; {
		w.now += min(end-w.now, 20*tick)
		for _, a := range w.actors {
			switch {
			case !w.can["keepalive"] || a.deadline == 0 || a.fault == "pause":
			case a.fault == "" && a.expiry > w.now:
				a.expiry, a.deadline = w.now+moveLease, w.now+moveLease
			case a.fault != "" && a.deadline > w.now+25*tick: // it is cut off, and its deadline is not near
			case a.fault != "" && w.flaw == checker.HeldWhileCut:
				w.shown = true
			case a.fault != "" || w.flaw != checker.UnnoticedLoss:
				a.deadline = 0
				w.record(history.Event{Process: a.name, Type: history.Info, F: history.Lost, Key: "k"})
			}
		}
	}
}

// room reports whether the service may grant the lock to a.
func (w *play) room(a *actor, reader bool) bool {
	rivals, permits := 0, 1
	if w.can["semaphore"] {
		permits = 2
	}
	for _, b := range w.actors {
		if b != a && b.expiry > w.now && !(reader && b.reader) {
			rivals++
		}
	}
	if rivals == permits && (w.flaw == checker.TooMany || w.flaw == checker.WriterShared) {
		w.shown = true
		return true
	}
	return rivals < permits
}

// ask performs an operation. serve runs while it is open, and completes its answer.
func (w *play) ask(a *actor, f string, value any, serve func(answer *history.Event) bool) bool {
	call := history.Event{Process: a.name, Type: history.Invoke, F: f, Key: "k"}
	if value != nil {
		call.Value, _ = json.Marshal(value)
	}
	w.record(call)
	asked, answer := w.now, history.Event{Process: a.name, Type: history.Fail, F: f, Key: "k"}
	w.sleep(w.r.Int64N(2 * tick))
	if a.fault != "" && f != history.Check {
		answer.Type = history.Info
	} else if serve(&answer) {
		answer.Type = history.OK
	}
	if answer.Type == history.OK && (f == history.Acquire || f == history.Renew) {
		answer.TTL, a.deadline = max(1, moveLease-(w.now+1-asked)), asked+moveLease
		if w.can["deadline"] {
			answer.Until = a.deadline
		}
	}
	w.record(answer)
	return answer.Type == history.OK
}

// acquire tries to take the lock. With late, a fault holds the answer back for 1.5 leases.
func (w *play) acquire(a *actor, reader, late bool) bool {
	var mode any
	if reader = reader && w.can["shared"]; w.can["shared"] {
		mode = map[bool]string{true: "read", false: "write"}[reader]
	}
	return w.ask(a, history.Acquire, mode, func(answer *history.Event) bool {
		if w.restarted && w.flaw == checker.EndlessErrors {
			answer.Type, w.shown, w.evident = history.Info, true, true
			return false
		}
		if !w.room(a, reader) {
			return false
		}
		a.expiry, a.reader = w.now+moveLease, reader
		if late {
			w.inject("latency", a.name)
			w.sleep(moveLease * 3 / 2)
			w.note(history.Nemesis, history.Info, "latency", on(a.name))
			if w.flaw != checker.ExpiredGrant {
				return false
			}
			w.shown = true
		}
		a.depth++
		return true
	})
}

func (w *play) release(a *actor) {
	inner := a.depth > 1
	if a.depth = max(0, a.depth-1); !inner {
		a.deadline = 0
	}
	w.ask(a, history.Release, nil, func(*history.Event) bool {
		had := a.expiry > w.now
		if w.flaw == checker.NotReleased {
			w.shown = true
		} else if !inner || w.flaw == checker.InnerRelease {
			a.expiry, w.shown = 0, w.shown || inner
		}
		return had || inner
	})
}

func (w *play) releaseAll(a *actor) {
	for a.depth > 0 {
		w.release(a)
	}
}

// check reports whether the client claimed a lock that the service does not keep for it.
func (w *play) check(a *actor) (wrong bool) {
	w.ask(a, history.Check, nil, func(answer *history.Event) bool {
		holds := a.deadline > w.now || a.deadline > 0 && (w.flaw == checker.UnnoticedLoss || w.can["keepalive"])
		answer.Value, _ = json.Marshal(holds)
		if wrong = holds && a.expiry <= w.now; !holds {
			a.deadline = 0
		}
		return true
	})
	return wrong
}

func (w *play) inject(fault, target string) {
	w.note(history.Nemesis, history.Invoke, fault, on(target))
	w.note(history.Nemesis, history.OK, fault, on(target))
}

func (w *play) heal(a *actor) {
	if a.fault != "" {
		w.note(history.Nemesis, history.Info, a.fault, on(a.name))
		a.fault = ""
	}
}

// probe lets an idle client try the lock, and reports whether it was granted.
func (w *play) probe() (granted bool) {
	i := slices.IndexFunc(w.actors, func(a *actor) bool { return a.depth == 0 && a.fault == "" })
	if granted = i >= 0 && w.acquire(w.actors[i], false, false); granted {
		w.release(w.actors[i])
	}
	return granted
}

func (w *play) move() {
	a := w.actors[w.r.IntN(len(w.actors))]
	switch n := w.r.IntN(14); {
	case n < 2:
		w.sleep(w.r.Int64N(2 * moveLease))
	case a.fault == "pause" || n == 2:
		w.heal(a)
	case n < 6 && a.depth == 0:
		w.acquire(a, w.r.IntN(2) == 0, false)
	case n < 6 && w.can["reentrant"]:
		w.acquire(a, a.reader, false)
	case n == 6 && a.depth == 0:
		if w.acquire(a, false, true) && !w.can["semaphore"] && w.probe() {
			w.evident = true
		}
	case n == 7 && a.depth > 0 && a.deadline > 0:
		if !w.ask(a, history.Renew, nil, func(*history.Event) bool {
			had := a.expiry > w.now
			if had {
				a.expiry = w.now + moveLease
			}
			return had
		}) && a.fault == "" {
			a.deadline = 0
		}
	case n == 8 && a.depth > 0:
		w.shown = w.check(a) && w.flaw == checker.UnnoticedLoss || w.shown
	case n == 9 && a.expiry > w.now && a.fault == "":
		w.release(a)
	case n == 9:
		w.releaseAll(a)
	case n == 10 && a.fault == "":
		a.fault = []string{"pause", "partition"}[w.r.IntN(2)]
		w.inject(a.fault, a.name)
	case n == 11 && a.fault == "":
		w.inject("kill", a.name)
		w.note(history.Nemesis, history.Info, "kill", on(a.name))
		w.note(history.Harness, history.Info, history.Started, on(a.name))
		a.depth, a.deadline = 0, 0
	case n == 12 && a.fault == "":
		w.note(history.Harness, history.Info, history.Close, on(a.name))
		if w.flaw == checker.KeptAtExit {
			w.shown = w.shown || a.expiry > w.now
		} else if a.depth > 0 {
			a.expiry = 0
		}
		a.depth, a.deadline = 0, 0
		w.note(history.Harness, history.Info, history.Closed, on(a.name))
		w.sleep(moveLease / 3)
		w.note(history.Harness, history.Info, history.Started, on(a.name))
	case n == 13 && !slices.ContainsFunc(w.actors, func(b *actor) bool { return b.expiry > w.now }):
		w.inject("restart", "n1")
		w.note(history.Nemesis, history.Info, "restart", on("n1"))
		w.restarted = true
	}
	w.probe()
}

// end heals all faults, asks the losers, and lets each client take the lock.
func (w *play) end() {
	calm := !slices.ContainsFunc(w.events, func(e history.Event) bool { return e.F == "partition" })
	for _, a := range w.actors {
		w.heal(a)
	}
	for _, a := range w.actors {
		if a.depth > 0 && a.expiry <= w.now {
			replaced := w.probe() && !w.can["semaphore"]
			w.sleep(moveLease)
			if w.check(a) {
				w.shown, w.evident = true, w.evident || replaced && calm && !w.restarted
			}
		}
	}
	for _, a := range w.actors {
		w.releaseAll(a)
	}
	for _, a := range w.actors {
		for began := w.now; !w.acquire(a, false, false); w.sleep(100 * tick) {
			if w.now-began > int64(checker.Recovery+2*time.Second) {
				return
			}
		}
		w.probe()
		w.release(a)
	}
}

func playMoves(seed uint64, flaw, needs string) *play {
	w := &play{r: oracleSource(seed), flaw: flaw, can: map[string]bool{"lease": true, "shutdown": true}}
	for _, capability := range []string{"keepalive", "deadline", "reentrant", []string{"shared", "semaphore"}[w.r.IntN(2)]} {
		if w.r.IntN(2) == 0 && !(capability == "shared" && needs == "semaphore" || capability == "semaphore" && needs == "shared") {
			w.can[capability] = true
		}
	}
	if w.can[needs] = true; w.can["keepalive"] {
		w.can["lost"] = true
	}
	names, can := []string{"A", "B", "C", "D"}, map[string][]string{}
	for _, name := range names {
		w.actors, can[name] = append(w.actors, &actor{name: name}), slices.Sorted(maps.Keys(w.can))
	}
	w.note(history.Harness, history.Info, history.Run, map[string]any{"ttl_ms": moveLease / tick, "moves": true})
	w.note(history.Harness, history.Info, history.Clients, can)
	w.note(history.Harness, history.Info, history.Permits, 2)
	if w.can["keepalive"] {
		w.note(history.Harness, history.Info, history.Keep, on(names...))
	}
	for range 3 + w.r.IntN(25) {
		w.move()
	}
	w.end()
	return w
}

// TestOracleMoves judges stories of moves. Nothing but an unnoticeable overlap may be violated unless
// the flaw had an effect, and an evident effect must be found.
func TestOracleMoves(t *testing.T) {
	for _, c := range []struct{ flaw, needs string }{
		{"no flaw", "lease"}, {checker.EndlessErrors, "lease"}, {checker.KeptAtExit, "shutdown"}, {checker.UnnoticedLoss, "lease"},
		{checker.ExpiredGrant, "deadline"}, {checker.InnerRelease, "reentrant"}, {checker.TooMany, "semaphore"}, {checker.WriterShared, "shared"},
		{checker.HeldWhileCut, "keepalive"}, {checker.NotReleased, "lease"},
	} {
		t.Run(c.flaw, func(t *testing.T) {
			n, found := oracleHistories(t, 5000), 0
			if c.flaw != "no flaw" {
				n /= 10
			}
			var alarms, misses mistakes
			for seed := range n {
				w := playMoves(seed, c.flaw, c.needs)
				var violated []string
				for _, p := range checker.Check(Build(w.events), checker.Options{}).Properties {
					switch counts := p.Verdict == checker.Violated && !p.Unnoticeable; {
					case counts && !w.shown, p.Verdict == checker.Unknown, p.Second != nil && p.Second.Outcome == checker.Disagrees:
						alarms.add(seed, w.events, says(&p))
					case counts && p.Why == "":
						t.Fatalf("seed %d: %s is violated without a reason", seed, p.Name)
					case counts:
						violated = append(violated, p.Cause)
					}
				}
				if slices.Contains(violated, c.flaw) {
					found++
				} else if w.evident && len(violated) == 0 {
					misses.add(seed, w.events, "")
				}
			}
			alarms.report(t, "false alarms", n)
			misses.report(t, "misses", n)
			t.Logf("found in %d of %d stories", found, n)
			if c.flaw != "no flaw" && n >= 500 && found == 0 {
				t.Error("no story shows the flaw")
			}
		})
	}
}
