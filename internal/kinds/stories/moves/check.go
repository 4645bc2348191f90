package moves

import (
	"errors"
	"fmt"
	"slices"

	"github.com/lockcheck/lockcheck/internal/client"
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
	kinds = append(kinds, record.Withhold, client.Cancel, failOver, switchOver)
	for n, m := range sc.Moves {
		wrong := func(format string, args ...any) {
			errs = append(errs, scenarios.Error{File: sc.File, Line: m.Line, Msg: fmt.Sprintf(format, args...)})
		}
		plays := func(name string) bool { return slices.Index(sc.Clients, name) < ideal.Players }
		switch known := find(m.Name); {
		case len(sc.Clients) < ideal.Players && n == 0:
			wrong("moves need at least %d clients, because some of them probe: add more to \"clients\"", ideal.Players)
		case n == 0 && misplaced(sc) != "":
			wrong("%s: change \"nodes\" or the order of \"clients\"", misplaced(sc))
		case known == nil:
			wrong("unknown move %q%s", m.Name, registry.Hint(m.Name, names))
		case (m.Name == RandomProgram) != (m.Program != nil):
			wrong("the move %s and \"program\" belong together: write both, as in \"move: %[1]s, program: {keys: 8}\"", RandomProgram)
		case m.Program != nil && unknownIn(m.Program) != "":
			wrong("%s", unknownIn(m.Program))
		case (m.Name == PauseThread) != (m.Pause != nil):
			wrong("the move %s and \"pause\" belong together: write both, as in \"move: %[1]s, pause: {during: release, meanwhile: acquire}\"", PauseThread)
		case m.Pause != nil && unknownInPause(m.Pause) != "":
			wrong("%s", unknownInPause(m.Pause))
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

// misplaced says why the clients of a story cannot share their nodes as written, or returns "".
func misplaced(sc *scenarios.Scenario) string {
	hasThreads := HasThreads(sc)
	for name, node := range sc.Nodes {
		place := slices.Index(sc.Clients, name)
		host := slices.Index(sc.Clients, node)
		switch {
		case hasThreads && (place < ideal.Players || host >= outsider):
			return "with a random program or a pause, the first three clients have their own nodes, and further ones can share only those of the first two"
		case !hasThreads && (place != 1 || host != 0):
			return "with moves, only the second client can share the node of the first"
		}
	}
	return ""
}

// unknownIn describes the first word of a program that means nothing, or returns "".
func unknownIn(p *scenarios.Program) string {
	var kinds, ops, faults []string
	isEmpty := func(word string) bool { return word == "" }
	for _, k := range nameKinds[1:] {
		kinds = append(kinds, k.name)
	}
	for _, op := range operations {
		ops = append(ops, op.name)
	}
	for _, f := range programFaults() {
		faults = append(faults, f.name)
	}
	for _, list := range []struct {
		what         string
		given, known []string
	}{{"kind of names", slices.DeleteFunc([]string{p.Names}, isEmpty), kinds}, {"operation", p.Operations, ops}, {"fault", p.Faults, faults}} {
		for _, word := range list.given {
			if !slices.Contains(list.known, word) {
				return fmt.Sprintf("unknown %s %q in a program%s", list.what, word, registry.Hint(word, list.known))
			}
		}
	}
	return ""
}
