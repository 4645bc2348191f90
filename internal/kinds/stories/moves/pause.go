package moves

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/hooks"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/scenarios"
)

// This file pauses one thread of the first client's process before one line, while another thread works. The threads
// then keep their locks for a while, and release them. The checker alone judges the answers.

// PauseThread is the move that plays a scenarios.Pause.
const PauseThread = "pause-thread"

// Times of a pause, as parts of a lease.
const (
	longestPause = 1.0 / 5 // a renewal that is late by so much still comes in time
	blockedAfter = 1.0 / 8 // a search lets the machine delay a call by about so much
	decoyPause   = 1.0 / 40
)

// Overlap says how far another thread has come during a pause.
type Overlap int

// Overlaps.
const (
	NoOverlap Overlap = iota // no thread reached the line, or no other thread ran during the pause
	Blocked                  // the other thread ran until it had to wait
	Finished
)

// Paused is what a story with a pause has shown.
type Paused struct {
	Overlap Overlap `json:"overlap,omitempty"`

	// A story without a line lists the steps of the work that could be paused, and counts the threads of both works.
	Steps   []hooks.Step `json:"steps,omitempty"`
	Threads int          `json:"threads,omitempty"`
}

// race is a pause in progress. It belongs to the goroutine of the story.
type race struct {
	*player
	scenarios.Pause
	paused, meanwhile *work

	watch    *hooks.Watch
	other    int    // the client that works meanwhile
	decoy    int    // a third thread of the process, or ideal.Nobody
	otherKey string // a second lock
	decoyKey string // a lock that the outsider holds

	waiters []int
	letGo   func() // lets work go on that was begun early and held up; may be nil
}

// pauseThread plays the pause of the present move.
func (p *player) pauseThread(int) {
	r := p.newRace(*p.written.Pause)
	if why := r.obstacle(); why != "" {
		p.leaveOut(p.written, why)
		return
	}
	r.prepare()
	link := p.stage.Hooks(p.cast[subject].name)
	var err error
	if r.watch, err = link.Watch(p.ctx); err != nil {
		p.fail(record.Inconclusive(err))
		return
	}
	r.prepareRenewal()
	r.overlap()
	r.check(r.watch.End(p.ctx))
	if r.Before == "" {
		link.Collect(p.ctx) // the plan needs to know the lines
	}
	r.giveBack(outsider, r.decoyKey)
	r.serveWaiters()
	r.keepLocks()
	for i := range p.cast {
		p.releaseOthers(i)
	}
}

// check ends the story if the hooks have failed.
func (r *race) check(err error) {
	if err != nil {
		r.fail(record.Inconclusive(fmt.Errorf("hooks of %s: %w", r.cast[subject].name, err)))
	}
}

// prepareRenewal waits for a gap between two renewals, if one is part of the race. It lets the first renewal of a process
// go by, because that one may load a script, so that a new process would send other messages than a kept one.
func (r *race) prepareRenewal() {
	if r.During != Renewal && r.Meanwhile != Renewal {
		return
	}
	r.awaitQuiet(r.ctx, nil) // a renewal in progress must end, so that the story sees the next one from its first line
	if process := r.stage.Client(r.cast[subject].name); !process.Renewed {
		r.watch.AwaitStep(r.ctx, r.watch.Count(), r.lease)
		r.awaitQuiet(r.ctx, nil)
		process.Renewed = true
	}
}

// overlap lets the two works run. The second begins when a thread is paused, or else when the first is over.
func (r *race) overlap() {
	if r.meanwhile.early != nil {
		r.meanwhile.early(r)
	}
	before := r.watch.Count()
	pause, err := r.watch.Arm(r.ctx, r.Before)
	r.check(err)
	done := r.paused.begin(r, subject)
	r.awaitLine(pause, before, done)
	r.check(r.watch.Disarm(r.ctx))
	if pause.IsReached() {
		r.workDuring(pause)
	} else {
		r.workAfter(before)
	}
	r.awaitCalls()
}

