package normalize

import (
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

// OfAnswer returns the answer to a request as a change, so that it is compared like data.
func OfAnswer(request int, status, body string) contents.Change {
	fields := contents.Row{servicelog.StatusField: status}
	for name, value := range flattenRow(contents.Row{"body": strings.TrimSpace(body)}) {
		fields[strings.TrimPrefix(name, "body.")] = value
	}
	return contents.Change{Server: fmt.Sprint(servicelog.AnswerTable, request), Table: servicelog.AnswerTable, New: fields}
}

func isAnswer(c contents.Change) bool {
	return c.Table == servicelog.AnswerTable && strings.HasPrefix(c.Server, servicelog.AnswerTable)
}

// Outline returns an answer without its numbers and generated words. Unlike other methods, it may be called
// concurrently, once a view has been made since the filter last learnt.
func (f *Filter) Outline(answer contents.Change) string {
	var lines []string
	form := f.formOf(answer)
	for name, value := range answer.New {
		if shape, words := f.wordsOf(answer, form, name, value); words != nil {
			value = shape
			for _, w := range words {
				if w.is == fixed {
					value += w.text
				}
			}
		}
		if name != servicelog.StatusField {
			value = strings.Join(strings.FieldsFunc(value, func(r rune) bool { return !unicode.IsLetter(r) }), " ")
		}
		if !slices.ContainsFunc(f.ignored, func(i *ignore) bool { return i.pattern.MatchString(columnOf(answer, name).String()) }) {
			lines = append(lines, columnOf(answer, name).name+"="+value)
		}
	}
	slices.Sort(lines)
	return strings.Join(slices.Compact(lines), "\n")
}
