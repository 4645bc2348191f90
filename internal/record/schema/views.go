package schema

import (
	"maps"
	"slices"
)

// AnyTable is a source of a view that may read more than it names, as when it calls a function.
const AnyTable = "*"

// Views has the sources of each name that stands for other tables: a view, a partition, or a table with heirs.
// A source is a table, another view, or AnyTable. All names are spelt as by [Fold].
type Views map[string][]string

// Add notes some sources of a view. Views of different schemas that have one name count as one view.
func (v Views) Add(view string, sources ...string) {
	view = Fold(view)
	for _, source := range sources {
		v[view] = append(v[view], Fold(source))
	}
}

// Only returns the views among names, and the views that those read. It returns nil if there are none.
func (v Views) Only(names []string) Views {
	reached := Views{}
	for pending := slices.Clone(names); len(pending) > 0; pending = pending[1:] {
		name := Fold(pending[0])
		if v[name] != nil && reached[name] == nil {
			reached[name] = v[name]
			pending = append(pending, v[name]...)
		}
	}
	if len(reached) == 0 {
		return nil
	}
	return reached
}

// Behind returns the sorted sources that a statement reaches through the views among names.
func (v Views) Behind(names []string) []string {
	sources := slices.Concat(slices.Collect(maps.Values(v.Only(names)))...)
	slices.Sort(sources)
	return slices.Compact(sources)
}
