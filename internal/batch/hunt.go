package batch

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/reports"
	"github.com/lockcheck/lockcheck/scenarios"
)

// Hunt is a search for a schedule of faults that violates a property reproducibly.
type Hunt struct {
	// Plan has one case, whose scenario is a workload. Its Spec names the faults from which
	// schedules are drawn and, in Gate, the properties to violate. Run sets Budget, Expect
	// and FailFast.
	Plan
	// Short is a shorter scenario for the search in virtual time, which tries faults at every
	// message. Nil means the scenario of the plan.
	Short    *scenarios.Scenario
	Time     time.Duration     // limit for finding a violation; shrinking takes extra time
	Save     string            // file for the shrunk scenario
	Progress func(line string) // called with one line for each event of the hunt
}

// Found is the result of a hunt.
type Found struct {
	Runs         int // number of runs until the violation, or of all runs
	Inconclusive int // number of inconclusive runs
	Failed       int // number of runs that failed because of the environment
	Elapsed      time.Duration
	First        time.Duration // time until the first run with a violation, reproducible or not

	Run      *reports.Run        // first run with the violation; nil if there is none
	Property string              // the violated property
	Shrunk   *scenarios.Scenario // smaller schedule that still shows the violation
	File     string              // file with Shrunk
	Hits     int                 // runs of Shrunk that showed the violation
	Reruns   int                 // all runs of Shrunk
}

// Rules for candidates. A candidate is accepted if all of judgeRuns runs show the
// violation. The final candidate runs rateRuns times. If fewer than rateHits of these runs
// show the violation, it was luck, and the hunt continues.
const (
	judgeRuns = 3
	rateHits  = 9
	rateRuns  = 10
)

// Run first searches in virtual time, if the lock can run there. If it finds no
// violation that real servers show too, it runs random schedules until one violates a property
// reproducibly. It shrinks that schedule by running parts of it, and saves the result as a
// scenario. If time runs out first, it saves the last schedule that showed a violation, with
// its hit rate. It returns an error only if runs cannot be made at all.
func (h Hunt) Run(ctx context.Context) (*Found, error) {
	begin := time.Now()
	f := &Found{}
	if found, err := h.simulate(ctx, f); err != nil || found {
		f.Elapsed = time.Since(begin)
		f.First = f.Elapsed
		return f, err
	}
	begin, h.Time = time.Now(), h.Time-min(time.Since(begin), h.Time/virtualShare)
	for ctx.Err() == nil && time.Since(begin) < h.Time {
		hit, err := h.search(ctx, f, begin)
		if err != nil {
			return nil, err
		}
		if hit == nil {
			continue
		}
		stands, err := h.shrink(ctx, f, *hit)
		if err != nil || stands {
			return f, err
		}
		h.Progress(fmt.Sprintf("only %d of %d repeated runs showed the violation: the hunt continues", f.Hits, f.Reruns))
	}
	return f, nil
}

// virtualShare limits the search in virtual time: it may take 1/virtualShare of a hunt's time.
const virtualShare = 4

