package learn

import (
	"fmt"
	"maps"
	"slices"

	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/normalize"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

// Burst is the largest number of requests in one story.
const Burst = 6

// serial has the runs whose requests did not overlap.
type serial struct {
	runs        map[string]Run      // the first of each order
	deferred    map[string]Deferred // by deferralOf; only those that differ from the runs above
	views       map[string]view     // a cache; learning clears it
	firstTries  []Run               // by request
	unconfirmed []Run               // the runs that wait for the filter to be complete
}

// view is a run in the form in which it is compared.
type view struct {
	servicelog.Serial
	excused map[string][]servicelog.Row // see normalize.View
}

// Serial returns the first serial run with some requests. It has no requests if there is none.
func (m *Model) Serial(order ...int) Run { return m.serial.runs[fmt.Sprint(order)] }

// Repeat is a serial run after the model was complete. Some values change only with time, such as a date.
type Repeat struct{ Run }

func (o Repeat) teach(m *Model) error {
	if m.Serial(o.Order()...).Requests != nil && m.difference(o.Run) == "" {
		return nil
	}
	known := m.Filter.Drifting(o.State)
	if err := m.confirm(m.read(o.Run)); err != nil {
		return err
	}
	for name, value := range m.Filter.Drifting(o.State) {
		if _, drifted := known[name]; !drifted && m.config.IsService() && !m.Fresh {
			return m.Disagree(fmt.Sprintf("%s is %s instead of %s", name, value, m.Filter.Drifting(m.Serial(o.Order()...).State)[name]))
		}
	}
	return nil
}

// learnNoise keeps the first run of each order, and compares the others with it.
func (m *Model) learnNoise(runs ...Run) {
	m.serial.views = nil
	for _, x := range runs {
		if first, known := m.serial.runs[fmt.Sprint(x.Order())]; known {
			m.Filter.Learn(m.withAnswers(first), m.withAnswers(x), false)
		} else {
			m.serial.runs[fmt.Sprint(x.Order())] = x
		}
	}
}

// confirm returns an error unless each serial run is like the first of its order. It learns further generated values if need be.
func (m *Model) confirm(runs ...Run) error {
	for _, x := range runs {
		if m.Serial(x.Order()...).Requests != nil && m.difference(x) == "" {
			continue
		}
		if m.learnNoise(x); m.difference(x) != "" {
			m.giveUpAnswers(x)
		}
		if difference := m.difference(x); difference != "" {
			return m.Disagree(difference)
		}
	}
	return nil
}

// difference describes the first difference between a run and the first serial run of its order, or returns "".
func (m *Model) difference(x Run) string {
	m.update()
	return m.differenceOf(m.serialView(x.Order()...), m.viewOf(m.read(x), normalize.Disturbance{}))
}

func (m *Model) differenceOf(a, b view) string {
	for n, answer := range b.Answers {
		if m.config.Kind.Answers() && (answer.Outcome != a.Answers[n].Outcome || answer.Body != a.Answers[n].Body) {
			return fmt.Sprintf("%s gets %s instead of %s", m.Requests[b.Order[n]].Title, answer, a.Answers[n])
		}
	}
	if all := servicelog.Compare(a.Rows, b.Rows); all != nil && servicelog.Compare(b.Rows, a.Rows) != nil {
		return all[0].String()
	}
	return ""
}

// disagreement is in the error for serial runs that differ.
type disagreement struct{ difference string }

func (d disagreement) Error() string { return "serial runs disagree: " + d.difference }

// Disagree returns the error for serial runs that differ.
func (m *Model) Disagree(difference string) error {
	obstacle := "The program decides at random or by the time, or it keeps state that lockcheck does not restore, such as a file"
	if broker := m.broker(); broker != "" {
		return doubt("%w. The obstacle may be %s: lockcheck cannot read or restore its messages, so one from an earlier run can arrive late. Drain it with --reset", disagreement{difference}, broker)
	} else if m.config.Records() {
		obstacle = "Each copy may keep a cache, a rate limit or its sessions in memory, or the request decides at random or by the time"
	} else if m.config.IsService() && !m.Fresh {
		obstacle = "The copies may remember earlier requests, as a cache or a rate limit does, and they start too slowly to be replaced for each story"
	}
	return doubt("%w. %s. Turn that off, clear it with --reset, or name the data with --ignore", disagreement{difference}, obstacle)
}

// viewOf returns the view of a run whose requests have their answers.
func (m *Model) viewOf(x Run, d normalize.Disturbance) view {
	v := m.Filter.View(m.withAnswers(x), d)
	return view{servicelog.Serial{Order: x.Order(), Rows: v.Rows, Answers: m.comparedAnswers(x, v.Answers)}, v.Excused}
}

// serialView returns the view of the first serial run with some requests.
func (m *Model) serialView(order ...int) view {
	name := fmt.Sprint(order)
	if _, known := m.serial.views[name]; !known {
		if m.serial.views == nil {
			m.serial.views = map[string]view{}
		}
		m.serial.views[name] = m.viewOf(m.read(m.Serial(order...)), normalize.Disturbance{})
	}
	return m.serial.views[name]
}

// specification returns the serial runs that a story with some requests needs.
func (m *Model) specification(order []int) servicelog.Model {
	spec := servicelog.Model{
		Kind: m.config.Kind, Pooled: m.config.Pooled(), Data: m.config.Data, Took: m.Requests[order[0]].Took, ProcessLock: m.processLock,
		Remembers: m.Split, Operations: m.operations, Serial: []servicelog.Serial{{}},
	}
	for _, r := range m.Requests {
		spec.Titles = append(spec.Titles, r.Title)
	}
	isNeeded := func(other []int) bool {
		return len(other) <= len(order) && !slices.ContainsFunc(other, func(i int) bool { return !slices.Contains(order, i) })
	}
	for _, name := range slices.Sorted(maps.Keys(m.serial.runs)) {
		if other := m.serial.runs[name].Order(); isNeeded(other) {
			spec.Serial = append(spec.Serial, m.serialView(other...).Serial)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(m.serial.deferred)) {
		if o := m.serial.deferred[name]; isNeeded(o.Order()) {
			spec.Serial = append(spec.Serial, m.deferredView(o).Serial)
		}
	}
	if m.Steps().Companions() != nil {
		spec.Service = m.config.Title()
	}
	return spec
}

// with returns a run with another state.
func (r Run) with(s normalize.State) Run {
	r.State = s
	return r
}

// rowsOf returns the rows that count in the first serial run with some requests.
func (m *Model) rowsOf(order ...int) []servicelog.Row { return m.serialView(order...).Rows }

func (m *Model) readAll(runs []Run) (all []Run) {
	for _, run := range runs {
		all = append(all, m.read(run))
	}
	return all
}
