package servicelog

import (
	"fmt"
	"slices"
)

// ServerError is the meaning of an error code of PostgreSQL, MariaDB or MySQL.
type ServerError string

// Errors that overlapping requests get.
const (
	Deadlock             ServerError = "deadlock"
	UniqueViolation      ServerError = "unique violation"
	SerializationFailure ServerError = "serialization failure"
	LockNotAvailable     ServerError = "lock not available"

	foreignKeyViolation ServerError = "foreign key violation"
	checkViolation      ServerError = "check violation"
	statementTimeout    ServerError = "statement timeout"
)

var serverErrors = map[string]ServerError{
	"40P01": Deadlock, "1213": Deadlock,
	"23505": UniqueViolation, "1062": UniqueViolation,
	"40001": SerializationFailure, "1020": SerializationFailure,
	"55P03": LockNotAvailable, "1205": LockNotAvailable, "3572": LockNotAvailable,
	"23503": foreignKeyViolation, "1451": foreignKeyViolation, "1452": foreignKeyViolation,
	"23514": checkViolation, "4025": checkViolation, "3819": checkViolation,
	"57014": statementTimeout, "1969": statementTimeout, "3024": statementTimeout,
}

// ServerError returns the meaning of the call's error code, or "".
func (c *Call) ServerError() ServerError { return serverErrors[c.Code] }

// wasRejected reports whether the call got an error of its own. Clients load a missing script by themselves,
// and 25P02 only follows an earlier error in the transaction. So does the loss of a savepoint in MySQL.
func (c *Call) wasRejected() bool {
	followsError := c.Code == "25P02" || c.isSavepoint()
	hasOwnError := c.Failed && !c.LacksScript() && !followsError
	return hasOwnError || c.ServerError() == Deadlock
}

// Failure is a request that has failed, or a copy that has crashed, without a fault.
type Failure struct {
	Copy     string
	Crashed  bool
	Said     string // the answer, and the copy's last words
	Rejected *Call  // the last call that a server answered with an error, or nil
}

// Failure returns the first failure that no fault, serial run, refused lock or ended lease explains, or nil.
func (l *Log) Failure() *Failure {
	if l.Fault() != "" || l.Outlived() {
		return nil
	}
	for _, i := range l.Incidents {
		// A worker or a scheduler has no answer, so it may give way by ending.
		if life := (Request{Copy: i.Copy, Answered: i.Time}); i.Kind == Crashes && !l.heldTooLong(life) && !(l.Kind.FindsWork() && l.GaveWay(life)) {
			return &Failure{i.Copy, true, i.Said, l.Calls.During(life).Where((*Call).wasRejected).Last()}
		}
	}
	failed := slices.DeleteFunc(slices.Clone(l.Requests), func(r Request) bool { return r.Failure == "" || l.GaveWay(r) || l.isOverdue(r) })
	if len(failed) == 0 || l.Sequences {
		return nil
	}
	if l.Kind == Service && l.failsSerially(failed) {
		return nil
	}
	return &Failure{failed[0].Copy, false, failed[0].Failure, l.Calls.During(failed[0]).Where((*Call).wasRejected).Last()}
}

// Overdue returns the first run of a job that outlasted its lease and failed. The cause of that failure is unknown:
// either the lease expired, or the two copies raced.
// Overdue returns nil if there is no such run, if the story has a fault, or if Outlived is true.
func (l *Log) Overdue() *Request {
	if i := slices.IndexFunc(l.Requests, l.isOverdue); i >= 0 && l.Fault() == "" && !l.Outlived() {
		return &l.Requests[i]
	}
	return nil
}

func (l *Log) isOverdue(r Request) bool {
	own := l.Calls.During(r)
	leased := own.With(Locks).Where(func(c *Call) bool { return c.Lease > 0 })
	if l.Kind != Job || r.Failure == "" || len(leased) == 0 {
		return false
	}
	// The end of the lease explains why a server rejects the release, but not why it rejects another call.
	// Only the first lock counts here, because a scratch key that the run writes under it looks like a lock too.
	if slices.ContainsFunc(own, func(c *Call) bool { return c.wasRejected() && !c.releases(leased[0]) }) {
		return false
	}
	return slices.ContainsFunc(leased, func(lock *Call) bool {
		began, ended := own.leaseBegan(lock), r.Answered
		if release := own.After(lock).Where(func(c *Call) bool { return c.releases(lock) }).First(); release != nil {
			ended = release.At()
		}
		// A job that takes longer than its lease renews it, unless the story holds its calls back.
		renews := l.Took >= lock.Lease && !slices.ContainsFunc(own, func(c *Call) bool { return c.HeldUntil-max(began, c.Sent) > int64(lock.Lease/2) })
		return ended-began >= int64(lock.Lease) && !renews
	})
}

// releases reports whether the call tries to free a lock, with or without success.
func (c *Call) releases(lock *Call) bool { return c.Role == Unlocks && c.Shares(lock) }

