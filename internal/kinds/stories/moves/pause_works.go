package moves

import (
	"fmt"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/internal/hooks"
	"github.com/lockcheck/lockcheck/internal/kinds/stories/ideal"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/sys/registry"
	"github.com/lockcheck/lockcheck/scenarios"
)

// This file has what the two threads of a pause can do.

// Places in the cast of a pause. Further threads of the subject's process come last, and the outsider probes.
const (
	subject = 0
	blocker = 1 // it holds the lock for which the subject waits
)

// Works that a search treats in a special way.
const (
	FirstAcquire = "first-acquire" // of a process that has not used its library yet
	Renewal      = "renewal"       // by a thread of the library
)

// work is what one thread does in a pause.
type work struct {
	name  string
	needs string // capability, or ""

	// Of the work that is paused.
	rivals     []string // the works that may run meanwhile
	holds      bool     // the subject holds the lock at first
	waits      bool     // others hold the lock at first
	background bool     // no call causes it

	// Of the work that runs meanwhile.
	releases bool                         // its client holds the lock at first
	keeps    bool                         // its client holds the second lock at first
	early    func(*race)                  // begins it before the paused work; may be nil
	around   func(r *race, resume func()) // goes on with it when the pause ends; may be nil

	// begin lets a client start the work. It returns a channel that is closed when the client has its answer, or nil
	// for work whose end the story does not await, such as a renewal.
	begin func(r *race, client int) <-chan struct{}
}

var pausedWorks = []*work{
	{name: FirstAcquire, rivals: []string{"visit-other", "acquire"}, begin: (*race).acquireIt},
	{name: "release", rivals: []string{"acquire", "acquire-other", "release-other", Renewal}, holds: true, begin: (*race).releaseIt},
	{name: "acquire", rivals: []string{"acquire", "release", "acquire-other", "release-other", "visit-other", Renewal, "answer"}, begin: (*race).acquireIt},
	{
		name: Renewal, rivals: []string{"release", "release-acquire", "release-resume-acquire", "acquire-other", "release-other"},
		needs: client.CanKeep, holds: true, background: true,
		begin: func(*race, int) <-chan struct{} { return nil },
	},
	{name: "wait", rivals: []string{"release", "wait"}, needs: client.CanWait, waits: true, begin: (*race).waitForIt},
	{name: "hand-over", rivals: []string{"wait", "acquire"}, needs: client.CanWait, waits: true, begin: (*race).handItOver},
}

// rivalWorks run while a thread of the subject is paused. Another thread of its process does each, except that
// the subject itself releases during a renewal.
//
//	acquire, wait, release        uses the same lock
//	acquire-other, release-other  uses a second lock
//	visit-other                   acquires and releases a second lock
//	release-acquire               releases the lock, and acquires it again
//	release-resume-acquire        releases the lock, ends the pause, and acquires while the proxy holds the renewal's response
//	renewal                       lets a renewal run, which was held up before its first line
//	answer                        delivers the response to an acquire of a second lock, which the proxy has held
var rivalWorks = []*work{
	{name: "acquire", begin: (*race).acquireIt},
	{name: "wait", begin: (*race).waitForIt},
	{name: "release", releases: true, begin: (*race).releaseIt},
	{name: "release-acquire", releases: true, begin: func(r *race, i int) <-chan struct{} {
		r.releaseIt(i)
		return r.acquireIt(i)
	}},
	{name: "release-resume-acquire", releases: true, begin: (*race).releaseIt, around: (*race).acquireBeforeAnswer},
	{name: "acquire-other", begin: func(r *race, i int) <-chan struct{} { return r.take(i, r.otherKey) }},
	{name: "visit-other", begin: func(r *race, i int) <-chan struct{} { return r.visit(i, r.otherKey) }},
	{name: "release-other", keeps: true, begin: func(r *race, i int) <-chan struct{} { return r.giveBack(i, r.otherKey) }},
	{name: Renewal, needs: client.CanKeep, keeps: true, early: (*race).holdRenewal, begin: (*race).goOn},
	{name: "answer", early: (*race).holdAnswer, begin: (*race).goOn},
}

func findWork(all []*work, name string) *work {
	if i := slices.IndexFunc(all, func(w *work) bool { return w.name == name }); i >= 0 {
		return all[i]
	}
	return nil
}

// unknownInPause describes the first word of a pause that means nothing there, or returns "".
func unknownInPause(p *scenarios.Pause) string {
	var names []string
	for _, w := range pausedWorks {
		names = append(names, w.name)
	}
	switch paused := findWork(pausedWorks, p.During); {
	case paused == nil:
		return fmt.Sprintf("no thread can be paused during %q%s", p.During, registry.Hint(p.During, names))
	case !slices.Contains(paused.rivals, p.Meanwhile):
		return fmt.Sprintf("%q cannot run while %s is paused%s", p.Meanwhile, p.During, registry.Hint(p.Meanwhile, paused.rivals))
	}
	return ""
}

