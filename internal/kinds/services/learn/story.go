package learn

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/normalize"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
	"github.com/lockcheck/lockcheck/reports"
)

// Story is what a story has shown, before any rule has filtered it.
type Story struct {
	Run                             // with the calls and the data as they were read last
	Incidents []servicelog.Incident `json:",omitempty"`
	Remarks   []string              `json:",omitempty"` // for the user, on what the player has had to do
	Invariant *worklog.Check        `json:",omitempty"`
	// Interrupted means that a fault may have ended the first request halfway.
	Interrupted bool `json:",omitempty"`
	// Judged says whether the data counts, and TriedLater whether Stuck does.
	Judged, TriedLater bool
	Stuck              string `json:",omitempty"` // why work that nothing held back did not get through, or ""
	StillQueued        bool   `json:",omitempty"` // see servicelog.Log

	Later  *Run          `json:",omitempty"` // the last run of a job, which had no rival
	Missed string        `json:",omitempty"` // how the story of a worker or a scheduler has left its plan, or ""
	Alone  bool          `json:",omitempty"` // it had only one copy
	Span   time.Duration `json:",omitempty"` // from the tick before the story of a scheduler until its last one
}

// ErrMissed is in the error of a story that did not happen as planned.
var ErrMissed = errors.New("the story did not come about")

// Missed returns an error with ErrMissed.
func Missed(format string, args ...any) error {
	return doubt("%w: %s", ErrMissed, fmt.Sprintf(format, args...))
}

// Log returns the history of a story so far: its answers and its data as they count, and the serial runs to compare them with.
func (m *Model) Log(s *Story) *servicelog.Log {
	l, _ := m.logOf(s)
	return l
}

// logOf is Log. It also returns the rows that do not count, by the reason.
func (m *Model) logOf(s *Story) (*servicelog.Log, map[string][]servicelog.Row) {
	l := &servicelog.Log{Model: m.specification(s.Order()), Calls: m.Interpret(s.Calls), Incidents: slices.Clone(s.Incidents), Invariant: s.Invariant, StillQueued: s.StillQueued}
	run := m.read(s.Run)
	if !s.Interrupted {
		m.insist(run, l.Calls)
	}
	failures := l.Fault() != "" || slices.ContainsFunc(run.Requests, func(r Request) bool { return r.Outcome != servicelog.Done })
	v := m.viewOf(run, normalize.Disturbance{Failures: failures, IsLeased: m.Unreleased(s.Calls)})
	for i, r := range run.Requests {
		r.Answer, r.Ended = v.Answers[i], max(r.Ended, r.Sent)
		l.Requests = append(l.Requests, r.Request)
	}
	l.Rows = v.Rows
	if s.Judged {
		l.Read = &worklog.Check{}
	}
	if s.TriedLater {
		l.Recovery = &worklog.Check{Failure: s.Stuck}
	}
	m.kind.compile(m, s, l)
	return l, v.excused
}

// markUnfinished notes whether a fault has kept the first request from some of its writes.
func (m *Model) markUnfinished(s *Story, l *servicelog.Log) {
	first, calls := &l.Requests[0], l.Calls.Of(First)
	if !s.Interrupted || l.Fault() == servicelog.Delay && first.Outcome == servicelog.Done {
		return
	}
	if first.Outcome == servicelog.Refused { // a request whose call has failed cannot know what that call did, whatever it answers
		first.Outcome = servicelog.Unknown
	}
	first.Unfinished = !covers(calls, m.Requests[first.Index].Calls().Of(First)) || m.missedRelease(first.Index, calls)
}

// missedRelease reports whether some calls lack a release that writes data too, such as the last change of a status.
func (m *Model) missedRelease(i int, calls servicelog.Calls) bool {
	return slices.ContainsFunc(m.Requests[i].Calls().Of(First).With(servicelog.Unlocks), func(release *servicelog.Call) bool {
		made := slices.ContainsFunc(calls, func(c *servicelog.Call) bool { return release.Resembles(c) && c.Answered != 0 })
		before, _ := m.traces[i].before(release)
		return !made && servicelog.Compare(m.Filter.Rows(*cmp.Or(m.traces[i].Queued, &m.traces[i].State)), m.Filter.Rows(before.State)) != nil
	})
}

// covers reports whether a request has seen the success of all writes and commits that it makes when it is alone.
func covers(calls, alone servicelog.Calls) bool {
	missing := map[string]int{}
	for _, c := range alone.With(servicelog.Writes, servicelog.Commits) {
		missing[c.Command]++
	}
	for _, c := range calls.With(servicelog.Writes, servicelog.Commits) {
		if c.Answered != 0 && !c.Lost {
			missing[c.Command]--
		}
	}
	maps.DeleteFunc(missing, func(_ string, n int) bool { return n <= 0 })
	return len(missing) == 0
}

// Judgement is a story as its history has it. The checker derives the verdict from that history, and package race the cause.
type Judgement struct {
	*servicelog.Log
	Remarks []string
}

// Judge returns the history of a story that has ended, without secrets. The error says why the story has no verdict.
func (m *Model) Judge(s *Story) (*Judgement, error) {
	l, excused := m.logOf(s)
	j := &Judgement{l, slices.Clone(s.Remarks)}
	err := m.kind.review(m, s, j)
	if j.Read != nil && j.Kind != servicelog.Scheduler {
		j.Remarks = append(j.Remarks, m.excuses(s, l, excused)...)
	}
	if j.Recovery != nil {
		j.Recovery.Failure = m.hide(j.Recovery.Failure)
	}
	for _, c := range j.Calls {
		c.Name, c.Text, c.Command, c.Counter, c.Shape = m.hide(c.Name), m.hide(c.Text), m.hide(c.Command), m.hide(c.Counter), ""
		c.Tested, c.Matched, c.Moved, c.Digest, c.Origin = nil, nil, nil, 0, m.hide(c.Origin) // only the model needs the first four
		for _, names := range []*[]string{&c.Objects, &c.Written, &c.Below, &c.Sought} {
			if *names != nil {
				*names = strings.Split(m.hide(strings.Join(*names, "\n")), "\n")
			}
		}
	}
	return j, err
}

func (j *Judgement) isHarmless() bool {
	return (j.Recovery == nil || j.Recovery.Failure == "") && !j.Broken() && j.Explained()
}

// Record appends the story to a history that has its servicelog.BeginEvent.
func (j *Judgement) Record(events *history.Recorder) {
	for _, text := range j.Remarks {
		record.Remark(events, text)
	}
	takes := reports.NoFault
	if j.Outlived() && (j.Fault() != "" || j.Lease() > j.Took) {
		takes = reports.LongDelay
	} else if j.Fault() != "" {
		takes = reports.OrdinaryFault
	}
	record.Note(events, history.Event{F: record.TakesEvent, Value: record.Encode(takes.Takes())})
	j.Log.Record(events)
}

// reviewDaemon makes the story of a worker or a scheduler inconclusive if it did not go as planned and showed no harm.
func (m *Model) reviewDaemon(s *Story, j *Judgement) error {
	if s.Missed != "" && j.isHarmless() {
		return Missed("%s", s.Missed)
	}
	return nil
}
