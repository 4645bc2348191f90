// Package oracle is the test oracle: it turns the raw result of a story into a log that can be compared with the
// serial runs of a model, and says when a story can have no verdict. It touches no process, server or clock.
package oracle

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
	"github.com/lockcheck/lockcheck/reports"
)

// Oracle judges stories by what a model has learnt. Its methods must not run concurrently with the model's Learn.
type Oracle struct {
	model *learn.Model
	rules rules
}

// New returns an oracle for m. The oracle always uses the current state of m, even after [learn.Begin] has reset m.
func New(m *learn.Model) *Oracle { return &Oracle{model: m, rules: kinds[m.Kind()]} }

// Story is the raw result of playing a story.
type Story struct {
	learn.Run                       // has the calls and the data from the latest reading
	Incidents []servicelog.Incident `json:",omitempty"`
	Remarks   []string              `json:",omitempty"` // notes for the user about steps that the executor needed to take
	Invariant *worklog.Check        `json:",omitempty"`
	// Interrupted means that a fault may have ended the first request halfway.
	Interrupted bool   `json:",omitempty"`
	Judged      bool   // the data counts toward the verdict
	TriedLater  bool   // recovery was tested, so Stuck counts toward the verdict
	Stuck       string `json:",omitempty"` // why unhindered work did not get through, or ""
	StillQueued bool   `json:",omitempty"` // the stuck item is still in its queue

	Later  *learn.Run    `json:",omitempty"` // the last run of a job, which had no rival
	Missed string        `json:",omitempty"` // how the story of a worker or a scheduler has left its plan, or ""
	Alone  bool          `json:",omitempty"` // only one copy ran
	Span   time.Duration `json:",omitempty"` // from a scheduler's last tick before the story to its last tick in the story
}

// ErrMissed means that a story did not happen as planned.
var ErrMissed = errors.New("the story did not come about")

// Missed formats an inconclusive error that wraps ErrMissed.
func Missed(format string, args ...any) error {
	return learn.Inconclusive("%w: %s", ErrMissed, fmt.Sprintf(format, args...))
}

// Judgement is the final log of a story. The checker derives the verdict from the log, and package race the cause.
type Judgement struct {
	*servicelog.Log
	Remarks []string
}

// Judge returns the judgement of a story that has ended, with its secrets masked.
// An error says why the story has no verdict. The judgement is valid even then.
func (o *Oracle) Judge(s *Story) (*Judgement, error) {
	l, excused := o.compile(s)
	j := &Judgement{Log: l, Remarks: slices.Clone(s.Remarks)}
	err := o.rules.review(o, s, j)
	if j.Read != nil && o.rules.listsExcuses {
		j.Remarks = append(j.Remarks, o.excuses(s, l, excused)...)
	}
	if j.Changes != nil && !j.isHarmless() {
		j.Remarks = append(j.Remarks, j.Changes...)
	}
	if j.Read != nil && !j.Explained() {
		o.contrast(j.Log)
	}
	if j.Recovery != nil {
		j.Recovery.Failure = o.model.Hide(j.Recovery.Failure)
	}
	o.model.Results.Label(j.Calls)
	for _, c := range j.Calls {
		o.redact(c)
	}
	return j, err
}

// redact masks the secrets in c, and clears the fields that only the model needs.
func (o *Oracle) redact(c *servicelog.Call) {
	for _, text := range []*string{&c.Name, &c.Text, &c.Command, &c.Counter, &c.Origin} {
		*text = o.model.Hide(*text)
	}
	for _, names := range []*[]string{&c.Objects, &c.Written, &c.Below, &c.Sought, &c.Joined} {
		if *names != nil {
			*names = strings.Split(o.model.Hide(strings.Join(*names, "\n")), "\n")
		}
	}
	c.Shape = ""
	c.Digest = 0
	c.Columns = nil
	c.Tested = nil
	c.Matched = nil
	c.Moved = nil
}

func (j *Judgement) isHarmless() bool {
	recovered := j.Recovery == nil || j.Recovery.Failure == ""
	return recovered && !j.Broken() && j.Explained()
}

// withdrawChecks keeps the data and the recovery out of the verdict.
func (j *Judgement) withdrawChecks() {
	j.Read = nil
	j.Recovery = nil
}

// Record appends the story to events, which must already have the story's servicelog.BeginEvent.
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
