// Package spec is the specification of the checker: one short, slow and obvious function for each rule. Package find
// applies the same rules quickly, and the tests in checker/oracle compare the two. A violation of a rule counts
// unless the table of package excuse covers it.
//
// Read grants.go first. It says what each answer promises, and what each client believes. Then read a file for each
// property: mutex.go, lease.go, token.go, fence.go, state.go, release.go and liveness.go. What an undisturbed client may
// expect beyond those is in wait.go, hold.go, errors.go and leaks.go, and mishaps.go has the rules for its mishaps.
//
// The comment of each rule has a history that breaks it, and a test checks these examples. Times are in seconds.
//
//	A acquire 0-1 ok lease=10 token=7   A called at 0 s, and had its answer at 1 s
//	A release 2-3 fail                  the service refused; "unknown" stands for an error or a timeout
//	B acquire 2-9 fail limit=9          B was told to wait until 9 s
//	left A 5 9.9 9.8                    from 5 s on, lockcheck read from the server what each renewal had left
//	usage A 9 threads=4,36,68           A had so many threads after 0, 32 and 64 uses
//	evicted A 5                         lockcheck deleted the entry of A's grant; "recreated" says that it is back
//	endmain A 2-9                       A's main thread ended at 2 s, and its process at 9 s
//	liveson A 8 stayed=5                A's process still ran 5 s after that of a control had ended
//	A lost 5                            the library told A that it had lost the lock
//	pause A 4-9                         a fault; its target is a client, or else a server
//	watched lease=10 can=keepalive      lockcheck has recorded all faults, and asked for this lease
//
// A grant has only the lease that its own answer states. An answer "fail" to a renewal, a check or a release is news of a loss.
package spec

import (
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/check/evidence"
)

const never = evidence.Never

// Rule is one way to violate a property.
type Rule string

// The rules of the property mutex.
const (
	Overlap       Rule = "overlap"
	HeldWhileCut  Rule = "held while cut off"
	UsedUp        Rule = "used up"
	UnnoticedLoss Rule = "unnoticed loss"
	ExpiredGrant  Rule = "expired grant"
	OverOnArrival Rule = "over on arrival"
)

// The rules of the properties lease, token, fence, state and release.
const (
	BrokenLease    Rule = "broken lease"
	TokenOrder     Rule = "token order"
	StaleWrite     Rule = "stale write"
	CorruptData    Rule = "corrupt data"
	ForeignRelease Rule = "foreign release"
)

// The rules of the property liveness.
const (
	RefusedWhileFree Rule = "refused while free"
	ReaderRefused    Rule = "reader refused"
	Starved          Rule = "starved"
	NotReleased      Rule = "not released"
	KeptAtExit       Rule = "kept at exit"
	KeptForDead      Rule = "kept for the dead"
	HolderRefused    Rule = "holder refused"
	ReleaseThrows    Rule = "release throws"
	CallHangs        Rule = "call hangs"
	NoProgress       Rule = "no progress"
	OutlivesProgram  Rule = "outlives program"
)

// The rules of the properties wait, hold, errors and leaks.
const (
	EarlyRefusal  Rule = "early refusal"
	OverdueAnswer Rule = "overdue answer"
	SlowHandOver  Rule = "slow hand-over"

	UnprovokedLoss     Rule = "unprovoked loss"
	NoticeAfterRelease Rule = "notice after release"
	ShortLease         Rule = "short lease"
	LongLease          Rule = "long lease"
	ShrinkingLease     Rule = "shrinking lease"
	RenewedWhenGone    Rule = "renewed when gone"
	ReleasedWhenGone   Rule = "released when gone"
	Recreated          Rule = "recreated"

	Exception   Rule = "exception"
	ThreadCrash Rule = "thread crash"
	Swallowed   Rule = "swallowed"
	DataRace    Rule = "data race"

	Leak           Rule = "leak"
	EndlessTraffic Rule = "endless traffic"
)

// Rules lists all rules.
var Rules = []Rule{
	Overlap, HeldWhileCut, UsedUp, UnnoticedLoss, ExpiredGrant, OverOnArrival,
	BrokenLease, TokenOrder, StaleWrite, CorruptData, ForeignRelease,
	RefusedWhileFree, ReaderRefused, Starved, NotReleased, KeptAtExit, KeptForDead, HolderRefused, ReleaseThrows, CallHangs, NoProgress,
	EarlyRefusal, OverdueAnswer, SlowHandOver, UnprovokedLoss, NoticeAfterRelease, ShortLease, LongLease, ShrinkingLease,
	Exception, ThreadCrash, Leak, EndlessTraffic,
	OutlivesProgram, RenewedWhenGone, ReleasedWhenGone, Recreated, Swallowed, DataRace,
}

// Property returns the name of the property that a breach of the rule violates.
func (r Rule) Property() string {
	switch r {
	case Overlap, HeldWhileCut, UsedUp, UnnoticedLoss, ExpiredGrant, OverOnArrival:
		return "mutex"
	case BrokenLease:
		return "lease"
	case TokenOrder:
		return "token"
	case StaleWrite:
		return "fence"
	case CorruptData:
		return "state"
	case ForeignRelease:
		return "release"
	case EarlyRefusal, OverdueAnswer, SlowHandOver:
		return "wait"
	case UnprovokedLoss, NoticeAfterRelease, ShortLease, LongLease, ShrinkingLease, RenewedWhenGone, ReleasedWhenGone, Recreated:
		return "hold"
	case Exception, ThreadCrash, Swallowed, DataRace:
		return "errors"
	case Leak, EndlessTraffic:
		return "leaks"
	}
	return "liveness"
}

// Violation is one breach of a rule.
type Violation struct {
	Rule Rule
	// Op is the operation that shows the violation. It is nil if only all operations together do.
	Op *history.Op
	// Span is the time on which the violation rests. An excuse that covers any part of it excuses the violation.
	Span evidence.Span
	// Seen is the observation or the loss notice that shows the violation, or nil.
	Seen *evidence.Observation
}

// Client returns the client of the operation or else of the observation. The violation must have one of them.
func (v *Violation) Client() int32 {
	if v.Op != nil {
		return v.Op.Process
	}
	return v.Seen.Client
}

// Violations returns all violations on a lock. It tries every order of the grants, so the history must be small.
func (l *Lock) Violations() []Violation {
	l.instants = map[*Grant]int64{}
	rules := []func() []Violation{
		l.overlaps, l.brokenLeases, l.tokenOrder, l.staleWrites, l.corruptData, l.foreignReleases,
		l.refusedWhileFree, l.readersRefused,
	}
	if l.Watched { // these rules blame the lock because nothing else happened
		rules = append(rules, l.unnoticedLosses, l.expiredGrants, l.overOnArrival,
			l.starved, l.keptAfterHandback, l.keptForTheDead, l.failedHolders, l.hangs, l.idleWaits)
	}
	var all []Violation
	for _, rule := range rules {
		all = append(all, rule()...)
	}
	return all
}

func violation(rule Rule, op *history.Op, from, to int64) Violation {
	return Violation{Rule: rule, Op: op, Span: evidence.Span{From: from, To: to}}
}

// violationIf returns a violation that no single operation shows, if a rule is broken.
func violationIf(broken bool, rule Rule) []Violation {
	if broken {
		return []Violation{{Rule: rule}}
	}
	return nil
}
