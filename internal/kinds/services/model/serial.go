package model

import (
	"fmt"
	"maps"
	"slices"

	"github.com/lockcheck/lockcheck/internal/kinds/services/outcome"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

// Burst is the largest number of requests in one story.
const Burst = 6

// serial has the runs whose requests did not overlap.
type serial struct {
	runs        map[string]Run      // the first of each order
	filtered    []servicelog.Serial // a cache of the runs without their noise; Learn clears it
	unconfirmed []Run               // the runs that wait for the filter to be complete
}

// Serial returns the first serial run with some requests. It has no requests if there is none.
func (m *Model) Serial(order ...int) Run { return m.serial.runs[fmt.Sprint(order)] }

// Repeat is a serial run after the model was complete. Some noise shows only with time, such as a date.
type Repeat struct{ Run }

func (o Repeat) teach(m *Model) error { return m.confirm(m.read(o.Run)) }

// learnNoise keeps the first run of each order, and compares the others with it.
func (m *Model) learnNoise(runs ...Run) error {
	for _, x := range runs {
		first, known := m.serial.runs[fmt.Sprint(x.Order())]
		if !known {
			m.serial.runs[fmt.Sprint(x.Order())] = x
			continue
		}
		for _, pair := range [][2]Run{{first, x}, {x, first}} {
			if _, suspect := m.Filter.Learn(pair[0].Changes, pair[1].Changes); suspect != "" {
				return Disagree(suspect)
			}
			for n := range x.Requests {
				m.Filter.Learn(outcome.OfBody(pair[0].Requests[n].Reply.Body), outcome.OfBody(pair[1].Requests[n].Reply.Body))
			}
		}
	}
	return nil
}

// confirm returns an error unless each serial run is like the first of its order. It learns further noise if need be.
func (m *Model) confirm(runs ...Run) error {
	for _, x := range runs {
		if m.difference(m.Serial(x.Order()...), x) == "" {
			continue
		}
		if err := m.learnNoise(x); err != nil {
			return err
		}
		if difference := m.difference(m.Serial(x.Order()...), x); difference != "" {
			return Disagree(difference)
		}
	}
	return nil
}

// difference describes the first difference between two runs of one order, or returns "".
func (m *Model) difference(first, second Run) string {
	a, b := m.filtered(first), m.filtered(second)
	for n, answer := range b.Answers {
		if m.config.Kind.Answers() && (answer.Outcome != a.Answers[n].Outcome || answer.Body != a.Answers[n].Body) {
			return fmt.Sprintf("%s gets %s instead of %s", m.Requests[b.Order[n]].Title, answer, a.Answers[n])
		}
	}
	if all := append(servicelog.Compare(a.Rows, b.Rows), servicelog.Compare(b.Rows, a.Rows)...); all != nil {
		return all[0].String()
	}
	return ""
}

// Disagree returns the error for serial runs that differ.
func Disagree(difference string) error {
	return doubt("serial runs disagree: %s. A cache or a rate limit in the copies may survive the restore of the data: turn it off, or clear it with --reset. "+
		"If the program decides at random, name that data with --ignore", difference)
}

// compared returns the part of an answer that counts.
func (m *Model) compared(r Request) servicelog.Answer {
	if m.Requests[r.Index].reads && r.Outcome == servicelog.Done {
		r.Body = m.Filter.Body(r.Reply.Body)
	}
	return r.Answer
}

func (m *Model) filtered(x Run) servicelog.Serial {
	run := servicelog.Serial{Order: x.Order(), Rows: m.Filter.Rows(x.Changes)}
	for _, r := range x.Requests {
		run.Answers = append(run.Answers, m.compared(r))
	}
	return run
}

// specification returns the serial runs that a story with some requests needs.
func (m *Model) specification(order []int) servicelog.Model {
	if m.serial.filtered == nil {
		m.serial.filtered = []servicelog.Serial{{}}
		for _, name := range slices.Sorted(maps.Keys(m.serial.runs)) {
			m.serial.filtered = append(m.serial.filtered, m.filtered(m.serial.runs[name]))
		}
	}
	spec := servicelog.Model{Kind: m.config.Kind, Pooled: m.config.Pooled(), Data: m.config.Data, Took: m.Requests[order[0]].Took, ProcessLock: m.processLock}
	for _, r := range m.Requests {
		spec.Titles = append(spec.Titles, r.Title)
	}
	spec.Serial = slices.DeleteFunc(slices.Clone(m.serial.filtered), func(run servicelog.Serial) bool {
		return len(run.Order) > len(order) || slices.ContainsFunc(run.Order, func(i int) bool { return !slices.Contains(order, i) })
	})
	return spec
}

// with returns a run with other changes.
func (r Run) with(changes outcome.Changes) Run {
	r.Changes = changes
	return r
}

// rowsOf returns the rows that count in the first serial run with some requests.
func (m *Model) rowsOf(order ...int) []servicelog.Row {
	return m.Filter.Rows(m.Serial(order...).Changes)
}
