package normalize

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

// This file learns where generated values recur: the id of a new row, for example, in other rows, texts, outside calls and answers.

// spot is a position in a column.
type spot struct {
	field
	position
}

// usage is how all serial runs use the generated values in a spot.
type usage struct {
	// unique means that each value is new, and occurs once. The name of a copy and a duration are not.
	unique  bool
	isKey   bool
	excused bool // its rows may differ from a serial run
	// home is the unique spot that has all its values too, or nil.
	home  *spot
	homes []spot // the candidates
	// recurs and changes say whether two runs without a shift have had a value in common, and whether they have had different ones.
	recurs, changes bool
}

// occurrences has the rows in which each generated value occurs, by its spot.
type occurrences map[spot]map[string]occurrence

type occurrence struct{ first, count int32 } // first is an index for State.at

func (g *generated) occurrencesIn(s State) occurrences {
	all := occurrences{}
	for i, c := range s.all {
		form := g.formOf(c)
		for name, value := range valuesOf(c) {
			_, words := g.wordsOf(c, form, name, value)
			for _, w := range words {
				if w.is != symbol {
					continue
				}
				if all[w.at] == nil {
					all[w.at] = map[string]occurrence{}
				}
				o, known := all[w.at][w.text]
				if !known {
					o.first = int32(i)
				}
				o.count++
				all[w.at][w.text] = o
			}
		}
	}
	return all
}

// link finds the usage of each spot.
func (g *generated) link() {
	g.symbols = map[spot]*usage{}
	for _, p := range g.pairs {
		found := [2]occurrences{g.occurrencesIn(p.runs[0]), g.occurrencesIn(p.runs[1])}
		for run, all := range found {
			for at, values := range all {
				u := cmp.Or(g.symbols[at], &usage{unique: true, homes: slices.Collect(maps.Keys(all))})
				g.symbols[at] = u
				sampled := false
				for value, o := range values {
					if c := p.runs[run].at(int(o.first)); !sampled {
						u.isKey, u.excused, sampled = isKey(c, at.name), u.excused || g.excuses(c, "")+g.excuses(c, at.name) != "", true
					}
					u.unique = u.unique && o.count == 1
					u.homes = slices.DeleteFunc(u.homes, func(home spot) bool { return all[home][value].count == 0 })
					u.recurs = u.recurs || !p.shifted && found[1-run][at][value].count > 0
				}
				u.changes = u.changes || !p.shifted && !maps.EqualFunc(values, found[1-run][at], func(_, _ occurrence) bool { return true })
			}
		}
	}
	for _, u := range g.symbols {
		// Where only a shift has changed the values, equal runs have the same ones for good reason.
		u.unique = u.unique && !(u.recurs && u.changes)
	}
	for at, u := range g.symbols {
		for _, home := range u.homes {
			// Of two spots with the same values, only one refers to the other.
			mutual := u.unique && slices.Contains(g.symbols[home].homes, at) && g.rank(at, home) <= 0
			if g.symbols[home].unique && !g.symbols[home].excused && home.table != servicelog.AnswerTable && !mutual && (u.home == nil || g.rank(home, *u.home) < 0) {
				u.home = &home
			}
		}
	}
}

// rank orders spots by how well they suit as a home: the keys of rows first, and answers last.
func (g *generated) rank(a, b spot) int {
	text := func(at spot) string { return fmt.Sprint(at.table == servicelog.AnswerTable, !g.symbols[at].isKey, at) }
	return cmp.Compare(text(a), text(b))
}

// isLinked reports whether a comparison sees anything of the values in a spot.
func (g *generated) isLinked(at spot) bool {
	u := g.symbols[at]
	return u != nil && (u.unique || u.home != nil)
}

// pickedAtRandom returns the tables in which equal runs have changed different old rows.
func (g *generated) pickedAtRandom() (tables []string) {
	for at, u := range g.symbols {
		if at.oldKey && !u.excused && u.changes {
			tables = append(tables, at.table)
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(tables)))
}

// Drifting returns the numbers in old rows that differ between equal runs, and that refer to nothing. Such a
// number may be an amount that a process has cached.
func (f *Filter) Drifting(s State) map[string]string {
	f.update()
	all := map[string]string{}
	for _, c := range flatten(s.Changes) {
		for name, value := range valuesOf(c) {
			if !isUpdate(c) || isKey(c, name) || !isNumber(value) || !isNumber(c.Old[name]) || f.excuse(c, name) != "" {
				continue
			}
			if _, words := f.wordsOf(c, f.formOf(c), name, value); words != nil && cmp.Or(f.symbols[words[0].at], &usage{}).home == nil {
				all[f.showName(columnOf(c, name).String())] = f.show(c, name, value)
			}
		}
	}
	return all
}
