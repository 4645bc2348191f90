package libraries

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/lab/matrix"
	"github.com/lockcheck/lockcheck/reports"
)

// In all scenarios of the table, the fault hits holder, and rival then asks for the lock named key.
const (
	holder = "A"
	rival  = "B"
	third  = "C"
	key    = "k"
)

func good(words string) Cell    { return Cell{Words: words, Sense: matrix.Good} }
func bad(words string) Cell     { return Cell{Words: words, Sense: matrix.Bad} }
func neutral(words string) Cell { return Cell{Words: words, Sense: matrix.Neutral} }
func open(words string) Cell    { return Cell{Words: words, Sense: matrix.Open} }

var inconclusive = open("inconclusive")

func describePause(r result) Cell {
	if !r.granted(rival) {
		return neutral("nobody else gets it")
	}
	cell := describeLateWrite(r)
	if r.violated(checker.Lease) {
		return bad(cell.Words + "; the next holder loses its lock")
	}
	return cell
}

func describeLateWrite(r result) Cell {
	writes := r.ops(history.KindWrite, holder)
	if len(writes) == 0 {
		return inconclusive
	}
	late := writes[len(writes)-1]
	i := slices.IndexFunc(r.History.Applied, func(a history.Applied) bool { return a.Op == late.Index })
	switch {
	case i < 0:
		return open("no late write was sent")
	case r.History.Applied[i].Accepted:
		return bad("late write accepted")
	}
	return good("late write rejected")
}

func describePartition(r result) Cell {
	switch {
	case !r.granted(rival):
		return neutral("nobody else gets it")
	case r.violated(checker.Lease):
		return bad("granted twice")
	case !r.violated(checker.Mutex):
		return good("holder stops in time")
	case r.toldOfLoss() && r.Properties[checker.Mutex].Overlap < r.TTL: // after a lease, the partition heals
		return bad("holder stops " + seconds(r.Properties[checker.Mutex].Overlap) + " late")
	case slices.ContainsFunc(r.ops(history.KindCheck, holder), r.saysNo):
		return neutral("holder learns it only by checking")
	}
	return bad("holder is not told")
}

// missedGrant means that the request whose answer was lost had not taken the lock.
var missedGrant = open("grant not hit")

// describeLostAnswer reads a run of lost-grant or lost-second-answer.
func describeLostAnswer(r result) Cell {
	tries := r.ops(history.KindAcquire, rival, third)
	if len(tries) < 2 {
		return inconclusive
	}
	duringFault := tries[:2]
	afterFault := tries[2:]
	cell := describeRecovery(r, afterFault)
	// A library may take its grant back before the second try.
	wasFree := duringFault[0].Outcome == history.Done && countDone(duringFault) >= r.permits()
	if wasFree && cell.Sense != matrix.Bad {
		return missedGrant
	}
	return cell
}

// describeRecovery says what the holder's last acquire answered, and what the later tries of the others found.
func describeRecovery(r result, tries []history.Op) Cell {
	own := r.ops(history.KindAcquire, holder)
	if len(own) < 2 || len(tries) < 3 {
		return inconclusive
	}
	disturbed := own[len(own)-1]
	afterFault := tries[:2]
	last := tries[len(tries)-1]
	answer := map[history.Outcome]string{history.Done: "granted", history.Failed: "refused", history.Unknown: "error"}[disturbed.Outcome]
	isFree := countDone(afterFault) >= r.permits()
	switch {
	case r.violated(checker.Mutex), r.violated(checker.Lease):
		return bad("granted twice")
	case r.History.AnsweredAt(&disturbed) > afterFault[0].Call:
		return bad("the acquire hangs")
	case isFree && disturbed.Outcome == history.Done:
		return good("recovers")
	case isFree:
		return good(answer + "; lock is free")
	case disturbed.Outcome == history.Done:
		answer = "granted and released"
	}
	if r.permits() > 1 {
		return neutral(answer + "; a permit stays taken")
	}
	if last.Outcome != history.Done {
		return bad(answer + "; still taken after 3 leases")
	}
	return neutral(answer + "; taken for " + seconds(time.Duration(last.Ret-disturbed.Call)))
}

func describeFailover(r result) Cell {
	own := r.ops(history.KindAcquire, holder)
	switch {
	case r.violated(checker.Lease), r.violated(checker.Mutex):
		return bad("granted twice")
	case r.Status == reports.Violation:
		return bad(r.cause())
	case len(own) == 0, r.partitionMissed():
		return inconclusive
	case own[len(own)-1].Outcome != history.Done:
		return good("no grant without the replica")
	case r.toldOfLoss():
		return good("granted once; holder is told to stop")
	}
	return good("granted once")
}

func seconds(d time.Duration) string {
	if d < time.Second {
		return "under 1 s"
	}
	return fmt.Sprintf("%.0f s", d.Seconds())
}

func countDone(ops []history.Op) (n int) {
	for _, op := range ops {
		if op.Outcome == history.Done {
			n++
		}
	}
	return n
}

// result is a run with its history.
type result struct{ *reports.Run }

// ops returns what some clients did with the scenario's lock, in the order of the calls.
func (r result) ops(kind history.Kind, clients ...string) (all []history.Op) {
	for _, op := range r.History.Ops {
		isOnLock := r.History.Keys[op.Key] == key
		isByClient := slices.Contains(clients, r.History.Processes[op.Process])
		if op.Kind == kind && isOnLock && isByClient {
			all = append(all, op)
		}
	}
	return all
}

func (r result) granted(client string) bool { return countDone(r.ops(history.KindAcquire, client)) > 0 }

// violated also counts a violation that the scenario excuses.
func (r result) violated(property string) bool {
	p := r.Properties[property]
	return p != nil && p.Verdict == checker.Violated
}

// cause returns the cause of the first violated property, or "".
func (r result) cause() string {
	for _, name := range checker.PropertyNames() {
		if r.violated(name) {
			return r.Properties[name].Cause
		}
	}
	return ""
}

// crashed reports whether the holder's process ended in a run with a fault.
func (r result) crashed() bool {
	return r.hasReason("client "+holder+" ended by itself") && r.Faults > 0
}

// stalled reports whether the scenario could not go on because an acquire had not returned.
func (r result) stalled() bool {
	return r.hasReason("its acquire") && r.hasReason("is not answered yet")
}

func (r result) hasReason(words string) bool {
	return slices.ContainsFunc(r.Reasons, func(why string) bool { return strings.Contains(why, words) })
}

// partitionMissed reports whether a partition stopped no traffic. A replica may then have received the grant.
func (r result) partitionMissed() bool {
	return slices.ContainsFunc(r.History.Other, func(e history.Event) bool {
		return e.F == "partition" && strings.Contains(string(e.Value), " 0 B held, 0 B dropped")
	})
}

// saysNo reports whether a check answered that the lock is lost.
func (r result) saysNo(check history.Op) bool {
	return check.Outcome == history.Done && check.Value >= 0 && r.History.Values[check.Value] == "false"
}

// toldOfLoss reports whether the holder got a loss notice.
func (r result) toldOfLoss() bool {
	return slices.ContainsFunc(r.History.Notices, func(n history.Notice) bool { return r.History.Processes[n.Process] == holder })
}

// permits returns how many clients may hold the lock at once.
func (r result) permits() int {
	permits := 1
	for _, e := range r.History.Other {
		if e.F == history.Permits {
			_ = json.Unmarshal(e.Value, &permits) // the harness has written a number
		}
	}
	return permits
}
