// Package checker decides which promises of a lock a history keeps and which it
// breaks. It knows nothing about servers or how the history was recorded.
//
// It works in three steps, on the holds that internal/check/holds derives once. internal/check/find finds the
// violations, internal/check/excuse excuses some, and this package explains the rest. internal/check/spec is the
// specification of the rules, and docs/reference/properties.md explains them for users.
package checker

import (
	"time"
)

// Verdict says whether a history keeps a property.
type Verdict string

const (
	Held          Verdict = "held"
	Violated      Verdict = "violated"
	Unknown       Verdict = "unknown"        // could not be decided; Why gives the reason
	NotApplicable Verdict = "not applicable" // the history says nothing about it; Why gives the reason
)

// Names of properties. Properties lists them in order and says what each promises.
const (
	Mutex    = "mutex"
	Lease    = "lease"
	Token    = "token"
	Fence    = "fence"
	State    = "state"
	Release  = "release"
	Liveness = "liveness"

	// These say what an undisturbed client may expect. Only a run that lockcheck has watched shows them.
	Wait    = "wait"
	Holding = "hold"
	Errors  = "errors"
	Leaks   = "leaks"
)

// Report is the outcome of checking one history.
type Report struct {
	Properties  []Property `json:"properties"`            // in the order of PropertyNames
	Findings    []Finding  `json:"findings,omitempty"`    // facts that are not violations of a property
	Assumptions []Finding  `json:"assumptions,omitempty"` // where the history breaks an assumption of the checker
	Operations  int        `json:"operations"`
	Grants      int        `json:"grants"`
}

// Property returns the named property, or nil if it was not checked.
func (r *Report) Property(name string) *Property {
	for i := range r.Properties {
		if r.Properties[i].Name == name {
			return &r.Properties[i]
		}
	}
	return nil
}

// Property is the verdict on one property.
type Property struct {
	Name    string  `json:"name"`
	Verdict Verdict `json:"verdict"`
	Why     string  `json:"why"` // one plain sentence with times
	// Story tells in a clause what happened to people and data, without terms that
	// need an explanation: "A and B both believed for 4 ms that they held the lock".
	// It is empty if there is nothing to tell.
	Story      string `json:"story,omitempty"`
	Convention string `json:"convention,omitempty"` // how unknown outcomes were read, e.g. "mutex/1"; see docs/reference/properties.md
	// FollowsFrom names the property whose violations caused all violations of this
	// one. If a service breaks its lease, two clients believe that they hold the
	// lock: mutex follows from lease.
	FollowsFrom string `json:"follows_from,omitempty"`
	// Cause says what went wrong in the violation that Why describes. Every violated property
	// has one, and it does not depend on names or times. Culprit says who broke the promise:
	// the name of a client, Service or Resource. It is empty if the history does not show it.
	Cause   string `json:"cause,omitempty"`
	Culprit string `json:"culprit,omitempty"`
	// Call is the deciding call of that violation in a story of moves: an operation, such as "release"; an operation
	// with the command at which a fault hit it, such as "release: delete"; or NoCall. Like Cause, it does not depend on
	// names or times. The judge of a run sets it, and Check does not.
	Call string `json:"call,omitempty"`
	// Unnoticeable means that no client could have noticed that it had lost its lock, in any
	// of the violations.
	Unnoticeable bool `json:"unnoticeable,omitempty"`
	// Excuses names the excuses that cover violations of this property, separated by commas. An excused violation of
	// Liveness, and an excused claim to a lost lock, leave the verdict Held. Other excused violations keep the verdict Violated.
	Excuses string `json:"excuses,omitempty"`
	// Count is the number of violations; the fields below describe them together.
	Count   int           `json:"count,omitempty"`
	Overlap time.Duration `json:"overlap_ns,omitempty"` // total time with two holders
	First   int64         `json:"first_ns,omitempty"`   // time of the first violation
	Witness *Witness      `json:"witness,omitempty"`
	Second  *Opinion      `json:"second_opinion,omitempty"`
	// Skew is the result of SkewToExplain for the violation that Why describes. It is set for logs
	// whose times may come from several clocks.
	Skew time.Duration `json:"skew_ns,omitempty"`
	// Harm is set for a violation in a program that is judged by its data.
	Harm *Harm `json:"harm,omitempty"`
}

// decide sets the verdict and its reason.
func (p *Property) decide(v Verdict, why string) {
	p.Verdict = v
	p.Why = why
}

