package normalize

import (
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
)

// use is something that calls do with a column, or with a table or a key as a whole.
type use int

const (
	claims     use = 1 << iota // a call writes the key only if it is free
	increments                 // the key
	tests                      // a write has the column in its condition
	moves                      // a write changes it by a step
	checks                     // a write that has had its effect required a certain value in it, and did not move it
)

// uses has what the calls of undisturbed requests do with the data. Its columns are spelt as by asCalled.
type uses map[column]use

// asCalled returns a column without its schema, and in lower case.
func asCalled(table, name string) column {
	return column{strings.ToLower(table[strings.LastIndex(table, ".")+1:]), strings.ToLower(name)}
}

// LearnCalls takes the calls of a request that has done its work.
func (u uses) LearnCalls(calls servicelog.Calls) {
	for _, c := range calls {
		for _, table := range c.Written {
			add := func(how use, names ...string) {
				for _, name := range names {
					u[asCalled(table, name)] |= how
				}
			}
			add(tests, c.Tested...)
			add(moves, c.Moved...)
			if !c.HadNoEffect() && !c.Failed {
				add(checks, slices.DeleteFunc(slices.Clone(c.Matched), func(name string) bool { return slices.Contains(c.Moved, name) })...)
			}
			if c.Does.Any(fact.Locks) && c.Does.Any(fact.Guarded) {
				add(claims, "")
			}
			if c.Counter == table {
				add(increments, "")
			}
		}
	}
}

func (u uses) does(c contents.Change, name string, how use) bool {
	return u[asCalled(c.Table, name)]&how != 0
}
