package checker

import (
	"cmp"
	"slices"
	"sync"

	"github.com/lockcheck/lockcheck/history"
)

// This file decides who held which lock, and when. Everything else builds on it: the
// properties, the page, the diagram, figures and shrinking.
//
// Nobody sees the instant at which a service grants or frees a lock. Each is known
// only as an interval. docs/reference/properties.md explains how the intervals follow from the
// events.

// never is later than any time in a history.
const never = history.Never

// hold is the time for which a client held a lock because of one answer: to its
// acquire, or to a renewal that may have come after the lease had ended.
type hold struct {
	asked, confirmed int64 // the service granted the lock at an instant in [asked, confirmed]
	// endedAt is when the client gave the lock up or heard that it had lost it. It equals
	// the constant never if neither happened. It is before confirmed if the loss notice
	// overtook the answer to the acquire.
	endedAt  int64
	believed int64 // end of the client's belief: endedAt, its own deadline or its death
	renewed  int64 // invocation of the last renewal that certainly came in time, -1 for none
	seen     int64 // when the last confirmed grant or renewal was answered
	freed    int64 // an answer shows that the service had freed the lock by this time; 0 if no answer does
	lease    int64 // guaranteed by the service, less drift; 0 for none
	token    int64
	answer   int32 // position in Ops of the acquire or renewal
	acquire  int32 // position in Ops of the acquire that began the hold; negative if the hold began before the record
	release  int32 // position in Ops of the release, -1 if there is none
	event    int32 // Index of the event that ended it, -1 if there is none
	process  int32
	previous int32 // until holds are sorted: the hold that this one continues, -1 for none
	unsure   int32 // number of later acquires and renewals whose outcome is unknown
	late     int32 // another process's hold that was granted later but confirmed earlier, -1 for none
	end      reason
	early    endEarly // why believed is before endedAt
	hasToken bool
	pending  bool // at the release, a request of the client was unanswered and may be granted later
	shared   bool // the client holds a read-write lock as a reader
	mixed    bool // nested acquires had both modes, so a reader may also be a writer
	inner    bool // a nested acquire was released during the hold
	surplus  bool // such a release has an unknown outcome, so the service may count one more acquire
}

// reason says how a hold ended.
type reason uint8

const (
	stillOpen reason = iota
	byRelease
	byFailedRelease
	byNotice
	byFailedRenewal
	byCheck
	byReacquire
	byRenewal // a renewal that may have come after the lease had ended; another hold continues this one
	byClose   // the client was asked to shut down, and may have released the lock
	byEndOfLog
)

var reasons = [...]string{"end of history", "release", "failed release", "loss notice", "failed renewal", "check", "acquired again", "renewed after its lease may have ended", "shutdown", "the hold's log ends there"}

// endEarly says what ended a belief before the service could know about it.
type endEarly uint8

const (
	notEarly endEarly = iota
	byDeadline
	byDeath
)

// resumed reports whether the hold continues another one, instead of beginning with a new
// grant.
func (h *hold) resumed() bool { return h.answer != h.acquire }

// everBelieved reports whether the client ever believed that it held the lock.
func (h *hold) everBelieved() bool { return h.believed > h.confirmed }

// expiry returns the earliest end of the lease if the hold was granted at x.
func (h *hold) expiry(x int64) int64 {
	if h.lease == 0 {
		return never
	}
	return max(h.renewed, x) + h.lease
}

// protectedUntil returns the time until which a hold granted at x excludes all others.
// Without a lease, that is the end of the client's belief.
func (h *hold) protectedUntil(x int64) int64 {
	if h.lease == 0 {
		return min(h.endedAt, h.believed)
	}
	return max(x, min(h.endedAt, h.expiry(x)))
}

// promisedUntil returns the time until which the service has promised to keep others out of a hold
// granted at x. A grant without a lease promises nothing: its session may end at once, unnoticed.
func (h *hold) promisedUntil(x int64) int64 {
	if h.lease == 0 {
		return x
	}
	return h.protectedUntil(x)
}

