package checker

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/record/worklog"
)

// programConvention marks the verdicts on a whole program. docs/reference/configuration.md defines them.
const programConvention = "program/1"

// Causes of a program's violations without a fault. With one, the cause is causeUnder(kind).
const (
	withoutFaults = "without faults"
	secondRun     = "second run" // of a program whose first run had ended
)

func causeUnder(kind string) string { return "under " + worklog.FaultWord(kind) }

// checkProgram judges whether two copies worked at once (Mutex), whether the user's invariant holds
// (State), and whether a later run succeeded (Liveness).
func checkProgram(l *worklog.Log, o Options) *Report {
	r := &Report{Operations: len(l.Requests), Grants: len(l.Stretches)}
	cause := withoutFaults
	situation := "without any fault, "
	switch {
	case l.Fault != nil:
		cause = causeUnder(l.Fault.Kind)
		situation = "with " + l.Situation() + ", "
	case l.Alone:
		cause = secondRun
		situation = "after one run had ended, "
	}
	state := judgeCheck(State, l.Invariant, "no invariant was checked", "the invariant holds")
	recovered := "a later run succeeded"
	if !l.Once {
		recovered = "a replica worked in the end"
	}
	liveness := judgeCheck(Liveness, l.Recovery, "no later run was tried", recovered)
	if state.Verdict == Violated {
		state.Cause = cause
		state.Why = "the invariant fails: " + l.Invariant.Failure
		state.Story = situation + "the check fails: " + l.Invariant.Failure
		if cause == secondRun {
			state.Story = "one run passes the check, but a second run after it does not: " + l.Invariant.Failure
		}
	}
	if liveness.Verdict == Violated {
		liveness.Cause = cause
		liveness.Why = l.Recovery.Failure
		liveness.Story = situation + l.Recovery.Failure
		if state.Verdict == Violated {
			state.FollowsFrom = Liveness // the job may only be unfinished
		}
	}
	r.Properties = []Property{judgeOverlaps(l, o), state, liveness}
	return r
}

func judgeCheck(property string, c *worklog.Check, missing, held string) Property {
	p := Property{Name: property, Convention: programConvention, Verdict: Held, Why: held}
	switch {
	case c == nil:
		p.Verdict = NotApplicable
		p.Why = missing
	case c.Failure != "":
		p.Verdict = Violated
		p.Count = 1
		p.First = c.Time
		p.Witness = &Witness{Why: c.Failure, Events: []int64{c.Index}}
	}
	return p
}

func judgeOverlaps(l *worklog.Log, options Options) Property {
	p := Property{Name: Mutex, Convention: programConvention, Verdict: Held, Why: "no two replicas worked at the same time"}
	if !slices.ContainsFunc(l.Stretches, func(s worklog.Stretch) bool { return s.From < s.To }) {
		p.Verdict = NotApplicable
		p.Why = "nothing showed when a replica worked"
	}
	for _, o := range l.Overlaps() {
		switch {
		case !o.Counts() && p.Verdict == Held:
			p.Why = fmt.Sprintf("%s was in the middle of its work, and stopped as soon as it could know", l.Fault.On)
		case !o.Counts():
		case o.Suspected() && p.Verdict != Violated:
			p.Verdict = Unknown
			p.Why = fmt.Sprintf("an overlap of %v is only suspected, because log lines without a timestamp may arrive late: "+
				"print the time in each line that shows work, or use {payload} or --probe", rounded(o.To-o.From))
		case o.InTurns && p.Verdict != Violated:
			p.Verdict = Unknown
			p.Why = "the log lines of A and B alternate, but the program seems to take its lock for each piece of work: " +
				"name the line that ends a piece with --idle, and check the data with --invariant"
		case !o.Suspected() && !o.InTurns:
			if cause, story := describeOverlap(l, o); p.Verdict != Violated || options.knows(Mutex, p.Cause) && !options.knows(Mutex, cause) {
				p.Verdict = Violated
				p.First = o.From
				p.Cause = cause
				p.Why = story
				p.Story = story
				p.Witness = &Witness{Why: story, Events: []int64{}}
			}
			p.Count = p.Count + 1
			p.Overlap = p.Overlap + time.Duration(o.To-o.From)
		}
	}
	return p
}

