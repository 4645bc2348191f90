package oracle

import (
	"fmt"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/normalize"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

// This file has the rules for requests that were derived from recorded ones.

// noteRefusedSteps counts a sequence as refused if its last answer reports an error with a successful status.
// No serial run shows how the last step refuses, because there an earlier step does.
func (o *Oracle) noteRefusedSteps(s *Story, l *servicelog.Log) {
	for i, r := range s.Requests {
		if l.Sequences && l.Requests[i].Outcome == servicelog.Done && o.model.Answers.FailsAlone(r) {
			l.Requests[i].Outcome = servicelog.Refused
		}
	}
}

// acceptFreshAnswers excuses an answer that shows the rival's later write. Many ORMs load a row again after the commit:
// an edit sets the stock to 25, an order takes 3, and the edit answers 22. That is the true stock, and promises nothing.
//
// The answer then gets the body of a serial run. Two requests of one route get no excuse for a number, because they
// may draw it with an update and a read, and must not get the same one.
func (o *Oracle) acceptFreshAnswers(l *servicelog.Log) {
	isDerivedPair := l.Changes != nil && !l.Sequences
	if !isDerivedPair || l.Read == nil || l.Explained() {
		return
	}
	for i, r := range l.Requests {
		stored := storedValues(l.Rows, readsAfterWrites(o.model.Requests[r.Index]), l.Titles[0] != l.Titles[1])
		for _, serial := range l.Serial {
			if !slices.Equal(serial.Order, []int{r.Index}) || !differsOnlyBy(r.Answer, serial.Answers[0], stored) {
				continue
			}
			l.Requests[i].Answer = serial.Answers[0]
			if l.Explained() {
				return
			}
			l.Requests[i].Answer = r.Answer
		}
	}
}

// freshAnswers returns a remark for each answer in l that acceptFreshAnswers has replaced.
func (o *Oracle) freshAnswers(s *Story, l *servicelog.Log) (remarks []string) {
	if l.Changes == nil {
		return nil
	}
	view := o.model.Serials.ViewOf(o.model.Answers.Read(s.Run), normalize.Disturbance{})
	for i, r := range l.Requests {
		if r.Outcome == servicelog.Done && r.Body != view.Answers[i].Body {
			name := l.Name(r.Index)
			remarks = append(remarks, fmt.Sprintf("%sthe responses to %s, %s answers with a later write of the other request (it reads again after its commit)", ExcusePrefix, name, name))
		}
	}
	return remarks
}

// readsAfterWrites returns the reads that follow the last write or commit of a request.
func readsAfterWrites(p learn.Profile) servicelog.Calls {
	calls := p.Calls()
	last := calls.With(servicelog.Writes).Last()
	if last == nil {
		return nil
	}
	return calls.After(calls.End(last)).With(servicelog.Reads)
}

// storedValues returns the values that the updated rows in the tables of reads have in the end.
func storedValues(rows []servicelog.Row, reads servicelog.Calls, withNumbers bool) map[string]bool {
	values := map[string]bool{}
	for _, row := range rows {
		isRead := slices.ContainsFunc(reads, func(c *servicelog.Call) bool { return c.Uses(row.Table) })
		if !isRead || row.Change != servicelog.Changed {
			continue
		}
		for _, value := range row.Values {
			values[value] = withNumbers || !strings.ContainsAny(value, "0123456789")
		}
	}
	return values
}

// differsOnlyBy reports whether two answers have the same status, and each further field of got has one of values.
func differsOnlyBy(got, serial servicelog.Answer, values map[string]bool) bool {
	expected := strings.Split(serial.Body, "\n")
	for line := range strings.SplitSeq(got.Body, "\n") {
		_, value, _ := strings.Cut(line, "=")
		if !slices.Contains(expected, line) && !values[value] {
			return false
		}
	}
	return got.Outcome == serial.Outcome && got.Status == serial.Status
}