// close ends a hold at t unless it ended earlier.
func (h *hold) close(t int64, event int32, why reason) {
	if t < h.endedAt {
		h.endedAt = t
		if h.end != byRenewal || t <= h.believed {
			h.event, h.end = event, why
		}
	}
	if t <= h.believed {
		h.believed, h.early = t, notEarly
	}
}

// grant sets the fields that follow from the confirmed acquire or renewal that began the
// hold. The caller sets the others.
func (h *hold) grant(op *history.Op, lease, until int64) {
	h.asked, h.confirmed, h.seen = op.Call, op.Ret, op.Ret
	h.endedAt, h.believed, h.renewed, h.early = never, never, -1, notEarly
	h.lease, h.token, h.hasToken = lease, op.Token, op.HasToken
	if until > 0 {
		h.believed, h.early = until, byDeadline
	}
}

// renewedBy extends a hold by a renewal that was confirmed in time. It returns false
// and changes nothing if the lease or the belief may have ended before, or if the new
// lease ends earlier.
func (h *hold) renewedBy(op *history.Op, lease, until int64) bool {
	if op.Ret > h.expiry(h.asked) || h.endedAt < never || h.believed < op.Ret || lease > 0 && op.Call+lease < h.seen+h.lease {
		return false
	}
	if h.lease == 0 && lease > 0 {
		return false // the first lease promises nothing about the time before it
	}
	h.renewed, h.seen = op.Call, op.Ret
	if lease > 0 {
		h.lease = lease
	}
	if until > 0 {
		h.believed, h.early = until, byDeadline
	}
	return true
}

// lock is everything that happened to one lock.
type lock struct {
	id      int32
	holds   []hold         // ordered by confirmed
	strays  []strayRelease // by processes without an open hold
	misses  []int32        // positions in Ops of acquires that were not granted
	pending []int32        // positions in Ops of unanswered acquires and renewals, which may be granted at any time
	ghosts  []ghost
	unowned []int32 // renewals confirmed after a release
	denied  []int32 // failed releases that the convention ignores
	leases  bool    // some grant or renewal has a lease
	endless bool    // some hold began without a lease
	resumed bool    // some hold continues another one
	tokens  int     // number of holds with a token
	finder  *finder // built on first use
}

// strayRelease is a release by a process that, as far as it knew, did not hold the lock.
type strayRelease struct {
	op       int32
	pending  bool // an unanswered request may have given the process the lock
	asked    bool // the record shows that the process had asked for the lock
	released bool // an earlier release by the process was answered ok
}

// ghost is an acquire that was granted without its client's knowledge, and the client's
// later release that proves it.
type ghost struct{ acquire, release int32 }

// claims says who held which lock in a history, and when.
type claims struct {
	h *history.History
	o Options
	setting
	disturbances
	suspect []bool // by lock: whether its holds must be read
	locks   []lock // those that judge has kept, ordered by id
	grants  int
	held    bool    // somebody held a lock, through a grant or since before the record began
	end     int64   // time of the last event
	longest int64   // upper limit of all leases, since a grant may report only what was left of its lease when it was answered
	stated  int64   // the longest lease that the options or a grant state
	unsent  []bool  // by index in Errors: whether the words say that the request was never sent
	census  *census // what the history contains
	partial bool    // for some locks, only the first holds were read

	disputed []string // the properties on which no other may build

	tally        tally
	writersTally tally // of read-write locks without their readers
	findings     findingSet
	sample       sample

	confirmations func() map[[2]int32][]int32 // see indexConfirmations; parallel judges share the result
}

