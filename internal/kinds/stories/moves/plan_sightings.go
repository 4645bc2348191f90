package moves

import (
	"cmp"

	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/scenarios"
)

// A renewal in the background may fall into a move, and pass for one of its messages. Dozens of pairs would then
// each wait for that message in vain. So all pairs that disturb one message share a count of how often it was sent.

// sighted is a message of a move in a situation.
type sighted struct {
	plain *pair
	at    scenarios.At
}

// sightings counts the stories that awaited a message.
type sightings struct{ sent, missed int }

// accidental reports whether the move seldom sends the message. s may be nil.
func (s *sightings) accidental() bool { return s != nil && s.missed >= attempts*(1+s.sent) }

// sightingsOf returns the count for the message that an edge disturbs, or nil if that message cannot be an accident.
func (p *Plan) sightingsOf(e *edge) *sightings {
	if e.at == (scenarios.At{}) || e.move.background || !p.lock.can(client.CanKeep) {
		return nil
	}
	key := sighted{e.plain, scenarios.At{To: e.at.To, From: e.at.From, Command: e.at.Command, Number: e.at.Number}}
	p.sightings[key] = cmp.Or(p.sightings[key], new(sightings))
	return p.sightings[key]
}

// countSighting notes whether the story's last edge met its message, if the story came that far.
func (s *Story) countSighting(t *Trace) {
	n := len(s.edges) - 1
	last := s.edges[n]
	reached := n < len(t.Moves) && s.followed(t) >= n && t.Moves[n].Pair == last.plain.name
	// With a long lease the messages may differ, and an error may not fit a message that did come.
	telling := !last.needsLongLease() && last.at.Error == ""
	switch {
	case last.pair.message == nil || !reached:
	case !t.Moves[n].Missed:
		last.pair.message.sent++
	case telling:
		last.pair.message.missed++
	}
}
