package normalize

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

// This file learns where symbols recur. The id of a new row, for example, may recur in other rows, outside calls and answers.
// The method is that of finding foreign keys by inclusion dependencies: if every value of payments.account_id is also
// in accounts.id, and accounts.id is unique, then accounts.id is the home of payments.account_id.

// spot identifies a word in a column, such as the second word of log.text.
type spot struct {
	field
	position
}

// usage describes the symbols at one spot, over all serial runs.
type usage struct {
	unique  bool // each symbol is new and occurs once; true for an id, false for a duration or the name of a copy
	isKey   bool // the spot is in the key of its rows
	expires bool // the spot has been in a key that expires
	excused bool // comparisons leave out the spot's row or column
	recurs  bool // both runs of an unshifted pair have had a symbol in common
	changes bool // the runs of an unshifted pair have had different symbols

	candidates []spot // the spots that have had every symbol of this spot
	home       *spot  // the candidate to which this spot refers, or nil
}

// occurrences indexes the symbols of one state by their spot, and then by their text.
type occurrences map[spot]map[string]occurrence

type occurrence struct {
	first int32 // the first row with the symbol, as an index for State.at
	count int32
}

func (all occurrences) add(w word, row int) {
	if all[w.at] == nil {
		all[w.at] = map[string]occurrence{}
	}
	o, known := all[w.at][w.text]
	if !known {
		o.first = int32(row)
	}
	o.count++
	all[w.at][w.text] = o
}

func (all occurrences) has(at spot, text string) bool { return all[at][text].count > 0 }

func (g *generated) occurrencesIn(s State) occurrences {
	all := occurrences{}
	for i, c := range s.all {
		form := g.formOf(c)
		for name, value := range valuesOf(c) {
			_, words := g.wordsOf(c, form, name, value)
			for _, w := range words {
				if w.nature == symbol {
					all.add(w, i)
				}
			}
		}
	}
	return all
}

// findUsages derives the usage of each spot from the pairs.
func (g *generated) findUsages() {
	g.symbols = map[spot]*usage{}
	// Two values in a clocked column are equal if they are made in the same second, which slow serial runs never show.
	clocked := signedSessionColumns()
	for _, p := range g.pairs {
		clocked = append(clocked, webTokenColumns(p.runs[0])...)
		first := g.occurrencesIn(p.runs[0])
		second := g.occurrencesIn(p.runs[1])
		g.learnRun(p.runs[0], first)
		g.learnRun(p.runs[1], second)
		if !p.shifted {
			g.compareRuns(first, second)
			g.compareRuns(second, first)
		}
	}
	for at, u := range g.symbols {
		// Symbols that both recur and change come from a small set, as the names of copies do.
		// Recurring alone proves nothing: a restored counter hands out the same numbers in every run.
		isFromSmallSet := u.recurs && u.changes
		if isFromSmallSet || slices.Contains(clocked, at.column) {
			u.unique = false
		}
	}
	for at, u := range g.symbols {
		u.home = g.bestHome(at)
	}
}

// learnRun narrows the usages to what is true in run. found has the symbols of that run.
func (g *generated) learnRun(run State, found occurrences) {
	for at, symbols := range found {
		if g.symbols[at] == nil {
			g.symbols[at] = &usage{unique: true, candidates: slices.Collect(maps.Keys(found))}
		}
		u := g.symbols[at]
		example := run.at(anyRow(symbols))
		u.isKey = isKey(example, at.name)
		u.expires = u.expires || example.Expires
		if !u.excused {
			rowReason := g.excuses(example, "")
			columnReason := g.excuses(example, at.name)
			u.excused = rowReason != "" || columnReason != ""
		}
		for text, o := range symbols {
			u.unique = u.unique && o.count == 1
			u.candidates = slices.DeleteFunc(u.candidates, func(home spot) bool { return !found.has(home, text) })
		}
	}
}

// anyRow returns the index of an arbitrary row that has one of the symbols.
func anyRow(symbols map[string]occurrence) int {
	for _, o := range symbols {
		return int(o.first)
	}
	return 0
}

// compareRuns records, for each spot of run, whether its symbols recur or change in the equal run other.
func (g *generated) compareRuns(run, other occurrences) {
	for at, symbols := range run {
		u := g.symbols[at]
		for text := range symbols {
			if other.has(at, text) {
				u.recurs = true
			} else {
				u.changes = true
			}
		}
	}
}

// bestHome returns the spot to which the symbols of from refer, or nil.
func (g *generated) bestHome(from spot) *spot {
	var best *spot
	for _, home := range g.symbols[from].candidates {
		if !g.mayRefer(from, home) {
			continue
		}
		if best == nil || g.rank(home, *best) < 0 {
			best = &home
		}
	}
	return best
}

// mayRefer reports whether the candidate home is eligible as the home of from.
func (g *generated) mayRefer(from, home spot) bool {
	target := g.symbols[home]
	if !target.unique || target.excused || home.table == servicelog.AnswerTable {
		return false
	}
	lasts := !g.symbols[from].expires && from.table != servicelog.AnswerTable
	if lasts && target.expires { // the key may be absent, and that must not change how the lasting row is compared
		return false
	}
	// Two unique spots with the same symbols must not refer to each other, so the better ranked spot is the home.
	mutual := g.symbols[from].unique && slices.Contains(target.candidates, from)
	return !mutual || g.rank(from, home) > 0
}

// rank returns a negative number if a is a better home than b. Keys of lasting rows are best, and answers are worst.
// The column's name breaks ties.
func (g *generated) rank(a, b spot) int {
	sortKey := func(at spot) string { // "false" sorts before "true"
		return fmt.Sprint(at.table == servicelog.AnswerTable, g.symbols[at].expires, !g.symbols[at].isKey, at.column)
	}
	return cmp.Compare(sortKey(a), sortKey(b))
}

// isLinked reports whether a rule constrains the symbols at a spot: they must be unique, or must occur at their home.
func (g *generated) isLinked(at spot) bool {
	u := g.symbols[at]
	return u != nil && (u.unique || u.home != nil)
}

func (g *generated) hasHome(at spot) bool {
	u := g.symbols[at]
	return u != nil && u.home != nil
}

// pickedAtRandom returns the sorted tables in which equal runs have changed different existing rows.
func (g *generated) pickedAtRandom() []string {
	var tables []string
	for at, u := range g.symbols {
		if at.oldKey && !u.excused && u.changes {
			tables = append(tables, at.table)
		}
	}
	slices.Sort(tables)
	return slices.Compact(tables)
}

// Drifting returns, by column, the updated numbers in s that differ between equal runs and refer to no row.
// Such a number may be an amount that a process has cached. Secrets are hidden.
func (f *Filter) Drifting(s State) map[string]string {
	f.update()
	all := map[string]string{}
	for _, c := range flatten(s.Changes) {
		if !isUpdate(c) {
			continue
		}
		for name, value := range valuesOf(c) {
			isAmount := !isKey(c, name) && isNumber(value) && isNumber(c.Old[name])
			if !isAmount || f.excuse(c, name) != "" {
				continue
			}
			_, words := f.wordsOf(c, f.formOf(c), name, value)
			if words != nil && !f.hasHome(words[0].at) {
				all[f.showName(columnOf(c, name).String())] = f.show(c, name, value)
			}
		}
	}
	return all
}
