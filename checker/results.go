package checker

import (
	"iter"
	"slices"
	"strings"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/lockcheck/lockcheck/internal/check/evidence"
	"github.com/lockcheck/lockcheck/internal/check/excuse"
	"github.com/lockcheck/lockcheck/internal/check/find"
	"github.com/lockcheck/lockcheck/internal/check/holds"
	"github.com/lockcheck/lockcheck/internal/check/opinion"
	"github.com/lockcheck/lockcheck/internal/check/spec"
)

const (
	never = evidence.Never
	none  = holds.None
)

// lock is one lock after the first two steps.
type lock struct {
	*holds.Lock
	find.Found
	outcomes []excuse.Outcome // one for each violation
	stuck    []window         // the violations of Liveness that stand
}

// results is what the first two steps say of all locks of a run. The verdicts explain it.
type results struct {
	*evidence.Run
	options  Options
	disputed []string // the properties on which no other may build

	locks    []*lock          // those that a verdict may have to describe, ordered by key
	clients  []excuse.Outcome // the violations of spec.Client
	tested   find.Tested
	notes    findingSet
	excuses  map[string][]string // by property
	pairwise map[int32]bool      // the keys whose tokens were not compared in all orders that keep the leases
	shown    map[string]shown    // by property
}

// shown are the holds of a violation that porcupine can see too.
type shown struct {
	lock  *lock
	holds []int
}

// examine takes each lock through the first two steps, unless the quick check has cleared it.
func (r *results) examine(glances []holds.Glance) {
	r.excuses = map[string][]string{}
	r.pairwise = map[int32]bool{}
	r.shown = map[string]shown{}
	for i := range glances {
		if g := &glances[i]; !g.Suspect {
			writes := int(g.Writes)
			r.tested.Add(find.Tested{
				Grants: int(g.Grants), Tokens: int(g.Tokens), Accepted: writes, Traced: writes, Writes: writes,
				Held: g.Grants > 0, Leases: g.Leases, Waited: g.Contended,
			})
		}
	}
	for k := range r.each(func(key int32) bool { return glances[key].Suspect }) {
		r.add(k)
	}
	r.clients = excuse.ApplyToClients(r.Run, spec.Client{Run: r.Run}.Violations())
	for _, o := range r.clients {
		r.addExcuse(o)
	}
}

// each yields the wanted locks after the first two steps. It examines several at a time.
func (r *results) each(wanted func(key int32) bool) iter.Seq[*lock] {
	options := find.Options{Search: r.searchLeases, Doubted: func(rule spec.Rule) bool {
		return slices.Contains(r.disputed, rule.Property())
	}}
	return func(yield func(*lock) bool) {
		for batch := range holds.Read(r.Run, wanted) {
			locks := make([]lock, len(batch))
			parallel(len(batch), func(i int) {
				k := &locks[i]
				k.Lock = batch[i]
				k.Found = find.Violations(k.Lock, options)
				k.outcomes = excuse.Apply(k.Lock, &k.Found)
				k.stuck = k.windows()
			})
			for i := range locks {
				if !yield(&locks[i]) {
					return
				}
			}
		}
	}
}

// searchLeases lets porcupine decide whether some order of the grants of a lock keeps all leases.
func (r *results) searchLeases(k *holds.Lock) (kept, decided bool) {
	if len(k.Holds) > r.options.budget() {
		return false, false
	}
	l := opinion.Read(r.Run, opinion.Whole(k.Key))[0]
	result := opinion.Ask(l, opinion.Leases, never).Decide(time.Now().Add(r.options.timeout()))
	return result == porcupine.Ok, result != porcupine.Unknown
}

// add counts a lock, and keeps it if a verdict may need it.
func (r *results) add(k *lock) {
	r.tested.Add(k.Tested)
	k.addNotes(&r.notes)
	needed := k.Undecided || k.Prevented != nil
	for _, o := range k.outcomes {
		needed = needed || o.Excuse == "" || o.Rule.Property() == Mutex
		r.addExcuse(o)
	}
	if k.Leases && !k.AllOrders {
		r.pairwise[k.Key] = true
	}
	if needed {
		kept := *k // a copy, so that the rest of its batch can be freed
		kept.Lock = new(*k.Lock)
		r.locks = append(r.locks, &kept)
	}
}

func (r *results) addExcuse(o excuse.Outcome) {
	property := o.Rule.Property()
	if o.Excuse != "" && !slices.Contains(r.excuses[property], o.Excuse) {
		r.excuses[property] = append(r.excuses[property], o.Excuse)
	}
}

// verdicts returns the verdicts on the lock, in report order.
func (r *results) verdicts() (all []Property) {
	for _, d := range definitions() {
		if d.verdict != nil {
			p := d.verdict(r)
			p.Excuses = strings.Join(r.excuses[p.Name], ", ")
			r.addOtherLock(&p)
			all = append(all, p)
		}
	}
	relate(all)
	return all
}

// begin returns a property without a verdict, and true. If nobody held a lock, it returns the verdict NotApplicable and false.
func (r *results) begin(name, version string) (Property, bool) {
	p := Property{Name: name, Convention: r.options.convention(name, version)}
	if !r.tested.Held {
		p.decide(NotApplicable, "no lock was granted in this history")
	}
	return p, r.tested.Held
}

// breaches yields the violations of a rule on a lock.
func (k *lock) breaches(rule spec.Rule) iter.Seq[*find.Violation] {
	return func(yield func(*find.Violation) bool) {
		for i := range k.Violations {
			if v := &k.Violations[i]; v.Rule == rule && !yield(v) {
				return
			}
		}
	}
}

// earliest returns the first violation of a rule, or nil. It also returns that violation's lock, and the number of all violations.
func (r *results) earliest(rule spec.Rule) (of *lock, first *find.Violation, count int) {
	for _, k := range r.locks {
		for v := range k.breaches(rule) {
			count++
			if first == nil || v.From < first.From {
				of = k
				first = v
			}
		}
	}
	return of, first, count
}
