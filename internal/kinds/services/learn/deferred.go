package learn

import (
	"fmt"
	"maps"
	"slices"

	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/normalize"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

// Deferred observes a serial run in which the queued work waits until several requests have their answers.
type Deferred struct {
	Run
	Waiting int             // how many requests were answered before any work began
	Queued  normalize.State // the state just before the work began
}

func (o Deferred) teach(m *Model) error {
	run := m.Answers.Read(o.Run)
	order := o.Order()
	key := deferralKey(order, o.Waiting)
	if first, known := m.Deferrals.runs[key]; known {
		m.Serials.learnNoise(m.Answers.Read(first.Run), run)
		m.Serials.invalidate()
		m.Serials.update()
		if difference := m.Serials.differenceOf(m.Deferrals.view(first), m.Deferrals.view(o)); difference != "" {
			return m.Disagree(difference + ", if the queued work waits for a further request")
		}
		return nil
	}
	isPair := len(order) == 2
	if isPair {
		m.Requests[order[1]].follow(order[0], run.Calls.During(run.Requests[1].Request))
	}
	switch {
	case m.Serials.difference(run) == "":
	case !m.Deferrals.isHarmful(o):
		m.Deferrals.runs[key] = o
	case isPair:
		m.Backlogs = append(m.Backlogs, [2]int(order))
	}
	return nil
}

// Deferrals holds the runs in which a request came before the queued work of an earlier request. For example, a purchase
// is cancelled before it is shipped. Nothing overlaps in such a run, so a story may end the same way.
type Deferrals struct {
	runs map[string]Deferred // by deferralKey; only the harmless runs in which waiting has changed the result

	known   *Knowledge
	filter  *normalize.Filter
	serials *Serials
	backlog *Backlog
}

func deferralKey(order []int, waiting int) string { return fmt.Sprint(order, waiting) }

// Orders returns the orders of the serial runs that may end differently if their queued work waits, shortest first.
func (d *Deferrals) Orders() (orders [][]int) {
	if d.backlog.awaited {
		return nil
	}
	queuesWork := func(request int) bool { return d.known.Requests[request].Work != nil }
	for _, key := range slices.Sorted(maps.Keys(d.serials.runs)) {
		order := d.serials.runs[key].Order()
		if slices.ContainsFunc(order[:len(order)-1], queuesWork) {
			orders = append(orders, order)
		}
	}
	slices.SortStableFunc(orders, func(a, b []int) int { return len(a) - len(b) })
	return orders
}

// Matters reports whether any pair of requests in order has a different, harmless result when its queued work waits.
func (d *Deferrals) Matters(order []int) bool {
	for n, i := range order {
		for _, j := range order[n+1:] {
			if _, kept := d.runs[deferralKey([]int{i, j}, 2)]; kept {
				return true
			}
		}
	}
	return false
}

// view normalizes o, and records how many requests its work has waited for.
func (d *Deferrals) view(o Deferred) View {
	v := d.serials.undisturbedView(o.Run)
	v.Deferred = o.Waiting
	return v
}

// results returns the deferred runs that may explain a story with the requests in order.
func (d *Deferrals) results(order []int) (all []servicelog.Serial) {
	for _, key := range slices.Sorted(maps.Keys(d.runs)) {
		if o := d.runs[key]; mayExplain(o.Order(), order) {
			all = append(all, d.view(o).Serial)
		}
	}
	return all
}

// RunOf returns the raw run behind serial, which must come from [Model.Specification].
func (m *Model) RunOf(serial servicelog.Serial) Run {
	if serial.Deferred > 0 {
		return m.Deferrals.runs[deferralKey(serial.Order, serial.Deferred)].Run
	}
	return m.Serial(serial.Order...)
}

// ExcusedIn returns the rows that were left out of serial, by reason. serial must come from [Model.Specification].
func (m *Model) ExcusedIn(serial servicelog.Serial) map[string][]servicelog.Row {
	if serial.Deferred > 0 {
		return m.Serials.undisturbedView(m.RunOf(serial)).Excused
	}
	return m.Serials.firstView(serial.Order...).Excused
}