// newClaims returns claims that have no holds yet. claims.judge reads them from the history.
func newClaims(h *history.History, o Options) *claims {
	cs := &claims{h: h, o: o, setting: settingOf(h, o), suspect: make([]bool, len(h.Keys)), unsent: make([]bool, max(1, len(h.Errors)))}
	cs.longest, cs.stated = o.TTL, o.TTL
	for i := range h.Terms {
		cs.stated = max(cs.stated, h.Terms[i].TTL)
	}
	cs.findings.count, cs.confirmations = map[string]int{}, sync.OnceValue(cs.indexConfirmations)
	for i, text := range h.Errors {
		cs.unsent[i] = neverSent(text)
	}
	return cs
}

// termOf returns what a grant or a renewal promises: the lease, and the time at which the
// client stops believing that it holds the lock. Each is 0 if unknown.
func (cs *claims) termOf(op *history.Op) (lease, until int64) {
	if op.Term == 0 && cs.o.TTL == 0 || cs.h.Timeless {
		return 0, 0
	}
	term := &cs.h.Terms[op.Term]
	if until = term.Until; until > op.Call {
		// A client that stops by the deadline of its own clock is not to blame for a faster
		// clock of the service.
		until = op.Call + cs.o.lease(until-op.Call)
	}
	return cs.o.lease(cmp.Or(term.TTL, cs.o.TTL)), until
}

// allHolds returns the claims of a history in which all locks are suspect.
func allHolds(h *history.History, o Options) *claims {
	cs := newClaims(h, o)
	cs.suspectAll()
	return cs
}

// suspectAll marks all locks as suspect.
func (cs *claims) suspectAll() {
	for i := range cs.suspect {
		cs.suspect[i] = true
	}
}

// read finds the holds of the locks of a batch in one pass over their events.
func (cs *claims) read(b *batch) {
	h := cs.h
	r := reading{claims: cs, batch: b, slots: newSlots(len(h.Processes), len(b.locks), len(b.ops))}
	notices := b.notices
	for _, i := range b.ops {
		op := &h.Ops[i]
		for ; len(notices) > 0 && h.Notices[notices[0]].Time <= op.Call; notices = notices[1:] {
			r.readNotice(&h.Notices[notices[0]])
		}
		r.readOperation(i, op)
	}
	for _, i := range notices {
		r.readNotice(&h.Notices[i])
	}
	cs.endHoldsWithClients(b.locks)
	for i := range b.locks {
		k := &b.locks[i]
		if !cs.shares() {
			k.joinHolds(h.Ops)
		}
		sortHolds(k.holds)
		cs.held = cs.held || len(k.holds) > 0
		for j := range k.holds {
			x := &k.holds[j]
			if !x.resumed() {
				cs.grants++
				if x.hasToken {
					k.tokens++
				}
			}
			if cs.o.Drift > 0 && x.lease > 0 {
				// A client that gave the lock up before the end of the lease that it was
				// promised did nothing wrong, even if the service's clock was ahead.
				if statedEnd := max(x.renewed, x.asked) + int64(float64(x.lease)/(1-cs.o.Drift)); min(x.believed, cs.end) <= statedEnd {
					x.believed = min(x.believed, max(x.confirmed, x.expiry(x.asked)))
				}
			}
		}
	}
}

// slot is the state of one process on one lock.
type slot struct {
	open  int32 // index in holds, -1 for none
	last  int32 // index in holds of the last hold, open or not; -1 for none
	depth int32 // of a reentrant lock: acquires granted but not yet released
	miss  int32 // position in Ops of the process's last acquire if it was not granted, else -1

	doubtful bool // the service may count fewer acquires than the client

	pending, asked, released bool // see strayRelease
	gaveUp                   bool // the process tried to release its last hold
	sentRelease              bool // the request for that release was sent
}

// slots finds the slot of a process and a lock.
type slots struct {
	keys  int
	dense []slot
	rest  map[uint64]*slot
}

// slotsPerOperation limits the size of a dense table of slots.
const slotsPerOperation = 8

func newSlots(processes, keys, operations int) *slots {
	s := &slots{keys: keys}
	if n := processes * keys; n <= slotsPerOperation*operations {
		s.dense = make([]slot, n)
		for i := range s.dense {
			s.dense[i] = slot{open: -1, last: -1, miss: -1}
		}
	} else {
		s.rest = map[uint64]*slot{}
	}
	return s
}

