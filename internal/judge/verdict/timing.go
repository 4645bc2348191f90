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
	return flaw != nil && needsTime(flaw, r.TTL)
}

// needsTime reports whether a violation needs time to pass: a lease or a session had to end, or a lock to be free in
// time. The service's own promises, such as rising tokens, hold under any delay.
func needsTime(p *checker.Property, lease time.Duration) bool {
	switch {
	case slices.Contains([]string{checker.RenewedWhenGone, checker.ReleasedWhenGone, checker.Recreated}, p.Cause):
		return false // the entry was gone, however long anything took
	case p.Cause == checker.Swallowed, p.Kind() == checker.DataRace:
		return false
	case p.Name == checker.Liveness:
		return p.Cause != checker.ReleaseThrows && p.Cause != checker.Crashed
	case checker.OfUndisturbed(p.Name):
		return p.Name != checker.Leaks && p.Cause != checker.ShrinkingLease
	case p.Name != checker.Mutex || p.FollowsFrom != "":
		return false
	case slices.Contains([]string{checker.TwoHolders, checker.TooMany, checker.WriterShared}, p.Cause):
		heldFor := time.Duration(p.First - p.Witness.Holds[0].From)
		return heldFor >= lease/2 // a session may have timed out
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
	if flaw == nil || flaw.Kind() == checker.DataRace { // the detector has no false alarms
		return false
	}
	return needsCalm(flaw) || slices.Contains([]string{checker.CallHangs, checker.HolderRefused, checker.ReleaseThrows}, flaw.Cause)
}

// needsCalm reports whether a violation breaks a rule that holds only for an undisturbed client.
func needsCalm(p *checker.Property) bool {
	return checker.OfUndisturbed(p.Name) || p.Cause == checker.NoProgress
}

// NeedsLuck reports whether a run's violation is an overlap that the holder's own loss notice has ended. The notice races
// with a grant, and a longer lease does not widen that window. So a replay can miss a real flaw.
func NeedsLuck(r *reports.Run) bool {
	flaw, _ := FirstFlaw(r)
	if flaw == nil || flaw.Name != checker.Mutex || flaw.Witness == nil {
		return false
	}
	return slices.ContainsFunc(flaw.Witness.Holds, func(h checker.Hold) bool { return h.End == "loss notice" })
}
