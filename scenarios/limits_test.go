package scenarios_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/scenarios"
)

func sized(clients, steps int, step string) []byte {
	text := []byte("name: x\nclients: [c0")
	for i := 1; i < clients; i++ {
		text = fmt.Appendf(text, ", c%d", i)
	}
	return fmt.Appendf(text, "]\nsteps:\n- &s %s\n%s", step, strings.Repeat("- *s\n", steps-1))
}

func TestLimitsOfAScenario(t *testing.T) {
	const step = "{client: c0, do: check}"
	s, err := scenarios.Parse("f", sized(scenarios.MaxClients, scenarios.MaxSteps, step))
	if err != nil || len(s.Clients) != scenarios.MaxClients || len(s.Steps) != scenarios.MaxSteps {
		t.Errorf("at the limits: %v", err)
	}
	for want, text := range map[string][]byte{
		`f:2: "clients" has 5001 names, and the limit is 5000`:          sized(scenarios.MaxClients+1, 1, step),
		`f:100004: "steps" has 100001 entries, and the limit is 100000`: sized(1, scenarios.MaxSteps+1, step),
	} {
		if _, err := scenarios.Parse("f", text); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "\n") {
			t.Errorf("got %v, want only %s", err, want)
		}
	}
}

func TestOnlyTheFirstOfVeryManyMistakesAreListed(t *testing.T) {
	for step, want := range map[string]int{"{client: nobody, do: check}": 101, "{client: c0, do: nothing}": 2} {
		_, err := scenarios.Parse("f", sized(1, 1000, step))
		if errs, _ := errors.AsType[scenarios.Errors](err); len(errs) != want || !strings.Contains(errs[want-1].Msg, "there may be more") {
			t.Errorf("%s: %d errors, want %d: %v", step, len(errs), want, err)
		}
	}
}
