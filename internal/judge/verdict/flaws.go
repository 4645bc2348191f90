package verdict

import (
	"slices"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/reports"
)

// Flaws returns the violations of a run that count, without those that another one explains. The first is
// the root, which also explains all damage to a lock's resource. A baseline must know each flaw of a story.
func Flaws(r *reports.Run) []*checker.Property {
	root := r.Report().Root(r.Counts)
	if root == nil {
		return nil
	}
	flaws := []*checker.Property{root}
	violated := r.Violated()
	for _, name := range violated {
		p := r.Properties[name]
		damage := name == checker.Fence || name == checker.State && p.Harm == nil
		if name != root.Name && !damage && !slices.Contains(violated, p.FollowsFrom) {
			flaws = append(flaws, p)
		}
	}
	return flaws
}

// FirstFlaw returns the first flaw of a run that the baseline does not know, or else its first flaw. It
// returns nil if the run has none.
func FirstFlaw(r *reports.Run) (flaw *checker.Property, known bool) {
	flaws := Flaws(r)
	for _, p := range flaws {
		if !slices.Contains(r.Known, p.Name) {
			return p, false
		}
	}
	if len(flaws) == 0 {
		return nil, false
	}
	return flaws[0], true
}
