package verdict

import (
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/reports"
)

// DependsOnTime reports whether the failure of a story may be due to the length of its lease. A promise that the
// service breaks well within a lease, without any long delay, is broken with every lease.
func DependsOnTime(r *reports.Run) bool {
	if r.Status == reports.Inconclusive || r.Gravity() >= reports.LongDelay {
		return true
	}
	if r.Status != reports.Violation {
		return false
	}
	flaw, _ := FirstFlaw(r)
	switch {
	case flaw == nil, flaw.Cause == checker.ReleaseThrows:
		return false
	case flaw.Name == checker.Liveness:
		return true
	case flaw.Name != checker.Mutex || flaw.FollowsFrom != "":
		return false
	case slices.Contains([]string{checker.TwoHolders, checker.TooMany, checker.WriterShared}, flaw.Cause):
		heldFor := time.Duration(flaw.First - flaw.Witness.Holds[0].From)
		return heldFor >= r.TTL/2 // a session may have timed out
	}
	return true
}

// MustRepeat reports whether the violation of a run counts only if another run shows it too. One call may hang or
// fail because of the machine, or because of a fault in an earlier story on the same processes.
func MustRepeat(r *reports.Run) bool {
	if r.Status != reports.Violation {
		return false
	}
	flaw, _ := FirstFlaw(r)
	return flaw != nil && slices.Contains([]string{checker.CallHangs, checker.HolderRefused, checker.ReleaseThrows}, flaw.Cause)
}
