package learn

import (
	"fmt"
	"maps"
	"slices"
	"strconv"

	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/normalize"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

// A request may come before the queued work of an earlier one: an order is cancelled before it is shipped. Nothing
// overlaps then, so such a run is a serial run too.

// Deferred is a serial run in which no queued work began until the first requests had their answers.
type Deferred struct {
	Run
	Waiting int             // the number of those requests
	Queued  normalize.State // when they had their answers
}

func deferralOf(order []int, waiting int) string { return fmt.Sprint(order, waiting) }

func (o Deferred) teach(m *Model) error {
	run, name := m.read(o.Run), deferralOf(o.Order(), o.Waiting)
	if first, known := m.serial.deferred[name]; known {
		m.Filter.Learn(m.withAnswers(m.read(first.Run)), m.withAnswers(run), false)
		m.serial.views = nil
		m.update()
		if difference := m.differenceOf(m.deferredView(first), m.deferredView(o)); difference != "" {
			return m.Disagree(difference + ", if the queued work waits for a further request")
		}
		return nil
	}
	order := o.Order()
	if len(order) == 2 {
		m.Requests[order[1]].follow(order[0], run.Calls.During(run.Requests[1].Request))
	}
	switch {
	case m.difference(run) == "":
	case m.isHarmful(o):
		if len(order) == 2 {
			m.Backlogs = append(m.Backlogs, [2]int(order))
		}
	default:
		m.serial.deferred[name] = o
	}
	return nil
}

// Deferrals returns the orders of the serial runs that may end differently if their work waits, the shortest first.
func (m *Model) Deferrals() (orders [][]int) {
	for _, name := range slices.Sorted(maps.Keys(m.serial.runs)) {
		if order := m.serial.runs[name].Order(); !m.awaited && slices.ContainsFunc(order[:len(order)-1], func(i int) bool { return m.Requests[i].Work != nil }) {
			orders = append(orders, order)
		}
	}
	slices.SortStableFunc(orders, func(a, b []int) int { return len(a) - len(b) })
	return orders
}

// DeferralMatters reports whether order has two requests that give another accepted result if the second is sent
// before the queued work of the first has run.
func (m *Model) DeferralMatters(order []int) bool {
	for n, i := range order {
		for _, j := range order[n+1:] {
			if _, kept := m.serial.deferred[deferralOf([]int{i, j}, 2)]; kept {
				return true
			}
		}
	}
	return false
}

// isHarmful reports whether deferred work has done what no backlog excuses. A backlog may merge the effects of two requests,
// and one request may call off the work of another. But a check that only the request makes lets both requests through,
// and a queue with one place loses an item. A queue in Redis counts its items in keys of its own, so its server is left out.
func (m *Model) isHarmful(o Deferred) bool {
	order, queued, now := o.Order(), m.Filter.Rows(o.Queued), m.deferredView(o).Rows
	var usual [][]servicelog.Row
	for _, s := range m.specification(order).Serial {
		if s.Deferred == 0 {
			usual = append(usual, s.Rows)
		}
	}
	for _, d := range servicelog.Compare(queued, now) { // what the work has changed
		isQueue := slices.ContainsFunc(o.Changes, func(c contents.Change) bool {
			return c.Table == d.Table && slices.ContainsFunc(o.Calls, func(poll *servicelog.Call) bool { return poll.Polled && !poll.IsSQL() && poll.Server == c.Server })
		})
		if !isQueue && (multiplies(d, usual) || len(order) == 2 && order[0] == order[1] && m.losesOne(d, order[0])) {
			return true
		}
	}
	return false
}

// multiplies reports whether work has added more rows or outside calls than in any of some serial runs, or has moved a number further.
func multiplies(work servicelog.Difference, usual [][]servicelog.Row) bool {
	most := countNew(work.Serial, work.Table)
	for _, rows := range usual {
		most = max(most, countNew(rows, work.Table))
	}
	return countNew(work.Now, work.Table) > most || slices.ContainsFunc(work.Extra, func(r servicelog.Row) bool { return overshoots(r, work.Missing, usual) })
}

// losesOne reports whether the work of two equal requests has left a table as one request does, although two in turn do more.
// A table to which the requests add rows themselves may be the queue, which is free to merge items.
func (m *Model) losesOne(work servicelog.Difference, i int) bool {
	isAsAfter := func(order ...int) bool {
		return servicelog.Compare(slices.DeleteFunc(slices.Clone(m.rowsOf(order...)), func(r servicelog.Row) bool { return r.Table != work.Table }), work.Now) == nil
	}
	return countNew(work.Serial, work.Table) == 0 && isAsAfter(i) && !isAsAfter(i, i)
}

func countNew(rows []servicelog.Row, table string) (n int) {
	for _, r := range rows {
		if r.Table == table && (r.Change == servicelog.Added || r.Change == servicelog.Called) {
			n++
		}
	}
	return n
}

// overshoots reports whether work has moved a number of a row beyond all values that the column has in some serial runs.
// queued has the rows of that table before the work.
func overshoots(r servicelog.Row, queued []servicelog.Row, usual [][]servicelog.Row) bool {
	for column, was := range r.Was {
		now, err := strconv.ParseFloat(r.Values[column], 64)
		if err != nil || slices.ContainsFunc(queued, func(q servicelog.Row) bool { return q.Values[column] == r.Values[column] }) {
			continue
		}
		var values []float64
		for _, other := range append(slices.Concat(usual...), servicelog.Row{Table: r.Table, Values: map[string]string{column: was}}) {
			if value, err := strconv.ParseFloat(other.Values[column], 64); err == nil && other.Table == r.Table {
				values = append(values, value)
			}
		}
		if values != nil && (now < slices.Min(values) || now > slices.Max(values)) {
			return true
		}
	}
	return false
}

// deferredView is serialView for a run with deferred work.
func (m *Model) deferredView(o Deferred) view {
	v := m.viewOf(m.read(o.Run), normalize.Disturbance{})
	v.Deferred = o.Waiting
	return v
}

// follow sets Follows[earlier]. calls is what this request sent while the work of request earlier was still queued.
func (p *Profile) follow(earlier int, calls servicelog.Calls) {
	if p.Follows == nil {
		p.Follows = map[int]servicelog.Calls{}
	}
	p.Follows[earlier] = p.Calls().Where(func(c *servicelog.Call) bool { return calls.At(c.Place()) != nil })
}
