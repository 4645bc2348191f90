package verdict

import (
	"encoding/json"
	"slices"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/check/evidence"
	"github.com/lockcheck/lockcheck/internal/check/excuse"
	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/reports"
)

// This file separates what a failover loses from what clients do wrong around it. To a client, a grant that the
// replica has missed is a lease that ends early. So the history is judged a second time, with such leases cut
// short. A violation that remains is the client's.

const lossHeadline = "a failover can give the lock to two clients"

var (
	lostGrant = reports.Limit{Name: "failover", Headline: lossHeadline,
		Text: "A failover loses the grants that the replica has not got yet. The new primary grants such a lock again, and may repeat its fencing token. " +
			`A lock that waits for the replica can declare "durable", and is then held to that.`}
	lostSession = reports.Limit{Name: "failover", Headline: lossHeadline,
		Text: "A failover ends all sessions, and their locks with them. The new primary grants such a lock again while its holder still works."}
)

// losable lists the properties that the loss of a grant can violate.
var losable = []string{checker.Mutex, checker.Lease, checker.Token, checker.Release}

// blames reports whether a property is violated in a way that a client could notice. p may be nil.
func blames(p *checker.Property) bool {
	return p != nil && p.Verdict == checker.Violated && !p.Unnoticeable
}

// gap is a time whose writes a new primary may lack. The replica had all earlier ones.
type gap struct {
	from, to int64
	crash    int64 // the old primary kept its promises at least until then
}

// gaps returns those of the failovers of a story.
func (f *facts) gaps() (all []gap) {
	var lag *record.Span
	for _, s := range f.effects {
		var marks struct{ Lags, Forgets bool }
		_ = json.Unmarshal(s.Request.Value, &marks) // other faults have neither
		switch {
		case marks.Lags:
			lag = s
		case marks.Forgets && lag != nil && lag.Until() > s.Asked:
			all = append(all, gap{from: lag.Asked, to: s.Effective, crash: s.Asked})
		case marks.Forgets:
			all = append(all, gap{from: s.Asked, to: s.Effective, crash: s.Asked})
		}
	}
	return all
}

// separateLoss excuses the violations that a failover explains, and returns the limit that they show. If a property
// has another violation too, the report then describes that one.
func (f *facts) separateLoss(rep *checker.Report, o checker.Options) (limits []reports.Limit) {
	gaps := f.gaps()
	if len(gaps) == 0 {
		return nil
	}
	sessionEnded := endedSession(rep.Property(checker.Mutex), gaps)
	if f.run.AllCan(client.CanSurvive) {
		if sessionEnded {
			delete(f.excuses, checker.Mutex)
		}
		return nil
	}
	if sessionEnded {
		limits = []reports.Limit{lostSession}
	}
	if !slices.ContainsFunc(losable, func(name string) bool { return blames(rep.Property(name)) }) {
		return limits
	}
	rest := checkModels(withoutPromises(f.h, gaps), o)
	for _, name := range losable {
		p := rep.Property(name)
		remaining := rest.Property(name)
		switch {
		case blames(remaining):
			*p = *remaining
		case !blames(p):
		case name == checker.Token: // a resource cannot tell two holders with one token apart
			f.allow(allowance{name: excuse.Failover}, checker.Token, checker.Fence, checker.State)
			limits = []reports.Limit{lostGrant}
		default:
			f.allow(allowance{name: excuse.Failover}, name)
			limits = []reports.Limit{lostGrant}
		}
	}
	return limits
}

// endedSession reports whether a lock without a lease had two holders, with a failover between their grants.
func endedSession(mutex *checker.Property, gaps []gap) bool {
	if mutex == nil || mutex.Cause != checker.LostSession {
		return false
	}
	holds := mutex.Witness.Holds
	return slices.ContainsFunc(gaps, func(g gap) bool { return holds[0].From < g.to && g.crash < holds[len(holds)-1].From })
}

// withoutPromises returns a history in which the grants and renewals within the gaps have no token and no deadline,
// and last only until the crash.
func withoutPromises(h *history.History, gaps []gap) *history.History {
	changed := *h
	changed.Ops = slices.Clone(h.Ops)
	changed.Terms = slices.Clone(h.Terms)
	for i := range changed.Ops {
		op := &changed.Ops[i]
		at := slices.IndexFunc(gaps, func(g gap) bool { return op.Ret > g.from && op.Call < g.to })
		if !evidence.Granted(op) || at < 0 {
			continue
		}
		op.HasToken = false
		lease := h.Terms[op.Term].TTL
		const shortest = 2 // 1 stands for a lease that was over before its answer
		op.Term = int32(len(changed.Terms))
		changed.Terms = append(changed.Terms, history.Term{TTL: min(lease, max(shortest, gaps[at].crash-op.Ret))})
		doubtChecks(changed.Ops[i+1:], op, op.Ret+lease)
	}
	return &changed
}

// doubtChecks withdraws the answers that the holder of a grant gave to checks before the end of its lease. The holder
// may have asked only its clock, which knows nothing of a failover.
func doubtChecks(later []history.Op, grant *history.Op, until int64) {
	for i := range later {
		op := &later[i]
		ofHolder := op.Process == grant.Process && op.Key == grant.Key
		if ofHolder && op.Kind == history.KindCheck && op.Call < until {
			op.Value = -1
		}
	}
}