// failedBetween reports whether the holder of a lock failed or crashed before the next grant.
func (l *Log) failedBetween(lock, next *Call) bool {
	between := func(name string, at int64) bool { return name == lock.Copy && lock.Sent <= at && at <= next.From() }
	return slices.ContainsFunc(l.Requests, func(r Request) bool { return r.Failure != "" && r.Sent <= lock.Sent && between(r.Copy, r.Answered) }) ||
		slices.ContainsFunc(l.Incidents, func(i Incident) bool { return i.Kind == Crashes && between(i.Copy, i.Time) })
}

// failsSerially reports whether some requests get the same statuses in a serial run.
func (l *Log) failsSerially(failed []Request) bool {
	return l.leadsTo(func(Serial) bool { return true }, func(op *operation) {
		if slices.Contains(failed, op.Request) {
			op.optional, op.fits = false, func(serial Answer) bool { return serial.Status == op.Status }
		}
	})
}

// GaveWay reports whether a request was refused a lock, or gave up because the story held back a call.
func (l *Log) GaveWay(r Request) bool {
	if l.Kind == Job { // a job has no Request.Failure if it gave way
		return false
	}
	own := l.Calls.During(r)
	shared := slices.ContainsFunc(l.Requests, func(other Request) bool {
		return other != r && other.Copy == r.Copy && other.Sent < r.Answered && r.Sent < other.Answered
	})
	// A grant makes up for an earlier refusal, unless another request in the copy may have got that grant.
	last := own.Where(func(c *Call) bool { return c.wasRejected() || c.Role == Denied || c.Role == Locks && !shared }).Last()
	if last != nil && last.wasRejected() {
		return last.ServerError() == LockNotAvailable || last.ServerError() == statementTimeout && l.heldBetween(last.Sent, last.Answered)
	}
	return last != nil && last.Role == Denied || l.heldTooLong(r) || slices.ContainsFunc(own.With(Locks), func(lock *Call) bool {
		// etcd's TryLock and SKIP LOCKED answer with success, whoever has the lock.
		return l.isTaken(lock) && (shared || len(own.After(lock).With(Reads, Writes)) == 0)
	})
}

// isTaken reports whether another request held a lock at the time when a call for that lock was answered.
func (l *Log) isTaken(lock *Call) bool {
	return slices.ContainsFunc(l.Calls.With(Locks), func(rival *Call) bool {
		release := l.Calls.Release(rival)
		earlier := rival.At() < lock.At() || rival.Protocol == "gRPC" && rival.From() < lock.At() // etcd's answers may cross
		return rival.Repeats(lock) && earlier && rival != lock && release != nil && release != rival && release.From() > lock.At()
	})
}

// heldTooLong reports whether a request ended while it waited for a server, or after its lease, and a call was held back meanwhile.
func (l *Log) heldTooLong(r Request) bool {
	return slices.ContainsFunc(l.Calls.During(r), func(c *Call) bool {
		waits := c.Role != Waits && (c.Answered == 0 || c.At() > r.Answered)
		expired := c.Role == Locks && c.Lease > 0 && c.Sent+int64(c.Lease) < r.Answered
		return waits && l.heldBetween(r.Answered, r.Answered) || (expired || waits && c.Answered == 0) && l.heldBetween(c.Sent, r.Answered)
	})
}

// heldBetween reports whether the story held back a call at any time in a period.
func (l *Log) heldBetween(from, to int64) bool {
	return slices.ContainsFunc(l.Calls, func(c *Call) bool { return c.HeldUntil != 0 && c.Sent <= to && from <= c.HeldUntil })
}

// data names what the server has rejected, so that an accepted error does not stand for another one.
// The names omit the database's error code, because the same race can cause different codes.
func (f *Failure) data() (names []string) {
	if f.Crashed {
		names = append(names, "the process")
	}
	if c := f.Rejected; c != nil && c.ServerError() == Deadlock { // the server may end any of the waiting statements
		return append(names, string(Deadlock))
	} else if c != nil {
		return append(names, append(slices.Clone(c.Objects), c.Server)[0])
	}
	return names
}

func (f *Failure) tell(kind Kind) string {
	text := fmt.Sprintf("no serial run fails like this, but the request to %s got %s", f.Copy, f.Said)
	if f.Crashed {
		text = fmt.Sprintf("replica %s crashed without a fault: %s", f.Copy, f.Said)
	} else if kind == Job {
		return fmt.Sprintf("each serial run succeeds, but %s failed, and was not refused the lock: %s", f.Copy, f.Said)
	}
	if c := f.Rejected; c != nil {
		if text += fmt.Sprintf("; the server answered `%s` with %s", c.Name, c.Answer); c.ServerError() != "" {
			text += fmt.Sprintf(" (%s)", c.ServerError())
		}
	}
	return text
}