// simulate searches for faults that break the lock in virtual time, and repeats what it finds
// on real servers. It returns true if a real run showed the violation.
func (h Hunt) simulate(ctx context.Context, f *Found) (bool, error) {
	c := h.Cases[0]
	c.Scenario, c.Spec = cmp.Or(h.Short, c.Scenario), c.Spec.Virtual()
	if err := run.CheckVirtual(c.Scenario, c.Spec); err != nil {
		return false, nil // the search in real time needs no simulation
	}
	limited, cancel := context.WithTimeout(ctx, h.Time/virtualShare)
	defer cancel()
	s := run.Simulation{Options: run.Options{Spec: c.Spec, Out: h.Out}}
	e, err := s.Explore(limited, c.Scenario, true)
	if err != nil {
		h.Progress("the simulation in virtual time failed: " + err.Error())
		return false, nil
	}
	if e.Run.Status != reports.Violation {
		h.Progress("in virtual time: " + e.Covered())
		return false, nil
	}
	h.Progress(fmt.Sprintf("in virtual time: %s (%s); repeating it on real servers", e.Run.Title(), e.Run.Outline()))
	c.Scenario, c.Spec.Faults = e.Scenario, nil
	p := h.Plan
	p.Cases, p.SameSeed, p.Parallel, p.Expect = []Case{c}, true, 1, Gate{}
	last := ""
	var failed error
	for _, p.Repeat = range []int{judgeRuns, rateRuns - judgeRuns} { // the others only if one of the first shows the violation
		_, err := p.Run(ctx, func(_ Case, r *reports.Run, _ Judgement) {
			f.Reruns++
			last = r.Outline()
			if r.Status == reports.Violation {
				f.Hits++
				if f.Run == nil {
					f.Run, f.Property = r, r.Violated()[0]
					return
				}
			}
			failed = errors.Join(failed, os.RemoveAll(r.Dir))
		})
		if failed = errors.Join(failed, err); failed != nil {
			return false, failed
		}
		if f.Run == nil {
			h.Progress(fmt.Sprintf("none of %d runs on real servers showed the violation (%s): the fault may need a moment that they miss, such as a renewal in the background, or the simulation is wrong; see %s", f.Reruns, last, e.Run.Dir))
			return false, nil
		}
	}
	f.Runs = 1 + e.TriedSingles + e.TriedPairs + e.TriedSets
	return true, f.save(h.Save, e.Scenario, fmt.Sprintf("Found in virtual time and confirmed on real servers, both with seed %d", c.Spec.Seed))
}

// search runs random schedules until one violates a property, a run fails, or time is over.
// It returns the case with the schedule and the seed of the violation, or nil. It deletes
// the folders of all other runs, because there may be thousands.
func (h Hunt) search(ctx context.Context, f *Found, begin time.Time) (hit *Case, err error) {
	p := h.Plan
	c := p.Cases[0]
	c.Spec.Seed += int64(f.Runs)
	p.Cases, p.Budget, p.FailFast, p.Expect = []Case{c}, h.Time-time.Since(begin), true, Gate{AllowInconclusive: true}
	var failed error
	_, err = p.Run(ctx, func(c Case, r *reports.Run, _ Judgement) {
		violates := r.Status == reports.Violation
		if hit != nil || !violates {
			failed = errors.Join(failed, os.RemoveAll(r.Dir))
		}
		if hit != nil || ctx.Err() != nil && !violates {
			return // the run was in progress at the time of the hit, or was interrupted
		}
		f.Runs++
		f.Elapsed = time.Since(begin)
		c.Spec.Seed = r.Seed
		sc, err := run.Compose(c.Scenario, c.Spec)
		if err != nil {
			failed = errors.Join(failed, err)
			return
		}
		h.Progress(fmt.Sprintf("run %d, seed %d, %d faults: %s", f.Runs, r.Seed, len(sc.Nemesis), f.count(r)))
		if !violates {
			return
		}
		if f.Run == nil {
			f.First = f.Elapsed
		}
		f.Run, f.Property = r, r.Violated()[0]
		c.Scenario, c.Spec.Faults = sc, nil
		hit = &c
	})
	return hit, errors.Join(err, failed)
}

// count updates the counters for a run and describes its result.
func (f *Found) count(r *reports.Run) string {
	switch r.Status {
	case reports.Violation:
		return strings.Join(r.Violated(), ", ") + " violated"
	case reports.Error:
		f.Failed++
		return "failed: " + reports.Printable(strings.Join(r.Reasons, "; "))
	case reports.Inconclusive:
		f.Inconclusive++
		return "inconclusive: " + reports.Printable(strings.Join(r.Reasons, "; "))
	}
	return "no violation"
}

