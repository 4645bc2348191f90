package candidate

import (
	"slices"

	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/routes"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/rows"
	"github.com/lockcheck/lockcheck/internal/record/schema"
)

// deriver builds aimed pairs and sequences, by changing the ids, values and credentials of recorded requests.
type deriver struct {
	catalog *routes.Catalog
	rows    *rows.Index
	senders senders
}

// Derive returns the candidates among operations whose requests differ from the recorded ones.
// The catalog must have been surveyed. Derive modifies no argument.
func Derive(catalog *routes.Catalog, operations []*routes.Operation, tables schema.Tables) []Candidate {
	d := &deriver{catalog: catalog, rows: rows.NewIndex(catalog, tables), senders: newSenders(catalog.Requests)}
	working := slices.DeleteFunc(slices.Clone(operations), func(o *routes.Operation) bool {
		canRepeat := !o.Unanswered() && o.Representatives() != nil
		return didNoWork(o) || o.Routine || !canRepeat
	})
	return slices.Concat(d.findVaried(working), d.findAimed(working), d.findRivals(working), d.findSequences(operations, working))
}
