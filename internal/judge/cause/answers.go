package cause

import (
	"cmp"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/judge/cause/effect"
)

// This file learns what the answers of scripts mean. The author of a script chooses them: one returns 1 for
// success, and another returns 0 for success and the number of an error otherwise.

// turn has the calls that concern a lock on one server, from one grant until the next.
type turn struct {
	took  *call
	calls calls // after took
	next  *call // the next grant, or nil
	// The lease of took lasted until some time between earliestEnd and latestEnd.
	earliestEnd, latestEnd int64
}

// turns divides the calls by the grants that the servers made.
func (e *evidence) turns() (all []*turn) {
	type place struct {
		server string
		key    int32
	}
	current := map[place]*turn{}
	for _, c := range slices.SortedStableFunc(slices.Values(e.all), func(a, b *call) int { return cmp.Compare(a.at(), b.at()) }) {
		at := place{c.Server, c.key}
		t := current[at]
		switch {
		case did(effect.Takes)(c):
			if t != nil {
				t.next = c
			}
			lease := cmp.Or(int64(c.Lease), e.lease())
			current[at] = &turn{took: c, earliestEnd: c.Sent + lease, latestEnd: c.at() + lease}
			all = append(all, current[at])
		case t != nil:
			t.calls = append(t.calls, c)
		}
	}
	return all
}

// answers is what the history shows of the answers of one script.
type answers struct {
	calls     calls
	worked    map[string]bool // after this answer, the lock was kept or freed as the script intends
	toHolder  map[string]bool // a client that certainly had the lock got this answer
	toLoser   map[string]bool // a client got this answer after the lock had gone to another
	lapsed    map[string]bool // the lease ended although its holder had got this answer
	different bool            // the script has given more than one answer
}

// readScriptAnswers corrects the outcomes of the scripts that renew or release, if they answer a success with
// what usually means no.
func (e *evidence) readScriptAnswers() {
	scripts := map[string]*answers{}
	for _, c := range e.all.where(keepsOrFrees) {
		s := scripts[c.commands()]
		if s == nil {
			s = &answers{worked: map[string]bool{}, toHolder: map[string]bool{}, toLoser: map[string]bool{}, lapsed: map[string]bool{}}
			scripts[c.commands()] = s
		}
		s.calls = append(s.calls, c)
		s.different = s.different || c.Answer != s.calls[0].Answer
	}
	for _, t := range e.turns() {
		e.observe(t, scripts)
	}
	for _, s := range scripts {
		s.correct()
	}
}

// keepsOrFrees reports whether a call is an answered script that renews or releases.
func keepsOrFrees(c *call) bool {
	answered := c.Answer != "" && c.Outcome != effect.Error
	takes := c.Any(effect.Takes) || c.in(history.KindAcquire)
	changesLock := c.Any(effect.Script) && c.Any(effect.Extends|effect.Deletes)
	return answered && changesLock && !takes
}

// commands names a script by its commands, without their keys and values.
func (c *call) commands() string {
	_, body, _ := strings.Cut(strings.TrimSuffix(c.Text, "}"), " {")
	var names []string
	for step := range strings.SplitSeq(body, "; ") {
		name, _, _ := strings.Cut(step, " ")
		names = append(names, name)
	}
	return strings.Join(names, " ")
}

// observe notes in which situation the scripts of a turn got their answers, and what followed.
func (e *evidence) observe(t *turn, scripts map[string]*answers) {
	if e.fault(t.took.Sent, t.latestEnd, e.onServers) != nil {
		return
	}
	intact := true
	for _, c := range t.calls {
		wasIntact := intact && c.at() < t.earliestEnd
		intact = intact && !c.Any(effect.Deletes|effect.Opaque)
		if !keepsOrFrees(c) {
			continue
		}
		s := scripts[c.commands()]
		switch {
		case c.Node != t.took.Node:
			s.toLoser[c.Answer] = s.toLoser[c.Answer] || !e.shared && c.Sent > t.took.at()
		case !wasIntact:
		case t.removedBy(c):
			freed := t.next != nil && t.next.at() < t.earliestEnd
			s.worked[c.Answer] = s.worked[c.Answer] || freed && !e.shared
		default:
			s.toHolder[c.Answer] = true
			s.worked[c.Answer] = s.worked[c.Answer] || !e.shared && t.outlastedLease()
			s.lapsed[c.Answer] = s.lapsed[c.Answer] || t.endedBefore(c.Sent+t.earliestEnd-t.took.Sent)
		}
	}
}

// removedBy reports whether a call asks to delete the lock of the turn.
func (t *turn) removedBy(c *call) bool { return c.removes(t.took) }

// outlastedLease reports whether the server refused the lock to another client after the first lease.
func (t *turn) outlastedLease() bool {
	return t.calls.some(func(c *call) bool {
		keptOut := c.Any(effect.Takes) && c.Outcome == effect.No
		return keptOut && c.Node != t.took.Node && c.Sent > t.latestEnd
	})
}

// endedBefore reports whether the lock was granted again before a time, although nobody had deleted it.
func (t *turn) endedBefore(end int64) bool {
	return t.next != nil && t.next.at() < end && !t.calls.some(t.removedBy)
}

// correct sets the outcomes of a script's calls, if an answer that looks like a no stands for success.
func (s *answers) correct() {
	success := s.calls.first(func(c *call) bool { return c.Outcome == effect.No && s.meansSuccess(c.Answer) })
	if success == nil {
		return
	}
	for _, c := range s.calls {
		switch {
		case s.toLoser[success.Answer]: // the script says the same whatever it did
			c.Outcome = effect.Unknown
		case c.Answer == success.Answer:
			c.Outcome = effect.Yes
		case s.toHolder[c.Answer] || s.worked[c.Answer]:
			c.Outcome = effect.Unknown
		default:
			c.Outcome = effect.No
		}
	}
}

// meansSuccess reports whether a script gives an answer when it succeeds. That a holder got the answer is not
// enough, because a script with a wrong condition refuses the holder too.
func (s *answers) meansSuccess(answer string) bool {
	alwaysRefuses := s.toLoser[answer] || s.lapsed[answer] && !s.different
	holdersAgree := len(s.toHolder) == 1 && s.toHolder[answer]
	proved := s.worked[answer] && len(s.toHolder) <= 1
	return proved || holdersAgree && !alwaysRefuses
}
