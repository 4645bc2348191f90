package verdict

import (
	"slices"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/check/excuse"
	"github.com/lockcheck/lockcheck/internal/record"
)

// This file decides which violated properties do not count in a run. The excuses are those of excuse.Table.

// allowance is an excuse for a whole property.
type allowance struct {
	record.Excuse        // its conditions
	name          string // in excuse.Table
}

func (f *facts) allow(a allowance, properties ...string) {
	for _, name := range properties {
		f.excuses[name] = append(f.excuses[name], a)
	}
}

// allowForStory adds the excuses of a story that lockcheck has generated.
func (f *facts) allowForStory() {
	f.allow(allowance{Excuse: record.Excuse{Unnoticeable: true}}, checker.Mutex)
	for _, row := range excuse.Table {
		if row.Applies != nil && row.Applies(f.run) {
			f.allow(allowance{name: row.Name}, row.Properties...)
		}
	}
}

// excused returns the properties that do not count. For each violated property, it also stores the names of the
// excuses that applied in Property.Excuses.
func (f *facts) excused(rep *checker.Report) (names []string) {
	for i := range rep.Properties {
		p := &rep.Properties[i]
		a, covered := f.allowanceFor(p)
		if covered {
			names = append(names, p.Name)
		}
		switch {
		case p.Verdict != checker.Violated:
		case covered && !a.Unnoticeable:
			p.Excuses = a.name
		case !covered && p.Unnoticeable: // the scenario is about this very overlap
			p.Excuses = ""
		}
	}
	return names
}

// allowanceFor returns the first excuse whose conditions a property meets, and whether there is one.
func (f *facts) allowanceFor(p *checker.Property) (allowance, bool) {
	noticeable := p.Verdict == checker.Held || blames(p)
	i := slices.IndexFunc(f.excuses[p.Name], func(a allowance) bool {
		lacksLease := a.Leased && !f.leased()
		return !lacksLease && !(a.Unnoticeable && noticeable)
	})
	if i < 0 {
		return allowance{}, false
	}
	return f.excuses[p.Name][i], true
}
