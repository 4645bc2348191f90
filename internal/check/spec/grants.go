package spec

import (
	"cmp"
	"slices"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/check/evidence"
)

// Lock is what a history says about one lock.
type Lock struct {
	*evidence.Run
	Key    int32
	Calls  []*history.Op // ordered by Call
	Grants []*Grant      // ordered by Call

	leased   bool // some grant has a lease
	sections []*section
	current  map[int32]*section // by client: its last one

	releases  map[*history.Op]*Grant // the releases that ended a section, with its last grant
	strays    []*history.Op          // the releases by clients that knew that they did not hold the lock
	miscounts map[*history.Op]bool   // the acquires after which client and service may count differently
	instants  map[*Grant]int64       // the results of grantedFrom so far
}

// Grant is an acquire or a renewal that succeeded. The service made it at some instant between Call and Ret.
type Grant struct {
	*history.Op
	Lease    int64 // from that instant on, the service must keep others out for so long; 0 for no promise
	Ended    int64 // the promise ends here at the latest: the client gave the lock up, or heard of its loss
	Believed int64 // the client believes from Ret until here that it holds the lock
	Reader   bool

	section *section
	origin  *Grant      // the grant that this one certainly extends, or itself
	seen    int64       // the last answer that may have extended the lease
	freed   int64       // an answer shows that the grant was over by then; 0 if no answer does
	told    int64       // when the client heard that this grant, its last one, was lost; or never
	release *history.Op // the one that ended the grant, or nil
	token   *int64      // that of the origin, or nil
	unsure  bool        // of an origin: a request without an answer may have renewed it
	mixed   bool        // the client has asked for both modes of a read-write lock
	died    bool        // the end of the client's process ended the belief
	waits   bool        // it is only assumed, and cannot have broken a lease
}

// Fresh reports whether a grant is an acquire that is not nested in another. Only such a grant has a token of its own.
func (g *Grant) Fresh() bool { return g.Kind == history.KindAcquire && g.Op == g.section.first }

func (g *Grant) has(token int64) bool { return g.token != nil && *g.token == token }

// Excludes reports whether two grants need a permit each.
func (g *Grant) Excludes(other *Grant) bool {
	return g.Process != other.Process && !(g.Reader && other.Reader)
}

// section is a fresh grant with its renewals and its nested acquires.
type section struct {
	first  *history.Op
	grants []*Grant

	deadline int64 // the last one that the client stated, or 0
	depth    int   // acquires that are not released yet

	open     bool // the client has neither released the lock nor heard of its loss
	silent   bool // a renewal begins no belief: the client gave the lock up, or had it before the record
	sent     bool // the client has sent its last release
	inner    bool // the client has released a nested acquire
	doubtful bool // the service may count fewer acquires than the client
	replaced bool // the client got a fresh grant without a release
}

func (s *section) last() *Grant { return s.grants[len(s.grants)-1] }

// end ends all promises and beliefs of a section at t. told is when the client heard of a loss, or never.
func (s *section) end(t, told int64) {
	for _, g := range s.grants {
		if t < g.Ended && g == s.last() {
			g.told = told
		}
		g.Ended = min(g.Ended, t)
		g.Believed = min(g.Believed, t)
	}
}

// Read returns a lock, given its operations and its loss notices in the order of the history.
func Read(r *evidence.Run, key int32, ops []*history.Op, notices []history.Notice) *Lock {
	l := &Lock{Run: r, Key: key, Calls: ops, current: map[int32]*section{}, releases: map[*history.Op]*Grant{}, miscounts: map[*history.Op]bool{}}
	l.leased = slices.ContainsFunc(ops, func(op *history.Op) bool {
		lease, _ := r.Term(op)
		return evidence.Granted(op) && lease > 0
	})
	readNotices := func(until int64) {
		for ; len(notices) > 0 && notices[0].Time <= until; notices = notices[1:] {
			l.lose(notices[0].Process, evidence.Earliest(notices[0].Time, notices[0].Until))
		}
	}
	for _, op := range ops {
		readNotices(op.Call)
		switch {
		case op.Kind == history.KindAcquire && op.Outcome == history.Done:
			l.acquire(op)
		case op.Kind == history.KindRenew && op.Outcome == history.Done:
			l.renew(op)
		case op.Kind == history.KindRelease:
			l.release(op)
		case evidence.Asks(op) && op.Outcome == history.Unknown:
			l.doubt(op)
		case r.ReportsLoss(op):
			l.lose(op.Process, r.ToldAt(op))
		}
	}
	readNotices(never)
	for _, g := range l.Grants {
		l.endWithProcess(g)
		l.allowDrift(g)
	}
	return l
}

