package checker

import (
	"slices"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/check/holds"
)

// This file turns holds into the names, the holds and the events of a witness. Functions that return lists accept none.

// name names the lock in a sentence.
func (k *lock) name() string { return quoteOr(k.Keys[k.Key], "the lock") }

// owner names the client of a hold.
func (k *lock) owner(i int) string { return k.Processes[k.Holds[i].Client] }

// caller names the client of an operation.
func (k *lock) caller(op *history.Op) string { return k.Processes[op.Process] }

// ends has, for each reason, the value of Hold.End, and the words before the time at which the belief ended.
var ends = [...]struct{ name, until string }{
	holds.StillOpen:       {"end of history", ""},
	holds.ByRelease:       {"release", "until it released the lock at "},
	holds.ByFailedRelease: {"failed release", "until it tried to release the lock at "},
	holds.ByNotice:        {"loss notice", "until it was told of the loss at "},
	holds.ByFailedRenewal: {"failed renewal", "until a renewal failed at "},
	holds.ByCheck:         {"check", "until a check told it of the loss at "},
	holds.ByReacquire:     {"acquired again", "until it asked for the lock again at "},
	holds.ByRenewal:       {"renewed after its lease may have ended", "until it renewed the lock at "},
	holds.ByShutdown:      {"shutdown", "until it was asked to shut down at "},
	holds.ByEndOfLog:      {"the hold's log ends there", "at least until its last line at "},
}

// describe returns a hold for a witness.
func (k *lock) describe(i int) Hold { return k.describeAt(i, k.Earliest[i]) }

// describeAt is describe with another earliest time of the grant.
func (k *lock) describeAt(i int, granted int64) Hold {
	h := &k.Holds[i]
	d := Hold{
		Process:     k.owner(i),
		Acquire:     int64(k.Op(h.Answer).Index),
		From:        h.Confirmed,
		To:          h.Believed,
		End:         ends[h.End].name,
		AlreadyHeld: k.alreadyHeld(i),
	}
	switch h.Early {
	case holds.ByDeadline:
		d.End = EndDeadline
	case holds.ByDeath:
		d.End = "killed"
	}
	if h.HasToken {
		d.Token = new(h.Token)
	}
	if h.Lease > 0 {
		d.Expiry = h.Expiry(granted)
	}
	return d
}

func (k *lock) describeAll(some ...int) (all []Hold) {
	for _, i := range some {
		if i != none {
			all = append(all, k.describe(i))
		}
	}
	return all
}

func (k *lock) alreadyHeld(i int) bool {
	n := k.Op(k.Holds[i].Answer).Error
	return n > 0 && k.Errors[n] == history.AlreadyHeld
}

// describeBeliefEnd says how long a client kept its belief.
func (k *lock) describeBeliefEnd(i int) string {
	h := &k.Holds[i]
	switch {
	case h.Believed >= never:
		return "to the end of the history"
	case h.Early == holds.ByDeadline:
		return "until its own deadline at " + formatMillis(h.Believed)
	case h.Early == holds.ByDeath:
		return "until it was killed at " + formatMillis(h.Believed)
	}
	return ends[h.End].until + formatMillis(h.Believed)
}

// events returns the indexes of the events that prove that a hold was granted, and how long it lasted.
func (k *lock) events(i int) []int64 {
	if i == none || k.Holds[i].Event == none {
		return k.grantEvents(i)
	}
	return append(k.grantEvents(i), int64(k.Holds[i].Event))
}

// grantEvents returns the events of the grant.
func (k *lock) grantEvents(i int) []int64 {
	if i == none {
		return nil
	}
	return operationEvents(k.Op(k.Holds[i].Answer))
}

// renewalEvents returns the events of the last renewal that certainly came in time.
func (k *lock) renewalEvents(i int) []int64 {
	h := &k.Holds[i]
	for n := int(h.Answer); n < len(k.Ops) && k.Ops[n].Call <= h.Renewed; n++ {
		if op := &k.Ops[n]; op.Call == h.Renewed && op.Process == h.Client {
			return operationEvents(op)
		}
	}
	return nil
}

func operationEvents(op *history.Op) []int64 {
	events := []int64{int64(op.Index)}
	if op.RetIndex >= 0 {
		events = append(events, int64(op.RetIndex))
	}
	return events
}

func (k *lock) witness(why string, described []Hold, events ...[]int64) *Witness {
	all := slices.Concat(events...)
	slices.Sort(all)
	return &Witness{Why: why, Key: k.Keys[k.Key], Events: slices.Compact(all), Holds: described}
}
