package routes

import (
	"maps"

	"github.com/lockcheck/lockcheck/internal/record/schema"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
)

// footprint has the tables and key patterns that an operation uses, in the spelling of [schema.Fold].
type footprint struct {
	used    map[string]bool // read or written
	written map[string]bool
	homes   map[string]string // the server of each name
	// opaque has the SQL servers in which the operation may use any table, because it calls a function.
	opaque map[string]bool
}

func newFootprint() footprint {
	return footprint{used: map[string]bool{}, written: map[string]bool{}, homes: map[string]string{}, opaque: map[string]bool{}}
}

func (f footprint) addUse(server, name string) {
	name = schema.Fold(name)
	f.used[name] = true
	f.homes[name] = server
}

func (f footprint) addWrite(server, name string) {
	f.addUse(server, name)
	f.written[schema.Fold(name)] = true
}

func (f footprint) addCalls(calls servicelog.Calls) {
	for _, c := range calls {
		if c.Server == servicelog.API {
			continue
		}
		for _, name := range c.Objects {
			f.addUse(c.Server, name)
		}
		for _, name := range c.Written {
			f.addWrite(c.Server, name)
		}
		if c.IsSQL() && c.Does.Any(fact.Unknown) && !c.Background {
			f.opaque[c.Server] = true
		}
	}
}

// addViews adds the tables behind the views that calls name. They count as read: only the changes show which are written.
func (f footprint) addViews(calls servicelog.Calls, views schema.Views) {
	for _, c := range calls.Where((*servicelog.Call).IsSQL) {
		for _, source := range views.Behind(c.Objects) {
			if source == schema.AnyTable {
				f.opaque[c.Server] = true
			} else {
				f.addUse(c.Server, source)
			}
		}
	}
}

func (f footprint) add(other footprint) {
	maps.Copy(f.used, other.used)
	maps.Copy(f.written, other.written)
	maps.Copy(f.homes, other.homes)
	maps.Copy(f.opaque, other.opaque)
}

// affects reports whether f writes a table or a key that other may use.
func (f footprint) affects(other footprint) bool {
	for name := range f.written {
		if other.used[name] || other.opaque[f.homes[name]] {
			return true
		}
	}
	return false
}