// isSolo reports whether the subject makes all calls of a pause, because one of the works is its own renewal.
func isSolo(paused, meanwhile *work) bool {
	return paused.holds && (meanwhile.releases || meanwhile.name == Renewal)
}

// lacksFor returns the capability that a lock lacks for a pause, or "".
func (l *Lock) lacksFor(p scenarios.Pause) string {
	paused := findWork(pausedWorks, p.During)
	meanwhile := findWork(rivalWorks, p.Meanwhile)
	needs := []string{paused.needs, meanwhile.needs}
	if !isSolo(paused, meanwhile) {
		needs = append(needs, client.CanActors)
	}
	if p.Shared {
		needs = append(needs, client.CanShare)
	}
	if i := slices.IndexFunc(needs, func(c string) bool { return !l.hasOperation(c) }); i >= 0 {
		return needs[i]
	}
	return ""
}

// Races returns the pairs of works that a lock has, each as a pause without a line.
func (l *Lock) Races() (all []scenarios.Pause) {
	for _, shared := range []bool{false, true} {
		for _, w := range pausedWorks {
			for _, rival := range w.rivals {
				p := scenarios.Pause{During: w.name, Meanwhile: rival, Shared: shared}
				readerWaitsForReader := shared && w.waits && rival == "release"
				if l.lacksFor(p) == "" && !readerWaitsForReader {
					all = append(all, p)
				}
			}
		}
	}
	return all
}

// PauseStory returns a story that consists of one pause. A TTL other than 0 is its minimum lease.
func (l *Lock) PauseStory(p scenarios.Pause) *scenarios.Scenario {
	sc := &scenarios.Scenario{Name: Name, Assume: l.Assumed, Moves: []scenarios.Move{{Name: PauseThread, Pause: &p}}}
	sc.Clients, sc.Nodes = l.Cast()
	if p.During == FirstAcquire {
		sc.TTL.Time = LongLease // a library loads its code then
	}
	return sc
}

// PauseOf returns the last pause of a story, or nil.
func PauseOf(sc *scenarios.Scenario) *scenarios.Pause {
	for _, m := range slices.Backward(sc.Moves) {
		if m.Pause != nil {
			return m.Pause
		}
	}
	return nil
}

// racesFirstUse reports whether a story needs a subject that has not used its library.
func racesFirstUse(sc *scenarios.Scenario) bool {
	return len(sc.Moves) > 0 && sc.Moves[0].Pause != nil && sc.Moves[0].Pause.During == FirstAcquire
}

func (p *player) newRace(pause scenarios.Pause) *race {
	r := &race{player: p, Pause: pause, paused: findWork(pausedWorks, pause.During), meanwhile: findWork(rivalWorks, pause.Meanwhile)}
	r.otherKey = p.key + "-other"
	r.decoyKey = p.key + "-decoy"
	var threads []int
	for i, m := range p.cast {
		if m.isThread && p.stage.NodeOf(m.name) == p.cast[subject].name {
			threads = append(threads, i)
		}
	}
	threads = append(threads, ideal.Nobody, ideal.Nobody)
	r.other = threads[0]
	r.decoy = threads[1]
	if isSolo(r.paused, r.meanwhile) {
		r.other = subject
	}
	p.raced = Paused{}
	return r
}

// obstacle says why the pause cannot be played, or returns "".
func (r *race) obstacle() string {
	name := r.cast[subject].name
	if err := r.stage.Hooks(name).Obstacle(); err != nil {
		return err.Error()
	}
	switch lacking := r.lock.lacksFor(r.Pause); {
	case lacking != "":
		return fmt.Sprintf("the client does not declare %q", lacking)
	case r.other == ideal.Nobody:
		return fmt.Sprintf(`no further client shares the process of %s: add one to "clients" and "nodes"`, name)
	case r.During == FirstAcquire && r.stage.Client(name).Warm:
		return name + " has used its library before: make this move first"
	}
	return ""
}

// prepare hands out the locks that the two works begin with.
func (r *race) prepare() {
	take := func(i int, key string) {
		r.take(i, key)
		r.await(i, 0)
	}
	if r.decoy != ideal.Nobody && r.Permits() == 1 {
		take(outsider, r.decoyKey)
	}
	if r.meanwhile.keeps && r.other != subject {
		take(r.other, r.otherKey)
	}
	switch {
	case r.paused.holds:
		take(subject, r.key)
	case r.meanwhile.releases:
		take(r.other, r.key)
	case r.paused.waits:
		take(blocker, r.key)
	}
	if r.paused.waits {
		for i := ideal.Players; i < ideal.Players+r.Permits()-1 && i < len(r.cast); i++ {
			take(i, r.key) // the further permits of a semaphore
		}
	}
	if r.During == "hand-over" {
		r.waitForIt(subject)
		r.idle(r.briefly(tryPause), nil) // nothing shows when a server has queued a waiter
	}
}

