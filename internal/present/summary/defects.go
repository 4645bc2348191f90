package summary

import (
	"slices"

	"github.com/lockcheck/lockcheck/reports"
)

// entry is one item of the things to fix: a defect with its findings, or a single finding of another kind.
type entry struct {
	*finding                // the one that explains the entry
	defect   reports.Defect // nil for another kind
	findings []*finding     // of the defect, in its order
}

func (s *Summary) defects() []reports.Defect {
	var runs []*reports.Run
	for _, f := range s.findings {
		runs = append(runs, f.run)
	}
	return reports.Defects(runs)
}

// entries returns the defects in the order of their list, and then the other findings, the gravest first.
func (s *Summary) entries() (all []entry) {
	others := s.worstFirst()
	for _, d := range s.defects() {
		e := entry{defect: d}
		for _, r := range d {
			i := slices.IndexFunc(others, func(f *finding) bool { return f.run == r })
			e.findings = append(e.findings, others[i])
			others = slices.Delete(others, i, i+1)
		}
		e.finding = e.findings[0]
		all = append(all, e)
	}
	for _, f := range others {
		all = append(all, entry{finding: f})
	}
	return all
}

// explanation returns the run that speaks for the entry.
func (e entry) explanation() *reports.Run {
	if e.defect == nil {
		return e.run
	}
	return e.defect.Explanation()
}

// further returns what else went wrong in the runs of the entry.
func (e entry) further() []string {
	all := slices.Clone(e.more)
	for _, f := range e.findings {
		all = withNew(all, f.more...)
	}
	return all
}

// FirstDefect returns the run that explains the first defect of the list, or nil if there is none.
func (s *Summary) FirstDefect() *reports.Run {
	if defects := s.defects(); defects != nil {
		return defects[0].Explanation()
	}
	return nil
}

// DefectsOf returns the defects among the findings that a total stands for, for its JSON.
func (s *Summary) DefectsOf(total *reports.Run) (records []reports.DefectRecord) {
	for _, d := range s.defects() {
		if d[0].Scenario == total.Scenario && d[0].Backend == total.Backend {
			records = append(records, d.Record())
		}
	}
	return records
}

// OnlyLists reports whether there are so many defects that the terminal leaves their details to the page.
func (s *Summary) OnlyLists() bool {
	const mostExplained = 5
	return !s.Terminal.Verbose && len(s.defects()) > mostExplained
}
