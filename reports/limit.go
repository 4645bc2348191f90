package reports

import "slices"

// Limit is harm that a run has shown, and that no lock of its kind prevents. It fails no run.
type Limit struct {
	Name     string `json:"name" jsonschema:"failover or vanished host"`
	Text     string `json:"text" jsonschema:"what happened, and what helps"`
	Headline string `json:"headline,omitempty" jsonschema:"the clause that the verdict of a suite gets"`
}

// WithLimits adds those of more whose name is new.
func WithLimits(all []Limit, more ...Limit) []Limit {
	for _, one := range more {
		if !slices.ContainsFunc(all, func(l Limit) bool { return l.Name == one.Name }) {
			all = append(all, one)
		}
	}
	return all
}
