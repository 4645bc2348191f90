package gate_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/reports"
)

// Words of repairs.
const (
	deleteOwn   = "only if it still has the random value of your own grant"
	releaseOwn  = "in the same step that removes the lock"
	randomValue = "new random value"
	withExpiry  = "expiry in the same command"
	wholeLease  = "the whole lease that you report"
	deadline    = "deadline on the client"
	endHold     = "End the hold"
	renewOwn    = "Extend the lease only if"
	ifFree      = "only if nobody has it"
	serverToken = "the number that the server returned"
	fromRequest = "from the time of the request"
	sameName    = "from its key alone"
	wideNames   = "different keys different locks"
	majority    = "more than half of all servers"
	cleanUp     = "When an acquire fails or gives up"
	checkDelete = "Check and delete in one atomic step"
)

// remedy has the words of the repairs for a lock's flaw, and of those for other flaws that its code has too.
type remedy struct{ right, alsoTrue []string }

func right(words ...string) remedy { return remedy{right: words} }

// unwatched is a lock that also never reports a loss.
func unwatched(words ...string) remedy { return remedy{words, []string{deadline, endHold}} }

// remedies is model-labelled, from the source of each lock.
var remedies = map[string]remedy{
	"release-without-owner-check":       right(deleteOwn, releaseOwn),
	"release-get-then-delete":           right(checkDelete, releaseOwn),
	"release-retried-after-new-acquire": right(randomValue),
	"pinned":                            right("Look up the primary again"),
	"ignores-wait":                      right("Compare the response to WAIT"),
	"keeps-unconfirmed":                 right(cleanUp),
	"renews-lost-grant":                 right(renewOwn),
	"releases-lost-grant":               right(deleteOwn),
	"setnx-then-expire":                 right(withExpiry),
	"acquire-without-ttl":               right(withExpiry),
	"constant-value":                    right(randomValue),
	"get-equals-client-name":            right(randomValue),
	"ttl-truncated-to-zero":             {[]string{wholeLease}, []string{withExpiry}},
	"ttl-shorter-than-stated":           unwatched(wholeLease),
	"reaper-of-live-locks":              unwatched("Do not remove the lock of another client"),
	"loss-only-logged":                  right(deadline, endHold),
	"watchdog-recreates-lost-lock":      unwatched(renewOwn),
	"renew-without-owner-check":         unwatched(renewOwn),
	"renew-refusal-taken-as-success":    unwatched("as soon as a renewal is refused"),
	"watchdog-outlives-unlock":          {[]string{"Stop the renewals when the lock is released"}, []string{renewOwn}},
	"acquire-error-taken-as-success":    right("only if the server's response says so"),
	"acquire-success-taken-as-error":    right(cleanUp),
	"set-without-nx":                    right(ifFree),
	"acquire-get-then-set":              right("Check and write in one atomic step"),
	"token-from-local-counter":          right(serverToken),
	"token-from-wall-clock":             right(serverToken),
	"token-per-client":                  right(serverToken),
	"constant-token":                    right(serverToken),
	"elapsed-time-not-counted":          right(fromRequest),
	"lock-name-per-client":              right(sameName),
	"expiry-by-client-clock":            right("Let the server's clock decide", "Leave the expiry to the server"),

	"watchdog-gives-up": right("Go on renewing after an error"),
	"spring-3445":       right("Clean up local state once"),
	"never-rolls-back":  right("Roll the transaction back"),
	"keeps-session":     right("If an unlock fails"),

	"quorum-of-reachable-nodes":        right(majority),
	"quorum-without-majority":          right(majority),
	"first-node-that-answers":          right(majority),
	"redlock-elapsed-time-not-counted": right(fromRequest),

	"wait-outlives-lease":             unwatched("while the client waits"),
	"timed-out-waiter-stays-in-queue": right(cleanUp),
	"queue-head-not-compared":         right(ifFree),

	"unlock-on-another-connection":   right("on one connection"),
	"session-lock-with-cached-state": right(deadline, endHold),
	"stacked-locks-released-once":    right("one unlock for each lock"),
	"unlock-before-work-is-done":     right("Keep the transaction open"),
	"key-hash-differs-per-process":   right(sameName),
	"lock-names-collide":             right(wideNames),

	"timed-out-acquire-taken-as-refused": right(cleanUp),
	"drift-added-to-validity":            right(deadline, fromRequest),
	"lock-name-is-crc32":                 right(wideNames),
	"commit-after-unlock":                right("Commit the protected transaction before"),
	"hands-over-before-work-ends":        right("until the work is done"),
	"timed-out-wait-goes-on":             right("cancel it on the server and unlock afterwards"),
	"dead-waiter-stays-in-queue":         right("each place in the queue an expiry"),

	"retries-on-timeout": right("Make the acquire idempotent"),

	"never-waits":       right("Keep trying until the caller's limit"),
	"waits-on":          right("Compute one deadline"),
	"wakes-nobody":      right("Wake a waiter at each release"),
	"tires":             right("for as long as the lock is held"),
	"tells-late":        right("Mark the lock as released"),
	"renews-less":       right("one whole lease from now"),
	"adds-up":           right("in place of adding to it"),
	"drifts":            right("from the present time"),
	"throws":            right(`let the adapter answer "fail"`),
	"throws-in-race":    right(`let the adapter answer "fail"`),
	"crashes":           right("Catch every exception in the thread"),
	"leaks-threads":     right("End each thread"),
	"leaks-connections": right("Return each connection"),
	"leaks-memory":      right("Forget a lock"),
	"renews-on":         right("Stop the renewals"),

	"outlives-main":     right("in a daemon thread"),
	"renews-evicted":    right("only if the entry still exists"),
	"recreates-evicted": right("only if the entry still exists"),
	"confirms-evicted":  right("finds no entry of its own"),
	"errors-drain-pool": right("Undo on every path"),

	"takeover_race":         right(checkDelete),
	"reentry_without_count": right("Count the acquires"),
	"scripts_loaded_once":   right("After NOSCRIPT"),
	"threads_share_owner":   right("not only the process"),
	"semaphore_expiry":      right("each holder its own expiry"),
}

// advises reports whether the repair of a run has any of some words.
func advises(r *reports.Run, words []string) bool {
	return slices.ContainsFunc(words, func(w string) bool { return strings.Contains(r.Story().Advice, w) })
}

func (l lock) hasWrongRepair(r *reports.Run) bool {
	want, labelled := remedies[l.name]
	return labelled && r.Story().Advice != "" && !advises(r, slices.Concat(want.right, want.alsoTrue))
}

func (l lock) checkRepair(t *testing.T, r *reports.Run) {
	if l.hasWrongRepair(r) {
		t.Errorf("%s: want a repair with %q: %s Repair: %s", l.name, remedies[l.name].right, r.Headline(), r.Story().Advice)
	}
}
