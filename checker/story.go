package checker

import (
	"cmp"
	"fmt"
	"strings"
)

// Story explains a violation to people who know neither locks nor this program.
type Story struct {
	Title string // "Double holder, data overwritten"
	Text  string // "A and B both believed for 4 ms that they held the lock, and A's late write replaced B's."
	// Reason says who is to blame, in a sentence. It is empty if the history does not
	// show it.
	Reason string
	// Advice says what helps against this kind of violation. It is empty unless the verdicts
	// alone tell that.
	Advice string
	// DataSafe means that the lock failed, but the resource rejected the late write.
	DataSafe bool
}

// String returns the title and the text as one sentence.
func (s Story) String() string { return s.Title + ": " + s.Text }

// titles names the violation of each property.
var titles = map[string]string{
	Mutex:    "Double holder",
	Lease:    "Lock granted twice",
	Token:    "Unsafe fencing tokens",
	Fence:    "Data overwritten",
	State:    "Data corrupted",
	Release:  "Your lock is broken",
	Liveness: "Lock never freed",
}

// causeTitles has the titles of the causes for which that of their property would mislead.
var causeTitles = map[string]string{
	UnnoticedLoss: "Loss not noticed",
	ExpiredGrant:  "Grant already over",
	TooMany:       "Too many holders",
	WriterShared:  "Writer not alone",
	EndlessErrors: "Endless errors",
	KeptAtExit:    "Lock not released at shutdown",
	ReaderRefused: "Reader kept out",
	HeldWhileCut:  "Partitioned holder did not stop",
	UsedUp:        "Lease used up by waiting",
	NotReleased:   "Lock not freed by its release",
	KeptForDead:   "Dead holder kept the lock",
	FreedLate:     "Lock freed late",
	NotRecovered:  "Client does not recover",
	HolderRefused: "Holder cannot use its lock",
	CallHangs:     "Call hangs",
	Crashed:       "Library crashes its process",
	ReleaseThrows: "Release frees the lock and still fails",
	NoProgress:    "Waiters stuck at a free lock",

	GaveUpEarly:        "Wait ends early",
	Overdue:            "Wait outlasts its limit",
	SlowHandOver:       "Waiter not woken",
	LostWithoutFault:   "Lock lost without a fault",
	NoticeAfterRelease: "Released lock reported as lost",
	ShortLease:         "Lease shorter than declared",
	LongLease:          "Lease longer than declared",
	ShrinkingLease:     "Lease shrinks with each renewal",
	Exception:          "Exception without a fault",
	ThreadCrash:        "Background thread crashes",
	DataRace:           "Data race",
	Swallowed:          "Cancellation swallowed",
	ThreadLeak:         "Threads leak",
	ConnectionLeak:     "Connections leak",
	MemoryLeak:         "Memory leaks",
	EndlessTraffic:     "Traffic after release",

	OutlivesProgram:  "Lock outlives its program",
	RenewedWhenGone:  "Renewal hides a lost lock",
	ReleasedWhenGone: "Release hides a lost lock",
	Recreated:        "Lost lock taken again silently",
}

// reasonFor says, by cause, who is to blame for a violation. %s stands for the culprit's name.
var reasonFor = map[string]string{
	OutlivedLease: "%[1]s's lease had ended, so the lock service was right to grant the lock again. %[1]s did not notice.",
	LateAnswer:    "The grant reached %s only after its lease had ended. The lock service kept its promise.",
	NotRenewed:    "%s renews its lease in the background, and no fault kept it from that. The lease ended all the same.",
	LateDeadline:  "%s's own deadline came after the end of its lease. The lock service kept its promise.",
	HeldWhileCut:  "%s promises to report a loss, and its own clock could have told it. The lock service kept its promise.",
	UsedUp:        "%s had waited for the lock, and less than half a lease was left when it got it.",
}