// shrink shrinks the schedule that led to a violation, measures how often the
// result shows it, and saves it. It reports whether the result is reproducible.
func (h Hunt) shrink(ctx context.Context, f *Found, hit Case) (bool, error) {
	sc, ttl := hit.Scenario, hit.Spec.Lease(hit.Scenario)
	once := func(c candidate) (bool, error) {
		part, err := c.scenario(sc)
		if err != nil {
			return false, err
		}
		return h.violates(ctx, part, hit.Spec, f.Property)
	}
	judge := func(c candidate) (bool, error) {
		hits, _, err := repeated(ctx, func() (bool, error) { return once(c) }, judgeRuns, judgeRuns)
		return hits == judgeRuns, err
	}
	whole := candidate{entries: sc.Nemesis, length: sc.Workload.For}
	trail := []candidate{whole}
	again, err := judge(whole)
	if err != nil {
		return false, err
	}
	if again {
		if trail, err = shrink(ctx, whole, ttl, judge, h.Progress); err != nil {
			return false, err
		}
	}
	best, err := f.rate(ctx, trail, once)
	if err != nil {
		return false, err
	}
	shrunk, err := best.scenario(sc)
	if err != nil {
		return false, err
	}
	return f.Hits >= rateHits, f.save(h.Save, shrunk, fmt.Sprintf("Found from seed %d and shrunk from %d faults to %d", f.Run.Seed, len(sc.Nemesis), len(best.entries)))
}

// violates runs a scenario once, and reports whether it violates the property.
func (h Hunt) violates(ctx context.Context, sc *scenarios.Scenario, spec run.Spec, property string) (violated bool, err error) {
	spec.Gate = []string{property}
	p := h.Plan
	p.Cases, p.Repeat, p.Parallel, p.Expect = []Case{{Scenario: sc, Spec: spec}}, 1, 1, Gate{}
	var removed error
	_, err = p.Run(ctx, func(_ Case, r *reports.Run, _ Judgement) {
		violated, removed = r.Status == reports.Violation, os.RemoveAll(r.Dir)
	})
	return violated, errors.Join(err, removed)
}

// rate measures how often a schedule shows the violation. It starts with the last candidate
// of the trail. If the violation is too rare, that candidate was accepted by luck, and rate
// goes back halfway to the start of the trail.
func (f *Found) rate(ctx context.Context, trail []candidate, once func(candidate) (bool, error)) (c candidate, err error) {
	for at := len(trail) - 1; ; at /= 2 {
		c = trail[at]
		f.Hits, f.Reruns, err = repeated(ctx, func() (bool, error) { return once(c) }, rateHits, rateRuns)
		if err != nil || f.Hits >= rateHits || at == 0 || ctx.Err() != nil {
			return c, err
		}
	}
}

// save saves the scenario that showed the violation. The file begins
// with a comment that contains how, such as "Found from seed 1".
func (f *Found) save(file string, sc *scenarios.Scenario, how string) (err error) {
	f.Shrunk, err = sc.Edit(scenarios.Edit{
		Comment: fmt.Sprintf("%s.\n%s is violated. %s.", how, f.Property, f.Rated()),
		Fields: map[string]string{
			"name": fmt.Sprintf("hunt-%s-%d", f.Run.Backend, f.Run.Seed), "summary": fmt.Sprintf("A schedule under which %s is violated", f.Property),
			"violates": f.Property, "backends": f.Run.Backend, "resources": f.Run.Resource, "ttl": f.Run.TTL.String(),
		},
		Messages: sc.Messages,
	})
	if err != nil {
		return err
	}
	if err := os.WriteFile(file, f.Shrunk.Source, 0o644); err != nil {
		return fmt.Errorf("save the scenario: %w", err)
	}
	f.File = file
	return nil
}

// Rated says how often the shrunk scenario showed the violation.
func (f *Found) Rated() string {
	if f.Reruns == 0 {
		return "It was not run again, because the hunt was interrupted"
	}
	return fmt.Sprintf("Reproduced in %d of %d runs", f.Hits, f.Reruns)
}

// repeated calls run up to n times. It stops early if k hits are no longer possible, or if
// ctx ends. It returns the number of hits and of complete runs.
func repeated(ctx context.Context, run func() (bool, error), k, n int) (hits, of int, err error) {
	for of < n && hits+n-of >= k && ctx.Err() == nil {
		hit, err := run()
		if err != nil {
			return hits, of, err
		}
		if ctx.Err() != nil {
			break
		}
		of++
		if hit {
			hits++
		}
	}
	return hits, of, nil
}
