package explore

import (
	"context"
	"strings"
	"testing"
	"time"
)

func TestTheSearchGoesOnDuringAnExplanation(t *testing.T) {
	var f fake
	var counted []string
	f.Crowd = 2
	f.Explain = func(_ context.Context, trial *Trial) {
		trial.Meanwhile(func() { time.Sleep(time.Minute) })
	}
	f.Learn = func(trial *Trial) { counted = append(counted, trial.Scenario.Name) }
	_, outcome, err := f.search(t, fakeCases("v1 p2 v3 p4 p5")...)
	if err != nil {
		t.Fatal(err)
	}
	if got, want := strings.Join(counted, " "), "p2 p4 p5 v1 v3"; got != want {
		t.Errorf("the trials counted in the order %s, want %s", got, want)
	}
	if len(outcome.Findings) != 1 || f.took != time.Minute+time.Second {
		t.Errorf("got %d findings in %v of virtual time", len(outcome.Findings), f.took)
	}
}