// awaitLine returns when a thread is paused, or when the work is over. done is nil for work that does not end in an answer.
func (r *race) awaitLine(pause *hooks.Pause, before int, done <-chan struct{}) {
	limit := r.lease + answerTimeout
	if r.letGo != nil { // the subject's call may queue behind the held renewal or answer, and must not time out there
		limit = r.briefly(blockedAfter)
	}
	ctx, cancel := context.WithTimeout(r.ctx, limit)
	defer cancel()
	r.watch.AwaitStep(ctx, before, r.lease)
	if done != nil {
		select {
		case <-pause.Reached:
		case <-done:
		case <-ctx.Done():
		}
	}
	r.awaitQuiet(ctx, pause.Reached) // threads of the library may work on
}

// awaitQuiet returns when the library seems to be idle, or when stop is closed.
func (r *race) awaitQuiet(ctx context.Context, stop <-chan struct{}) {
	r.watch.AwaitQuiet(ctx, r.briefly(blockedAfter), r.briefly(renewPause), stop)
}

// workDuring lets the other thread work until it has finished or is blocked, and then ends the pause.
func (r *race) workDuring(pause *hooks.Pause) {
	end := time.Now().Add(r.briefly(longestPause))
	event := record.Pause{Client: r.cast[subject].name, During: r.During, Thread: pause.Name, Line: pause.Line, Other: r.cast[r.other].name}
	record.Note(r.stage.Events, history.Event{F: record.PausedEvent, Value: record.Encode(event)})
	if inBackground := !pause.First || r.paused.background; inBackground && r.letGo == nil {
		r.occupyConnection()
	}
	before := r.watch.Count()
	done := r.meanwhile.begin(r, r.other)
	r.watch.AwaitStep(r.ctx, before, time.Until(end))
	r.watch.AwaitQuiet(r.ctx, r.briefly(blockedAfter), time.Until(end), done)
	switch {
	case r.watch.Count() == before:
		r.leaveOut(r.written, "no other thread ran a hooked line during the pause")
	case isClosed(done):
		r.raced.Overlap = Finished
	default:
		r.raced.Overlap = Blocked
	}
	resume := func() {
		record.Note(r.stage.Events, history.Event{F: record.ResumedEvent, Value: record.Encode(event)})
		r.check(r.watch.End(r.ctx))
	}
	if r.meanwhile.around != nil {
		r.meanwhile.around(r, resume)
	} else {
		resume()
	}
}

// occupyConnection lets a third thread ask in vain for a lock. A paused thread of the library may serve the connection
// that the next call gets, and that call cannot end during the pause.
func (r *race) occupyConnection() {
	if slices.Contains(r.cast[outsider].others, r.decoyKey) {
		r.idle(r.briefly(decoyPause), r.visit(r.decoy, r.decoyKey))
	}
}

// workAfter lets the other thread work when no thread was paused. In a story without a line, it also records the steps
// of the first work, which are those from the index before on.
func (r *race) workAfter(before int) {
	steps := r.watch.Steps()
	done := r.meanwhile.begin(r, r.other)
	r.idle(r.briefly(longestPause), done)
	if r.meanwhile.around != nil {
		r.meanwhile.around(r, func() {})
	}
	if r.Before != "" {
		r.leaveOut(r.written, "no thread came to that line")
		return
	}
	threads := map[string]bool{}
	for _, s := range r.watch.Steps() {
		threads[s.Thread] = true
	}
	r.raced.Threads = len(threads)
	seen := map[[2]hooks.Step]bool{} // a loop adds nothing
	for i := before; i < len(steps); i++ {
		pair := [2]hooks.Step{steps[max(0, i-1)], steps[i]}
		if !seen[pair] {
			r.raced.Steps = append(r.raced.Steps, steps[i])
		}
		seen[pair] = true
	}
}

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}