// begin begins a section. By asking again, a client shows that it no longer relies on an earlier grant.
func (l *Lock) begin(op *history.Op) *section {
	if old := l.current[op.Process]; old != nil && old.open {
		old.replaced = op.Call < old.last().Ended
		old.end(op.Call, never)
	}
	s := &section{first: op, depth: 1, silent: op.Kind == history.KindRenew}
	l.sections = append(l.sections, s)
	l.current[op.Process] = s
	return s
}

// grant adds a grant to a section. A grant that states no lease or no deadline repeats the last one.
func (l *Lock) grant(s *section, op *history.Op) *Grant {
	lease, deadline := l.Term(op)
	s.deadline = cmp.Or(deadline, s.deadline)
	g := &Grant{Op: op, Lease: lease, Ended: never, Believed: cmp.Or(s.deadline, never), Reader: l.Reads(op), section: s, seen: op.Ret, told: never}
	g.origin = g
	if s.silent {
		g.Believed = op.Ret
	}
	if len(s.grants) > 0 {
		l.succeed(s.last(), g)
	}
	if op.HasToken && g.origin == g {
		g.token = &op.Token
	}
	s.open = true
	s.grants = append(s.grants, g)
	l.Grants = append(l.Grants, g)
	return g
}

// succeed makes g the successor of an earlier grant, whose promise remains. A grant without a lease may end at any
// time, but that matters only beside grants with one.
func (l *Lock) succeed(earlier, g *Grant) {
	certain := earlier.Lease > 0 || !l.leased
	stood := certain && earlier.standsAt(g.Ret) && l.sameProcess(g.section, g.Op)
	longer := g.Lease == 0 || earlier.Lease > 0 && g.Call+g.Lease >= earlier.seen+earlier.Lease
	g.Lease = cmp.Or(g.Lease, earlier.Lease)
	g.Reader = earlier.Reader
	g.mixed = earlier.mixed
	g.token = earlier.token
	if stood && longer {
		g.origin = earlier.origin
	}
	earlier.Believed = min(earlier.Believed, g.Ret)
	earlier.freed = g.Ret
}

// standsAt reports whether the lease and the belief of a grant have certainly lasted until t.
func (g *Grant) standsAt(t int64) bool {
	inLease := g.Lease == 0 || t <= g.Call+g.Lease
	return inLease && g.Ended == never && t <= g.Believed
}

// renew reads a renewal. Without an earlier grant, the client has held the lock since before the record.
func (l *Lock) renew(op *history.Op) {
	s := l.current[op.Process]
	if s == nil {
		s = l.begin(op)
	}
	s.depth = max(s.depth, 1)
	l.grant(s, op)
}

// acquire reads an acquire. It is nested if the lock is re-entrant, and either the client still relies on its
// last grant or the token is the same.
func (l *Lock) acquire(op *history.Op) {
	s := l.current[op.Process]
	if l.Reentrant && s != nil && l.sameProcess(s, op) {
		last := s.last()
		deadlineMoves := l.Keeps(op.Process) && last.Believed == s.deadline // by renewals in the background
		relies := s.open && (last.Believed > op.Call || deadlineMoves)
		sameToken := op.HasToken && last.has(op.Token)
		if relies || sameToken {
			l.nest(s, op, relies, op.HasToken && !sameToken)
			return
		}
		l.miscounts[op] = s.open
	}
	l.grant(l.begin(op), op)
}

// nest reads a nested acquire. If the lease may have ended before it, or if the modes differ, the service may
// count fewer acquires than the client.
func (l *Lock) nest(s *section, op *history.Op, relies, newToken bool) {
	last := s.last()
	mixed := last.mixed || last.Reader != l.Reads(op)
	inTime := relies && !mixed && last.standsAt(op.Ret)
	depth := s.depth + 1
	if newToken && !inTime {
		s = l.begin(op)
	}
	s.depth = depth
	s.doubtful = s.doubtful || !inTime
	l.miscounts[op] = !inTime
	s.silent = false
	s.sent = false
	if lease, deadline := l.Term(op); inTime && lease == 0 && last.Lease > 0 { // the library may only have counted
		s.deadline = cmp.Or(deadline, s.deadline)
		last.Believed = max(op.Ret, cmp.Or(s.deadline, never))
		last.seen = op.Ret
		return
	}
	g := l.grant(s, op)
	if mixed {
		g.mixed = true
		g.Reader = true
		g.origin = g
	}
}

func (l *Lock) sameProcess(s *section, op *history.Op) bool {
	return l.ExitAfter(op.Process, s.first.Call).Time > op.Call
}

