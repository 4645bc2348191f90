package learn

import (
	"fmt"
	"maps"
	"slices"

	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/normalize"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

// Burst is the largest number of requests in one story.
const Burst = 6

// Serials holds the serial runs, whose requests did not overlap. A correct story ends like one of them.
// An order lists the indexes of a run's requests: [0 1 0] is request 0, then request 1, then request 0 again.
type Serials struct {
	runs        map[string]Run  // the first run of each order, by orderKey
	views       map[string]View // a cache, by orderKey; nil after the filter has changed
	unconfirmed []Run           // the runs to compare once the filter is complete
	variants    variants

	config  *program.Config
	rules   rules
	known   *Knowledge
	filter  *normalize.Filter
	answers *Answers
	note    func(line string)
}

// View is the normalized form of a run, in which runs are compared.
type View struct {
	servicelog.Serial
	Excused map[string][]servicelog.Row // the rows that are left out of the comparison, by reason
}

func orderKey(order ...int) string { return fmt.Sprint(order) }

func (s *Serials) first(order ...int) Run { return s.runs[orderKey(order...)] }

func (s *Serials) has(order ...int) bool { return s.first(order...).Requests != nil }

// Rows returns the compared rows of the first serial run of order.
func (s *Serials) Rows(order ...int) []servicelog.Row { return s.firstView(order...).Rows }

// ViewOf normalizes run, whose requests must have their answers.
func (s *Serials) ViewOf(run Run, d normalize.Disturbance) View {
	return s.assemble(run, s.filter.View(s.answers.stateOf(run), d))
}

func (s *Serials) assemble(run Run, filtered normalize.View) View {
	answers := s.answers.compared(run, filtered.Answers)
	return View{
		Serial:  servicelog.Serial{Order: run.Order(), Rows: filtered.Rows, Answers: answers},
		Excused: filtered.Excused,
	}
}

// undisturbedView derives the answers of a run without faults, and normalizes the run.
func (s *Serials) undisturbedView(run Run) View {
	return s.ViewOf(s.answers.Read(run), normalize.Disturbance{})
}

// firstView returns the view of the first serial run of order.
func (s *Serials) firstView(order ...int) View {
	key := orderKey(order...)
	if view, cached := s.views[key]; cached {
		return view
	}
	if s.views == nil {
		s.views = map[string]View{}
	}
	s.views[key] = s.undisturbedView(s.runs[key])
	return s.views[key]
}

// invalidate drops the cached views. It must follow each change to the filter.
func (s *Serials) invalidate() { s.views = nil }

// update derives the patterns of the answers from the serial runs, and caches the view of each run.
// It does nothing while views are cached.
//
// The last request of a run has had an effect if the rows differ from those of the run without that request.
// For example, [0 1] is compared with [0]. So the shorter runs are handled first.
func (s *Serials) update() {
	if s.views != nil || !s.rules.comparesAnswers || len(s.runs) == 0 {
		return
	}
	s.updateVariants()
	s.answers.outlines.clear()
	patterns := make([]pattern, len(s.known.Requests))
	filtered := map[string]normalize.View{}
	for _, key := range slices.SortedFunc(maps.Keys(s.runs), func(a, b string) int { return len(a) - len(b) }) {
		run := s.runs[key]
		v := s.filter.View(s.answers.stateOf(run), normalize.Disturbance{})
		filtered[key] = v
		n := len(run.Requests) - 1
		if last := run.Requests[n]; s.answers.hasFields(last) {
			before := s.variants.steady(filtered[orderKey(run.Order()[:n]...)].Rows)
			after := s.variants.steady(v.Rows)
			worked := len(before) != len(after) || servicelog.CompareExactly(before, after) != nil
			patterns[last.Index].add(s.answers.outlineOf(last), v.Answers[len(v.Answers)-1], worked)
		}
	}
	s.answers.adopt(patterns, func(request int) bool { return len(filtered[orderKey(request)].Rows) > 0 })
	s.views = map[string]View{}
	for key, v := range filtered {
		s.views[key] = s.assemble(s.answers.Read(s.runs[key]), v)
	}
}

// results returns the serial runs that may explain a story with the requests in order. The empty run comes first.
func (s *Serials) results(order []int) []servicelog.Serial {
	all := []servicelog.Serial{{}}
	for _, key := range slices.Sorted(maps.Keys(s.runs)) {
		if other := s.runs[key].Order(); mayExplain(other, order) {
			all = append(all, s.firstView(other...).Serial)
		}
	}
	return all
}

// mayExplain reports whether the order serial is no longer than the order story, and has only requests from story.
func mayExplain(serial, story []int) bool {
	isForeign := func(request int) bool { return !slices.Contains(story, request) }
	return len(serial) <= len(story) && !slices.ContainsFunc(serial, isForeign)
}
