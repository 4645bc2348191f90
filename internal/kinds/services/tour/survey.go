package tour

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

// This file finds out which request a write belongs to. Work that follows an answer is recorded with whichever request comes next.

// Sighting is what a request has done when it was sent again, alone and in its own data.
type Sighting struct {
	Status   int
	Calls    servicelog.Calls
	Answered int64
	Changes  []contents.Change // those that count
}

// late returns the calls that have followed the answer.
func (s Sighting) late() servicelog.Calls {
	return s.Calls.Where(func(c *servicelog.Call) bool { return c.Sent > s.Answered })
}

// Survey corrects what the recording says about some kinds. look sends a request again. With patient, it waits for
// linger after the answer. That is needed only if a request does not show a write that was recorded with it.
func (t *Tour) Survey(kinds []*Kind, linger time.Duration, look func(e *Exchange, patient bool) Sighting) {
	kinds = slices.DeleteFunc(slices.Clone(kinds), func(k *Kind) bool { return !k.MayChange() || k.samples() == nil })
	seen := map[*Kind]Sighting{}
	for _, k := range slices.Backward(kinds) { // in the order of the tests, late work could meet the same request again
		seen[k] = look(k.samples()[0], false)
	}
	late, waitedFor := map[string]bool{}, map[*Kind]bool{}
	isExplained := func(k *Kind) bool {
		return !slices.ContainsFunc(k.lacking(seen[k].Calls), func(command string) bool { return !late[command] })
	}
	for _, k := range kinds {
		for _, suspect := range t.before(k.samples()[0], linger) {
			if seen[k].Status == k.samples()[0].Status && !isExplained(k) && !waitedFor[suspect] && slices.Contains(kinds, suspect) {
				seen[suspect], waitedFor[suspect] = look(suspect.samples()[0], true), true
				maps.Copy(late, effectsOf(seen[suspect].late()))
			}
		}
	}
	isLate := func(c *servicelog.Call) bool { return late[c.Command] }
	for _, k := range kinds {
		if !waitedFor[k] && slices.ContainsFunc(seen[k].Calls, isLate) { // that work may be another's
			seen[k] = look(k.samples()[0], true)
		}
		k.learn(seen[k], isExplained(k))
		maps.DeleteFunc(k.effects, func(command string, _ bool) bool { return late[command] })
	}
}

// learn takes a sighting. explained says that it has all writes of the recording that are not those of others.
func (k *Kind) learn(s Sighting, explained bool) {
	k.add(s.Calls)
	for _, c := range s.Changes {
		k.write(c.Table)
	}
	unreadable := slices.ContainsFunc(s.Calls, func(c *servicelog.Call) bool { return c.Protocol == "" })
	if s.Status == k.samples()[0].Status { // otherwise its meeting will report the obstacle
		k.Changed = s.Changes != nil || k.Changed && (unreadable || !explained)
	}
	last := s.Answered
	for _, c := range s.late() {
		k.Pause, last = max(k.Pause, time.Duration(c.Sent-last), 1), c.At()
	}
}

// lacking returns the writes that were recorded with the kind, and that some calls do not have.
func (k *Kind) lacking(calls servicelog.Calls) []string {
	sent := effectsOf(calls)
	return slices.DeleteFunc(slices.Sorted(maps.Keys(k.effects)), func(command string) bool { return sent[command] })
}

// Lacks names a write that the kind has made in the tests, if some calls lack at least half of those. Otherwise it
// returns "". A single missing write may be one that is seldom due, such as that of a cache.
func (k *Kind) Lacks(calls servicelog.Calls) string {
	if lacking := k.lacking(calls); len(lacking) > 0 && 2*len(lacking) >= len(k.effects) {
		return strings.Replace(lacking[0], ":", " ", 1)
	}
	return ""
}

// before returns the kinds of a request and of those that were sent within some time before it, the latest first.
func (t *Tour) before(e *Exchange, span time.Duration) (kinds []*Kind) {
	for _, earlier := range slices.Backward(t.exchanges[:e.place+1]) {
		if e.Sent.Sub(earlier.Sent) > span {
			break
		}
		if !slices.Contains(kinds, earlier.kind) {
			kinds = append(kinds, earlier.kind)
		}
	}
	return kinds
}
