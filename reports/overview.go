package reports

// Overview is the result of a whole test, in the words of the terminal. Its methods write it together with the cases.
// The zero value adds nothing to them.
type Overview struct {
	Headline string // such as "Passed in part: only 1 of 2 routes tested"
	Tally    string // how many runs and stories ended in which way
	Recorded RequestCounts
	Phases   Phases
}

// Lines returns the parts that are not zero, a printable line each, with the headline first.
func (o Overview) Lines() (lines []string) {
	for _, p := range o.parts() {
		lines = append(lines, p.Value)
	}
	return lines
}

func (o Overview) parts() (all []junitProperty) {
	if o.Headline != "" {
		all = append(all, junitProperty{"headline", Printable(o.Headline) + "."})
	}
	if o.Tally != "" {
		all = append(all, junitProperty{"tally", Printable(o.Tally)})
	}
	if o.Recorded.Total() > 0 {
		all = append(all, junitProperty{"recorded", "Recorded " + o.Recorded.String()})
	}
	if o.Phases != (Phases{}) {
		all = append(all, junitProperty{"phases", "Time: " + o.Phases.String()})
	}
	return all
}
