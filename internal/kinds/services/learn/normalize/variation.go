package normalize

import (
	"maps"
)

// This file learns which words of one field are generated, and how to compare them.

// nature says how a word is compared. Where pairs of runs disagree about a word, the higher nature wins.
type nature int

const (
	fixed  nature = iota // not generated; compared by its text
	stamp                // a past or present time, or a future time whose distance varies; not compared
	noise                // a symbol for which the serial runs have no rule, or a stamp far ahead; not compared, and the report says so
	ahead                // a future time; compared by how far it lies ahead
	symbol               // any other generated value; compared by the places where it recurs
)

// position identifies the nth word of the values that have one shape.
type position struct {
	shape string
	n     int
}

// variation describes how the values of one field differ between equal runs.
type variation struct {
	grain    int                 // an index into grains
	words    map[position]nature // only the generated words
	unsteady map[position]bool   // the words that did not lie equally far ahead in both runs of a pair
}

func newVariation() *variation {
	return &variation{words: map[position]nature{}, unsteady: map[position]bool{}}
}

// coarsen raises the grain until the values have the same shapes in both runs.
func (v *variation) coarsen(values *textsByRun) {
	for v.grain+1 < len(grains) && !haveSameShapes(values, v.grain) {
		v.grain++
	}
}

func haveSameShapes(values *textsByRun, grain int) bool {
	return maps.Equal(countShapes(values[0], grain), countShapes(values[1], grain))
}

func countShapes(texts []string, grain int) map[string]int {
	counts := map[string]int{}
	for _, text := range texts {
		shape, _ := cut(text, grain)
		counts[shape]++
	}
	return counts
}

// learn records the nature of each word that differs between the runs of p. values has the field's values in those runs.
func (v *variation) learn(p pair, values *textsByRun) {
	for at, words := range wordsByPosition(values, v.grain) {
		if !words.haveSameCount() {
			continue
		}
		words.sort()
		if !words.differ() {
			continue
		}
		found, steady := p.natureOf(words)
		if !steady {
			v.unsteady[at] = true
		}
		v.words[at] = max(v.words[at], found)
		if v.words[at] == ahead && v.unsteady[at] {
			v.words[at] = stamp
		}
	}
}

func wordsByPosition(values *textsByRun, grain int) map[position]*textsByRun {
	found := map[position]*textsByRun{}
	for run, texts := range values {
		for _, text := range texts {
			shape, words := cut(text, grain)
			for n, word := range words {
				addText(found, position{shape: shape, n: n}, run, word)
			}
		}
	}
	return found
}

// natureOf classifies the words at one position. The words must be sorted, and must differ between the runs of p.
// steady reports that the words are times which lay equally far ahead in both runs, as "now + 1 hour" does.
func (p pair) natureOf(words *textsByRun) (found nature, steady bool) {
	const longestJitter = 366 * 24 * 3600 // seconds; words that are further apart are random numbers that look like times
	steady = true
	for i := range words[0] {
		first, ok := p.runs[0].distanceOf(words[0][i])
		if !ok {
			return symbol, false
		}
		second, ok := p.runs[1].distanceOf(words[1][i])
		if !ok {
			return symbol, false
		}
		if gap := first[0] - second[0]; max(gap, -gap) > longestJitter {
			return symbol, false
		}
		found = max(found, stamp)
		if first[0] > 0 && second[0] > 0 {
			found = ahead
		}
		if words[0][i] != words[1][i] && !first.Meets(second) {
			steady = false
		}
	}
	return found, steady
}

// cut returns the shape and the words of value, preferring a shape that the serial runs have had.
func (v *variation) cut(value string) (shape string, words []string) {
	shape, words = cut(value, v.grain)
	if v.grain > 0 || v.hasShape(shape) {
		return shape, words
	}
	// The finest grain splits a random id that happens to have no digit, such as "payouts/WMCZFDGV".
	if joined, ids := cutAt(value, capitals); v.hasShape(joined) {
		return joined, ids
	}
	return shape, words
}

// hasShape reports whether the serial runs have had a generated word in a value of the given shape.
func (v *variation) hasShape(shape string) bool {
	for at := range v.words {
		if at.shape == shape {
			return true
		}
	}
	return false
}
