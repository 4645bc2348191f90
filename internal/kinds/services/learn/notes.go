package learn

import (
	"slices"

	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/normalize"
)

// Notes tell the user about the limits of a comparison. The zero value has no notes.
type Notes struct {
	lines []string
	// refuted lists the lines that a model has disproved, such as "the requests send nothing to redis". Merge drops them.
	refuted   []string
	omissions normalize.Omissions
}

// Notes returns the notes so far. Later observations do not change the result.
func (m *Model) Notes() Notes {
	lines := slices.Concat(m.notes, m.Serials.variants.notes())
	return Notes{lines: lines, refuted: slices.Clone(m.refuted), omissions: m.Filter.Omissions()}
}

func (m *Model) note(line string) { m.notes = append(m.notes, line) }

// Merge returns the notes of both n and other, without duplicate or refuted lines. It changes neither.
func (n Notes) Merge(other Notes) Notes {
	merged := Notes{omissions: n.omissions.Merge(other.omissions)}
	refuted := slices.Concat(n.refuted, other.refuted)
	slices.Sort(refuted)
	merged.refuted = slices.Compact(refuted)
	for _, line := range slices.Concat(n.lines, other.lines) {
		if !slices.Contains(merged.lines, line) && !slices.Contains(merged.refuted, line) {
			merged.lines = append(merged.lines, line)
		}
	}
	return merged
}

// Lines returns the notes as text. The lines about data that is not compared come last.
func (n Notes) Lines() []string { return slices.Concat(n.lines, n.omissions.Lines()) }
