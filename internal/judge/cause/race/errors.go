package race

import (
	"cmp"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

// blameError explains a request or a copy that fails although the data is right. blameFailedRun does that for a job.
func blameError(e *evidence) *cause {
	if h := e.Harm(); e.Kind == servicelog.Job || h == nil || h.Kind != servicelog.Error {
		return nil
	}
	failure := e.Failure()
	c := &cause{flaw: unknownError, own: failure.Copy, second: failure.Rejected}
	if c.second == nil {
		return cmp.Or(blameWindow(e), c)
	}
	if number := blameNumber(e); number != nil {
		return number
	}
	c.flaw = cmp.Or(map[servicelog.ServerError]*flaw{
		servicelog.Deadlock: deadlockInServer, servicelog.UniqueViolation: uniqueViolation, servicelog.SerializationFailure: serializationFailure,
	}[c.second.ServerError()], otherRejection)
	return c
}

// blameFailedRun explains a job that fails beside another one. It leaves a failure under a lock to the window.
func blameFailedRun(e *evidence) *cause {
	crashed := e.Failure()
	if e.Kind != servicelog.Job || crashed == nil || crashed.Copy != e.own.name || e.differences != nil || e.Broken() {
		return nil
	}
	failed := e.own.Where(func(c *call) bool { return c.Failed && !c.LacksScript() })
	guilty := cmp.Or(failed.Where(func(c *call) bool { return c.Role == servicelog.Writes }).First(), failed.First())
	switch {
	case guilty == nil:
		return &cause{flaw: unfinishedWorkSeen, first: e.own.Last()}
	case guilty.ServerError() == servicelog.Deadlock:
		return &cause{flaw: deadlockInServer, second: guilty}
	case len(e.own.Before(guilty).With(servicelog.Locks)) == 0:
		return &cause{flaw: rejectedWithoutLock, second: guilty}
	case guilty.ServerError() == servicelog.SerializationFailure:
		return &cause{flaw: rejectedSnapshot, first: e.own.locks.First(), second: guilty}
	}
	return nil
}