func describeOverlap(l *worklog.Log, o worklog.Overlap) (cause, story string) {
	a := o.Earlier.Copy
	b := o.Later.Copy
	both := fmt.Sprintf("%s and %s both worked for at least %v", min(a, b), max(a, b), rounded(o.To-o.From))
	switch f := l.Fault; {
	case o.Faulted && f.Kind == worklog.Freeze:
		return causeUnder(f.Kind), fmt.Sprintf("with %s, the other replica took over, and %s went on working for at least %v after it woke up", l.Situation(), f.On, rounded(o.WentOn-f.To))
	case o.Faulted:
		return causeUnder(f.Kind), fmt.Sprintf("with %s, %s", l.Situation(), both)
	case l.Leased && o.Later.First-o.Earlier.First > int64(l.Lease)*3/4:
		return OutlivedLease, fmt.Sprintf("%s worked for longer than its lease, and then %s", a, both)
	case f != nil && f.From < o.From:
		return causeUnder(f.Kind), fmt.Sprintf("with %s, %s started again, and %s", l.Situation(), f.On, both)
	}
	return withoutFaults, "without any fault, " + both
}

func rounded(ns int64) time.Duration {
	if d := time.Duration(ns); d < time.Second {
		return max(d.Round(time.Millisecond), time.Millisecond)
	}
	return time.Duration(ns).Truncate(100 * time.Millisecond)
}

var programTitles = map[string]string{Mutex: "Two replicas worked at once", State: "Invariant broken", Liveness: "No later run succeeds"}

const stopInTime = "Stop the work, and that of all child processes, as soon as a renewal is refused, the connection of the lock ends, or a lease has passed without a confirmed renewal."

const fenceTheData = "Let the data refuse a late write: make the write conditional on what was read, or use a fencing token or a unique index."

// diagnoseProgram returns the flaw that the situation of a violation points to, with its repair. Unlike the
// rules for a service, it does not look at the requests.
func diagnoseProgram(p *Property) (reason, advice string) {
	under := func(kinds ...string) bool {
		return slices.ContainsFunc(kinds, func(kind string) bool { return p.Cause == causeUnder(kind) })
	}
	switch signalled := under(worklog.Kill, worklog.Terminate, worklog.KillMain); {
	case p.Name == Liveness:
		return "An earlier run has left its lock or its half-done work behind.", "Use a lock that ends with its connection or with a lease, and commit the work in one transaction."
	case p.Cause == secondRun:
		return "The job repeats work that it has done.", ""
	case p.Cause == withoutFaults:
		return "The lock does not keep the replicas apart for all of their work.", "Take one lock before the first read, and keep it until the last write is committed."
	case under(worklog.Overtaking):
		return "The other replica got in while a request was on its way, before the lock was taken or after it had ended.", "Check and take the lock in one command, before the first read. " + fenceTheData
	case under(worklog.Restart, worklog.Failover):
		return "The server forgot the lock and granted it again, while its holder went on.", stopInTime + " " + fenceTheData
	case signalled && p.Name == State:
		return "The work was stopped halfway, and the next replica did not go on from there.", "Commit the work in one transaction with the record that it is done, or make each step safe to repeat."
	case signalled:
		return "The lock ended before the work did.", stopInTime
	}
	return "A replica went on after it had lost the lock.", fenceTheData
}

// programAdvice replaces that repair where the situation tells more.
var programAdvice = map[string]string{
	identify(Mutex, withoutFaults):                 "Let all replicas take the same lock before they work.",
	identify(Mutex, OutlivedLease):                 "Renew the lease while the work goes on, and stop the work if that fails.",
	identify(Mutex, causeUnder(worklog.Cut)):       stopInTime,
	identify(Mutex, causeUnder(worklog.Reset)):     stopInTime,
	identify(Mutex, causeUnder(worklog.Freeze)):    stopInTime + " Count that time from the last confirmed renewal, not from the first failure.",
	identify(Mutex, causeUnder(worklog.Terminate)): "On SIGTERM, stop the work and wait for all child processes. Only then release the lock and exit.",
	identify(Mutex, causeUnder(worklog.KillMain)):  "Make child processes die with their parent (PR_SET_PDEATHSIG on Linux), or run the program where all its processes end together, as in a container or a systemd unit.",
	identify(State, secondRun):                     "No lock prevents this. Let the job record what it has done, and skip that the next time.",
	identify(Liveness, secondRun):                  "If the lock has a lease, state it with --ttl, so that lockcheck waits for its end.",
	identify(Liveness, causeUnder(worklog.Kill)):   "If the lock has a lease, state it with --ttl, so that lockcheck waits for its end. If it has none, it must end with the connection of its holder.",
}

// programStory is Story for the verdicts on a program.
func (r *Report) programStory(p *Property, counts func(property string) bool) Story {
	reason, advice := diagnoseProgram(p)
	s := Story{Title: programTitles[p.Name], Text: cmp.Or(p.Story, p.Why) + ".", Reason: reason, Advice: cmp.Or(programAdvice[p.Identity()], advice)}
	for _, q := range r.Properties {
		if q.Verdict == Violated && q.Name != p.Name && counts(q.Name) {
			s.Text += " Also, " + q.Why + "."
		}
	}
	return s
}
