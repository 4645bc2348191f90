package moves

import (
	"slices"

	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/internal/kinds/stories/ideal"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/reports"
)

// move is an entry of the table.
type move struct {
	name, summary string
	general       bool   // no client makes it
	needs         string // capability, or ""
	fault         fault  // the zero value for none
	quorum        bool   // it needs Lock.Quorum
	replicas      bool   // it needs servers that can fail over, and a lease that outlasts a failover
	lags          bool   // it needs a replica that can fall behind
	further       fault  // one more that it injects
	divides       bool   // it tells the servers of a cluster apart
	strains       bool   // it may use up the servers' connections, or overload the machine
	delicate      bool   // a busy machine can hide the flaws that the move finds, so the move gets its own story and LongLease
	leaks         bool   // a client may fail to start, and only the end of a process cleans up after that
	exits         bool   // its client's process ends without a fault
	settles       bool   // it waits for the open requests itself
	alone         bool   // earlier moves could hide what the move finds, so it gets its own story

	offered func(*Lock) bool // whether the move can be made on these clients and servers; nil means always
	gap     string           // the entry under "Not tested" if offered returns false; without it, the move is only named

	// sequels are moves of the same client (after a general move, of the first), or general ones.
	// Each list gets a story in which it follows this move.
	sequels [][]string

	// uses are repeated after the story for as long as the client grows: see examineGrowth.
	uses []record.Use

	// cost keeps a slow move out of unusual situations: it adds to their weight.
	cost int
	// talks means that the plan disturbs each message of the move, and overtakes that others may
	// make it while a message waits.
	talks, overtakes bool
	onlyTimeouts     bool // the plan only withholds its answers, because another move sends the same calls
	background       bool // its only messages of its own are those that a client sends by itself
	cancellable      bool // the plan cancels its caller at each of its messages
	cancels          bool // it cancels a caller
	inProcess        bool // the plan also has it for clients that share a process
	roommates        bool // only such a client makes it

	when ideal.Condition
	also ideal.Condition // when it adds nothing to a plan, but a written story may have it; may be nil

	// effect is what the move does to the ideal lock, or nil for nothing. If the move ends the plan's story, only
	// its sequels need that.
	effect func(m *ideal.Model, who int)
	ends   bool // correct locks may differ in where the move leads
	delays bool // it holds a client back for longer than a lease

	do     func(p *player, who int)
	warmUp func(p *player, who int) // comes before do, and its messages do not count; may be nil
}

// fault is a fault that a move injects.
type fault struct {
	kind      string
	onServers bool
}

// id names the fault in Lock.Faults.
func (f fault) id() string {
	if f.onServers {
		return f.kind + " on servers"
	}
	return f.kind
}

var (
	pause     = fault{kind: "pause"}
	kill      = fault{kind: "kill"}
	reset     = fault{kind: "reset"}
	partition = fault{kind: "partition"}
	clock     = fault{kind: "clock"}
	restart   = fault{kind: "restart", onServers: true}
	outage    = fault{kind: "kill", onServers: true} // available wherever restart is
	isolate   = fault{kind: "partition", onServers: true}
	failover  = fault{kind: "failover", onServers: true}
)

// table lists all moves. It is filled in init, because moves at messages look up other moves.
var table []move

