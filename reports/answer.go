package reports

import (
	"fmt"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/checker"
)

// Answer says in one sentence whether a lock is safe for a purpose, such as "avoid
// duplicate work". runs holds the runs of one lock, with every scenario that the answer
// depends on. untested names other tests that were not made. The answer also mentions
// violations that a correct lock may show, but they do not make the lock unsafe.
//
// Deprecated: Use Run.Story for each run that did not pass.
func Answer(purpose string, runs []*Run, untested ...string) string {
	var counted, excused risks
	var failed, skipped []string
	proved := true
	for _, r := range runs {
		if !r.Status.Conclusive() {
			untested, proved = addNew(untested, r.Scenario), false
		}
		if r.Status == Error {
			failed = addNew(failed, r.Scenario)
		}
		for _, s := range r.Skipped {
			skipped = addNew(skipped, s)
		}
		for _, p := range r.Ordered() {
			switch {
			case p.Verdict != checker.Violated:
			case r.Counts(p.Name):
				counted.add(p.Name, r.Scenario)
			default:
				excused.add(p.Name, r.Scenario)
			}
		}
	}
	answer := "Safe to " + purpose
	switch {
	case len(counted) > 0:
		answer = fmt.Sprintf("Not safe to %s: %s", purpose, counted.describe(checker.Risk))
	case len(failed) > 0:
		answer = fmt.Sprintf("Not shown to be safe to %s: a client or a server failed (%s)", purpose, strings.Join(failed, ", "))
	case !proved:
		answer = "Not shown to be safe to " + purpose
	case len(untested) > 0:
		answer = "No problem found with using it to " + purpose
	}
	if len(counted) == 0 && len(excused) > 0 {
		answer += ". As with any lock of its kind, " + excused.describe(checker.Limit)
	}
	if untested = append(untested, skipped...); len(untested) > 0 {
		answer += ". Not tested: " + strings.Join(untested, ", ")
	}
	return answer + "."
}

// risks are violated properties, each with the scenarios that showed it.
type risks []risk

type risk struct {
	property  string
	scenarios []string
}

func (rs *risks) add(property, scenario string) {
	i := slices.IndexFunc(*rs, func(r risk) bool { return r.property == property })
	if i < 0 {
		i = len(*rs)
		*rs = append(*rs, risk{property: property})
	}
	(*rs)[i].scenarios = addNew((*rs)[i].scenarios, scenario)
}

func (rs risks) describe(meaning func(property string) string) string {
	var all []string
	for _, r := range rs {
		all = append(all, fmt.Sprintf("%s (%s)", meaning(r.property), strings.Join(r.scenarios, ", ")))
	}
	return strings.Join(all, "; ")
}

func addNew(names []string, name string) []string {
	if slices.Contains(names, name) {
		return names
	}
	return append(names, name)
}
