package oracle

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

// contrast lets the long values of a log show the text in which they differ, in place of their equal beginnings.
func (o *Oracle) contrast(l *servicelog.Log) {
	var values []string
	rewriteValues(l, func(value string) string {
		values = append(values, value)
		return value
	})
	excerpts := o.model.Filter.Contrast(values)
	rewriteValues(l, func(value string) string { return cmp.Or(excerpts[value], value) })
}

// rewriteValues replaces each value in the answers and the rows of a log. The model keeps its own serial runs as they are.
func rewriteValues(l *servicelog.Log, rewrite func(string) string) {
	for i, r := range l.Requests {
		l.Requests[i].Body = rewriteBody(r.Body, rewrite)
	}
	l.Rows = rewriteRows(l.Rows, rewrite)
	for i := range l.Serial {
		serial := &l.Serial[i]
		serial.Rows = rewriteRows(serial.Rows, rewrite)
		serial.Answers = slices.Clone(serial.Answers)
		for n, a := range serial.Answers {
			serial.Answers[n].Body = rewriteBody(a.Body, rewrite)
		}
	}
}

func rewriteBody(body string, rewrite func(string) string) string {
	lines := strings.Split(body, "\n")
	for i, line := range lines {
		if name, value, isField := strings.Cut(line, "="); isField {
			lines[i] = name + "=" + rewrite(value)
		}
	}
	return strings.Join(lines, "\n")
}

func rewriteRows(rows []servicelog.Row, rewrite func(string) string) []servicelog.Row {
	rows = slices.Clone(rows)
	for i, row := range rows {
		for column, value := range row.Values {
			if rewritten := rewrite(value); rewritten != value {
				rows[i].Values = maps.Clone(rows[i].Values)
				rows[i].Values[column] = rewritten
			}
		}
	}
	return rows
}