func (s *slots) find(process int32, key int) *slot {
	if s.dense != nil {
		return &s.dense[int(process)*s.keys+key]
	}
	k := uint64(uint32(process))<<32 | uint64(uint32(key))
	t := s.rest[k]
	if t == nil {
		t = &slot{open: -1, last: -1, miss: -1}
		s.rest[k] = t
	}
	return t
}

// reading is one pass over a batch. Operations come in the order of their calls,
// and one process runs one operation at a time.
type reading struct {
	*claims
	batch *batch
	slots *slots
}

// stateOf returns a lock, and the slot of a process on it.
func (r *reading) stateOf(process, key int32) (*lock, *slot) {
	i := r.batch.index(key)
	return &r.batch.locks[i], r.slots.find(process, i)
}

func (r *reading) readOperation(i int32, op *history.Op) {
	switch op.Kind {
	case history.KindAcquire:
		r.readAcquire(i, op)
	case history.KindRenew:
		r.readRenewal(i, op)
	case history.KindRelease:
		r.readRelease(i, op)
	case history.KindWrite:
		r.batch.writes = append(r.batch.writes, i)
	case history.KindCheck:
		if r.refused(op) || op.Outcome == history.Done && op.Value >= 0 && r.h.Values[op.Value] == "false" {
			r.endByLoss(op.Process, op.Key, r.toldAt(op), op.RetIndex, byCheck)
		}
	}
}

func (r *reading) readAcquire(i int32, op *history.Op) {
	k, s := r.stateOf(op.Process, op.Key)
	s.asked = true
	if op.Outcome != history.Done {
		k.misses = append(k.misses, i)
		s.miss = i
		if op.Outcome == history.Unknown {
			s.addPending(k, i)
		}
		return
	}
	lease, until := r.termOf(op)
	if r.reentrant && s.last >= 0 && r.endOfClient(op.Process, k.holds[s.last].asked).time > op.Call && r.readNested(k, s, i, op, lease, until) {
		return
	}
	if s.open >= 0 {
		// The client was granted a lock that it already held. By asking again, it showed that it
		// no longer relied on the first grant.
		k.endHold(s.open, op.Call, op.Index, byReacquire)
	}
	r.beginHold(k, s, i, op, lease, until)
}

// readNested reads a grant of a reentrant lock to a process that has held it before. It reports
// whether the grant is nested in an earlier one.
func (r *reading) readNested(k *lock, s *slot, i int32, op *history.Op, lease, until int64) bool {
	last := &k.holds[s.last]
	// Unrecorded renewals in the background move the client's own deadline.
	nested := s.open >= 0 && (last.believed > op.Call || r.keepers[op.Process] && last.early == byDeadline)
	if !nested && !(op.HasToken && last.hasToken && last.token == op.Token) {
		s.pending = s.pending || s.open >= 0 // the service may count one more acquire
		return false
	}
	mixed := last.mixed || last.shared != r.reads(op)
	inTime := nested && !mixed && op.Ret <= min(last.expiry(last.asked), last.believed) && last.endedAt == never
	depth := s.depth + 1
	switch {
	case inTime && lease == 0 && last.lease > 0:
		last.seen = op.Ret // the grant promises no longer lease, but may have got one
	case inTime && last.renewedBy(op, lease, until):
	case op.HasToken && op.Token != last.token:
		k.endHold(s.open, op.Call, op.Index, byReacquire)
		r.beginHold(k, s, i, op, lease, until)
		inTime = false
	default:
		r.resumeHold(k, s, i, op, lease, until)
	}
	s.depth = depth
	if mixed {
		k.holds[s.last].shared, k.holds[s.last].mixed = true, true
	}
	if !inTime {
		// The lease may have ended before this acquire. In that case the service needs only one
		// release, but the client makes several. With both modes, nobody knows which of them a
		// release ends.
		s.doubtful, s.pending = true, true
	}
	return true
}

