package services

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/kinds/services/judge"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
	"github.com/lockcheck/lockcheck/internal/servers/serverstest"
	"github.com/lockcheck/lockcheck/reports"
)

func raceRepairs(t *testing.T, change func(*program.Config)) *explore.Result {
	t.Parallel()
	serverstest.Long(t)
	needServers(t)
	serverstest.Admit(t)
	return runTest(t, true, Test, specOf(t, "repairs", func(c *program.Config) {
		c.Faults = []string{worklog.Overtaking}
		change(c)
	}))
}

// trialsOf describes the first finding of a request: its harm, each trial, and what is printed.
func trialsOf(result *explore.Result, request string) string {
	i := slices.IndexFunc(result.Findings, func(f *explore.Finding) bool { return f.Run.Harm().Requests[0] == request })
	if i < 0 {
		return "no finding"
	}
	run := result.Findings[i].Run
	parts := []string{run.Harm().Kind}
	for _, trial := range judge.LogOf(run).Trials {
		parts = append(parts, trial.Repair+" "+string(trial.Result)+": "+trial.Outcome)
	}
	word := "untried: "
	if run.Diagnosis.Tried {
		word = "tried: "
	}
	return strings.Join(append(parts, word+run.Diagnosis.Repair), " | ")
}

func wantTrials(t *testing.T, result *explore.Result, patterns map[string]string) {
	t.Helper()
	for request, pattern := range patterns {
		if got := trialsOf(result, request); !regexp.MustCompile(pattern).MatchString(got) {
			t.Errorf("%s:\n got %s\nwant %s", request, got, pattern)
		}
	}
}

func TestAnIndexIsTriedAndLeavesNothingBehind(t *testing.T) {
	result := raceRepairs(t, func(c *program.Config) { c.Only = []string{"/signup", "/welcome", "/subscribe"} })
	const index = `^damage \| a unique index works: .* 2 requests .* loser now fails.* \| tried: .*CREATE UNIQUE INDEX ON users \(email\)`
	wantTrials(t, result, map[string]string{
		"POST /signup":  index,
		"POST /welcome": index,
		// The route that needs equal rows is not among the raced ones.
		"POST /subscribe": `^damage \| a unique index fails: a second POST /import got 500 instead of 201 \| an advisory lock on email works: [^|]* \| ` +
			`tried: Take an advisory lock.*with the value of .email.*commit it after .INSERT INTO subscribers`,
	})
}

func TestLocksAndConditionsAreTried(t *testing.T) {
	result := raceRepairs(t, func(c *program.Config) { c.Only = []string{"/book", "/advance", "/debit", "/claim"} })
	wantTrials(t, result, map[string]string{
		"POST /book":  `^damage \| a lock on the parent row works: [^|]* \| tried: .*FROM shows WHERE id = … FOR UPDATE. before [^.]*\.$`,
		"POST /debit": `^damage \| a row lock works: [^|]* \| tried: Lock the row: add .FOR UPDATE.*commit it after .UPDATE accounts`,
		"POST /advance": `^damage \| a row lock untried: .*several connections.* \| a condition on the write works: .* 2 requests .* \| ` +
			`tried: .*AND state = …. to`,
		"POST /claim": `^damage \| an advisory lock on the table fails: the harm stayed \| untried: Make the write conditional on what was read`,
	})
}

func TestTheRepairOfAGivenRequestIsTried(t *testing.T) {
	result := raceRepairs(t, func(c *program.Config) {
		c.Tests = ""
		c.Requests = []string{"POST /debit"}
	})
	wantTrials(t, result, map[string]string{"POST /debit": `^damage \| a row lock works: .* 1 request .* \| tried: Lock the row`})
}

func TestTriedRepairsHoldInTheSource(t *testing.T) {
	result := raceRepairs(t, func(c *program.Config) { c.Env = append(c.Env, "REPAIRED=1") })
	if result.Status() != reports.Pass {
		t.Errorf("the status is %s: %s", result.Status(), findingsOf(result))
	}
	if spent := result.Totals[0].Phases.Parts.Repairs; spent != 0 {
		t.Errorf("a test without findings has spent %v on repairs", spent)
	}
}
