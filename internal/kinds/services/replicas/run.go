package replicas

import (
	"context"
	"regexp"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/config/request"
	"github.com/lockcheck/lockcheck/internal/judge/cause/effect"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

// succeeded is the status of a run or a shell command that has not failed.
const succeeded = "exit status 0"

// sendRun runs a job. Its children, and a run that is abandoned, stay until the next restore.
func (s *session) sendRun(ctx context.Context, _ request.Request, f *flight) error {
	x, err := s.spawn(f.to, func(string) {})
	if err != nil {
		return err
	}
	if f.said, err = x.Wait(ctx); err != nil {
		return err
	}
	calls := s.callsOf(f)
	f.Answer = servicelog.Answer{Outcome: servicelog.Refused, Status: succeeded}
	switch {
	case x.Err() == nil && s.didTheWork(calls):
		f.Outcome = servicelog.Done
	case x.Err() == nil:
	case s.wasRefused(f, calls):
		f.Status = x.Err().Error() + " (refused)"
	default:
		f.Outcome, f.Status, f.Failure = servicelog.Unknown, x.Err().Error(), f.said
	}
	return nil
}

// callsOf returns the calls of a run.
func (s *session) callsOf(f *flight) servicelog.Calls {
	return s.traffic.Calls().Of(f.Copy).Where(func(c *servicelog.Call) bool { return c.Sent >= f.Sent && (!f.landed() || c.Sent <= f.Answered) })
}

func hadNoEffect(c *servicelog.Call) bool {
	return effect.Of(c.Protocol, c.Text, c.Answer).Outcome == effect.No
}

// wrote reports whether some calls have changed rows or keys.
func wrote(calls servicelog.Calls) bool {
	return slices.ContainsFunc(calls.With(servicelog.Writes), func(c *servicelog.Call) bool { return !hadNoEffect(c) && !strings.HasPrefix(c.Name, "CREATE ") })
}

// wasDenied reports whether the last attempt at a lock among some calls was refused.
func wasDenied(calls servicelog.Calls) bool {
	last := calls.With(servicelog.Locks, servicelog.Denied).Last()
	return last != nil && last.Role == servicelog.Denied
}

// didTheWork reports whether a run has made all writes of an undisturbed one. Exit status 0 does not tell that,
// because most jobs also end with it when they skip their work.
func (s *session) didTheWork(calls servicelog.Calls) bool {
	alone := s.Requests[0].Calls()
	effective := calls.Where(func(c *servicelog.Call) bool {
		return !hadNoEffect(c) || slices.ContainsFunc(alone, func(usual *servicelog.Call) bool { return usual.Command == c.Command && usual.Answer == c.Answer })
	})
	return alone == nil || covers(effective, alone) && (len(alone.With(servicelog.Writes)) > 0 || len(calls.With(servicelog.Locks)) > 0)
}

// refusalWords matches what jobs say when they give way to another run.
var refusalWords = regexp.MustCompile(`(?i)(^|[^a-z])(lock|lease|busy|skip)|already running|in progress|another (run|instance|process|copy|migration)`)

// wasRefused reports whether a run has failed because it did not get the lock.
func (s *session) wasRefused(f *flight, calls servicelog.Calls) bool {
	if named, _ := regexp.MatchString(s.config.Refused, f.said); named && s.config.Refused != "" || wasDenied(calls) { // program.Config.Check reports the error
		return true
	}
	if lock, _ := s.config.Servers(); len(lock) == 0 && len(calls) == 0 { // the wire does not show a lock on a file
		return true
	}
	if failed := calls.Where(func(c *servicelog.Call) bool { return c.Failed && !s.failsAlone(c) }).First(); failed != nil {
		return failed.ServerError() == servicelog.LockNotAvailable || !wrote(calls) && strings.HasPrefix(failed.Name, "INSERT") && refusalWords.MatchString(f.said)
	}
	lastWrite := calls.With(servicelog.Writes).Last()
	rivalHolds := slices.ContainsFunc(s.traffic.Calls().Holds(), func(h servicelog.Hold) bool { return h.Copy != f.Copy })
	return lastWrite != nil && hadNoEffect(lastWrite) || refusalWords.MatchString(f.said) || !wrote(calls) && rivalHolds && len(calls.With(servicelog.Unlocks)) == 0
}

// failsAlone reports whether an undisturbed run gets an error for such a call too, or tries it in another form.
func (s *session) failsAlone(c *servicelog.Call) bool {
	return c.Answer == "NOSCRIPT" || slices.ContainsFunc(s.Requests[0].Steps, func(step Step) bool { return step.Failed && step.Command == c.Command })
}