// beginHold adds a hold.
func (r *reading) beginHold(k *lock, s *slot, i int32, op *history.Op, lease, until int64) *hold {
	k.holds = append(k.holds, hold{answer: i, acquire: i, release: -1, event: -1, process: op.Process, previous: -1, shared: r.reads(op)})
	s.open = int32(len(k.holds) - 1)
	s.last, s.depth, s.miss, s.released, s.doubtful, s.gaveUp, s.sentRelease = s.open, 1, -1, false, false, false, false
	h := &k.holds[s.open]
	h.grant(op, lease, until)
	k.endless = k.endless || lease == 0
	return h
}

// addPending records a request of unknown outcome, which may have got the lock.
func (s *slot) addPending(k *lock, i int32) {
	k.pending = append(k.pending, i)
	s.pending = true
	if s.open >= 0 {
		k.holds[s.open].unsure++
	}
}

// endHold closes a hold and the holds that it continues.
func (k *lock) endHold(i int32, t int64, event int32, why reason) {
	for ; i >= 0; i = k.holds[i].previous {
		k.holds[i].close(t, event, why)
	}
}

func (r *reading) readRenewal(i int32, op *history.Op) {
	k, s := r.stateOf(op.Process, op.Key)
	switch {
	case op.Outcome == history.Unknown:
		s.addPending(k, i)
		return
	case r.refused(op):
		r.endByLoss(op.Process, op.Key, r.toldAt(op), op.RetIndex, byFailedRenewal)
		return
	case op.Outcome == history.Failed:
		return
	}
	lease, until := r.termOf(op)
	// Without a lease, no renewal is certainly in time. That matters only where it may break another grant's lease.
	mayBeInTime := s.open >= 0 && (k.holds[s.open].lease > 0 || !k.leases)
	if mayBeInTime && k.holds[s.open].renewedBy(op, lease, until) {
		return
	}
	if s.last < 0 {
		// The client has held the lock since before the record began. The history does not show
		// whether it has set itself a deadline, so the end of its belief is unknown.
		h := r.beginHold(k, s, i, op, lease, until)
		h.acquire, h.believed = ^i, h.confirmed
		return
	}
	if n := k.holds[s.last].release; n >= 0 && r.h.Ops[n].Outcome == history.Done {
		k.unowned = append(k.unowned, i)
	}
	r.resumeHold(k, s, i, op, lease, until)
}

// resumeHold adds a hold that continues the client's last one. The client holds the lock
// now, even if earlier answers suggested that it had lost it. The history does not show
// whether this was a new grant.
func (r *reading) resumeHold(k *lock, s *slot, i int32, op *history.Op, lease, until int64) {
	k.resumed = true
	was := *s
	last := s.last
	old := k.holds[last]
	h := r.beginHold(k, s, i, op, cmp.Or(lease, old.lease), until)
	h.acquire, h.previous, h.shared, h.mixed = old.acquire, last, old.shared, old.mixed
	s.depth, s.doubtful, s.gaveUp, s.sentRelease = was.depth, was.doubtful, was.gaveUp, was.sentRelease
	if !op.HasToken {
		h.token, h.hasToken = old.token, old.hasToken
	}
	switch {
	case old.acquire < 0, was.gaveUp:
		h.believed = h.confirmed // the client's belief is unknown, or the client gave the lock up
	case old.early == byDeadline && until == 0:
		h.believed, h.early = old.believed, byDeadline // the old deadline still applies
	}
	p := &k.holds[last]
	p.freed = op.Ret // the new hold covers the time after this answer
	if p.endedAt == never {
		p.end = byRenewal
	}
	if p.believed >= op.Ret { // the new hold covers the belief after this answer
		p.believed, p.early = op.Ret, notEarly
	}
}

