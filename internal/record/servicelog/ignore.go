package servicelog

import (
	"maps"
	"regexp"
	"slices"
	"strings"
)

var (
	method    = regexp.MustCompile(`^[A-Z]+ /`)
	separator = regexp.MustCompile(`[\s,]+`)
)

// MayBeHarmless reports whether a user could accept the story with --ignore, whether or not Ignorable advises that.
func (l *Log) MayBeHarmless() bool { return l.acceptingEntries() != nil }

// acceptingEntries returns the entries of --ignore with which the story would pass. It returns nil if they would
// leave no effect to compare, or if they would hide missing work, other than new rows that the program never reads.
func (l *Log) acceptingEntries() (names []string) {
	if l.Read == nil || l.Broken() || l.Kind == Scheduler || l.Explained() {
		return nil
	}
	nearest, answersFit := l.Nearest()
	differing := map[string]bool{}
	differences := Compare(nearest.Rows, l.Rows)
	for _, d := range differences {
		isRead := slices.ContainsFunc(l.Calls.With(Reads), func(c *Call) bool { return slices.Contains(c.Objects, d.Table[strings.LastIndex(d.Table, ".")+1:]) })
		if len(d.Now) < len(d.Serial) && (isRead || d.Missing[0].Change != Added) {
			return nil
		}
		for _, name := range d.Names() {
			differing[name] = true
		}
	}
	hasEffect := func(r Row) bool {
		return !differing[r.Table] && (r.Change != Changed || slices.ContainsFunc(slices.Collect(maps.Keys(r.Was)), func(column string) bool { return !differing[r.Table+"."+column] }))
	}
	isNearest := func(end Serial) bool { return slices.Equal(end.Order, nearest.Order) }
	onlyAddsRows := !slices.ContainsFunc(differences, func(d Difference) bool { return !d.isSurplus() || d.Outside() })
	if !answersFit && l.isRepeat() && onlyAddsRows {
		answersFit = l.leadsTo(isNearest, mayRepeat)
	}
	if !answersFit {
		maps.Copy(differing, l.differingFields(nearest))
		answersFit = l.leadsTo(isNearest, func(op *operation) {
			op.fits = func(serial Answer) bool { return op.Outcome == Unknown || op.Outcome == serial.Outcome }
		})
	}
	if !answersFit || !slices.ContainsFunc(nearest.Rows, hasEffect) {
		return nil
	}
	for _, name := range slices.Sorted(maps.Keys(differing)) {
		names = append(names, separator.ReplaceAllString(method.ReplaceAllString(name, "/"), "*"))
	}
	return names
}

// differingFields returns the fields, as answer.NAME, in which the story's answers are not those of a serial run.
func (l *Log) differingFields(serial Serial) map[string]bool {
	surplus, names := map[string]int{}, map[string]bool{}
	count := func(a Answer, n int) {
		for line := range strings.Lines(a.Body) {
			surplus[strings.TrimSpace(line)] += n
		}
	}
	for _, r := range l.Requests {
		count(r.Answer, 1)
	}
	for _, a := range serial.Answers {
		count(a, -1)
	}
	for line, n := range surplus {
		if end := strings.IndexAny(line, "=["); n != 0 && end >= 0 {
			names[strings.TrimSuffix(AnswerTable+"."+line[:end], ".")] = true
		}
	}
	return names
}
