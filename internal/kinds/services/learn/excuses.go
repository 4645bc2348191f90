package learn

import (
	"fmt"
	"maps"
	"slices"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

// ExcusePrefix begins the remarks that name a difference which a rule has excused. The name of its data and a comma follow.
const ExcusePrefix = "excused in "

// excuses returns a remark for each difference from a serial run that has not made a story fail.
func (m *Model) excuses(s *Story, l *servicelog.Log, excused map[string][]servicelog.Row) (remarks []string) {
	serial, explained := l.Explanation()
	if !explained {
		return nil
	}
	add := func(why string, differences []servicelog.Difference) {
		for _, d := range differences {
			remarks = append(remarks, fmt.Sprintf("%s%s, %s (%s)", ExcusePrefix, d.Table, d, why))
		}
	}
	for _, d := range servicelog.CompareExactly(serial.Rows, l.Rows) {
		if slices.ContainsFunc(slices.Concat(d.Missing, d.Extra), func(r servicelog.Row) bool { return r.Expires }) {
			add("a key that expires may be absent", []servicelog.Difference{d})
		} else {
			add("a token may be used up", []servicelog.Difference{d})
		}
	}
	usual := m.serialView(serial.Order...).excused
	if serial.Deferred > 0 {
		usual = m.deferredView(m.serial.deferred[deferralOf(serial.Order, serial.Deferred)]).excused
	}
	reasons := slices.Concat(slices.Collect(maps.Keys(usual)), slices.Collect(maps.Keys(excused)))
	for _, why := range slices.Compact(slices.Sorted(slices.Values(reasons))) {
		add(why, servicelog.CompareExactly(usual[why], excused[why]))
	}
	for i, r := range m.read(s.Run).Requests {
		if l.Requests[i].Outcome != servicelog.Done && m.isUnusual(r) {
			remarks = append(remarks, fmt.Sprintf("%sthe answers to %s, %s counts as a refusal (no serial run has that answer)", ExcusePrefix, l.Name(r.Index), m.quote(r)))
		}
	}
	return remarks
}