// doubt reads an acquire or a renewal without an answer.
func (l *Lock) doubt(op *history.Op) {
	if s := l.current[op.Process]; s != nil && s.open {
		s.last().origin.unsure = true
	}
}

// lose reads the news that a client has lost the lock.
func (l *Lock) lose(client int32, t int64) {
	if s := l.current[client]; s != nil {
		s.end(t, t)
		s.open = false
		s.depth = min(s.depth, 1)
	}
}

// release reads a release. The client gives the lock up when it calls, whatever the answer is.
func (l *Lock) release(op *history.Op) {
	s := l.current[op.Process]
	holds := s != nil && s.open
	if !holds && op.Outcome == history.Done && l.AnyoneReleases() {
		l.releaseForHolder(s, op)
		return
	}
	if !holds {
		l.strays = append(l.strays, op)
	}
	switch {
	case s == nil, holds && l.Strict && op.Outcome == history.Failed:
	case holds && s.depth > 1 && l.sameProcess(s, op):
		l.releaseInner(s, op)
	default:
		l.releaseLast(s, op)
	}
}

func (l *Lock) releaseLast(s *section, op *history.Op) {
	answered := op.Outcome == history.Done || l.Refused(op)
	if answered && (s.open || !s.sent) {
		s.last().freed = op.Ret
	}
	if s.open {
		told := int64(never)
		if l.Refused(op) {
			told = op.Ret
		}
		s.last().release = op
		l.releases[op] = s.last()
		s.end(op.Call, told)
	}
	s.open = false
	s.depth = 0
	s.silent = true
	s.sent = s.sent || answered || op.Outcome == history.Unknown
}

// releaseInner reads the release of a nested acquire. It ends nothing, unless the service may count fewer acquires.
func (l *Lock) releaseInner(s *section, op *history.Op) {
	if l.Refused(op) {
		s.last().release = op
		s.end(l.ToldAt(op), op.Ret)
		l.lose(op.Process, l.ToldAt(op))
		return
	}
	if op.Outcome != history.Failed {
		s.depth--
	}
	s.inner = true
	if !s.doubtful {
		return
	}
	// A client that renews in the background has no reason to count anew, unless a fault hit it.
	countsRight := l.Keeps(op.Process) && !s.last().mixed && !l.Exposed(op.Process, l.Begin(), op.Call)
	if !countsRight && (l.Watched || l.Shared()) {
		s.end(op.Call, never)
	}
	for _, g := range s.grants {
		g.Ended = min(g.Ended, op.Call)
	}
}

// releaseForHolder reads that a client without the lock has released a plain mutex. own may be nil.
func (l *Lock) releaseForHolder(own *section, op *history.Op) {
	if n := len(l.Grants); n > 0 {
		l.Grants[n-1].section.end(op.Call, never)
	}
	if own != nil {
		own.silent = true
	}
}

// endWithProcess ends a belief with the client's process. The lease remains, unless the client was asked to shut down.
func (l *Lock) endWithProcess(g *Grant) {
	first := g.section.first
	exit := l.ExitOfGrant(g.Process, first.Call, first.Ret)
	g.died = exit.Time < g.Believed
	g.Believed = min(g.Believed, exit.Time)
	if l.ShutsDown(exit) && exit.Time < g.Ended {
		g.Ended = exit.Time
		g.told = never
		g.died = true
	}
	// A service may give each nested grant its own lease, which ends with the nested release.
	keptNested := g.section.inner && l.Keeps(g.Process)
	if outer, _ := l.Term(first); keptNested && !exit.Asked && outer > 0 {
		g.Ended = min(g.Ended, max(exit.Time, first.Call+outer))
	}
}

// allowDrift ends a belief with its shortened lease, if the client stopped within the lease that it was promised.
func (l *Lock) allowDrift(g *Grant) {
	if l.Drift > 0 && g.Lease > 0 && min(g.Believed, l.End()) <= g.Call+l.WithDrift(g.Lease) {
		g.Believed = min(g.Believed, max(g.Ret, g.Call+g.Lease))
	}
}

// lastGrant returns the last grant that a client had got by t, or nil.
func (l *Lock) lastGrant(client int32, t int64) (last *Grant) {
	for _, g := range l.Grants {
		if g.Process == client && g.Ret <= t {
			last = g
		}
	}
	return last
}

// Full reports whether the grants that meet a condition leave no room for g. Each client counts once.
func (l *Lock) Full(g *Grant, among []*Grant, counts func(*Grant) bool) bool {
	var clients []int32
	for _, other := range among {
		if other.Excludes(g) && counts(other) && !slices.Contains(clients, other.Process) {
			clients = append(clients, other.Process)
		}
	}
	return len(clients) >= l.Permits()
}