// Causes of violations.
const (
	GrantedTwice   = "granted twice"   // the service granted a lock while another client's lease was valid
	ForeignRelease = "foreign release" // the service let a client free a lock that it did not hold
	TokenRepeated  = "token repeated"
	TokenFell      = "token fell"
	NeverFreed     = "never freed"    // the service refused a lock that must have been free
	OutlivedLease  = "outlived lease" // a client relied on a lease that had ended
	LateAnswer     = "late answer"    // a client relied on a grant whose answer came after its lease had ended
	StaleWrite     = "stale write"    // the resource accepted a write of an older grant

	TwoHolders    = "two holders"                  // a lock without a lease was granted although nothing had disturbed its holder
	LostSession   = "lost session"                 // a fault ended the session of a holder without a lease
	LeaseOver     = "lease over"                   // either OutlivedLease or LateAnswer
	NotRenewed    = "not renewed"                  // a client that renews in the background lost its lock without a fault
	LateDeadline  = "deadline after lease"         // a client's own deadline came after the end of its lease
	UnnoticedLoss = "unnoticed loss"               // a client claimed a lost lock although it had had time to learn of the loss
	ExpiredGrant  = "expired on arrival"           // a client accepted a grant after its own deadline for that grant
	InnerRelease  = "freed by inner release"       // the release of a nested acquire freed the lock
	LostRenewed   = "lost lock renewed"            // the service confirmed a renewal during another client's lease
	TooMany       = "too many holders"             // a semaphore had more holders than permits
	WriterShared  = "writer not alone"             // a read-write lock had a writer and another holder
	StillTaken    = "refused after release"        // the service refused a lock whose last holder had released it
	EndlessErrors = "endless errors"               // acquires of a free lock kept ending in errors
	KeptAtExit    = "not released at shutdown"     // a lock stayed taken after a holder that declares "shutdown" had shut down
	ReaderRefused = "reader refused"               // a reader was refused although only readers held the lock
	HeldWhileCut  = "held on while cut off"        // a client that reports losses was cut off, and did not stop before another got the lock
	UsedUp        = "lease used up by waiting"     // a waiter's grant had less than half a lease left
	NotReleased   = "not freed by release"         // a lock stayed taken after an undisturbed release that was answered ok
	KeptForDead   = "dead holder's lease extended" // the holders that live kept the share of one that had ended
	FreedLate     = "freed late"                   // a lock that must have been free was refused for too long, and then granted
	NotRecovered  = "not recovered"                // after a fault, a client was refused a lock that another client then got at once
	HolderRefused = "holder refused"               // an undisturbed holder could not renew, check or release its lock early in its lease
	CallHangs     = "call hangs"                   // a call had no answer long after its own limit and the last fault
	ReleaseThrows = "release throws"               // a release overcame a server's error, freed the lock, and still reported a failure
	Crashed       = "crashed"                      // an uncaught exception in a library ended its process, although no fault had cost it a lock
	NoProgress    = "no progress"                  // a client waited for longer than the bound while nobody held the lock

	OutlivesProgram = "outlives its program" // the main thread of a holder had ended, and the lock kept its process alive
)

// Causes of the violations of Wait, Holding, Errors and Leaks.
const (
	GaveUpEarly  = "gave up early"  // a wait ended in a refusal long before its limit
	Overdue      = "overdue"        // an acquire returned long after its limit
	SlowHandOver = "slow hand-over" // a waiter got a released lock only after a large part of a lease

	LostWithoutFault   = "lost without a fault" // an undisturbed holder lost its lock, or was told so
	NoticeAfterRelease = "notice after release" // a client was told that it had lost a lock which it had released
	ShortLease         = "lease too short"      // a call left less on the server than it declared
	LongLease          = "lease too long"       // a call left far more on the server than it declared
	ShrinkingLease     = "lease shrinks"        // each renewal left less than the one before

	// These three follow the loss of the grant's entry on the servers.
	RenewedWhenGone  = "renewed after eviction"  // a renewal reported success
	ReleasedWhenGone = "released after eviction" // a release reported success, although the client declares "confirms"
	Recreated        = "entry re-created"        // the library made the entry again in the background, and did not tell its holder

	// These two causes go on with the type of the exception, if the client has named it: "exception KeyError".
	Exception   = "exception"    // a call ended in an exception
	ThreadCrash = "thread crash" // an exception ended a thread in the background
	DataRace    = "data race"    // Go's race detector has reported one; the function that writes follows

	Swallowed = "cancellation swallowed" // a cancelled call left its caller no sign of the cancellation

	ThreadLeak     = "threads grow"
	ConnectionLeak = "connections grow"
	MemoryLeak     = "memory grows"
	EndlessTraffic = "traffic after release" // a client went on sending requests for locks that it had released
)

