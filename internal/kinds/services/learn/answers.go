package learn

import (
	"fmt"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/normalize"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

// answers is what the serial runs have shown about the answers to one request.
type answers struct {
	// successes has the outlines of the answers with which it has had an effect. It is nil for a request that only reads.
	successes map[string]bool
	seen      map[string]bool   // all outlines
	usual     map[string]string // the fields that are the same in all successes
	unsteady  bool              // equal runs differ in more than generated values, so the fields are not compared
}

// byStatus returns what an answer promises by its status, and by --refused.
func (m *Model) byStatus(reply Reply) servicelog.Answer {
	a := servicelog.Answer{Outcome: servicelog.Done, Status: strconv.Itoa(reply.Code)}
	switch code := reply.Code; {
	case reply.Lost, code < 0 && reply.Exit == "": // as in a pipeline that hides the failure of curl
		a = noAnswer
	case code >= http.StatusInternalServerError, code == http.StatusRequestTimeout:
		a.Outcome = servicelog.Unknown
	case code >= http.StatusBadRequest && !reply.Usual:
		a.Outcome = servicelog.Refused
	case reply.Exit != "":
		a = servicelog.Answer{Outcome: servicelog.Unknown, Status: reply.Exit}
	case code == 0:
		a.Status = Succeeded
	}
	if a.Outcome != servicelog.Refused && (m.isNamedRefusal(strings.TrimSpace(reply.Body)) || m.isNamedRefusal(a.Status)) {
		return refusal(a)
	}
	return a
}

func refusal(a servicelog.Answer) servicelog.Answer {
	return servicelog.Answer{Outcome: servicelog.Refused, Status: a.Status + " (refused)"}
}

// isNamedRefusal reports whether text matches the pattern that the user gave with --refused.
func (m *Model) isNamedRefusal(text string) bool {
	found, _ := regexp.MatchString(m.config.Refused, text) // program.Config.Check reports the error
	return found && m.config.Refused != ""
}

// answerOfService takes an answer for a refusal if it differs in more than its numbers from each that came with an effect.
func (m *Model) answerOfService(r *Request, _ servicelog.Calls) {
	if r.Answer = m.byStatus(r.Reply); r.Outcome == servicelog.Done && r.Index < len(m.answers) {
		if known := m.answers[r.Index]; known.successes != nil && !known.successes[m.outlineOf(*r)] {
			r.Answer = refusal(r.Answer)
		}
	}
}

// hasFields reports whether a request has an answer whose status says success.
func (m *Model) hasFields(r Request) bool {
	return m.config.Kind.Answers() && m.byStatus(r.Reply).Outcome == servicelog.Done
}

// withAnswers returns the state of a run, with its answers.
func (m *Model) withAnswers(x Run) normalize.State {
	for _, r := range x.Requests {
		if m.hasFields(r) {
			x.Answers = append(x.Answers, m.changeOf(r))
		}
	}
	return x.State
}

// comparedAnswers returns the answers of a run with the part of their bodies that counts. fields has those of each request with hasFields.
func (m *Model) comparedAnswers(x Run, fields []map[string]string) (all []servicelog.Answer) {
	for _, r := range x.Requests {
		if m.hasFields(r) {
			if r.Outcome == servicelog.Done && r.Index < len(m.answers) {
				r.Body = m.answers[r.Index].bodyOf(fields[0])
			}
			fields = fields[1:]
		}
		all = append(all, r.Answer)
	}
	return all
}

func (a answers) bodyOf(fields map[string]string) string {
	var lines []string
	for name, value := range fields {
		if usual, known := a.usual[name]; !known || usual != value {
			lines = append(lines, strings.ReplaceAll(name+"="+value, "\n", " "))
		}
	}
	for name := range a.usual {
		if _, present := fields[name]; !present {
			lines = append(lines, name+"=(missing)")
		}
	}
	if slices.Sort(lines); a.unsteady {
		return ""
	}
	return strings.Join(lines, "\n")
}

// update works out from the serial runs how answers are compared. The result is cached until the model learns more.
func (m *Model) update() {
	if m.serial.views != nil || !m.config.Kind.Answers() || len(m.serial.runs) == 0 {
		return
	}
	all, rows := make([]answers, len(m.Requests)), map[string][]servicelog.Row{}
	views := map[string]normalize.View{}
	m.parsed.outlines = nil
	for _, name := range slices.SortedFunc(maps.Keys(m.serial.runs), func(a, b string) int { return len(a) - len(b) }) {
		x := m.serial.runs[name]
		v, last := m.Filter.View(m.withAnswers(x), normalize.Disturbance{}), x.Requests[len(x.Requests)-1]
		views[name], rows[name] = v, v.Rows
		if m.hasFields(last) {
			before := rows[fmt.Sprint(x.Order()[:len(x.Requests)-1])]
			worked := len(before) != len(v.Rows) || servicelog.CompareExactly(before, v.Rows) != nil
			all[last.Index].add(m.outlineOf(last), v.Answers[len(v.Answers)-1], worked)
		}
	}
	for i := range all {
		if all[i].unsteady = i < len(m.answers) && m.answers[i].unsteady; all[i].unsteady || m.config.Refused != "" || len(rows[fmt.Sprint([]int{i})]) == 0 {
			all[i].successes = nil
		}
	}
	m.answers, m.serial.views = all, map[string]view{}
	for name, v := range views {
		x := m.read(m.serial.runs[name])
		m.serial.views[name] = view{servicelog.Serial{Order: x.Order(), Rows: v.Rows, Answers: m.comparedAnswers(x, v.Answers)}, v.Excused}
	}
}

func (a *answers) add(outline string, fields map[string]string, worked bool) {
	if a.seen == nil {
		a.seen, a.successes, a.usual = map[string]bool{}, map[string]bool{}, maps.Clone(fields)
	}
	if a.seen[outline], a.successes[outline] = true, a.successes[outline] || worked; a.successes[outline] || len(a.successes) == 1 || !slices.Contains(slices.Collect(maps.Values(a.successes)), true) {
		maps.DeleteFunc(a.usual, func(name, value string) bool { return fields[name] != value })
	}
}

// giveUpAnswers ends the comparison of the answers to a request that writes, if only they differ from the first serial run.
func (m *Model) giveUpAnswers(x Run) {
	first := m.serialView(x.Order()...)
	now := m.viewOf(m.read(x), normalize.Disturbance{})
	if servicelog.Compare(first.Rows, now.Rows) != nil || !m.config.Kind.Answers() {
		return
	}
	for n, r := range x.Requests {
		if now.Answers[n] != first.Answers[n] && m.hasFields(r) && m.hasFields(m.Serial(x.Order()...).Requests[n]) && !m.answers[r.Index].unsteady && (len(m.rowsOf(r.Index)) > 0 || m.config.Invariant != "") {
			m.answers[r.Index].unsteady = true
			m.notes = append(m.notes, fmt.Sprintf("the answers to %s are not compared, because they differ between equal runs: %s and %s", m.Requests[r.Index].Title, first.Answers[n], now.Answers[n]))
			defer func() { m.serial.views = nil }()
		}
	}
}

// insist takes back the refusals of requests that have made all their writes. An unusual answer must not hide that a write was lost.
func (m *Model) insist(x Run, calls servicelog.Calls) {
	for i, r := range x.Requests {
		shared := slices.ContainsFunc(x.Requests, func(other Request) bool {
			return other.Sent != r.Sent && other.Copy == r.Copy && other.Sent < r.Answered && r.Sent < other.Answered
		})
		if m.isUnusual(r) && !shared && len(m.Requests[r.Index].Calls().With(servicelog.Writes)) > 0 && m.didTheWork(r.Index, calls.During(r.Request)) {
			x.Requests[i].Answer = m.byStatus(r.Reply)
		}
	}
}

// isUnusual reports whether an answer counts as a refusal, although its status says success and no serial run has one like it.
func (m *Model) isUnusual(r Request) bool {
	return r.Outcome == servicelog.Refused && m.hasFields(r) && !m.answers[r.Index].seen[m.outlineOf(r)]
}

// errorBody matches the JSON in which services often report an error with the status 200.
var errorBody = regexp.MustCompile(`^\s*\{[^{}]*"(?:ok|success)"\s*:\s*false|^\s*\{(?:\s*"data"\s*:\s*null\s*,)?\s*"errors?"\s*:\s*(?:"[^"]|\{\s*"|\[\s*[{"])`)

// FailsAlone reports whether a first try or a preparation has failed. No serial run can tell that yet, so an answer
// that reads like an error ends the test too. That never leads to a pass.
func (m *Model) FailsAlone(r Request) bool {
	return m.byStatus(r.Reply).Outcome != servicelog.Done || m.config.Refused == "" && !r.Reply.Usual && errorBody.MatchString(r.Reply.Body)
}
