package verdict

import (
	"slices"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/internal/record"
)

// excused returns the properties that do not count, because an excuse covers what happened.
func (f *facts) excused(rep *checker.Report) (names []string) {
	for _, p := range rep.Properties {
		noticeable := p.Verdict == checker.Held || p.Verdict == checker.Violated && (!p.Unnoticeable || !f.Moves && f.overlookedLoss())
		covers := func(e record.Excuse) bool { return !(e.Unnoticeable && noticeable) && !(e.Leased && !f.leased()) }
		if slices.ContainsFunc(f.excuses[p.Name], covers) {
			names = append(names, p.Name)
		}
	}
	return names
}

// overlookedLoss reports whether a client that watches its lock never learned that another one
// had got it, although nothing disturbed it in the last two leases before its release. In a story
// of moves, the checker judges that itself.
func (f *facts) overlookedLoss() bool {
	for a, b := range f.takeovers {
		calm := a.end - 2*f.lease
		if !f.can(a.client, client.CanKeep) || !f.can(a.client, client.CanNotify) || a.end == history.Never || calm < b.grant.Ret {
			continue
		}
		noticed := slices.ContainsFunc(f.h.Notices, func(n history.Notice) bool {
			return n.Time > a.grant.Call && (n.Process == a.grant.Process || n.Process == b.grant.Process) // b may be the one that lost it
		})
		if !noticed && !f.exposed(a.client, calm, a.end) {
			return true
		}
	}
	return false
}
