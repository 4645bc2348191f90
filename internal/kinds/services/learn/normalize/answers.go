package normalize

import (
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

// OfAnswer turns the answer to a request into a change, so that answers are compared by the same rules as rows.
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

// Outline returns the fields of answer without their numbers and generated words. The status keeps its number.
// Outline is safe for concurrent use if View has run since the filter last learnt anything.
func (f *Filter) Outline(answer contents.Change) string {
	var lines []string
	form := f.formOf(answer)
	for name, value := range answer.New {
		at := columnOf(answer, name)
		// isIgnored would mark the entry as used, which is a data race here.
		if slices.ContainsFunc(f.ignored, func(entry *ignore) bool { return entry.pattern.MatchString(at.String()) }) {
			continue
		}
		if shape, words := f.wordsOf(answer, form, name, value); words != nil {
			value = shape + fixedText(words)
		}
		if name != servicelog.StatusField {
			value = onlyLetters(value)
		}
		lines = append(lines, at.name+"="+value)
	}
	slices.Sort(lines)
	return strings.Join(slices.Compact(lines), "\n")
}

// fixedText concatenates the words that are not generated.
func fixedText(words []word) string {
	var text strings.Builder
	for _, w := range words {
		if w.nature == fixed {
			text.WriteString(w.text)
		}
	}
	return text.String()
}

// onlyLetters returns the runs of letters in text, separated by spaces: "seat 12, sold" becomes "seat sold".
func onlyLetters(text string) string {
	return strings.Join(strings.FieldsFunc(text, func(r rune) bool { return !unicode.IsLetter(r) }), " ")
}