// lastWork returns what is closed when a client has no work left.
func (r *race) lastWork(i int) <-chan struct{} {
	if c := r.cast[i].open; c != nil {
		return c.done
	}
	done := make(chan struct{})
	close(done)
	return done
}

// reads reports whether a client takes the read lock.
func (r *race) reads(i int) bool { return r.Shared && (i == subject || r.cast[i].isThread) }

// request begins an acquire. The client's further locks get the key if it is granted.
func (r *race) request(i int, request client.Request) <-chan struct{} {
	r.begin(i, func(ask asker) history.Event { return ask(request) }, func(answer history.Event) {
		if answer.Type == history.OK {
			r.cast[i].others = append(r.cast[i].others, request.Key)
		}
	})
	return r.lastWork(i)
}

func (r *race) take(i int, key string) <-chan struct{} {
	return r.request(i, acquire(key, r.reads(i), 0))
}

// giveBack begins a release, if the client holds the lock.
func (r *race) giveBack(i int, key string) <-chan struct{} {
	m := r.cast[i]
	if at := slices.Index(m.others, key); at >= 0 {
		m.others = slices.Delete(m.others, at, at+1)
		if key == r.otherKey { // the ending tries the story's own lock anyway
			r.freed = append(r.freed, release{key, subject})
		}
		r.begin(i, func(ask asker) history.Event { return ask(client.Request{F: history.Release, Key: key}) }, ignore)
	}
	return r.lastWork(i)
}

// visit begins to take, use and release a lock.
func (r *race) visit(i int, key string) <-chan struct{} {
	request := acquire(key, r.reads(i), 0)
	r.begin(i, func(ask asker) history.Event {
		if answer := ask(request); answer.Type != history.OK {
			return answer
		}
		return ask(client.Request{F: history.Release, Key: key})
	}, ignore)
	return r.lastWork(i)
}

func (r *race) acquireIt(i int) <-chan struct{} { return r.take(i, r.key) }

func (r *race) releaseIt(i int) <-chan struct{} { return r.giveBack(i, r.key) }

func (r *race) waitForIt(i int) <-chan struct{} {
	r.request(i, acquire(r.key, r.reads(i), r.leases(longWait)))
	r.waiters = append(r.waiters, i)
	return nil
}

// handItOver lets the blocker release the lock for which a client waits.
func (r *race) handItOver(waiter int) <-chan struct{} {
	r.releaseIt(blocker)
	return r.lastWork(waiter)
}

// holdRenewal pauses the next renewal before its first line.
func (r *race) holdRenewal() {
	pause, err := r.watch.Arm(r.ctx, hooks.AnyLine)
	r.check(err)
	r.idle(r.lease, pause.Reached)
	r.check(r.watch.Disarm(r.ctx))
	if pause.IsReached() {
		r.letGo = func() { r.check(r.watch.Resume(r.ctx, pause)) }
	}
}

// holdAnswer begins an acquire of the second lock, and holds back the first answer.
func (r *race) holdAnswer() {
	r.letGo = r.holdNextAnswer(func() { r.take(r.other, r.otherKey) })
}

// goOn lets the work go on that was held up.
func (r *race) goOn(i int) <-chan struct{} {
	if r.letGo != nil {
		r.letGo()
	}
	if r.meanwhile.keeps { // a renewal
		return nil
	}
	return r.lastWork(i)
}

// acquireBeforeAnswer ends the pause, and holds back the next answer until the lock is acquired again.
func (r *race) acquireBeforeAnswer(resume func()) {
	// Until the release has returned, the lock may still be held, and a longer pause could let its lease expire.
	if isClosed(r.lastWork(r.other)) {
		r.awaitLastAnswer()
	}
	letGo := r.holdNextAnswer(resume)
	done := r.acquireIt(r.other)
	if letGo != nil {
		record.Remark(r.stage.Events, "after the pause, the proxy delayed the next response to the process until it had asked for the lock again")
		r.idle(r.briefly(longestPause), done)
		letGo()
	}
}

// awaitLastAnswer waits, for a limited time, until the subject's process gets no more answers. A library may send a
// clean-up request after its release has returned. The proxy must not hold that request's answer in place of the renewal's.
func (r *race) awaitLastAnswer() {
	end := time.Now().Add(r.briefly(longestPause))
	for time.Now().Before(end) {
		letGo := r.holdNextAnswer(func() {})
		if letGo == nil {
			return
		}
		letGo()
	}
}

// holdNextAnswer calls cause, and holds back the next answer to the subject's process until letGo is called.
// letGo is nil if no answer has come in time.
func (r *race) holdNextAnswer(cause func()) (letGo func()) {
	traffic := r.stage.Follow(r.cast[subject].name, scenarios.Message{From: scenarios.AnyServer, Number: 1})
	cause()
	if traffic == nil {
		return nil
	}
	select {
	case <-traffic.Hit:
		return func() { traffic.End() }
	case <-time.After(r.briefly(blockedAfter)):
	case <-r.ctx.Done():
	}
	traffic.End()
	return nil
}