func init() {
	table = []move{
		// Clients.
		{
			name: "try", summary: "asks for the lock once, without waiting. If it gets the lock, it writes to the protected data", talks: true, cancellable: true, overtakes: true, inProcess: true,
			when:   func(_ *ideal.Model, a ideal.Seat) bool { return a.Grip.Free() && a.Health <= ideal.Apart },
			effect: (*ideal.Model).Try,
			do:     func(p *player, i int) { p.try(i, false) },
		}, {
			name: "try-shared", summary: "asks once for the read lock of a read-write lock, without waiting", needs: client.CanShare, talks: true, cancellable: true, overtakes: true, inProcess: true,
			when:   ideal.Asks,
			effect: (*ideal.Model).TryShared,
			do:     func(p *player, i int) { p.try(i, true) },
		}, {
			name: "try-slowly", summary: "asks for the lock once. The servers' replies are delayed until the client's lease has expired", fault: partition, cost: 3,
			when: func(m *ideal.Model, a ideal.Seat) bool {
				return a.Grip.Free() && a.Health == ideal.Up && m.Admits(false)
			},
			ends: true, delays: true,
			do: (*player).trySlowly,
		}, {
			name: "wait", summary: "waits until it gets the lock", cost: 1, talks: true, cancellable: true, inProcess: true,
			when:   ideal.KeptOut,
			also:   ideal.Asks,
			effect: (*ideal.Model).Wait,
			do:     func(p *player, i int) { p.wait(i, false) },
		}, {
			name: "wait-shared", summary: "waits for the read lock of a read-write lock", needs: client.CanShare, cost: 1, talks: true, cancellable: true, inProcess: true,
			when:   func(m *ideal.Model, a ideal.Seat) bool { return ideal.Asks(m, a) && !m.Admits(true) },
			also:   ideal.Asks,
			effect: (*ideal.Model).WaitShared,
			do:     func(p *player, i int) { p.wait(i, true) },
		}, {
			name: "wait-once", summary: "waits briefly for the lock and gives up. The client then calls acquire once more, with a timeout of eight leases. If this second acquire fails, the client does not retry", needs: client.CanWait, cost: 1,
			talks: true, onlyTimeouts: true, delicate: true,
			when:   ideal.WouldWaitFirst,
			warmUp: (*player).warmUpWaiting,
			ends:   true,
			do:     (*player).waitOnce,
		}, {
			name: "give-up", summary: "waits for a lock that another client holds, and gives up after a fifth of a lease", needs: client.CanWait, cost: 1, inProcess: true,
			when: ideal.KeptOut,
			do:   (*player).giveUp,
		}, {
			name: "visit", summary: "takes the free lock, writes to the protected data, and releases the lock", cost: 1, overtakes: true, inProcess: true,
			when:   ideal.Admitted,
			effect: (*ideal.Model).Visit,
			do:     (*player).visit,
		}, {
			name: "re-enter", summary: "takes a lock that it already holds", needs: client.CanReentrant, talks: true, inProcess: true,
			when: func(_ *ideal.Model, a ideal.Seat) bool {
				return a.Grip.Stands() && a.Grants == 1 && a.Health.Connected()
			},
			effect: (*ideal.Model).TryAgain,
			do:     func(p *player, i int) { p.try(i, p.Seats[i].Shared) },
		}, {
			name: "renew", summary: "renews its lease, even if the lease has already expired", needs: client.CanRenew, talks: true, overtakes: true, inProcess: true,
			when:   ideal.Believes,
			effect: (*ideal.Model).Renew,
			do:     (*player).renew,
		}, {
			name: "check", summary: "asks its lock library whether it still holds the lock", needs: client.CanCheck, talks: true, inProcess: true,
			when: ideal.Believes,
			do:   (*player).check,
		}, {
			name: "write", summary: "writes to the protected data, even if its lease has already expired", inProcess: true,
			when: func(m *ideal.Model, a ideal.Seat) bool { return ideal.Believes(m, a) && m.Writes(a) },
			do:   (*player).write,
		}, {
			name: "release", summary: "releases the lock, even if its lease has already expired", talks: true, cancellable: true, overtakes: true, inProcess: true,
			when:   ideal.Believes,
			effect: (*ideal.Model).Release,
			do:     (*player).release,
		}, {
			name: "release-again", summary: "releases the lock a second time", inProcess: true,
			when:   func(_ *ideal.Model, a ideal.Seat) bool { return a.Grip == ideal.Done && a.Health.Connected() },
			also:   ideal.Asks,
			effect: (*ideal.Model).Release,
			do:     (*player).release,
		}, {
			name: "forget", summary: "lets its lease expire without releasing the lock, and then asks for the lock again", needs: client.CanLease, inProcess: true,
			when: func(m *ideal.Model, a ideal.Seat) bool {
				return a.Grip.Lost() && a.Health.Connected() && !m.Can(client.CanKeep)
			},
			ends: true,
			do:   (*player).forget,
		}, {
			name: "keep", summary: "keeps the lock for two leases, and renews the lease if needed", cost: 1, talks: true, background: true, inProcess: true,
			when:   ideal.CanKeep,
			effect: (*ideal.Model).Keep,
			do:     (*player).keep,
		}, {
			name: "take-more", summary: "holds the story's lock, and takes two more locks with similar names. Of the three locks, the client releases the story's lock first", cost: 1, inProcess: true,
			when: func(m *ideal.Model, a ideal.Seat) bool {
				return a.Grip == ideal.Holds && a.Past == ideal.Plain && a.Health.Connected()
			},
			effect: (*ideal.Model).TakeMore,
			do:     func(p *player, i int) { p.takeMore(i, p.similarKeys()) },
		}, {
			name: "take-hundreds", summary: "holds the story's lock, takes up to 200 more locks, and keeps them for a while. The story ends after this move", cost: never, strains: true, delicate: true,
			when:   func(_ *ideal.Model, a ideal.Seat) bool { return ideal.IsFit(a) },
			effect: (*ideal.Model).TakeHundreds,
			ends:   true,
			do:     (*player).takeHundreds,
		}, {
			name: "visit-others", summary: "takes and releases locks with similar names, while another client holds the story's lock", cost: 1, inProcess: true,
			when: func(m *ideal.Model, a ideal.Seat) bool {
				return ideal.Asks(m, a) && m.Taken() && !m.Some(ideal.HasSeveral)
			},
			do: (*player).visitOthers,
		}, {
			name: "race", summary: "all idle clients ask for the lock at the same moment. A client is idle unless it holds the lock or is waiting for the lock", general: true, cost: 1, inProcess: true,
			when: func(m *ideal.Model, _ ideal.Seat) bool { return m.Admits(false) && len(m.Askers()) > 1 },
			ends: true,
			do:   (*player).race,
		}, {
			name: "contend", summary: "all clients acquire and release the lock repeatedly, as fast as they can", general: true, cost: 2, inProcess: true,
			when:   func(m *ideal.Model, _ ideal.Seat) bool { return !m.Taken() && len(m.Askers()) == ideal.Players },
			effect: (*ideal.Model).Contend,
			do:     (*player).contend,
		},

		{
			name: RandomProgram, summary: "all clients make random calls on many locks at the same time, as the field `program` says",
			general: true, cost: never, strains: true,
			when: func(m *ideal.Model, _ ideal.Seat) bool { return m.Quiet(ideal.Players) },
			do:   (*player).playProgram,
		}, {
			name: PauseThread, summary: "one thread of the first client's process is paused before a line of the library, while another thread works, as the field `pause` says",
			general: true, cost: never,
			when: func(m *ideal.Model, _ ideal.Seat) bool { return m.Quiet(ideal.Players) },
			do:   (*player).pauseThread,
		},

		// Lasting use.
		{
			name: "nest", summary: "takes and releases a second lock while it holds the story's lock. It then goes on using the story's lock", cost: 2, alone: true, inProcess: true,
			when: ideal.HoldsAlone,
			ends: true,
			do:   (*player).nest,
		}, {
			name: "chain", summary: "takes a second lock while it holds the story's lock, and then releases the story's lock. It goes on using the second lock", cost: 2, alone: true, inProcess: true,
			when: ideal.HoldsAlone,
			ends: true,
			do:   (*player).chain,
		}, {
			name: "pass-on", summary: "releases the lock. Another thread in the client's process then takes the lock and keeps it. If the lock is re-entrant, the client begins the move by acquiring the lock a second time, and then releases the lock twice",
			needs: client.CanActors, cost: never, alone: true, inProcess: true, roommates: true,
			when: ideal.HoldsAlone,
			ends: true,
			do:   (*player).passOn,
		}, {
			name: "work-beside", summary: "holds the story's lock, and takes 40 more locks. Meanwhile, another thread of the same process takes and releases 40 different locks",
			needs: client.CanActors, cost: never, strains: true, delicate: true, inProcess: true, roommates: true,
			when: ideal.HoldsAlone,
			ends: true,
			do:   (*player).workBeside,
		}, {
			name: "wait-long", summary: "waits for up to four leases while another client holds the lock, and then uses the lock", needs: client.CanWait, cost: 2, alone: true, inProcess: true,
			when: ideal.FacesHolder,
			ends: true,
			do:   func(p *player, i int) { p.waitLong(i, p.wait) },
		}, {
			name: "visit-often", summary: "takes and releases the free lock 32 times", cost: 3, alone: true, inProcess: true,
			sequels: [][]string{{"try", "keep"}, {"try", "die"}, {"try", "cut", "outlast"}},
			when: func(m *ideal.Model, a ideal.Seat) bool {
				return ideal.Asks(m, a) && !m.Taken() && !m.Some(ideal.HasReleased)
			},
			also:   ideal.Admitted,
			effect: (*ideal.Model).Visit,
			ends:   true,
			do:     (*player).visitOften,
			uses:   []record.Use{record.Visits, record.NewNames},
		}, {
			name: "renew-often", summary: "extends its lease 32 times in a row. If its library renews in the background, it keeps the lock for up to twelve leases. lockcheck reads from Redis which lease each renewal has left",
			cost: 2, alone: true, inProcess: true,
			sequels: [][]string{{"die"}, {"cut", "outlast"}},
			when: func(m *ideal.Model, a ideal.Seat) bool {
				return ideal.HoldsAlone(m, a) && (m.Can(client.CanRenew) || m.Can(client.CanKeep))
			},
			effect: (*ideal.Model).Renew,
			ends:   true,
			do:     (*player).renewOften,
		}, {
			name: "re-enter-often", summary: "acquires and releases a re-entrant lock 32 more times while it already holds that lock", needs: client.CanReentrant, cost: 2, alone: true, inProcess: true,
			sequels: [][]string{{"keep"}, {"die"}},
			when:    ideal.HoldsAlone,
			effect:  (*ideal.Model).Reenter,
			ends:    true,
			do:      (*player).reenterOften,
		}, {
			name: "give-up-often", summary: "asks 32 times for a lock that another client holds, and gives up each time", cost: 2, alone: true, inProcess: true,
			sequels: [][]string{{"wait", "die"}},
			when:    ideal.FacesHolder,
			ends:    true,
			do:      (*player).giveUpOften,
			uses:    []record.Use{record.FailedWait},
		}, {
			name: "queue-often", summary: "waits for the lock together with the other clients. The lock changes hands 32 times. Each client rejoins the queue after it releases the lock", needs: client.CanWait, cost: 2, alone: true, inProcess: true,
			sequels: [][]string{{"die"}},
			when:    ideal.FacesHolder,
			effect:  (*ideal.Model).Rotate,
			ends:    true,
			do:      (*player).queueOften,
			uses:    []record.Use{record.HandOvers},
		},

		// Time.
		{
			name: "linger", summary: "the story waits for a little more than half a lease", general: true, inProcess: true,
			when:   func(m *ideal.Model, _ ideal.Seat) bool { return m.Some(m.Lapses) },
			also:   ideal.Always,
			effect: (*ideal.Model).Linger,
			do:     func(p *player, _ int) { p.pass(1) },
		}, {
			name: "outlast", summary: "the story waits for longer than one lease. lockcheck tells no client to renew, so a holder keeps the lock only if its library renews the lease in the background", general: true, inProcess: true,
			when:   ideal.TimeMatters,
			also:   ideal.Always,
			effect: (*ideal.Model).Outlast,
			do:     func(p *player, _ int) { p.pass(2) },
		},

		// Nodes.
		{
			name: "shut-down", summary: "is asked to shut down, and exits", exits: true, cost: 2,
			when:   ideal.WorthHarming,
			also:   ideal.Unharmed,
			effect: (*ideal.Model).ShutDown,
			do:     (*player).shutDown,
		}, {
			name: "die", summary: "is killed", fault: kill, cost: 1,
			when: func(m *ideal.Model, a ideal.Seat) bool {
				return ideal.Engaged(m, a) || a == ideal.Seat{} && m.Weight() <= 1
			},
			also:   ideal.Lives,
			effect: (*ideal.Model).Die,
			do:     (*player).die,
		}, {
			name: "die-sharing", summary: "is killed while it holds a semaphore or a read lock together with another client. The other client keeps the lock until long after the dead client's lease has expired",
			needs: client.CanLease, fault: kill, cost: 1, delicate: true,
			when: func(m *ideal.Model, a ideal.Seat) bool { return ideal.IsFit(a) && len(m.FitHolders()) > 1 },
			ends: true,
			do:   (*player).dieSharing,
		}, {
			name: "vanish", summary: "is killed, and its connections stay open, as if its host had lost power. The story measures how long the lock stays taken",
			fault: partition, further: kill, alone: true,
			when: func(m *ideal.Model, a ideal.Seat) bool {
				return ideal.Engaged(m, a) && m.Ordinary() && !m.Admits(false)
			},
			also: ideal.Engaged,
			ends: true,
			do:   (*player).vanish,
		}, {
			name: "start", summary: "starts again after it was killed or shut down",
			when:   ideal.HasEnded,
			effect: (*ideal.Model).Start,
			do:     (*player).start,
		}, {
			name: "start-cut-off", summary: "restarts after it was killed or shut down, and asks for the lock while the servers refuse its connections", fault: partition, leaks: true, cost: 1,
			when: ideal.HasEnded,
			ends: true,
			do:   (*player).startCutOff,
		}, {
			name: "start-first", summary: "restarts after it was killed or shut down, and asks for the lock while all servers are down", fault: restart, leaks: true, cost: 1,
			when: func(m *ideal.Model, a ideal.Seat) bool { return ideal.HasEnded(m, a) && m.Quiet(ideal.Players-1) },
			ends: true,
			do:   (*player).startFirst,
		}, {
			name: "freeze", summary: "is paused", fault: pause, cost: 1,
			when:   ideal.Engaged,
			also:   ideal.Unharmed,
			effect: ideal.Harms(ideal.Frozen),
			do:     func(p *player, i int) { p.harm(i, ideal.Frozen, pause, nil) },
		}, {
			name: "cut", summary: "is partitioned from the servers: lockcheck's proxy stops forwarding its traffic", fault: partition, cost: 1,
			when:   ideal.Engaged,
			also:   ideal.Unharmed,
			effect: ideal.Harms(ideal.Cut),
			do:     (*player).cut,
		}, {
			name: "miss-turn", summary: "is partitioned from the servers for three leases while it waits for the lock. Meanwhile, the holder releases the lock. If the client that was partitioned gets the lock afterwards, that client uses the lock",
			needs: client.CanNotify, fault: partition, cost: 2, alone: true,
			when: ideal.WaitsInSession,
			ends: true, delays: true,
			do: (*player).missTurn,
		}, {
			name: "wait-out", summary: "keeps waiting for the lock while all servers are down for three leases. When the servers are back, the holder releases the lock, and the waiting client uses it",
			needs: client.CanSurvive, fault: restart, cost: 2, delicate: true,
			when: ideal.WaitsInSession,
			ends: true, delays: true,
			do: (*player).waitOut,
		}, {
			name: "split", summary: "can reach only a minority of the servers, and the other clients can reach only the majority. If there is only one server, the client is partitioned from it", fault: partition, divides: true, cost: 2,
			when: func(m *ideal.Model, a ideal.Seat) bool {
				return ideal.WorthHarming(m, a) && ideal.Undivided(m, a)
			},
			also:   func(m *ideal.Model, a ideal.Seat) bool { return ideal.Unharmed(m, a) && ideal.Undivided(m, a) },
			effect: ideal.Harms(ideal.Apart),
			do:     (*player).split,
		}, {
			name: "reset", summary: "loses its connections, and may open new ones", fault: reset, cost: 2,
			when:   ideal.WorthHarming,
			also:   ideal.Unharmed,
			effect: (*ideal.Model).Reset,
			do:     (*player).reset,
		}, {
			name: "clock-ahead", summary: "has its clock set two leases ahead", fault: clock, cost: 2,
			offered: func(l *Lock) bool { return !l.RenewsByTimeOfDay },
			gap:     "a clock that is ahead (a holder sleeps until a time of day, and lockcheck cannot move the kernel's timers)",
			when:    func(_ *ideal.Model, a ideal.Seat) bool { return a == ideal.Seat{} },
			effect:  ideal.Harms(ideal.Ahead),
			do:      func(p *player, i int) { p.skew(i, ideal.Ahead, 2) },
		}, {
			name: "clock-behind", summary: "has its clock set two leases back", fault: clock, cost: 2,
			when:   func(_ *ideal.Model, a ideal.Seat) bool { return a == ideal.Seat{} },
			effect: ideal.Harms(ideal.Behind),
			do:     func(p *player, i int) { p.skew(i, ideal.Behind, -2) },
		}, {
			name: "mend", summary: "recovers from its fault: a paused client resumes, and a client that was partitioned can reach the servers again",
			when:   func(_ *ideal.Model, a ideal.Seat) bool { return a.Health.Stalled() },
			effect: (*ideal.Model).Mend,
			do:     (*player).mend,
		}, {
			name: goFirst, summary: "must recover from a fault without help. First, all faults end and all clients release the lock. Then this client must get the lock, while no other client asks for it", cost: 1, settles: true, alone: true,
			when: ideal.HasSuffered,
			also: ideal.Lives,
			ends: true,
			do:   (*player).goFirst,
		}, {
			name: carryOn, summary: "takes and releases the lock every half lease, after all faults have ended. Another client must be able to get the lock in the gaps, while the first client does not hold it",
			needs: client.CanReentrant, cost: never, settles: true,
			when: ideal.HasSuffered,
			also: ideal.Lives,
			ends: true,
			do:   (*player).carryOn,
		},

		// Servers.
		{
			name: "restart", summary: "all servers restart while nobody holds the lock. The servers may forget their fencing tokens, so the story continues with a new lock name. If the adapter declares the capability `durable`, the name stays the same",
			general: true, fault: restart, cost: 2,
			when:   func(m *ideal.Model, _ ideal.Seat) bool { return m.Quiet(ideal.Players) },
			effect: (*ideal.Model).Restart,
			do:     (*player).restart,
		}, {
			name: "restart-held", summary: "all servers restart while the lock is held", general: true, needs: client.CanSurvive, fault: restart, cost: 1,
			when:   func(m *ideal.Model, _ ideal.Seat) bool { return m.Taken() && !m.Minority && !m.Some(ideal.IsHarmed) },
			effect: (*ideal.Model).Restart,
			do:     (*player).restart,
		}, {
			name: "lose-minority", summary: "a minority of the servers refuses all connections", general: true, fault: isolate, quorum: true, divides: true, cost: 2,
			when:   ideal.Undivided,
			effect: (*ideal.Model).LoseMinority,
			do:     (*player).loseMinority,
		}, {
			name: "regain-minority", summary: "undoes `lose-minority`: the unreachable servers accept connections again", general: true, fault: isolate, quorum: true, divides: true,
			when:   func(m *ideal.Model, _ ideal.Seat) bool { return m.Minority },
			effect: (*ideal.Model).RegainMinority,
			do:     (*player).regainMinority,
		}, {
			name: failOver, summary: "the primary crashes, another server takes over, and the old primary returns as a replica",
			general: true, fault: failover, further: isolate, replicas: true, alone: true, settles: true,
			when: ideal.IsBasic,
			also: ideal.AllServersRun,
			ends: true,
			do:   func(p *player, _ int) { p.failOver(false) },
		}, {
			name: switchOver, summary: "the primary steps down in a planned failover, as for an upgrade, and becomes a replica",
			general: true, fault: failover, further: isolate, replicas: true, alone: true, settles: true,
			when: ideal.IsBasic,
			also: ideal.AllServersRun,
			ends: true,
			do:   func(p *player, _ int) { p.failOver(true) },
		}, {
			name: "lag", summary: "replication stops, so the replica misses the writes that follow",
			general: true, fault: isolate, replicas: true, lags: true, alone: true,
			sequels: [][]string{
				{"try", failOver}, {"visit", failOver}, {"renew", failOver}, {"release", failOver},
				{"try", switchOver}, {"try", "catch-up"}, {"try", goFirst}, {"try", carryOn}, {"release", goFirst},
			},
			when:   func(m *ideal.Model, a ideal.Seat) bool { return ideal.IsBasic(m, a) && !m.Lagging },
			also:   func(m *ideal.Model, _ ideal.Seat) bool { return !m.Lagging },
			effect: (*ideal.Model).Lag,
			ends:   true,
			do:     (*player).lag,
		}, {
			name: "catch-up", summary: "replication resumes, and the replica gets the writes that it has missed",
			general: true, fault: isolate, replicas: true, lags: true, settles: true,
			when:   func(m *ideal.Model, _ ideal.Seat) bool { return m.Lagging },
			effect: (*ideal.Model).CatchUp,
			do:     (*player).catchUp,
		},

		{
			name: BeginAgain, summary: "the story ends, and a new story begins. The new story uses a new lock, but the processes keep running", general: true, cost: never, settles: true, inProcess: true,
			when: ideal.Always,
			do:   (*player).beginAgain,
		},
	}
	table = slices.Concat(table, blockingMoves(), cancellations(), mishaps())
}

