package learn

import (
	"slices"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

// Shifted is a run of one request after lockcheck has moved a counter away from its usual starting value.
type Shifted struct {
	Run
	Counter contents.Change
}

// Counters observes one request from the usual data, and then once more for each shifted counter.
type Counters struct {
	Run
	Shifted []Shifted
}

func (o Counters) teach(m *Model) error {
	// If shifting a counter makes the request fail, the counter enforces a limit and must still be compared.
	failed := func(shifted Shifted) bool { return m.Answers.Read(shifted.Run).Requests[0].Outcome != servicelog.Done }
	m.learnCounters(o.Run, slices.DeleteFunc(slices.Clone(o.Shifted), failed))
	return nil
}

// learnCounters finds the counters that only generate values. It compares each shifted run with once, the usual run.
func (m *Model) learnCounters(once Run, all []Shifted) {
	for _, shifted := range all {
		if !m.Filter.LearnCounter(once.State, shifted.State, shifted.Counter) {
			continue
		}
		for _, c := range m.Interpret(shifted.Calls).With(servicelog.Writes) {
			if c.Counter == shifted.Counter.Table && len(c.Objects) == 1 {
				m.roles.learn(shifted.Calls, c, servicelog.Counts, 0)
			}
		}
	}
}

// learnTokens finds the fencing tokens in the rows that request i changes.
func (m *Model) learnTokens(i int) {
	if twice := m.Serial(i, i); twice.Requests != nil {
		m.Filter.LearnTokens(m.Interpret(m.Serial(i).Calls), twice.State, len(twice.Requests))
	}
}
