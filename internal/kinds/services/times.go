package services

import (
	"sync"
	"time"

	"github.com/lockcheck/lockcheck/internal/kinds/services/plan"
	"github.com/lockcheck/lockcheck/internal/kinds/services/plan/candidate"
	"github.com/lockcheck/lockcheck/reports"
)

// step is a part of the work of a round.
type step int

const (
	modelling step = iota
	playing
	explaining
	repairing
)

// accountOf returns the entry of all to which a step of a round counts.
func accountOf(all *reports.SearchTimes, r plan.Round, s step) *time.Duration {
	switch {
	case s == repairing:
		return &all.Repairs
	case r.Type == candidate.Sequence:
		return &all.Sequences
	case r.Type.IsDerived():
		return &all.AimedPairs
	case s == modelling:
		return &all.Models
	case s == explaining:
		return &all.Explanations
	}
	return &all.Stories
}

// times adds up the time of the rounds on all lanes. Its methods may be called concurrently.
type times struct {
	mu  sync.Mutex
	all reports.SearchTimes
}

// add counts a step of a round that ends now.
func (t *times) add(r plan.Round, s step, began time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	*accountOf(&t.all, r, s) += time.Since(began)
}

// measure calls work, and counts it as a step of a round.
func (t *times) measure(r plan.Round, s step, work func()) {
	defer t.add(r, s, time.Now())
	work()
}

func (t *times) sum() reports.SearchTimes {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.all
}
