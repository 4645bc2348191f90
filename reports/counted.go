package reports

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Counted returns a number with its noun: "no run", "1 run", "2 runs".
func Counted(n int, noun string) string {
	switch n {
	case 0:
		return "no " + noun
	case 1:
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}

// Title returns the scenario, backend, resource and variant of the run, and its faults at single
// messages.
func (r *Run) Title() string {
	title := fmt.Sprintf("%s on %s, %s", r.Scenario, r.Backend, r.Resource)
	if r.OfProgram() {
		title = r.Scenario + " on " + r.Backend
	}
	if r.Variant != "" {
		title += ", variant " + r.Variant
	}
	if r.AtMessage != "" {
		title += ", with " + r.AtMessage
	}
	return title
}

// clientVersion is the prefix of the names of client programs in Run.Versions.
const clientVersion = "client "

// Client returns the name and version that the client program stated, or "".
func (r *Run) Client() string {
	for _, name := range slices.Sorted(maps.Keys(r.Versions)) {
		if client, ok := strings.CutPrefix(name, clientVersion); ok {
			return strings.TrimSpace(client + " " + r.Versions[name])
		}
	}
	return ""
}
