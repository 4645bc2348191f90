package tour

import (
	"iter"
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
	Filtered []contents.Change // the others
}

// late returns the calls that have followed the answer.
func (s Sighting) late() servicelog.Calls {
	return s.Calls.Where(func(c *servicelog.Call) bool { return c.Sent > s.Answered })
}

// Survey corrects what the recording says about some kinds. look sends a request again, and waits until the copies have
// been silent for some time. That time is 0 unless a request does not show a write that was recorded with it.
func (t *Tour) Survey(kinds []*Kind, linger time.Duration, look func(e *Exchange, silence time.Duration) Sighting) {
	kinds = slices.DeleteFunc(slices.Clone(kinds), func(k *Kind) bool { return !k.MayChange() || k.samples() == nil })
	seen := map[*Kind]Sighting{}
	lookAt := func(k *Kind, silence time.Duration) {
		seen[k] = t.routine.ownSighting(k.samples()[0], look(k.samples()[0], silence))
	}
	for _, k := range slices.Backward(kinds) { // in the order of the tests, late work could meet the same request again
		lookAt(k, 0)
	}
	late, waited := map[string]bool{}, map[*Kind]time.Duration{}
	isExplained := func(k *Kind) bool {
		return !slices.ContainsFunc(k.lacking(seen[k].Calls), func(command string) bool { return !late[command] })
	}
	for _, patient := range []bool{false, true} {
		for _, k := range kinds {
			for suspect, delay := range t.before(k.samples()[0], linger) {
				// The recording says how late the work can be. A request that shows no other effect gets all the time.
				if delay = min(linger, delay*3/2); patient && len(seen[suspect].Changes) == 0 {
					delay = linger
				}
				if seen[k].Status == k.samples()[0].Status && !isExplained(k) && waited[suspect] < delay*2/3 && slices.Contains(kinds, suspect) {
					waited[suspect] = delay
					lookAt(suspect, delay)
					maps.Copy(late, effectsOf(seen[suspect].late()))
				}
			}
		}
	}
	isLate := func(c *servicelog.Call) bool { return late[c.Command] }
	for _, k := range kinds {
		if waited[k] == 0 && slices.ContainsFunc(seen[k].Calls, isLate) { // that work may be another's
			lookAt(k, slices.Max(slices.Collect(maps.Values(waited))))
		}
		k.learn(seen[k], isExplained(k))
		if !isExplained(k) {
			k.Suspects = t.leftOutBefore(k, kinds, linger)
		}
		maps.DeleteFunc(k.effects, func(command string, _ bool) bool { return late[command] })
	}
}

// leftOutBefore returns the routes that were sent shortly before a kind, may change data, and were not surveyed.
func (t *Tour) leftOutBefore(k *Kind, surveyed []*Kind, span time.Duration) (routes []string) {
	for earlier := range t.before(k.samples()[0], span) {
		repeatable := earlier != nil && earlier.samples() != nil
		if repeatable && earlier.MayChange() && !slices.Contains(surveyed, earlier) {
			routes = append(routes, earlier.Route)
		}
	}
	slices.Sort(routes)
	return slices.Compact(routes)
}

// learn takes a sighting. explained says that it has all writes of the recording that are not those of others.
func (k *Kind) learn(s Sighting, explained bool) {
	unreadable := slices.ContainsFunc(s.Calls, func(c *servicelog.Call) bool { return c.Protocol == "" })
	if s.Status == k.samples()[0].Status { // otherwise its meeting will report the obstacle
		k.Changed = len(s.Changes) > 0 || k.Changed && (unreadable || !explained)
		// In many services, each request renews a timestamp of its session. That must not make a pair of any two.
		clear(k.written)
	}
	k.add(s.Calls.Where(func(c *servicelog.Call) bool { return !c.IsSQL() || c.Written == nil || c.HadNoEffect() }))
	for _, c := range s.Changes {
		k.write(c.Table)
	}
	last := s.Answered
	for _, c := range s.late() {
		if c.Polled && !c.Waited() { // the model knows when a poll comes
			last = c.Sent
		}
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

// before yields the kinds of a request and of those that were sent within some time before it, the latest first. Each
// comes with the time from its request to the end of the first one's turn.
func (t *Tour) before(e *Exchange, span time.Duration) iter.Seq2[*Kind, time.Duration] {
	end := e.Sent.Add(span)
	if e.place+1 < len(t.exchanges) {
		end = t.exchanges[e.place+1].Sent
	}
	return func(yield func(*Kind, time.Duration) bool) {
		kinds := map[*Kind]bool{}
		for _, earlier := range slices.Backward(t.exchanges[:e.place+1]) {
			if e.Sent.Sub(earlier.Sent) > span || !kinds[earlier.kind] && !yield(earlier.kind, end.Sub(earlier.Sent)) {
				return
			}
			kinds[earlier.kind] = true
		}
	}
}
