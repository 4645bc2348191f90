package learn

import (
	"maps"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/normalize"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

// pattern describes the bodies of one request's answers in the serial runs.
// An outline is a body without its numbers and generated values.
type pattern struct {
	// successes tells for each outline whether it came with an effect. It is nil if the status alone decides.
	successes map[string]bool
	seen      map[string]bool   // all outlines
	usual     map[string]string // the fields that are the same in all successes
	unsteady  bool              // equal runs differ in more than generated values, so the fields are not compared
}

// add records one answer of a serial run. worked says whether the request changed the data.
func (p *pattern) add(outline string, fields map[string]string, worked bool) {
	if p.seen == nil {
		p.seen = map[string]bool{}
		p.successes = map[string]bool{}
		p.usual = maps.Clone(fields)
	}
	p.seen[outline] = true
	p.successes[outline] = p.successes[outline] || worked
	everWorked := slices.Contains(slices.Collect(maps.Values(p.successes)), true)
	if p.successes[outline] || !everWorked {
		maps.DeleteFunc(p.usual, func(name, value string) bool { return fields[name] != value })
	}
}

// bodyOf returns a line for each field that differs from the usual fields, sorted by name.
// For example, if every success has ok=true, then {ok: true, seat: 7} gives "seat=7".
func (p *pattern) bodyOf(fields map[string]string) string {
	if p.unsteady {
		return ""
	}
	var lines []string
	for name, value := range fields {
		if usual, known := p.usual[name]; !known || usual != value {
			lines = append(lines, strings.ReplaceAll(name+"="+value, "\n", " "))
		}
	}
	for name := range p.usual {
		if _, present := fields[name]; !present {
			lines = append(lines, name+"=(missing)")
		}
	}
	slices.Sort(lines)
	return strings.Join(lines, "\n")
}

// adopt replaces the patterns. A request with unsteady answers stays unsteady.
// writes reports whether a request changes data when it runs alone.
func (a *Answers) adopt(patterns []pattern, writes func(request int) bool) {
	for i := range patterns {
		p := &patterns[i]
		p.unsteady = i < len(a.patterns) && a.patterns[i].unsteady
		if p.unsteady || a.config.Refused != "" || !writes(i) {
			p.successes = nil
		}
	}
	a.patterns = patterns
}

// hasFields reports whether the body of the reply to r is parsed into fields. That requires a successful status.
func (a *Answers) hasFields(r Request) bool {
	return a.rules.comparesAnswers && a.ByStatus(r.Reply).Outcome == servicelog.Done
}

// stateOf returns the data of run together with the parsed bodies, so that the filter can normalize both.
func (a *Answers) stateOf(run Run) normalize.State {
	for _, r := range run.Requests {
		if a.hasFields(r) {
			run.Answers = append(run.Answers, a.changeOf(r))
		}
	}
	return run.State
}

// compared returns the answers of run, each with the part of its body that is compared.
// fields has one normalized body for each request with a successful status.
func (a *Answers) compared(run Run, fields []map[string]string) (all []servicelog.Answer) {
	for _, r := range run.Requests {
		if a.hasFields(r) {
			if r.Outcome == servicelog.Done && r.Index < len(a.patterns) {
				r.Body = a.patterns[r.Index].bodyOf(fields[0])
			}
			fields = fields[1:]
		}
		all = append(all, r.Answer)
	}
	return all
}

// changeOf parses the reply to r into a row, which is the form that the filter works on.
func (a *Answers) changeOf(r Request) contents.Change {
	return a.changes.get(r, func() contents.Change {
		return normalize.OfAnswer(r.Index, a.ByStatus(r.Reply).Status, r.Reply.Body)
	})
}

func (a *Answers) outlineOf(r Request) string {
	return a.outlines.get(r, func() string { return a.filter.Outline(a.changeOf(r)) })
}
