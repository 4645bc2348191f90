package normalize

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

// This file learns from equal runs which words in the data are generated.

// pair is two runs of the same requests.
type pair struct {
	runs    [2]State // columned
	shifted bool     // a sequence or a counter began elsewhere in one of them
}

// grains are the ways to cut a text into words, from the finest to the whole text. A column gets the finest
// with which equal runs have the same text between the words.
var grains = []*regexp.Regexp{
	finest(`[a-z\d][A-Z]`),
	regexp.MustCompile(`[\pL\pN_+/=.-]+`),
	regexp.MustCompile(`(?s).+`),
}

// finest returns a pattern that matches one word: a time, a UUID, a random id, a number, or a plain word.
// A random id, such as "payouts/W3MC", may contain slashes and dashes. A text counts as such an id if it contains a match of sign.
func finest(sign string) *regexp.Regexp {
	return regexp.MustCompile(`\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(?:\.\d+)?(?:Z|[+-]\d\d(?::?\d\d)?)?|\w{3}, \d\d \w{3} \d{4} [\d:]{8} GMT|` +
		`[[:xdigit:]]{8}(?:-[[:xdigit:]]{4}){3}-[[:xdigit:]]{12}|[\w+/-]*` + sign + `[\w+/-]*=*|\d+\.\d+[\pL\pN]*|[\pL\pN]+`)
}

// capitals is like grains[0], but eight capitals in a row also mark a random id. Short ids need no such help:
// they lack a digit so often that their column gets a coarser grain.
var capitals = finest(`(?:[a-z\d][A-Z]|[A-Z]{8})`)

// hole stands for a word in the shape of a text.
const hole = "\x00"

// cut returns the words of a text, and its shape.
func cut(text string, grain int) (shape string, words []string) {
	const lower = "0123456789abcdefghijklmnopqrstuvwxyz"
	isUUID := len(text) == 36 && strings.Count(text, "-") == 4 && text[8] == '-' && text[23] == '-' && strings.Trim(text, lower[:16]+"-") == ""
	if isUUID || text != "" && strings.Trim(text, lower) == "" { // the usual values need no search
		return hole, []string{text}
	}
	return cutAt(text, grains[grain])
}

func cutAt(text string, pattern *regexp.Regexp) (shape string, words []string) {
	shape = pattern.ReplaceAllStringFunc(strings.ReplaceAll(text, hole, "\x01"), func(word string) string {
		words = append(words, word)
		return hole
	})
	return shape, words
}

// field is a column in some rows. The key of an old row is apart from that of a new one, which is often generated.
type field struct {
	column
	oldKey bool
	form   string // of those rows; "" stands for all rows
}

func fieldOf(c contents.Change, name, form string) field {
	return field{columnOf(c, name), c.Old != nil && isKey(c, name), form}
}

// position is the nth word in the texts with one shape.
type position struct {
	shape string
	n     int
}

// variation is what equal runs have shown about a field.
type variation struct {
	grain int
	words map[position]nature // only the generated ones
}

// nature says how a generated word is compared.
type nature int

const (
	fixed  nature = iota
	stamp         // a past or present time, or a future time whose distance varies; not compared
	noise         // a symbol for which the serial runs have no rule, or a stamp far ahead; not compared, and the report says so
	ahead         // a future time; compared by how far it lies ahead
	symbol        // any other generated value; compared by the places where it recurs
)

// generated is what equal runs have shown about the values that differ between them.
type generated struct {
	pairs      []pair
	varying    map[field]bool // for the columns as a whole
	variations map[field]*variation
	symbols    map[spot]*usage
	excuses    func(c contents.Change, name string) string // see Filter.excuse
	noise      map[string]bool                             // the columns with words that no comparison has seen, for Notes
	stale      bool                                        // a pair was added since the fields above were made
}

// Learn takes two runs of the same requests. shifted says that a sequence or a counter began elsewhere in one of them.
func (g *generated) Learn(a, b State, shifted bool) {
	g.pairs, g.stale = append(g.pairs, pair{[2]State{a.With(a.columned()...), b.With(b.columned()...)}, shifted}), true
}

// gather returns the values in a pair of runs, for the fields that a function gives for each column of a row. It includes
// those that an update has left alone, because the name of a copy may be the old one by chance.
func (p pair) gather(fields func(c contents.Change) func(name string) []field) map[field]*[2][]string {
	all := map[field]*[2][]string{}
	for i, run := range p.runs {
		for _, c := range run.all {
			of := fields(c)
			for name, value := range wholeOf(c) {
				for _, at := range of(name) {
					if all[at] == nil {
						all[at] = &[2][]string{}
					}
					all[at][i] = append(all[at][i], value)
				}
			}
		}
	}
	// Another number of values is a disagreement, which shows nothing about the values.
	maps.DeleteFunc(all, func(_ field, values *[2][]string) bool { return len(values[0]) != len(values[1]) })
	return all
}

// differ reports whether two lists have different values. It sorts them.
func differ(values *[2][]string) bool {
	slices.Sort(values[0])
	slices.Sort(values[1])
	return !slices.Equal(values[0], values[1])
}

