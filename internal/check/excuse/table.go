// Package excuse is the second step of the checker. Its table lists all that a correct lock may do although a rule
// of package spec forbids it. An excuse covers some time, and excuses each violation that rests on a part of that time.
// An overlap on a semaphore counts only if the holders without an excuse still fill the lock.
package excuse

import (
	"github.com/lockcheck/lockcheck/internal/check/evidence"
	"github.com/lockcheck/lockcheck/internal/check/spec"
)

// Excuse is a row of the table. Its texts are in the manual, and a test breaks each lock in MustNotHide.
type Excuse struct {
	Name        string
	Fault       string // what earns it
	Whom        string // whom it covers
	Lasts       string // for how long
	MustNotHide string // a broken lock that must fail in spite of it

	// Covers has, for each rule that the excuse relaxes, the function that says until when.
	Covers map[spec.Rule]cover

	// Properties are excused as a whole. If Applies is not nil, it says in which generated stories.
	Properties []string
	Applies    func(*evidence.Run) bool
}

// Names of the excuses that package verdict applies itself.
const (
	Failover = "failover" // by a second check of the history
	Scenario = "scenario" // as the history's notes say
)

// Table has all excuses. The first that covers a violation is the one that a report names.
var Table = []Excuse{
	{
		Name:        "frozen-waiter",
		Fault:       "a pause of a client during its acquire",
		Whom:        "that client. If it keeps a deadline, it must not believe beyond that deadline",
		Lasts:       "for the grant that this acquire returns",
		MustNotHide: "a client that accepts a grant whose response the network has delayed for longer than the lease",
		Covers:      map[spec.Rule]cover{spec.Overlap: frozenWaiter, spec.HeldWhileCut: frozenWaiter, spec.UsedUp: frozenWaiter, spec.ExpiredGrant: frozenAcquire},
	}, {
		Name:        "busy-holder",
		Fault:       "none: the holder works on, and its lease may have ended",
		Whom:        "a holder with a stated lease, which neither renews in the background nor keeps a deadline",
		Lasts:       "from the earliest end of that lease, until a renewal of that holder succeeds; in a run that is not watched, also until a check does",
		MustNotHide: "a client whose own deadline comes after the end of its lease",
		Covers:      map[spec.Rule]cover{spec.Overlap: busyHolder},
	}, {
		Name:  "disturbed-holder",
		Fault: "a fault on a holder or on the servers. A library that stops renewing after a single error, and cannot tell its holder, earns nothing",
		Whom:  "that holder. An overlap is covered only if the holder keeps no deadline",
		Lasts: "an overlap: as for busy-holder. A claim: until the fault is over; 5 s longer if the library " +
			"watches its lock and the fault lasted for a quarter of a lease; for ever if the holder's clock has jumped",
		MustNotHide: "a library that renews in the background, and still claims a lost lock long after the fault",
		Covers:      map[spec.Rule]cover{spec.Overlap: disturbedHolder, spec.UnnoticedLoss: timeToNotice},
	}, {
		Name:        "outage",
		Fault:       "a fault on the servers, or between them. For a client that starves, any fault",
		Whom:        "all clients",
		Lasts:       "while the fault lasts, and in a watched run 5 s longer. The loss of a minority counts only when it begins and ends",
		MustNotHide: "a lock that is refused while only a minority of its servers is down",
		Covers:      map[spec.Rule]cover{spec.RefusedWhileFree: outage, spec.ReaderRefused: outage, spec.Starved: anyOutage},
	}, {
		Name:        "stranded-grant",
		Fault:       "a fault on a client, which may leave it a grant that it does not know or cannot give back",
		Whom:        "all clients",
		Lasts:       "until the acquire that the fault hit has failed, but at most for the limit of a hanging call. Without a lease: until the fault is over",
		MustNotHide: "a lock whose lease does not expire while its holder is partitioned",
		Covers:      map[spec.Rule]cover{spec.RefusedWhileFree: strandedGrant, spec.ReaderRefused: strandedGrant},
	}, {
		Name:        "disturbance",
		Fault:       "any fault. For a dead holder, a death counts only for a lease and the bound",
		Whom:        "all clients",
		Lasts:       "while the fault lasts",
		MustNotHide: "a release that frees nothing, long after the last fault",
		Covers: map[spec.Rule]cover{
			spec.NotReleased: disturbance, spec.KeptAtExit: disturbance, spec.KeptForDead: disturbance,
			spec.HolderRefused: disturbance, spec.CallHangs: disturbance,
		},
	}, {
		Name:  "recovery",
		Fault: "any fault. The death of another client counts only for a waiter's progress, and a message that is overtaken only if it waits for a quarter of a lease",
		Whom:  "all clients, because one that is paused or partitioned may block the others with an open transaction",
		Lasts: "until a lease after the fault, and 5 s longer if the fault may have broken connections. For the calls of a client whose " +
			"connections may be broken: until a call of the same sort has worked again",
		MustNotHide: "a library that loses an undisturbed lock, long after a reset",
		Covers: map[spec.Rule]cover{
			spec.NoProgress: recoveryOfAll, spec.SlowHandOver: recoveryOfAll,
			spec.EarlyRefusal: recoveryOfCall, spec.OverdueAnswer: recoveryOfCall, spec.Exception: recoveryOfCall,
			spec.UnprovokedLoss: recovery, spec.NoticeAfterRelease: recovery, spec.ThreadCrash: recovery,
			spec.ShortLease: recovery, spec.LongLease: recovery, spec.ShrinkingLease: recovery, spec.Leak: recovery, spec.EndlessTraffic: recovery,
		},
	}, {
		Name:        "cancelled",
		Fault:       "none: a wait has reached its limit, and its client may have abandoned an open request",
		Whom:        "that wait, if its response names no exception, if it was shorter than 50 ms, or if another wait of its client was refused at its limit",
		Lasts:       "for that call",
		MustNotHide: "a library that throws whenever a wait times out",
		Covers:      map[spec.Rule]cover{spec.Exception: cancelled},
	}, {
		Name:        "timeout",
		Fault:       "none: an overtaking or a busy machine has outlasted a timeout of at most 500 ms",
		Whom:        "all clients, if one throws the same exception when such a call is delayed for about as long while nobody else acts",
		Lasts:       "for that call",
		MustNotHide: "a library that throws when it loses a race",
		Covers:      map[spec.Rule]cover{spec.Exception: timeout},
	}, {
		Name:        "capacity",
		Fault:       "none: a lock without a lease may need a connection for each grant, and a pool or a server has only so many",
		Whom:        "each acquire that begins while clients hold four or more other locks without a lease",
		Lasts:       "for that call",
		MustNotHide: "a library that leaks a connection with each lock that it has released",
		Covers:      map[spec.Rule]cover{spec.Exception: capacity, spec.EarlyRefusal: capacity, spec.OverdueAnswer: capacity},
	}, {
		Name:        "own-limit",
		Fault:       "none: a client may be able to hold only so many locks at a time, for example one for each session",
		Whom:        "a client that holds another lock, in a watched run",
		Lasts:       "for single refusals. A client that keeps asking for longer than the bound still starves",
		MustNotHide: "a library that maps many names to one local mutex, so that a held lock blocks a free one",
		Covers:      map[spec.Rule]cover{spec.RefusedWhileFree: ownLimit},
	}, {
		Name:  "unanswered-request",
		Fault: "an acquire or a renewal without a response, which the service may grant at any later time",
		Whom:  "all clients. For an unnoticed loss, only the client that sent the request",
		Lasts: "a refusal of a free lock: once, for one lease, or for ever if nothing limits a grant. A release or a shutdown: if the request came " +
			"within the time that the rule looks back. A dead holder, an unnoticed loss or a waiter: for ever",
		MustNotHide: "a lock that stays taken for many leases after one lost response",
		Covers: map[spec.Rule]cover{
			spec.RefusedWhileFree: ghostGrant, spec.ReaderRefused: ghostGrant, spec.UnnoticedLoss: ownRequest,
			spec.NotReleased: recentRequest, spec.KeptAtExit: recentRequest, spec.KeptForDead: anyRequest,
			spec.NoProgress: anyRequest, spec.SlowHandOver: anyRequest,
		},
	}, {
		Name:        "reconnecting",
		Fault:       "a fault on a client or on the servers, in a watched run. Some libraries report a broken connection as a taken lock",
		Whom:        "that client's acquires",
		Lasts:       "until 5 s after the fault, and for the first acquire after it; at most for the limit of a hanging call",
		MustNotHide: "a client that is refused for ever after its connection was reset",
		Covers: map[spec.Rule]cover{
			spec.RefusedWhileFree: reconnecting, spec.ReaderRefused: reconnecting,
			spec.NotReleased: reconnecting, spec.KeptAtExit: reconnecting, spec.KeptForDead: reconnecting,
		},
	}, {
		Name:        "rival",
		Fault:       "none: another client's acquire has failed too, and may have taken a part of the lock or a place in its queue",
		Whom:        "all other clients",
		Lasts:       "for as long as the rule lets a lock stay taken. A place in the queue: for a lease, or after an error until its client has had the lock",
		MustNotHide: "a release that frees nothing, while only one client asks for the lock",
		Covers:      map[spec.Rule]cover{spec.NotReleased: rivalOrQueue, spec.KeptForDead: rivalOrQueue, spec.KeptAtExit: rivalAtExit, spec.SlowHandOver: queueAhead},
	}, {
		Name:        "miscount",
		Fault:       "a call of the holder with an unknown outcome, or a nested acquire after the lease may have ended",
		Whom:        "that holder's later releases, because the service may count more acquires than the holder",
		Lasts:       "for a lease, if the lock is re-entrant and the holder has released each of its grants; otherwise for ever",
		MustNotHide: "a re-entrant lock that counts a failed acquire for ever",
		Covers:      map[spec.Rule]cover{spec.NotReleased: miscount, spec.KeptAtExit: lostRelease, spec.NoProgress: miscount, spec.SlowHandOver: miscount},
	}, {
		Name:        "no-token",
		Fault:       "none: without a token, the resource cannot recognise a late write",
		Whom:        "the data behind a lock whose clients do not all declare tokens",
		Lasts:       "for the whole story",
		MustNotHide: "a lock that declares tokens, and lets a late write through",
		Properties:  []string{"fence", "state"},
		Applies:     func(r *evidence.Run) bool { return !r.AllCan(evidence.CanFence) },
	}, {
		Name:        "many-writers",
		Fault:       "none: the holders of a semaphore write at the same time",
		Whom:        "the data behind a semaphore",
		Lasts:       "for the whole story",
		MustNotHide: "a semaphore with more holders than permits",
		Properties:  []string{"state"},
		Applies:     func(r *evidence.Run) bool { return r.Permits() > 1 },
	}, {
		Name:        Failover,
		Fault:       "a failover of servers whose lock does not declare \"durable\"",
		Whom:        "the grants and renewals that the new primary may lack: they have no token, and last only until the crash",
		Lasts:       "from when the replica fell behind until the new primary has taken over",
		MustNotHide: "a release that deletes the lock of the next holder after a failover",
		Properties:  []string{"mutex", "lease", "token", "release", "fence", "state"},
	}, {
		Name:        Scenario,
		Fault:       "the faults of a named scenario, whose file has an entry under \"excuse\"",
		Whom:        "the properties of that entry, if the clients lack its capabilities",
		Lasts:       "for the whole run",
		MustNotHide: "a lock that breaks another property, or that declares the capability",
		Properties:  []string{"any property"},
	},
}
