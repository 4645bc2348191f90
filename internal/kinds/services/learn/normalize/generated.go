package normalize

import (
	"maps"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

// This file finds generated values, such as ids and timestamps. Equal runs are runs of the same requests on the same data,
// so a word that differs between them is generated.

// generated knows which values differ between equal runs.
type generated struct {
	pairs   []pair
	excuses func(c contents.Change, name string) string // returns the reason to leave out a column, or ""
	stale   bool                                        // a pair is new, so update must rebuild the fields below

	varying    map[field]bool // the fields that differ in any pair; their form is anyForm
	variations map[field]*variation
	symbols    map[spot]*usage
	noise      map[string]bool // the columns in which a view has left out words of the nature noise
}

// pair holds the end states of two runs of the same requests.
type pair struct {
	runs    [2]State // with their JSON and expiries expanded into columns
	shifted bool     // a sequence or a counter started from a different number in one run
}

// field is a column in the rows of one form.
type field struct {
	column
	oldKey bool   // the column is the key of a row that existed before; unlike a new row's key, it is rarely generated
	form   string // a result of formOf, or anyForm
}

// anyForm is the form of a field that covers all rows of its table.
const anyForm = ""

func fieldOf(c contents.Change, name, form string) field {
	return field{column: columnOf(c, name), oldKey: c.Old != nil && isKey(c, name), form: form}
}

// textsByRun has the values of one field, or the words at one position, for each run of a pair.
type textsByRun [2][]string

func addText[K comparable](all map[K]*textsByRun, at K, run int, text string) {
	if all[at] == nil {
		all[at] = &textsByRun{}
	}
	all[at][run] = append(all[at][run], text)
}

func (t *textsByRun) haveSameCount() bool { return len(t[0]) == len(t[1]) }

func (t *textsByRun) sort() {
	slices.Sort(t[0])
	slices.Sort(t[1])
}

// differ reports whether the two runs have different texts. The texts must be sorted.
func (t *textsByRun) differ() bool { return !slices.Equal(t[0], t[1]) }

// Learn records a and b as the end states of two runs of the same requests.
// shifted means that a sequence or a counter started from a different number in one run.
func (g *generated) Learn(a, b State, shifted bool) {
	g.pairs = append(g.pairs, pair{runs: [2]State{a.expanded(), b.expanded()}, shifted: shifted})
	g.stale = true
}

// update rebuilds the rules if a pair is new. It starts from scratch, because one pair can change the form of any row.
func (g *generated) update() {
	if !g.stale {
		return
	}
	g.stale = false
	g.noise = map[string]bool{}
	g.findVarying()
	g.findVariations()
	g.findUsages()
}

// findVarying finds the columns whose values differ in any pair.
func (g *generated) findVarying() {
	g.varying = map[field]bool{}
	for _, p := range g.pairs {
		for at, values := range p.valuesByColumn() {
			if g.varying[at] {
				continue
			}
			values.sort()
			g.varying[at] = values.differ()
		}
	}
}

// findVariations finds the generated words of each varying field. The position of a word depends on the grain,
// so a first pass over all pairs settles the grains.
func (g *generated) findVariations() {
	g.variations = map[field]*variation{}
	valuesByPair := make([]map[field]*textsByRun, len(g.pairs))
	for i, p := range g.pairs {
		valuesByPair[i] = g.varyingValues(p)
		for at, values := range valuesByPair[i] {
			if g.variations[at] == nil {
				g.variations[at] = newVariation()
			}
			g.variations[at].coarsen(values)
		}
	}
	for i, p := range g.pairs {
		for at, values := range valuesByPair[i] {
			g.variations[at].learn(p, values)
		}
	}
}

// valuesByColumn returns the values of each column in both runs. It includes the unchanged columns of an updated row,
// because a generated value, such as the name of a copy, may equal the old value by chance.
func (p pair) valuesByColumn() map[field]*textsByRun {
	all := map[field]*textsByRun{}
	for run, state := range p.runs {
		for _, c := range state.all {
			for name, value := range wholeOf(c) {
				addText(all, fieldOf(c, name, anyForm), run, value)
			}
		}
	}
	dropUneven(all)
	return all
}

// varyingValues returns the values of the varying columns in both runs of p.
// Each value is listed twice: under the form of its row, and under anyForm.
func (g *generated) varyingValues(p pair) map[field]*textsByRun {
	all := map[field]*textsByRun{}
	for run, state := range p.runs {
		for _, c := range state.all {
			form := g.formOf(c)
			for name, value := range wholeOf(c) {
				if at := fieldOf(c, name, anyForm); g.varying[at] {
					addText(all, at, run, value)
					addText(all, fieldOf(c, name, form), run, value)
				}
			}
		}
	}
	dropUneven(all)
	return all
}

// dropUneven removes the fields that have more values in one run than in the other.
// The runs have done different things there, so a difference is no evidence of a generated value.
func dropUneven(all map[field]*textsByRun) {
	maps.DeleteFunc(all, func(_ field, values *textsByRun) bool { return !values.haveSameCount() })
}

// formOf returns a text that groups similar rows: the server, the kind of change, and the constant values without digits.
// The rows (name=seen, value=71) and (name=credit, value=5) have different forms, so a generated value in the first
// row does not hide a wrong amount in the second.
func (g *generated) formOf(c contents.Change) string {
	parts := []string{c.Server + changeOf(c)}
	for name, value := range wholeOf(c) {
		at := fieldOf(c, name, anyForm)
		inArray := at.name != name
		if !hasDigit(value) && !g.varying[at] && !inArray {
			parts = append(parts, name+"="+value)
		}
	}
	slices.Sort(parts)
	return strings.Join(parts, hole)
}

// word is one piece of a value, with the rule for comparing it.
type word struct {
	text   string
	nature nature
	at     spot
}

// wordsOf returns the shape and the words of value, which is in the named column of c. form must be formOf(c).
// words is nil if no word is generated.
func (g *generated) wordsOf(c contents.Change, form, name, value string) (shape string, words []word) {
	inAnyRow := fieldOf(c, name, anyForm)
	v := g.variations[fieldOf(c, name, form)]
	if v == nil {
		v = g.variations[inAnyRow]
	}
	if v == nil || len(v.words) == 0 || value == null {
		return "", nil
	}
	shape, texts := v.cut(value)
	for n, text := range texts {
		at := position{shape: shape, n: n}
		words = append(words, word{text: text, nature: v.words[at], at: spot{field: inAnyRow, position: at}})
	}
	// The id of a stream entry is MILLISECOND-COUNTER. The counter depends on timing, so it is not compared.
	isEntryID := c.InStream && name == contents.MemberColumn
	isTimeAndCounter := len(words) == 2 && words[0].nature == stamp
	if isEntryID && isTimeAndCounter {
		return hole, words[:1]
	}
	if !slices.ContainsFunc(words, func(w word) bool { return w.nature != fixed }) {
		return "", nil
	}
	return shape, words
}
