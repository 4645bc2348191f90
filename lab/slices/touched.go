package main

import (
	"fmt"
	"slices"
	"strings"
)

// reaches says which areas depend on the files below a path. The first match counts, and any other file reaches all areas.
var reaches = []struct {
	path  string
	areas []area
}{
	{".github/", nil},
	{"CHANGELOG.md", nil},
	{"compat/", nil},
	{"README.md", []area{docs}},
	{"docs/", []area{scripts, docs}}, // a script runs the configurations in the guides
	{"lab/gate/", []area{locks}},
	{"lab/libraries/", []area{catalogue}},
	{"lab/mutants/", []area{locks, docs, rest}},
	{"lab/", []area{docs, rest}},
	{"locktest/", []area{race, rest}},
	{"cmd/lockcheck/testdata/", []area{scripts, containers, rest}},
	{"examples/", []area{locks, programs, scripts, containers, docs, rest}},
	{"clients/", []area{locks, scripts, docs, rest, catalogue}},
	{"internal/library/", []area{locks, scripts, docs, rest, catalogue}},
	{"internal/kinds/stories/", []area{locks, scripts, docs, race, rest, catalogue}},
	{"internal/kinds/programs/", []area{scripts, containers, docs, rest}},
	{"internal/kinds/services/", []area{locks, programs, scripts, containers, docs, race, rest}},
}

func touches(file string, a area) bool {
	for _, r := range reaches {
		if strings.HasPrefix(file, r.path) {
			return slices.Contains(r.areas, a)
		}
	}
	return true
}

// touched returns one line that names the slices which depend on the files.
func touched(files []string) string {
	var names []string
	for first := 0; first < len(gate); {
		a := gate[first].area
		end := first + 1
		for end < len(gate) && gate[end].area == a {
			end++
		}
		if slices.ContainsFunc(files, func(file string) bool { return touches(file, a) }) {
			names = append(names, fmt.Sprintf("%s (%s)", span(first+1, end), a))
		}
		first = end
	}
	if names == nil {
		return "This change touches no slice of the gate."
	}
	return fmt.Sprintf("This change touches these of the gate's %d slices: %s.", len(gate), strings.Join(names, ", "))
}

func span(first, last int) string {
	if first == last {
		return fmt.Sprint(first)
	}
	return fmt.Sprint(first, "-", last)
}