// update derives everything from the pairs, because the form of a row depends on all of them.
func (g *generated) update() {
	if !g.stale {
		return
	}
	g.stale, g.varying, g.variations, g.noise = false, map[field]bool{}, map[field]*variation{}, map[string]bool{}
	for _, p := range g.pairs {
		for at, values := range p.gather(func(c contents.Change) func(string) []field {
			return func(name string) []field { return []field{fieldOf(c, name, "")} }
		}) {
			g.varying[at] = g.varying[at] || differ(values)
		}
	}
	gathered := make([]map[field]*[2][]string, len(g.pairs))
	for i, p := range g.pairs {
		gathered[i] = p.gather(func(c contents.Change) func(string) []field {
			form := g.formOf(c)
			return func(name string) []field {
				if !g.varying[fieldOf(c, name, "")] {
					return nil
				}
				return []field{fieldOf(c, name, ""), fieldOf(c, name, form)}
			}
		})
		for at, values := range gathered[i] {
			if g.variations[at] == nil {
				g.variations[at] = &variation{words: map[position]nature{}}
			}
			g.variations[at].coarsen(values)
		}
	}
	unsteady := map[*variation]map[position]bool{}
	for i, p := range g.pairs {
		for at, values := range gathered[i] {
			v := g.variations[at]
			if unsteady[v] == nil {
				unsteady[v] = map[position]bool{}
			}
			v.learn(p, values, unsteady[v])
		}
	}
	g.link()
}

// formOf is equal for rows of one kind, such as those for one name in a table of names and values. So what varies
// in one kind of row hides nothing in another.
func (g *generated) formOf(c contents.Change) string {
	words := []string{c.Server + changeOf(c)}
	for name, value := range wholeOf(c) {
		if at := fieldOf(c, name, ""); !hasDigit(value) && !g.varying[at] && at.name == name {
			words = append(words, name+"="+value)
		}
	}
	slices.Sort(words)
	return strings.Join(words, hole)
}

func (v *variation) coarsen(values *[2][]string) {
	for ; v.grain+1 < len(grains); v.grain++ {
		surplus := map[string]int{}
		for run, texts := range values {
			for _, text := range texts {
				shape, _ := cut(text, v.grain)
				surplus[shape] += 2*run - 1
			}
		}
		if maps.DeleteFunc(surplus, func(_ string, n int) bool { return n == 0 }); len(surplus) == 0 {
			return
		}
	}
}

// learn finds the words that differ in a pair of runs. unsteady collects the times whose distances have differed too.
func (v *variation) learn(p pair, values *[2][]string, unsteady map[position]bool) {
	found := map[position]*[2][]string{}
	for run, texts := range values {
		for _, text := range texts {
			shape, words := cut(text, v.grain)
			for n, word := range words {
				at := position{shape, n}
				if found[at] == nil {
					found[at] = &[2][]string{}
				}
				found[at][run] = append(found[at][run], word)
			}
		}
	}
	for at, words := range found {
		if len(words[0]) != len(words[1]) || !differ(words) {
			continue
		}
		is, steady := p.natureOf(words)
		unsteady[at] = unsteady[at] || !steady
		if v.words[at] = max(v.words[at], is); v.words[at] == ahead && unsteady[at] {
			v.words[at] = stamp
		}
	}
}

// natureOf returns the nature of some sorted words that differ between the runs, and whether their distances agree.
func (p pair) natureOf(words *[2][]string) (is nature, steady bool) {
	const longestJitter = 366 * 24 * 3600 // beyond that, they are random numbers that look like times
	steady = true
	for i := range words[0] {
		var distances [2]servicelog.Distance
		for run, s := range p.runs {
			t, ok := timeOf(words[run][i], s.Time)
			if !ok {
				return symbol, false
			}
			distances[run] = s.distance(t)
		}
		if gap := distances[0][0] - distances[1][0]; max(gap, -gap) > longestJitter {
			return symbol, false
		}
		if is = max(is, stamp); distances[0][0] > 0 && distances[1][0] > 0 {
			is = ahead
		}
		steady = steady && (words[0][i] == words[1][i] || distances[0].Meets(distances[1]))
	}
	return is, steady
}

// word is a word in a value of a row.
type word struct {
	text string
	is   nature
	at   spot
}

// cut returns the shape and the words of a value. grains[0] splits a random id that has no digit by chance, such as
// "payouts/WMCZFDGV". So if the serial runs have not had the resulting shape, cut tries again with the pattern capitals.
func (v *variation) cut(value string) (shape string, words []string) {
	if shape, words = cut(value, v.grain); v.grain == 0 && !v.hasShape(shape) {
		if joined, ids := cutAt(value, capitals); v.hasShape(joined) {
			return joined, ids
		}
	}
	return shape, words
}

// hasShape reports whether the serial runs have had a generated word in a value with some shape.
func (v *variation) hasShape(shape string) bool {
	for at := range v.words {
		if at.shape == shape {
			return true
		}
	}
	return false
}

// wordsOf returns the shape and the words of a value in a row of some form. words is nil if none of them is generated.
func (g *generated) wordsOf(c contents.Change, form, name, value string) (shape string, words []word) {
	v := g.variations[fieldOf(c, name, form)]
	if v == nil {
		v = g.variations[fieldOf(c, name, "")]
	}
	if v == nil || len(v.words) == 0 || value == null {
		return "", nil
	}
	shape, texts := v.cut(value)
	for n, text := range texts {
		at := position{shape, n}
		words = append(words, word{text, v.words[at], spot{fieldOf(c, name, ""), at}})
	}
	if !slices.ContainsFunc(words, func(w word) bool { return w.is != fixed }) {
		return "", nil
	}
	return shape, words
}
