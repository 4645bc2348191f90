package oracle

import (
	"fmt"
	"time"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
)

// compileWorker notes an expired lease if an item was delivered again after the lease's end.
// The delivery counts from the first step that repeats, because a queue may claim an expired item with a different call.
func (o *Oracle) compileWorker(s *Story, l *servicelog.Log) {
	l.Requests[0].Unfinished = s.Interrupted
	// Cuts and freezes are checked too, because the first copy's open transaction can block the delivery until it resumes.
	if l.Fault() != "" && !l.Had(worklog.FaultWord(worklog.Cut), worklog.FaultWord(worklog.Freeze)) {
		return
	}
	steps := o.model.Steps()
	for _, step := range steps {
		sent := l.Calls.Where(step.Resembles)
		usual := len(l.Requests) * len(steps.Where(step.Resembles))
		if len(sent) > usual {
			repeat := sent[usual]
			l.Incidents = o.model.NoteExpiry(l.Incidents, l.Calls, max(repeat.Sent, repeat.Answered))
			return
		}
	}
}

// reviewDaemon makes the story of a worker or a scheduler inconclusive if the story missed its plan and did no harm.
func (o *Oracle) reviewDaemon(s *Story, j *Judgement) error {
	if s.Missed != "" && j.isHarmless() {
		return Missed("%s", s.Missed)
	}
	return nil
}

// Outlook says what may still happen to the items of a story while its copies are idle.
type Outlook int

// Outlooks, from the shortest wait to the longest.
const (
	Settled   Outlook = iota // nothing can change the verdict any more
	MaySettle                // the data is wrong, and a last write may be on its way
	MayReturn                // an item may come back when its lease ends
	Overdue                  // an item is unfinished, and nothing tells when it comes back
)

// Outlook returns what may still happen to the items of s. l must be the latest log of s.
func (o *Oracle) Outlook(s *Story, l *servicelog.Log) Outlook {
	m := o.model
	queue := m.Worker.Queue
	finished := queue.Finished(s.Changes)
	right := l.Explained()
	orphaned := s.Interrupted && !l.Had(servicelog.TakesOver)
	returnIsUnknown := orphaned && m.Lease == 0
	switch {
	case l.HasSurplus():
		return Settled
	case len(l.Calls) == 0,
		!finished && (!right || !m.Worker.ShowsEffect()),
		returnIsUnknown && (m.Unreadable || queue.Pending(s.Changes) != nil):
		return Overdue
	case !finished, orphaned && (!queue.Visible() || !right):
		return MayReturn
	case !right:
		return MaySettle
	}
	return Settled
}

// NoteUnfinished sets s.Stuck if an item is still unfinished after the time waited. l must be the latest log of s.
func (o *Oracle) NoteUnfinished(s *Story, l *servicelog.Log, waited time.Duration) {
	worker := o.model.Worker
	pending := worker.Queue.Pending(s.Changes)
	switch {
	case worker.ShowsEffect() && l.Explained(), l.HasSurplus():
	case pending != nil:
		s.Stuck = fmt.Sprintf("after %v, the item is still unfinished in %s", waited, pending[0])
		s.StillQueued = true
	case worker.ShowsEffect() && !worker.HasEffect(s.Changes):
		s.Stuck = fmt.Sprintf("after %v, the item has had no effect, and no replica takes it again", waited)
	}
}