// Identity names a violation in a way that is the same in other runs: "property: cause".
func (p *Property) Identity() string { return identify(p.Name, p.Cause) }

func identify(property, cause string) string { return property + ": " + cause }

// LateGrant reports whether the violation is that a client accepted a grant whose lease was over when
// it arrived. Most locks without a deadline of their own do that, and it takes a rare delay.
func (p *Property) LateGrant() bool {
	return p.Name == Mutex && (p.Cause == LateAnswer || p.Cause == ExpiredGrant)
}

// Culprits other than clients.
const (
	Service  = "service"  // the lock service or its client library
	Resource = "resource" // the data that the lock protects
)

// Root returns the violated property that explains the others: the first one that does
// not follow from another, or the one with the gravest Harm. A late grant explains only damage to the data.
// Root returns nil if none is violated, and ignores the properties for which counts returns false.
func (r *Report) Root(counts func(property string) bool) *Property {
	var root *Property
	for i := range r.Properties {
		p := &r.Properties[i]
		switch {
		case p.Verdict != Violated || !counts(p.Name):
		case root == nil, p.outranks(root):
			root = p
		}
	}
	return root
}

// outranks reports whether a violation explains a report better than an earlier one does.
func (p *Property) outranks(earlier *Property) bool {
	independent := p.FollowsFrom == ""
	explains := earlier.FollowsFrom != "" && (independent || p.Name == earlier.FollowsFrom)
	ofService := ServiceBreaks(p.Name) || p.Name == Liveness
	graver := earlier.LateGrant() && independent && ofService
	return explains || graver || CompareHarm(p.Harm, earlier.Harm) < 0
}

// Witness is the smallest part of a history that proves a violation.
type Witness struct {
	Why    string  `json:"why"`
	Key    string  `json:"key"`
	Events []int64 `json:"events"` // indexes of the events, ascending
	Holds  []Hold  `json:"holds,omitempty"`
}

// Hold is one client's claim to a lock, as part of a witness.
type Hold struct {
	Process string `json:"process"`
	Token   *int64 `json:"token,omitempty"`
	Acquire int64  `json:"acquire"` // index of the acquire's invocation
	From    int64  `json:"from_ns"` // when its acquire returned
	To      int64  `json:"to_ns"`   // end of the claim; history.Never if open
	End     string `json:"end"`     // what ended it: "release", "loss notice", "deadline", "end of history", ...
	// Expiry is the earliest possible end of the lease, 0 without a lease.
	Expiry int64 `json:"expiry_ns,omitempty"`
	// AlreadyHeld means that a log lacks the grant. From is then the time of the first renewal.
	AlreadyHeld bool `json:"already_held,omitempty"`
}

// EndDeadline is the value of Hold.End if the client's own deadline ended the hold.
const EndDeadline = "deadline"

// Outcomes of porcupine's second opinion.
const (
	Agrees     = "agrees"
	Disagrees  = "disagrees"   // porcupine or the exact checker is wrong, so the verdict is Unknown
	NotDecided = "not decided" // the budget ran out; the exact checker's verdict remains
)

// Opinion is porcupine's opinion on a property that the exact checker has judged.
type Opinion struct {
	Outcome string `json:"outcome"` // Agrees, Disagrees or NotDecided
	Detail  string `json:"detail,omitempty"`
}

// Codes of findings.
const (
	Late     = "late"          // a client believed that it held the lock after its lease and the grace period, and got no notice
	Ghost    = "ghost"         // the service granted the lock, but the client got no answer, or a refusal
	Stuck    = "stuck"         // the lock was refused although it had been free for longer than the bound
	False    = "false answer"  // an answer contradicts what the service did
	Lost     = "lost"          // a client lost the lock before it released it
	Again    = "granted again" // a client that held the lock was granted it again
	Rejected = "rejected"      // the resource rejected a write but had accepted no write of a newer grant
	Workload = "workload"      // a client wrote while it did not hold the lock: a mistake of the workload

	LateRelease = "late release" // a release by a client without the lock was answered ok, but did no harm
)

// Finding is a noteworthy fact that violates no property.
type Finding struct {
	Code   string  `json:"code"`
	Why    string  `json:"why"`
	Events []int64 `json:"events,omitempty"`
	// Count is the number of facts with this code if only the first ones are
	// listed; 0 means 1.
	Count int `json:"count,omitempty"`
}
