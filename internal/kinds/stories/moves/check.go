package moves

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/lockcheck/lockcheck/internal/kinds/stories/ideal"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/sys/registry"
	"github.com/lockcheck/lockcheck/internal/wire/transient"
	"github.com/lockcheck/lockcheck/scenarios"
)

// Check returns the errors in the moves of a scenario.
func Check(sc *scenarios.Scenario) error {
	var errs []error
	var names, talking, overtaking, kinds []string
	for _, m := range table {
		names = append(names, m.name)
		if m.talks {
			talking = append(talking, m.name)
		}
		if m.overtakes {
			overtaking = append(overtaking, m.name)
		}
	}
	kinds = append(kinds, record.ServerError)
	for _, k := range faultsAtMessages() {
		kinds = append(kinds, k.Name)
	}
	kinds = append(kinds, record.Withhold, failOver, switchOver)
	for n, m := range sc.Moves {
		wrong := func(format string, args ...any) {
			errs = append(errs, scenarios.Error{File: sc.File, Line: m.Line, Msg: fmt.Sprintf(format, args...)})
		}
		plays := func(name string) bool { return slices.Index(sc.Clients, name) < ideal.Players }
		switch known := find(m.Name); {
		case len(sc.Clients) < ideal.Players && n == 0:
			wrong("moves need at least %d clients, because some of them probe: add more to \"clients\"", ideal.Players)
		case n == 0 && len(sc.Nodes) > 0 && !maps.Equal(sc.Nodes, map[string]string{sc.Clients[1]: sc.Clients[0]}):
			wrong("with moves, only the second client can share the node of the first: change \"nodes\" or the order of \"clients\"")
		case known == nil:
			wrong("unknown move %q%s", m.Name, registry.Hint(m.Name, names))
		case known.general && m.Client != "":
			wrong("no client makes the move %s: leave out \"client\"", m.Name)
		case !known.general && m.Client == "":
			wrong("who makes the move %s? Add \"client\"", m.Name)
		case !plays(m.Client) || !plays(m.At.By):
			wrong("only the first %d clients make moves, and the others probe: change the order of \"clients\"", ideal.Players)
		case m.At != scenarios.At{} && !known.talks:
			wrong("the messages of %s cannot be disturbed%s", m.Name, registry.Hint(m.Name, talking))
		case m.At.By != "" && !slices.Contains(overtaking, m.At.Doing):
			wrong("a client cannot overtake with the move %q%s", m.At.Doing, registry.Hint(m.At.Doing, overtaking))
		case m.At.By != "" && m.At.By == m.Client && !known.background:
			wrong("%s cannot overtake itself in the move %s: name another client", m.Client, m.Name)
		case m.At.Fault != "" && !slices.Contains(kinds, m.At.Fault):
			wrong("fault %q cannot begin at the message of a move%s", m.At.Fault, registry.Hint(m.At.Fault, kinds))
		case m.At.Error != "" && !slices.Contains(transient.Names(), m.At.Error):
			wrong("unknown error %q%s", m.At.Error, registry.Hint(m.At.Error, transient.Names()))
		}
	}
	return errors.Join(errs...)
}
