package manual

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/nemesis"
	"github.com/lockcheck/lockcheck/scenarios"
)

// needs explains each requirement that a kind of fault can have.
var needs = map[string]string{
	nemesis.Links:      "This fault uses the proxies.",
	nemesis.Clock:      "This fault works only on Linux on amd64, and only on processes that lockcheck starts.",
	nemesis.Power:      "The servers must run as ordinary processes, not in containers.",
	nemesis.Disk:       "This fault works only on Linux on amd64, and only on servers that lockcheck starts.",
	nemesis.Namespaces: "This fault needs the flag `--network netns`, which uses Linux network namespaces. The flag works only if you are root, or if your system allows user namespaces.",
}

// faults writes the section on the kinds of fault.
func (d *document) faults() {
	d.heading(2, "Faults")
	d.paragraph("The field `on` names the [targets](#targets-of-a-fault) of a fault, and `with` sets its parameters, as in `{fault: latency, on: A, with: {delay: 200ms}}`. " +
		"`lockcheck list faults` says which faults work on your machine.")
	for _, name := range nemesis.Names() {
		k, err := nemesis.Find(name)
		if err != nil {
			continue // cannot happen: Names returned the name
		}
		d.heading(3, name)
		d.paragraph(sentence(k.Summary))
		for _, n := range k.Needs {
			d.paragraph(cmp.Or(needs[n], "This fault needs "+n+"."))
		}
		if len(k.Params) == 0 {
			continue
		}
		var rows [][]string
		for _, p := range slices.Sorted(maps.Keys(k.Params)) {
			rows = append(rows, []string{code(p), k.Params[p]})
		}
		d.table([]string{"parameter", "meaning"}, rows)
	}
}

// traits writes the section on the traits of backends.
func (d *document) traits() {
	d.heading(2, "Traits")
	d.paragraph("A *trait* is a feature of a backend's built-in lock. `lockcheck list backends` shows the traits of each.")
	var rows [][]string
	for _, t := range backends.Traits() {
		rows = append(rows, []string{code(t.Name), t.Meaning})
	}
	d.table([]string{"trait", "meaning"}, rows)
}

// figures writes the section on the figures that runs can measure.
func (d *document) figures() {
	d.heading(2, "Figures")
	d.paragraph("A *figure* is a number that a scenario [measures](../writing-a-scenario.md#expected-results).")
	var rows [][]string
	for _, f := range scenarios.Figures() {
		rows = append(rows, []string{code(f.Name), cmp.Or(f.Unit, "count"), f.Doc})
	}
	d.table([]string{"figure", "unit", "what is measured"}, rows)
}

// notes writes the section on the codes of notes.
func (d *document) notes() {
	d.heading(2, "Codes of notes")
	d.paragraph("Reports and the field `findings` of `expect` name a note by its code.")
	var rows [][]string
	for _, c := range checker.Codes() {
		rows = append(rows, []string{code(c.Name), c.Description})
	}
	d.table([]string{"code", "meaning"}, rows)
}

// sentence turns a line into a sentence.
func sentence(line string) string {
	if line == "" {
		return ""
	}
	return strings.ToUpper(line[:1]) + line[1:] + "."
}
