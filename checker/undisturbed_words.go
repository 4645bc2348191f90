package checker

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/check/evidence"
	"github.com/lockcheck/lockcheck/internal/check/find"
	"github.com/lockcheck/lockcheck/internal/check/spec"
	"github.com/lockcheck/lockcheck/internal/record"
)

// This file words the violations of Wait, Holding, Errors and Leaks.

var causeOfBreach = map[spec.Rule]string{
	spec.EarlyRefusal: GaveUpEarly, spec.OverdueAnswer: Overdue, spec.SlowHandOver: SlowHandOver,
	spec.UnprovokedLoss: LostWithoutFault, spec.NoticeAfterRelease: NoticeAfterRelease,
	spec.ShortLease: ShortLease, spec.LongLease: LongLease, spec.ShrinkingLease: ShrinkingLease,
	spec.Exception: Exception, spec.ThreadCrash: ThreadCrash, spec.Swallowed: Swallowed, spec.DataRace: DataRace, spec.EndlessTraffic: EndlessTraffic,
	spec.OutlivesProgram: OutlivesProgram, spec.RenewedWhenGone: RenewedWhenGone, spec.ReleasedWhenGone: ReleasedWhenGone, spec.Recreated: Recreated,
}

var causeOfLeak = map[*evidence.Resource]string{evidence.Threads: ThreadLeak, evidence.Connections: ConnectionLeak, evidence.Memory: MemoryLeak}

func (r *results) causeOf(v *find.Violation) string {
	if v.Rule == spec.Leak {
		return causeOfLeak[spec.Leaked(v.Seen.Usage)]
	}
	if v.Rule == spec.DataRace {
		return strings.TrimSpace(DataRace + " " + v.Seen.Race.Function())
	}
	if thrown := r.thrownIn(v); thrown != nil {
		return causeOfBreach[v.Rule] + " " + thrown.Type
	}
	return causeOfBreach[v.Rule]
}

// thrownIn returns the exception of a violation of Errors, or nil.
func (r *results) thrownIn(v *find.Violation) *history.Exception {
	switch v.Rule {
	case spec.Exception:
		return r.Thrown(v.Op)
	case spec.ThreadCrash:
		return v.Seen.Crash.Thrown
	}
	return nil
}

func (r *results) describeBreach(v *find.Violation) *violation {
	story := r.tellBreach(v)
	w := &Witness{Why: fmt.Sprintf("at %s, %s", formatMillis(v.Span.To), story)}
	if v.Seen != nil {
		w.Key = v.Seen.Key
		w.Events = []int64{v.Seen.Index}
	}
	if v.Op != nil {
		w.Key = r.Keys[v.Op.Key]
		w.Events = append(w.Events, operationEvents(v.Op)...)
	}
	if release := r.releaseIn(v); release != nil {
		w.Events = append(w.Events, operationEvents(release)...)
	}
	if v.Rule.Property() == Leaks {
		r.showLastUse(v.Seen, w)
	}
	if v.Seen != nil && v.Seen.Mishap != nil {
		r.showGrant(v, w)
	}
	slices.Sort(w.Events)
	return &violation{time: v.Span.To, blame: blame{r.causeOf(v), Service}, why: w.Why, story: story, witness: w}
}

// showLastUse adds to a witness a client's calls since its last acquire before an observation. They stand for all its uses.
func (r *results) showLastUse(o *evidence.Observation, w *Witness) {
	for i := range slices.Backward(r.Ops) {
		op := &r.Ops[i]
		if op.Process != o.Client || op.Call > o.Time || !evidence.OnLock(op) {
			continue
		}
		w.Key = r.Keys[op.Key]
		w.Events = append(w.Events, operationEvents(op)...)
		if op.Kind == history.KindAcquire {
			return
		}
	}
}

// releaseIn returns the release that a slow hand-over or a needless notice has followed, or nil.
func (r *results) releaseIn(v *find.Violation) *history.Op {
	if v.Rule != spec.SlowHandOver && v.Rule != spec.NoticeAfterRelease {
		return nil
	}
	for i := range slices.Backward(r.Ops) {
		op := &r.Ops[i]
		fits := v.Rule == spec.SlowHandOver || op.Process == v.Op.Process
		releasesLock := op.Key == v.Op.Key && evidence.Released(op)
		if fits && releasesLock && op.Call < v.Span.To {
			return op
		}
	}
	return nil
}

// tellBreach says in a clause what happened.
func (r *results) tellBreach(v *find.Violation) string {
	if v.Seen != nil && v.Seen.Mishap != nil {
		return r.tellMishap(v)
	}
	switch v.Rule.Property() {
	case Wait:
		return r.tellWait(v)
	case Errors:
		return r.tellError(v)
	case Leaks:
		return tellLeak(v.Seen)
	}
	if v.Seen != nil && v.Seen.Lease != nil {
		return r.tellLease(v)
	}
	return r.tellLoss(v)
}