// advice has a repair only for the causes that tell it by themselves. For the others, the commands of the
// clients must show what went wrong.
var advice = map[string]string{
	LateAnswer:    "Measure the lease from the time of the request, and ignore a grant whose response comes after the lease has ended.",
	LateDeadline:  "Count the deadline from the time of the request, and subtract an allowance for clock drift.",
	UnnoticedLoss: "End the hold when a renewal is refused, when the session ends, or when a lease has passed without a confirmed renewal. Never take a lost lock again in the background.",
	ExpiredGrant:  "Read the clock when the response comes. If the deadline has passed, release the lock and report that the acquire failed.",
	HeldWhileCut:  "Keep a deadline on the client: one lease after the last confirmed renewal was sent, less a margin. Report the loss then, even if a request still hangs.",
	UsedUp:        "Give a waiter a whole lease when it gets the lock, or renew the lease before the acquire returns.",
	InnerRelease:  "Count the acquires of the holder, and free the lock only at the last release.",
	KeptForDead:   "Give each holder its own expiry, and let an acquire or a renewal extend only that of its own client.",
	KeptAtExit:    "Release all locks before the client ends, and wait for the responses.",
	NotRecovered:  "After a request has failed, forget what the client has concluded from it, and ask the servers again.",
	CallHangs:     "Give every wait and every retry inside the call a deadline of less than 15 s, also the wait for a connection from a pool.",
	Crashed:       "Catch every error in the library's timers and background tasks. Try again while the lease lasts, and otherwise tell the holder that the lock is lost.",
	ReleaseThrows: "Repeat only the request. Clean up local state once, after the last attempt, and report the outcome of that attempt.",
	NoProgress:    "Let each waiter wait only for those that came before it, and try again once it has subscribed and after each wake-up.",

	GaveUpEarly:        `Keep trying until the caller's limit. If the library cannot wait, do not declare "wait": lockcheck then repeats the acquire.`,
	Overdue:            "Compute one deadline when the call begins, and let no sleep or request outlast it.",
	SlowHandOver:       "Wake a waiter at each release, or poll at an interval that does not depend on the lease.",
	LostWithoutFault:   "Renew well before the lease ends, for as long as the lock is held. Report a loss only if a renewal is refused or a lease has passed without one.",
	NoticeAfterRelease: "Mark the lock as released before the release is sent, and ignore the result of a renewal that ends after that.",
	ShortLease:         "Set the expiry to one whole lease from now, in the unit that the command expects.",
	LongLease:          "Replace the expiry in place of adding to it, and give the lease in the unit that the command expects.",
	ShrinkingLease:     "Count each new expiry from the present time, and not from the previous expiry.",
	Exception:          `If this exception is the library's way to refuse, let the adapter answer "fail". Otherwise mend its cause, or accept its type in a baseline.`,
	DataRace:           "Guard both accesses with one mutex, or give each goroutine a copy of its own.",
	ThreadCrash:        "Catch every exception in the thread. Go on if the lock is still held, and otherwise tell the holder.",
	Swallowed:          "Let InterruptedException or CancelledError pass, in the library and in the adapter. Java code that cannot throw it must interrupt its thread again.",
	ThreadLeak:         "End each thread or timer of a lock when the lock is released, and when a wait gives up.",
	ConnectionLeak:     "Return each connection to its pool or close it, on every path of the call.",
	MemoryLeak:         "Forget a lock when its last user has released it or has given up, or limit the cache.",
	EndlessTraffic:     "Stop the renewals of a lock when it is released.",

	OutlivesProgram:  "Renew in a daemon thread, or with a timer that does not keep the process alive. The lock then ends one lease after its program.",
	RenewedWhenGone:  "Extend the lease only if the entry still exists and is yours, in one atomic step, and otherwise report the loss. A living session does not prove that.",
	ReleasedWhenGone: `Report a failure if the release finds no entry of its own to delete. If the library does not promise that, do not declare "confirms".`,
	Recreated:        "Extend the lease only if the entry still exists and is yours. Otherwise stop renewing and tell the holder, because another client may have had the lock in between.",
}

// Story describes the violation of a property and what it did to the data. counts reports
// whether the lock is to blame for a violation of a property.
func (r *Report) Story(p *Property, counts func(property string) bool) Story {
	if p.Convention == programConvention {
		return r.programStory(p, counts)
	}
	if words, ok := serviceWords[p.Convention]; ok {
		return Story{Title: cmp.Or(words.title(p), "Violation"), Text: p.Why + "."}
	}
	s := Story{Title: cmp.Or(causeTitles[p.Kind()], titles[p.Name], p.Name+" is violated"), Text: cmp.Or(p.Story, strings.TrimSuffix(p.Why, ".")), Advice: advice[p.Kind()]}
	if reason := reasonFor[p.Cause]; reason != "" {
		s.Reason = fmt.Sprintf(reason, p.Culprit)
	}
	data := func(property string, verdict Verdict) string {
		relevant := verdict == Held || counts(property)
		if q := r.Property(property); q != nil && q.Verdict == verdict && relevant {
			return q.Story
		}
		return ""
	}
	if p.Name != Fence && p.Name != State {
		if harm := data(Fence, Violated); harm != "" {
			s.Title = s.Title + ", data overwritten"
			s.Text = s.Text + ", and " + harm
		} else if harm := data(State, Violated); harm != "" {
			s.Title = s.Title + ", data corrupted"
			s.Text = s.Text + ", and " + harm
		} else if refused := data(Fence, Held); refused != "" {
			s.Title = s.Title + ", data safe"
			s.Text = s.Text + "; " + refused
			s.DataSafe = true
		}
	}
	s.Text += "."
	return s
}