// BeginAgain is the move that joins two stories.
const BeginAgain = "begin-again"

// goFirst is the move in which a client must recover by itself.
const goFirst = "go-first"

// carryOn is the move in which a client takes and releases the lock again and again after a fault.
const carryOn = "carry-on"

// never is the cost of a move that a plan has at most as a sequel. A story file may still have it.
const never = 1000

// find returns the move with a name, or nil.
func find(name string) *move {
	if i := slices.IndexFunc(table, func(m move) bool { return m.name == name }); i >= 0 {
		return &table[i]
	}
	return nil
}

// fits reports whether a client can make a move in a state. who is ideal.Nobody for general moves. byHand says that the
// story comes from a file, and not from a plan.
func (m *move) fits(state *ideal.Model, who int, byHand bool) bool {
	var a ideal.Seat
	if who != ideal.Nobody {
		a = state.Seats[who]
	}
	lacksRoommate := m.roommates && !state.HasRoommate(who)
	if lacksRoommate || state.Together && !m.inProcess {
		return false
	}
	mayAlso := byHand && m.also != nil
	return m.when(state, a) || mayAlso && m.also(state, a)
}

// endsProcess reports whether the move ends the process of its client.
func (m *move) endsProcess() bool { return m.exits || m.fault == kill || m.further == kill }

// takes returns what a failure during the move takes at least.
func (m *move) takes() reports.Gravity {
	switch {
	case m.delays:
		return reports.LongDelay
	case m.fault != fault{}, m.cancels:
		return reports.OrdinaryFault
	}
	return reports.NoFault
}
