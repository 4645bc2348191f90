// Package bench measures what locks cost: latency and throughput of each lock system,
// side by side in one run, so that ratios are comparable between machines.
//
// Locks are measured with the clients that runs use, but within this process and
// without a history, so that only the lock and its library are measured. The subjects
// take turns in several short rounds, so that other load on the machine affects all of
// them.
package bench

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/sys/guard"
)

// Subject is what to measure: a lock, and optionally a write under it.
type Subject struct {
	Backend  string
	Resource string // resource to write to under the lock; "" means none
}

func (s Subject) String() string {
	if s.Resource == "" {
		return s.Backend
	}
	return s.Backend + " + write " + s.Resource
}

// Options say how to measure locks.
type Options struct {
	Subjects []Subject
	Baseline string        // subject that the others are compared with; the first one if Subjects does not contain it
	Clients  int           // number of clients that contend for a lock; one client alone is measured too
	Rounds   int           // number of rounds per subject; subjects take turns
	For      time.Duration // length of a round with one client; rounds with contention take twice as long
	Work     time.Duration // length of the work that is measured under the baseline's lock; 0 means none
	Bin      map[string]string
	Progress func(what string) // called before each round; required
}

// Measure is the result for one subject and one number of clients.
type Measure struct {
	Subject   string  `json:"subject"`
	Clients   int     `json:"clients"`
	Sections  int64   `json:"sections"` // number of sections; each lasts from acquire to release
	PerSecond float64 `json:"per_second"`
	P50       float64 `json:"p50_us"` // median duration of a whole section, including the wait for the lock
	P99       float64 `json:"p99_us"`
}

// Work is the result for work under one lock.
type Work struct {
	Clients   int     `json:"clients"`
	PerSecond float64 `json:"per_second"`
}

// workClients are the numbers of clients that work under one lock.
var workClients = []int{1, 2, 4, 8, 16, 32, 64}

// Run measures all subjects, first with one client and then with contention. Finally it
// measures work under the baseline's lock. The measures are in the order of the subjects,
// with those of one client first.
func Run(ctx context.Context, o Options) (*Report, error) {
	return withFixtures(ctx, o, func(locks []*fixture, r *Report) (err error) {
		baseline := max(slices.IndexFunc(o.Subjects, func(s Subject) bool { return s.String() == o.Baseline }), 0)
		r.Baseline = o.Subjects[baseline].String()
		for _, clients := range []int{1, o.Clients} {
			measures, err := measureLocks(ctx, locks, clients, o)
			if err != nil {
				return err
			}
			r.Locks = append(r.Locks, measures...)
		}
		r.Compare()
		if o.Work > 0 {
			r.WorkTime = float64(o.Work) / float64(time.Millisecond)
			r.Work, err = measureWork(ctx, locks[baseline], o)
		}
		return err
	})
}

// withFixtures starts the servers of all subjects, and returns the report that measure fills.
func withFixtures(ctx context.Context, o Options, measure func([]*fixture, *Report) error) (_ *Report, err error) {
	dir, err := guard.TempDir()
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, guard.RemoveDir(dir)) }()
	var locks []*fixture
	defer func() {
		for _, f := range locks {
			_ = f.close() // an error no longer matters: everything is measured
		}
	}()
	for _, s := range o.Subjects {
		f, err := newFixture(ctx, s, dir, o.Bin)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", s, err)
		}
		locks = append(locks, f)
	}
	r := &Report{Made: time.Now().UTC().Format(time.RFC3339)}
	if err := measure(locks, r); err != nil {
		return nil, err
	}
	return r, nil
}

// measureLocks measures all locks with a number of clients.
func measureLocks(ctx context.Context, locks []*fixture, clients int, o Options) ([]Measure, error) {
	tallies := make([]*tally, len(locks))
	for i := range tallies {
		tallies[i] = newTally()
	}
	length := o.For
	if clients > 1 {
		length *= 2
	}
	for n := range o.Rounds {
		for i, f := range locks {
			if ctx.Err() != nil {
				return nil, ctx.Err()
			}
			o.Progress(fmt.Sprintf("%s, clients: %d, round %d of %d", f.subject, clients, n+1, o.Rounds))
			if err := f.round(ctx, clients, length, 0, tallies[i]); err != nil {
				return nil, fmt.Errorf("%s: %w", f.subject, err)
			}
		}
	}
	var measures []Measure
	for i, f := range locks {
		measures = append(measures, tallies[i].measure(f.subject.String(), clients))
	}
	return measures, nil
}

// measureWork measures how many sections per second clients complete under one lock
// if each section contains work.
func measureWork(ctx context.Context, f *fixture, o Options) ([]Work, error) {
	var all []Work
	for _, n := range workClients {
		o.Progress(fmt.Sprintf("%s, work of %v, clients: %d", f.subject, o.Work, n))
		t := newTally()
		if err := f.round(ctx, n, 15*o.Work, o.Work, t); err != nil {
			return nil, fmt.Errorf("%s: %w", f.subject, err)
		}
		all = append(all, Work{n, t.rate()})
	}
	return all, ctx.Err()
}
