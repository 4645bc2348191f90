package stories

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/config/shard"
	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/kinds/stories/moves"
	"github.com/lockcheck/lockcheck/reports"
)

// This file decides when a search plays which random program.

// quota is how many programs belong to a plan. The faulty ones have the higher numbers.
type quota struct{ calm, faulty int }

var (
	gateQuota  = quota{calm: 8, faulty: 4}
	shortQuota = quota{calm: 3}
)

const (
	calmAtOnce = 2 // more would take the processors from the stories beside them
	mostAtOnce = 4

	// longestHeadStart limits how long programs wait for the stories without faults, which a slow client may not
	// finish within a budget.
	longestHeadStart = 30 * time.Second
)

// programs tracks the random programs of one search. The explore.Case of a program has its moves.Draw in Data.
type programs struct {
	quota
	shard shard.Part

	next   moves.Draw // the next program of this shard
	open   int
	done   int // those of the quota that have a verdict
	beyond int // the same for further ones
	calls  int

	rejected map[string]string // why the lock takes no names of a kind
	groups   map[string]string // that of the first failure with each symptom
}

func newPrograms(seed int64, scope moves.Scope) *programs {
	ps := &programs{quota: gateQuota, shard: scope.Shard, rejected: map[string]string{}, groups: map[string]string{}}
	if scope.Short {
		ps.quota = shortQuota
	}
	ps.next = moves.Draw{Seed: seed, Number: -1}
	ps.advance()
	return ps
}

func (q quota) size() int { return q.calm + q.faulty }

// advance goes on to the next program of the shard. Beyond the quota, two of three programs have faults.
func (ps *programs) advance() {
	d := &ps.next
	d.Number++
	if !ps.shard.Takes(d.Number) {
		d.Number += (ps.shard.N - 1 - d.Number%ps.shard.Of + ps.shard.Of) % ps.shard.Of
	}
	d.Large = d.Number >= ps.size()
	d.Faulty = d.Number >= ps.calm
	if d.Large {
		d.Faulty = d.Number/max(1, ps.shard.Of)%3 > 0
	}
}

// isDue reports whether the next program goes before the plan's next story. Programs without faults run beside the
// plan's stories with faults. Programs beyond the quota run beside an extended plan.
func (ps *programs) isDue(extended bool) bool {
	if ps.next.Large {
		return extended && ps.open < mostAtOnce
	}
	return !ps.next.Faulty && ps.open < calmAtOnce
}

// mayFollow reports whether the next program may begin when the plan has no story left. A program follows the
// stories that take as little, because a story shows a flaw more clearly.
func (ps *programs) mayFollow(endless bool) bool {
	return (endless || !ps.next.Large) && ps.open < mostAtOnce
}

// nextProgram returns the case of the next program, unless that takes as much as limit.
func (s *search) nextProgram(limit reports.Gravity) (explore.Case, bool) {
	draw := s.programs.next
	sc := s.lock.Program(draw)
	program := moves.ProgramOf(sc)
	takes := moves.Takes(program)
	if takes >= limit {
		return explore.Case{}, false
	}
	s.programs.advance()
	s.programs.open++
	c := s.caseOf(sc, max(sc.TTL.Time, s.spec.Lease(sc)))
	c.Takes = takes
	c.Data = draw
	c.Optional = c.Spec.TTL != s.spec.Lease(moves.Opening()) // the lock may take only the lease of the opening
	if len(program.Faults) > 0 {
		c.Spec.Known = withAnyCall(c.Spec.Known)
	}
	return c, true
}

// withAnyCall returns the entries of a baseline, and each of them without its deciding call too. A fault in a program
// hits many calls at once, so the call that a known flaw shows there is a matter of luck.
func withAnyCall(known []string) []string {
	all := slices.Clone(known)
	for _, entry := range known {
		p := checker.ParseSignature(entry)
		all = append(all, p.Identity())
	}
	return all
}

// regroup counts the failure of a faulty program as an earlier one with the same symptom, for the reason that
// withAnyCall gives.
func (ps *programs) regroup(t *explore.Trial) {
	if p := moves.ProgramOf(t.Scenario); p != nil && len(p.Faults) > 0 {
		t.Group = cmp.Or(ps.groups[t.Symptom], t.Group)
	}
}

// noteFailure keeps the group of a failed trial for regroup.
func (ps *programs) noteFailure(t *explore.Trial) {
	ps.groups[t.Symptom] = cmp.Or(ps.groups[t.Symptom], t.Group)
}

// learn ends the case of a program.
func (ps *programs) learn(t *explore.Trial, draw moves.Draw) {
	ps.open--
	if t.Fate != explore.Passed && t.Fate != explore.Failed {
		return
	}
	if draw.Large {
		ps.beyond++
	} else {
		ps.done++
	}
	ps.calls += t.Run.Operations
	limits := traceOf(t).Limits
	ps.next.Holds = cmp.Or(limits.Holds, ps.next.Holds)
	for _, r := range limits.Rejected {
		ps.rejected[r.Names] = r.Why
	}
}

// describe adds the programs to a total. Each program of the quota counts as a planned pair.
func (ps *programs) describe(t *explore.Total) {
	for number := range ps.size() {
		if ps.shard.Takes(number) {
			covered := t.Grid[programCell].Covered < ps.done
			t.Grid.Add(programCell, covered)
		}
	}
	share := t.Grid[programCell]
	t.Planned += share.Planned
	t.Covered += share.Covered
	if share.Covered < share.Planned {
		t.Missing[moves.RandomProgram] = share.Planned - share.Covered
	}
	t.Programs = ps.done + ps.beyond
	t.ProgramCalls = ps.calls
	for _, kind := range slices.Sorted(maps.Keys(ps.rejected)) {
		t.Skipped = append(t.Skipped, fmt.Sprintf("%s names of locks (the client rejects them: %s)", kind, ps.rejected[kind]))
	}
}

var programCell = reports.Cell{Move: moves.RandomProgram}
