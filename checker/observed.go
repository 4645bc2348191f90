package checker

import (
	"encoding/json"
	"fmt"
	"slices"

	"github.com/lockcheck/lockcheck/history"
)

// Unreleased is the code of a finding: a release without an answer had not
// freed the lock.
const Unreleased = "unreleased"

// observation is what an observer saw: the holder of a lock according to the
// service itself.
type observation struct {
	Holder string `json:"holder"` // client, "" if the service does not know its name
	Token  *int64 `json:"token"`
	// Since is the index of the first event that may be newer than the observation. If
	// nil, the index of the observation itself counts.
	Since *int64 `json:"since"`
}

// observed finds missing and wrong answers by comparing the clients' answers with the
// holders that the service itself showed. If the service does not show a client as the
// holder, that proves nothing, because the client's request may still be under way.
func observed(h *history.History) []Finding {
	f := &findingSet{}
	reported := map[int32]bool{} // operations already reported, by invocation
	before := requests{remaining: h.Ops, last: map[[2]int32]*history.Op{}, received: map[grantedToken]bool{}, unanswered: map[int32][]*history.Op{}}
	for i := range h.Other {
		e := &h.Other[i]
		if e.Process != history.Observer {
			continue
		}
		var seen observation
		key := int32(slices.Index(h.Keys, e.Key))
		if key < 0 || json.Unmarshal(e.Value, &seen) != nil {
			continue
		}
		since := e.Index
		if seen.Since != nil {
			since = *seen.Since
		}
		before.readUntil(e.Index)
		op := before.last[[2]int32{key, int32(slices.Index(h.Processes, seen.Holder))}]
		if seen.Holder == "" {
			op = before.byToken(key, seen.Token)
		}
		if op == nil || op.RetIndex < 0 || int64(op.RetIndex) >= since {
			continue // no such request, or the observation may predate its answer
		}
		if reported[op.Index] {
			continue
		}
		reported[op.Index] = true
		events := append(operationEvents(op), e.Index)
		who := h.Processes[op.Process]
		lock := quoteOr(e.Key, "the lock")
		switch {
		case op.Kind == history.KindAcquire && op.Outcome == history.Unknown:
			f.add(Ghost, events, func() string {
				return fmt.Sprintf("%s got no response to its acquire of %s at %s, yet the service had granted it: it showed %s as the holder at %s", who, lock, formatMillis(op.Call), who, formatMillis(e.Time))
			})
		case op.Kind == history.KindAcquire && op.Outcome == history.Failed:
			f.add(False, events, func() string {
				return fmt.Sprintf("%s was told that it did not get %s at %s, though the service showed it as the holder at %s", who, lock, formatMillis(op.Call), formatMillis(e.Time))
			})
		case op.Kind == history.KindRelease && op.Outcome == history.Unknown:
			f.add(Unreleased, events, func() string {
				return fmt.Sprintf("%s got no response to its release of %s at %s, and the service still showed it as the holder at %s", who, lock, formatMillis(op.Call), formatMillis(e.Time))
			})
		case op.Kind == history.KindRelease && op.Outcome == history.Done:
			f.add(False, events, func() string {
				return fmt.Sprintf("a release of %s by %s at %s was answered ok, though the service still showed it as the holder at %s", lock, who, formatMillis(op.Call), formatMillis(e.Time))
			})
		}
	}
	return f.findings
}

// requests are the acquires and releases of a history up to some event.
type requests struct {
	remaining  []history.Op
	last       map[[2]int32]*history.Op // by lock and process
	received   map[grantedToken]bool    // tokens that clients received
	unanswered map[int32][]*history.Op  // by lock: acquires of unknown outcome
}

type grantedToken struct {
	key   int32
	token int64
}

// readUntil adds the operations invoked up to an event.
func (r *requests) readUntil(index int64) {
	for ; len(r.remaining) > 0 && int64(r.remaining[0].Index) <= index; r.remaining = r.remaining[1:] {
		op := &r.remaining[0]
		if op.Kind != history.KindAcquire && op.Kind != history.KindRelease {
			continue
		}
		r.last[[2]int32{op.Key, op.Process}] = op
		if op.HasToken {
			r.received[grantedToken{op.Key, op.Token}] = true
		}
		if op.Kind == history.KindAcquire && op.Outcome == history.Unknown {
			r.unanswered[op.Key] = append(r.unanswered[op.Key], op)
		}
	}
}

// byToken finds the acquire of a holder that is known only by its token. If no client
// received the token and exactly one acquire has an unknown outcome, it is that one.
// Otherwise byToken returns nil.
func (r *requests) byToken(key int32, token *int64) *history.Op {
	if untold := r.unanswered[key]; token != nil && len(untold) == 1 && !r.received[grantedToken{key, *token}] {
		return untold[0]
	}
	return nil
}