func (r *reading) readRelease(i int32, op *history.Op) {
	k, s := r.stateOf(op.Process, op.Key)
	again := s.sentRelease
	if s.depth > 1 && s.last >= 0 && r.endOfClient(op.Process, k.holds[s.last].asked).time < op.Call {
		s.depth = 1 // a new process knows nothing of the old one's count
	}
	s.gaveUp = s.gaveUp || s.depth <= 1
	s.sentRelease = s.sentRelease || s.depth <= 1 && (op.Outcome != history.Failed || r.refused(op))
	if s.open < 0 && op.Outcome == history.Done && r.o.Model == modelMutex {
		// Any client may release a plain mutex that another one holds.
		k.endHold(int32(len(k.holds))-1, op.Call, op.Index, byRelease)
		return
	}
	if s.open < 0 {
		if s.miss >= 0 && op.Outcome == history.Done {
			k.ghosts = append(k.ghosts, ghost{s.miss, i})
			s.miss = -1
		}
		k.strays = append(k.strays, strayRelease{i, s.pending, s.asked, s.released})
		if !again && s.last >= 0 && (op.Outcome == history.Done || r.refused(op)) {
			k.holds[s.last].freed = op.Ret
		}
		s.released = s.released || op.Outcome == history.Done
		s.asked = s.asked || s.released
		return
	}
	if op.Outcome == history.Failed && r.o.strict() {
		k.denied = append(k.denied, i)
		return
	}
	if s.depth > 1 && r.refused(op) {
		k.holds[s.open].release = i
		r.endByLoss(op.Process, op.Key, r.toldAt(op), op.RetIndex, byFailedRelease)
		return
	}
	if s.depth > 1 {
		if op.Outcome != history.Failed {
			s.depth--
		}
		r.leaveInner(k, s, op)
		return
	}
	why := byRelease
	if r.refused(op) {
		why = byFailedRelease
	}
	k.holds[s.open].release, k.holds[s.open].pending = i, s.pending || !s.asked
	if op.Outcome == history.Done || r.refused(op) {
		k.holds[s.open].freed = op.Ret
	}
	s.released = s.released || op.Outcome == history.Done
	s.asked = s.asked || s.released
	k.endHold(s.open, op.Call, op.Index, why)
	s.open = -1
}

// leaveInner reads the release of a nested acquire. If the service may count fewer acquires than
// the client, this release may already free the lock.
func (r *reading) leaveInner(k *lock, s *slot, op *history.Op) {
	for n := s.open; n >= 0; n = k.holds[n].previous {
		h := &k.holds[n]
		h.inner = true
		h.surplus = h.surplus || op.Outcome == history.Unknown
		if !s.doubtful {
			continue
		}
		h.endedAt = min(h.endedAt, op.Call)
		// A client that renews in the background has no reason to count anew, unless a fault hit it.
		kept := r.keepers[op.Process] && !r.exposed(op.Process, r.h.Begin(), op.Call) && !k.holds[s.open].mixed
		if (r.moves || r.shares()) && !kept {
			h.close(op.Call, op.Index, byRelease)
		}
	}
}

// endByLoss ends the hold of a process that was told at t that it had lost the lock.
// Operations are read in the order of their calls, so t may precede an answer already
// read. The earliest report of the loss counts.
func (r *reading) endByLoss(process, key int32, t int64, event int32, why reason) {
	k, s := r.stateOf(process, key)
	if s.last >= 0 {
		k.endHold(s.last, t, event, why)
		s.open, s.depth = -1, 1
	}
}

// toldAt returns when an answer told a client that it had lost the lock.
func (r *reading) toldAt(op *history.Op) int64 { return earliest(op.Ret, r.h.Terms[op.Term].Until) }

// earliest returns the time at which news reached a client, given when the harness received a
// copy and, unless it is 0, the earliest time at which the client can have known it.
func earliest(received, known int64) int64 {
	if known > 0 {
		return min(received, known)
	}
	return received
}

func (r *reading) readNotice(n *history.Notice) {
	why := byNotice
	if n.Inferred {
		why = byEndOfLog
	}
	r.endByLoss(n.Process, n.Key, earliest(n.Time, n.Until), n.Index, why)
}

