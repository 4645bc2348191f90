package moves

import (
	"fmt"
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/scenarios"
)

// callsUpTo is messagesUpTo for the calls that can get the error of a move.
func callsUpTo(at scenarios.At, servers []string) (all []Call) {
	for _, m := range messagesUpTo(at, servers) {
		if m.To != "" && at.Error != "" {
			all = append(all, Call{m, []string{at.Error}})
		}
	}
	return all
}

func TestMistakesInErrors(t *testing.T) {
	for fields, want := range map[string]string{
		"fault: error, to: s, command: SET":                 "belong together",
		"fault: reset, error: BUSY, to: s, command: SET":    "belong together",
		"fault: error, error: BUSY, from: s, command: SET":  "which request",
		"fault: error, error: BUSY, to: s":                  "which request",
		"fault: error, error: deadlok, to: s, command: SET": `unknown error "deadlok"`,
	} {
		sc, err := scenarios.Parse("file", []byte("name: x\nclients: [A, B, C]\nmoves:\n  - {client: A, move: try, "+fields+"}"))
		if err == nil {
			err = Check(sc)
		}
		if err == nil || !strings.HasPrefix(err.Error(), "file:4: ") || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %s", fields, err, want)
		}
	}
}

func TestWhichServerGivesTheErrors(t *testing.T) {
	call := func(server string, errors ...string) Call {
		return Call{scenarios.Message{To: server, Command: "SUBSCRIBE", Number: 1}, errors}
	}
	l := Lock{Servers: []string{"a", "b"}}
	for want, calls := range map[string][]Call{
		"":          {call("a")},
		"a/1":       {call("b", "BUSY"), call("a", "BUSY")},
		"servers/2": {call("a"), call("b", "BUSY")},
	} {
		got := ""
		for _, c := range l.fallible(calls) {
			got += fmt.Sprintf("%s/%d", c.To, c.Number)
		}
		if got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