func (r *results) tellWait(v *find.Violation) string {
	op := v.Op
	who := r.Processes[op.Process]
	if v.Rule == spec.SlowHandOver {
		return fmt.Sprintf("%s went on waiting for %s beside a lock that had been released, at a lease of %s", who, formatMillis(v.To-v.From), formatMillis(r.Requested))
	}
	limit, _ := r.WaitLimit(op)
	asked := "to wait for up to " + formatMillis(limit-op.Call)
	if limit == op.Call {
		asked = "to try once"
	}
	answer := "was refused"
	if op.Outcome == history.Done {
		answer = "got the lock"
	}
	return fmt.Sprintf("%s was told %s, and %s after %s", who, asked, answer, formatMillis(op.Ret-op.Call))
}

func (r *results) tellLoss(v *find.Violation) string {
	who := r.Processes[v.Op.Process]
	held := formatMillis(v.To - v.From)
	switch {
	case v.Rule == spec.NoticeAfterRelease:
		return who + " released its lock, and was then told that it had lost it"
	case v.Seen != nil:
		return fmt.Sprintf("%s was told that it had lost its lock, %s after its acquire and without any fault", who, held)
	}
	return fmt.Sprintf("%s's %s found its lock gone, %s after its acquire and without any fault", who, callNouns[v.Op.Kind], held)
}

var callNouns = map[history.Kind]string{history.KindAcquire: "acquire", history.KindRenew: "renewal", history.KindCheck: "check", history.KindRelease: "release"}

func (r *results) tellLease(v *find.Violation) string {
	l := v.Seen.Lease
	call := l.Call
	if call == history.Renew {
		call = callNouns[history.KindRenew]
	}
	if l.Request != "" {
		call += " `" + l.Request + "`"
	}
	declared := formatMillis(l.Declared)
	switch v.Rule {
	case spec.ShortLease:
		return fmt.Sprintf("%s's %s left at most %s on the server, although the lease is %s", l.Client, call, formatMillis(l.Most), declared)
	case spec.LongLease:
		return fmt.Sprintf("%s's %s left at least %s on the server, although the lease is %s, and %s was refused the lock after that lease",
			l.Client, call, formatMillis(l.Least), declared, r.Processes[v.Op.Process])
	}
	series := spec.SeriesOf(r.Observations(), v.Seen)
	return fmt.Sprintf("%s's %s left less each time: the first of %d left at least %s on the server, and the last at most %s",
		l.Client, call, len(series), formatMillis(series[0].Lease.Least), formatMillis(l.Most))
}

// tellOutcome says how a call has ended, without a subject.
func (r *results) tellOutcome(op *history.Op) string {
	switch thrown := r.Thrown(op); {
	case thrown != nil:
		return "threw " + thrown.Type
	case op.Outcome == history.Done:
		return "succeeded"
	}
	return "failed"
}

func tellAccess(a record.Access) string {
	const mostFrames = 8
	verb := "read"
	if a.Writes {
		verb = "wrote"
	}
	return verb + " in " + cmp.Or(strings.Join(a.Stack[:min(len(a.Stack), mostFrames)], " < "), "an unknown place")
}

func (r *results) tellError(v *find.Violation) string {
	if v.Rule == spec.DataRace {
		race := v.Seen.Race
		return fmt.Sprintf("two goroutines of %s used the same memory without synchronization. One %s. The other %s",
			race.Client, tellAccess(race.Accesses[1]), tellAccess(race.Accesses[0]))
	}
	if v.Rule == spec.Swallowed {
		return fmt.Sprintf("%s was cancelled, and its %s %s and left no sign of the cancellation", v.Seen.Swallowed.Client, callNouns[v.Op.Kind], r.tellOutcome(v.Op))
	}
	what := "an error"
	if thrown := r.thrownIn(v); thrown != nil {
		what = thrown.Type
		if thrown.At != "" {
			what += " at " + thrown.At
		}
	}
	who := r.Processes[v.Client()]
	if v.Rule == spec.ThreadCrash {
		return fmt.Sprintf("%s ended a thread in the background of %s, without any fault: %q", what, who, v.Seen.Error)
	}
	return fmt.Sprintf("%s's %s ended in %s, without any fault: %q", who, callNouns[v.Op.Kind], what, cmp.Or(r.Errors[v.Op.Error], "no reason"))
}

func tellLeak(o *evidence.Observation) string {
	if idle := o.Idle; idle != nil {
		text := fmt.Sprintf("%s had released all locks some leases before, and still sent %s in one lease", idle.Client, plural(int(idle.After), "request", "requests"))
		if idle.Named != "" {
			return text + ", such as `" + idle.Named + "`"
		}
		return text + fmt.Sprintf("; before its %d uses, it sent %d", idle.Uses, idle.Before)
	}
	return spec.Leaked(o.Usage).Describe(o.Usage) + "; a rest did not undo that"
}