// joinHolds merges a hold with the one that continues it, if no other client can have
// been granted the lock in between. In that case it does not matter whether the lease had
// ended before the renewal. The holds must still be in the order of their requests.
func (k *lock) joinHolds(ops []history.Op) {
	if !k.resumed {
		return
	}
	// Other clients may have got the lock without knowing it. An unanswered request may have
	// been granted, and a release by a client without the lock may point to such a grant.
	// Keep the two earliest of these operations that come from different processes.
	unaware := noEnds
	unaware.first, unaware.second = -never, -never
	for _, n := range k.pending {
		unaware = unaware.withEnd(-ops[n].Call, ops[n].Process, n)
	}
	for _, s := range k.strays {
		unaware = unaware.withEnd(-ops[s.op].Call, ops[s.op].Process, s.op)
	}
	into := make([]int32, len(k.holds)) // new position of each hold
	others := noEnds                    // latest confirmations of earlier requests
	joined := k.holds[:0]
	for i := range k.holds {
		h := k.holds[i]
		if h.previous >= 0 {
			h.previous = into[h.previous]
			last := &joined[h.previous]
			late, _ := others.latestOther(h.process)
			first, _ := unaware.latestOther(h.process)
			free := last.expiry(last.asked) // the lock may have been free from here on
			inTime := h.asked <= last.seen+last.lease
			if last.lease == 0 {
				free = last.asked
				inTime = true
			}
			nobodyBetween := late < free && -first >= h.confirmed
			alone := nobodyBetween && inTime && k.aloneWithin(i)
			if alone && last.end == byRenewal && last.believed == h.confirmed && h.asked+h.lease >= free {
				into[i] = h.previous
				last.renewed, last.seen, last.lease = h.asked, h.seen, h.lease
				last.endedAt, last.believed, last.early = h.endedAt, h.believed, h.early
				last.end, last.event, last.release, last.freed = h.end, h.event, h.release, h.freed
				last.surplus = last.surplus || h.surplus
				last.unsure, last.pending, last.inner = last.unsure+h.unsure, h.pending, last.inner || h.inner
				continue
			}
		}
		into[i] = int32(len(joined))
		joined = append(joined, h)
		others = others.withEnd(h.confirmed, h.process, int32(i))
	}
	k.holds = joined
}

// aloneWithin reports whether no other process asked for a hold between the request
// of hold i and its confirmation.
func (k *lock) aloneWithin(i int) bool {
	h := &k.holds[i]
	for j := i + 1; j < len(k.holds) && k.holds[j].asked < h.confirmed; j++ {
		if k.holds[j].process != h.process {
			return false
		}
	}
	return true
}

// sortHolds orders holds by confirmation. They arrive in the order of requests, which
// is almost the same, so insertion takes linear time. If it needs too many steps, a
// general sort takes over.
func sortHolds(hs []hold) {
	type place struct {
		confirmed int64
		from      int32
	}
	places := make([]place, len(hs))
	for i := range hs {
		places[i] = place{hs[i].confirmed, int32(i)}
	}
	steps := 64 * (len(hs) + 1)
	for i := 1; i < len(places); i++ {
		p, j := places[i], i
		for ; j > 0 && places[j-1].confirmed > p.confirmed; j-- {
			places[j] = places[j-1]
		}
		places[j] = p
		if steps -= i - j; steps < 0 {
			slices.SortFunc(places, func(x, y place) int {
				return cmp.Or(cmp.Compare(x.confirmed, y.confirmed), cmp.Compare(x.from, y.from))
			})
			break
		}
	}
	for i := range places {
		// Follow the cycle of moves that begins here.
		if places[i].from == int32(i) {
			continue
		}
		first, j := hs[i], i
		for {
			from := int(places[j].from)
			places[j].from = int32(j)
			if from == i {
				hs[j] = first
				break
			}
			hs[j] = hs[from]
			j = from
		}
	}
}
