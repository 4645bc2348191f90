package routes

import (
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

// groupIntoOperations sets the Operation of each request that may have used data.
// It returns the operations in the order of their first requests.
func groupIntoOperations(requests []*Request, routine routine) []*Operation {
	var operations []*Operation
	bySignature := map[string]*Operation{}
	for _, r := range requests {
		isHarmless := r.isSafe() || r.Status == http.StatusMethodNotAllowed
		if len(r.Calls) == 0 && isHarmless && !r.isWebSocket() {
			continue
		}
		calls := routine.ownCalls(r, r.Calls)
		o := newOperation(r, calls)
		signature := r.Route + "\n" + r.outline
		if o.Changed { // a word that only origins has taken for an id may still choose other code, as /payments/refund does
			signature += r.FormerRoute + o.statements.String()
		}
		if bySignature[signature] == nil {
			o.Routine = r.isSafe() && (routine.hasAllWrites(calls) || r.lasting == nil)
			bySignature[signature] = o
			operations = append(operations, o)
		}
		r.Operation = bySignature[signature]
		r.Operation.Requests = append(r.Operation.Requests, r)
		r.Operation.footprint.addCalls(calls)
	}
	return operations
}

// newOperation returns an operation that would fit r, without requests. It sets r.outline.
func newOperation(r *Request, calls servicelog.Calls) *Operation {
	o := &Operation{Route: r.Route, effects: effectsOf(calls), statements: statementsIn(calls), footprint: newFootprint()}
	mayHaveChanged := r.changed || r.Obstacle != "" // an obstacle may have hidden the changes
	o.Changed = r.isWebSocket() || (mayHaveChanged && len(o.effects) > 0)
	// "false" sorts before "true", so an operation that changes data gets the name without a number.
	r.outline = fmt.Sprintf("%t %d %q", !o.Changed, r.Status/100, slices.Sorted(maps.Keys(o.effects)))
	if r.isTurnedAway() {
		r.outline = "without calls: " + r.outline
	}
	return o
}

// nameOperations sets the names of the operations. Operations with the same outline get a digest, and then a number.
func (c *Catalog) nameOperations() {
	current := numberOutlines(c.Requests, func(r *Request) string { return r.Route })
	former := numberOutlines(c.Requests, func(r *Request) string { return r.FormerRoute })
	uses := map[string]int{}
	for _, o := range c.Operations {
		uses[current(o.Requests[0])]++
	}
	for _, o := range c.Operations {
		o.Name = current(o.Requests[0])
		if uses[o.Name] > 1 {
			o.Name += "." + o.digestOfWrites()
			uses[o.Name]++
		}
		if n := uses[o.Name]; n > 1 {
			o.Name += fmt.Sprint(".", n)
		}
		aliases := map[string]bool{}
		for _, r := range o.Requests {
			aliases[former(r)] = true
		}
		o.FormerNames = slices.Sorted(maps.Keys(aliases))
	}
}

// numberOutlines returns a function that names a request after its route. Equal names are numbered in the order of the
// outlines, because parallel tests send their requests in another order each time.
func numberOutlines(requests []*Request, routeOf func(*Request) string) func(*Request) string {
	keyOf := func(r *Request) string { return routeOf(r) + "\n" + r.outline }
	samples := map[string]*Request{}
	for _, r := range requests {
		if r.Operation != nil {
			samples[keyOf(r)] = r
		}
	}
	names := map[string]string{}
	uses := map[string]int{}
	for _, key := range slices.Sorted(maps.Keys(samples)) {
		name := strings.Join(word.FindAllString(strings.ToLower(routeOf(samples[key])), -1), "-")
		uses[name]++
		if uses[name] > 1 {
			name += fmt.Sprint(".", uses[name])
		}
		names[key] = name
	}
	return func(r *Request) string { return names[keyOf(r)] }
}
