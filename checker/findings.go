package checker

import (
	"cmp"
	"slices"
	"sort"
)

// maxListed is the number of findings reported per code. The first one has the total
// count.
const maxListed = 5

// findingSet collects findings and keeps the first ones of each code.
type findingSet struct {
	findings []Finding
	workload []Finding // those of the code Workload
	count    map[string]int
}

// tally counts a finding, and returns how many have its code.
func (f *findingSet) tally(code string) int {
	if f.count == nil {
		f.count = map[string]int{}
	}
	f.count[code]++
	return f.count[code]
}

// add counts a finding. It calls why only if the finding is listed.
func (f *findingSet) add(code string, events []int64, why func() string) {
	if f.tally(code) <= maxListed {
		f.findings = append(f.findings, Finding{Code: code, Why: why(), Events: events})
	}
}

// addWorkload is like add, for the code Workload. Its findings may come in any order, and those
// with the earliest events are listed.
func (f *findingSet) addWorkload(events []int64, why func() string) {
	f.tally(Workload)
	if i := sort.Search(len(f.workload), func(i int) bool { return f.workload[i].Events[0] > events[0] }); i < maxListed {
		f.workload = slices.Insert(f.workload, i, Finding{Code: Workload, Why: why(), Events: events})
		f.workload = f.workload[:min(len(f.workload), maxListed)]
	}
}

// list returns the findings, ordered by code.
func (f *findingSet) list() []Finding {
	all := slices.Concat(f.findings, f.workload)
	slices.SortStableFunc(all, func(x, y Finding) int { return cmp.Compare(x.Code, y.Code) })
	last := ""
	for i := range all {
		if x := &all[i]; x.Code != last {
			last = x.Code
			if n := f.count[x.Code]; n > 1 {
				x.Count = n
			}
		}
	}
	return all
}
