package checker

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/lockcheck/lockcheck/history"
)

// formatMillis formats a duration in milliseconds, with one decimal. Durations below 1 ms
// get three decimals, those below 1 µs six.
func formatMillis(d int64) string {
	digits := 1
	switch size := max(d, -d); {
	case size == 0:
	case size < 1_000:
		digits = 6
	case size < 1_000_000:
		digits = 3
	}
	return strconv.FormatFloat(float64(d)/1e6, 'f', digits, 64) + " ms"
}

func (cs *claims) processName(i int32) string { return cs.h.Processes[i] }

// lockName names a lock in a sentence.
func (cs *claims) lockName(k *lock) string { return quoteOr(cs.h.Keys[k.id], "the lock") }

// describe returns a hold for a witness. x is the earliest time of its grant.
func (cs *claims) describe(h *hold, x int64) Hold {
	d := Hold{
		Process: cs.processName(h.process),
		Acquire: int64(cs.h.Ops[h.answer].Index),
		From:    h.confirmed,
		To:      h.believed,
		End:     reasons[h.end],

		AlreadyHeld: cs.alreadyHeld(h),
	}
	switch h.early {
	case byDeadline:
		d.End = EndDeadline
	case byDeath:
		d.End = "killed"
	}
	if h.hasToken {
		t := h.token
		d.Token = &t
	}
	if h.lease > 0 {
		d.Expiry = h.expiry(x)
	}
	return d
}

func (cs *claims) alreadyHeld(h *hold) bool {
	n := cs.h.Ops[h.answer].Error
	return n > 0 && cs.h.Errors[n] == history.AlreadyHeld
}

// events returns the indexes of the events that prove that a hold was granted
// and how long it lasted.
func (cs *claims) events(h *hold) []int64 {
	es := cs.grantEvents(h)
	if h.event >= 0 {
		es = append(es, int64(h.event))
	}
	return es
}

// grantEvents returns the events of the grant.
func (cs *claims) grantEvents(h *hold) []int64 { return operationEvents(&cs.h.Ops[h.answer]) }

func operationEvents(op *history.Op) []int64 {
	es := []int64{int64(op.Index)}
	if op.RetIndex >= 0 {
		es = append(es, int64(op.RetIndex))
	}
	return es
}

func (cs *claims) witness(k *lock, why string, holds []Hold, events ...[]int64) *Witness {
	all := slices.Concat(events...)
	slices.Sort(all)
	return &Witness{Why: why, Key: cs.h.Keys[k.id], Events: slices.Compact(all), Holds: holds}
}

// describeBeliefEnd says how long a client kept its belief.
func (cs *claims) describeBeliefEnd(h *hold) string {
	switch {
	case h.believed >= never:
		return "to the end of the history"
	case h.early == byDeadline:
		return "until its own deadline at " + formatMillis(h.believed)
	case h.early == byDeath:
		return "until it was killed at " + formatMillis(h.believed)
	}
	how := map[reason]string{
		byRelease:       "until it released the lock at ",
		byFailedRelease: "until it tried to release the lock at ",
		byNotice:        "until it was told of the loss at ",
		byFailedRenewal: "until a renewal failed at ",
		byCheck:         "until a check told it of the loss at ",
		byReacquire:     "until it asked for the lock again at ",
		byClose:         "until it was asked to shut down at ",
		byEndOfLog:      "at least until its last line at ",
		byRenewal:       "until it renewed the lock at ",
	}
	return how[h.end] + formatMillis(h.believed)
}

func plural(n int, one, many string) string {
	if n == 1 {
		return "1 " + one
	}
	return fmt.Sprintf("%d %s", n, many)
}
