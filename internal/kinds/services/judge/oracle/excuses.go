package oracle

import (
	"fmt"
	"maps"
	"slices"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

// ExcusePrefix begins each remark about a tolerated difference. The name of the data and a comma follow the prefix.
const ExcusePrefix = "excused in "

// excuses returns a remark for each tolerated difference between s and the serial run that explains s.
// excused has the rows that were left out of l, by reason.
func (o *Oracle) excuses(s *Story, l *servicelog.Log, excused map[string][]servicelog.Row) (remarks []string) {
	serial, explained := l.Explanation()
	if !explained {
		return nil
	}
	for _, d := range servicelog.CompareExactly(serial.Rows, l.Rows) {
		why := "a token may be used up"
		expires := func(r servicelog.Row) bool { return r.Table == d.Table && r.Expires }
		if slices.ContainsFunc(slices.Concat(serial.Rows, l.Rows), expires) { // the rows of d have lost that mark
			why = "a key that expires may be absent"
		}
		remarks = append(remarks, excuse(d, why))
	}
	usual := o.model.ExcusedIn(serial)
	reasons := slices.AppendSeq(slices.Collect(maps.Keys(usual)), maps.Keys(excused))
	slices.Sort(reasons)
	for _, why := range slices.Compact(reasons) {
		for _, d := range servicelog.CompareExactly(usual[why], excused[why]) {
			remarks = append(remarks, excuse(d, why))
		}
	}
	answers := o.model.Answers
	for i, r := range answers.Read(s.Run).Requests {
		if l.Requests[i].Outcome != servicelog.Done && answers.IsUnusual(r) {
			remarks = append(remarks, fmt.Sprintf("%sthe responses to %s, %s counts as a refusal (no serial run has that response)",
				ExcusePrefix, l.Name(r.Index), answers.Quote(r)))
		}
	}
	return append(remarks, o.freshAnswers(s, l)...)
}

func excuse(d servicelog.Difference, why string) string {
	return fmt.Sprintf("%s%s, %s (%s)", ExcusePrefix, d.Table, d, why)
}
