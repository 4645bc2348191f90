package learn

import (
	"fmt"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

// Repeat observes a serial run after the model is complete. It reveals values that change only with time, such as a date.
type Repeat struct {
	Run
	// OnNewCopies means that the caches in the copies were empty. Such a run only shows which keys a copy may write.
	OnNewCopies bool `json:",omitempty"`
}

func (o Repeat) teach(m *Model) error {
	if o.OnNewCopies {
		m.Serials.learnFromNewCopies(o.Run)
		return nil
	}
	if m.Serials.agrees(o.Run) {
		return nil
	}
	known := m.Filter.Drifting(o.State)
	if err := m.confirm(m.Answers.Read(o.Run)); err != nil {
		return err
	}
	mayBeCached := m.rules.mayRemember && !m.Memory.Fresh
	for name, value := range m.Filter.Drifting(o.State) {
		if _, drifted := known[name]; !drifted && mayBeCached {
			usual := m.Filter.Drifting(m.Serial(o.Order()...).State)[name]
			return m.Disagree(fmt.Sprintf("%s is %s instead of %s", name, value, usual))
		}
	}
	return nil
}

// confirm returns an error unless each of runs agrees with the first serial run of its order, apart from noise.
func (m *Model) confirm(runs ...Run) error {
	for _, run := range runs {
		if difference := m.Serials.reconcile(run); difference != "" {
			return m.Disagree(difference)
		}
	}
	return nil
}

// add keeps the first run of each order. From each further run, the filter learns which values are generated.
func (s *Serials) add(runs ...Run) {
	s.invalidate()
	for _, run := range runs {
		key := orderKey(run.Order()...)
		if first, known := s.runs[key]; known {
			s.learnNoise(first, run)
		} else {
			s.runs[key] = run
		}
		if s.isVariant(run) {
			s.addVariant(run)
		}
	}
}

// learnNoise passes two runs of the same requests to the filter, which compares them to find the generated values.
func (s *Serials) learnNoise(first, again Run) {
	s.filter.Learn(s.answers.stateOf(first), s.answers.stateOf(again), false)
}

// agrees reports whether an earlier serial run has the same order and the same result as run.
func (s *Serials) agrees(run Run) bool {
	return s.has(run.Order()...) && s.difference(run) == "" && !s.isNewVariant(run)
}

// reconcile learns the noise that separates run from the first serial run of its order.
// It returns the difference that remains, or "".
func (s *Serials) reconcile(run Run) string {
	if s.agrees(run) {
		return ""
	}
	s.add(run)
	if s.difference(run) != "" {
		s.giveUpAnswers(run)
	}
	return s.difference(run)
}

// giveUpAnswers stops comparing a request's bodies if run has the usual data but another body.
// The bodies of a request that only reads are still compared, unless an invariant can detect a flaw instead.
func (s *Serials) giveUpAnswers(run Run) {
	first := s.firstView(run.Order()...)
	now := s.undisturbedView(run)
	dataDiffers := servicelog.Compare(s.Fit(first.Serial, now.Rows).Rows, now.Rows) != nil
	if dataDiffers || !s.rules.comparesAnswers {
		return
	}
	earlier := s.first(run.Order()...).Requests
	gaveUp := false
	for n, r := range run.Requests {
		bodiesDiffer := now.Answers[n] != first.Answers[n] && s.answers.hasFields(r) && s.answers.hasFields(earlier[n])
		if !bodiesDiffer || s.answers.patterns[r.Index].unsteady || !s.isCheckedByData(r.Index) {
			continue
		}
		s.answers.patterns[r.Index].unsteady = true
		s.note(fmt.Sprintf("the responses to %s are not compared, because they differ between equal runs: %s and %s",
			s.known.Requests[r.Index].Title, first.Answers[n], now.Answers[n]))
		gaveUp = true
	}
	if gaveUp {
		s.invalidate()
	}
}

// isCheckedByData reports whether request changes compared rows, or the user has given an invariant.
func (s *Serials) isCheckedByData(request int) bool {
	return len(s.Rows(request)) > 0 || s.config.Invariant != ""
}

// isCheckedByAnswer reports whether any earlier request changes the answer to request.
func (s *Serials) isCheckedByAnswer(request int) bool {
	alone := s.firstView(request)
	for earlier := range s.known.Requests {
		if s.has(earlier, request) && s.firstView(earlier, request).Answers[1] != alone.Answers[0] {
			return true
		}
	}
	return false
}

// difference describes how run differs from the first serial run of its order, or returns "".
func (s *Serials) difference(run Run) string {
	s.update()
	return s.differenceOf(s.firstView(run.Order()...), s.undisturbedView(run))
}

// differenceOf describes the first answer or table in which now differs from usual, or returns "".
func (s *Serials) differenceOf(usual, now View) string {
	if s.rules.comparesAnswers {
		for n, answer := range now.Answers {
			if want := usual.Answers[n]; answer.Outcome != want.Outcome || answer.Body != want.Body {
				return fmt.Sprintf("%s gets %s instead of %s", s.known.Requests[now.Order[n]].Title, answer, want)
			}
		}
	}
	return s.differenceOfVariants(usual.Rows, now.Rows)
}

// differenceOfRows describes the first table that differs, or returns "". Both lists come from serial runs,
// so it is enough if either list is acceptable in place of the other.
func differenceOfRows(usual, now []servicelog.Row) string {
	differences := servicelog.Compare(usual, now)
	if differences == nil || servicelog.Compare(now, usual) == nil {
		return ""
	}
	return differences[0].String()
}
