package services

import (
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/internal/servers/serverstest"
	"github.com/lockcheck/lockcheck/reports"
)

// onlyRaces is a value of --faults that gives a service with one process no fault.
const onlyRaces = "kill-main"

// chooseRoutes takes a name that lists the paths of the bank, with "." for "/", and any settings.
func chooseRoutes(c *program.Config, name string) {
	method := "POST"
	for word := range strings.FieldsSeq(name) {
		switch field, value, _ := strings.Cut(word, "="); field {
		case "curl":
			c.Requests = []string{"curl -X DELETE 127.0.0.1:{port1}/" + value}
		case "DELETE":
			method = word
		case "refused":
			c.Refused = value
		case "accept":
			c.Accept = []string{value}
		case "ignore":
			c.Ignore = []string{value}
		case "invariant":
			c.Invariant = `test "$(psql -At {data.url} -c 'SELECT sum(balance) FROM accounts')" = 100`
		case "files":
			c.Invariant, c.Reset = "test -d {dir}/credited", "rm -rf {dir}/debited {dir}/credited"
		default:
			c.Requests = append(c.Requests, method+" /"+strings.ReplaceAll(word, ".", "/"))
		}
	}
}

func TestAnErrorWithoutAFaultIsAFinding(t *testing.T) {
	serverstest.Long(t)
	judgeAll(t, "bank", chooseRoutes, []subject{
		{"transfer.1.2 transfer.2.1", onlyRaces, reports.Violation, `got 500.*ERROR 40P01 \(deadlock\).*Harm error.*Takes no fault.*Cause Deadlock`},
		{"sign_up.close", onlyRaces, reports.Violation, `got no answer.*unique violation.*Harm error \(users\)`},
		{"sign_up.crash", onlyRaces, reports.Violation, `copy A crashed without a fault: cannot go on \(exit status 3\).*Harm error`},
		{"sign_up.later sign_up.own refused=^599$", onlyRaces, reports.Pass, `serial run\? Yes`},
		{"busy", "overtake", reports.Pass, `POST /busy got 500 when it could not get its lock`},
	})
}

func TestAClientRetriesAfterAFault(t *testing.T) {
	serverstest.Long(t)
	judgeAll(t, "bank", chooseRoutes, []subject{
		{"pay accept=half-done", "kill", reports.Violation, `POST /charges was called 2 times instead of 1.*Harm damage.*the retry sent it again`},
		{"pay.order-1", "", reports.Pass, `serial run\? Yes`},
		{"buy.{{$uuid}}", "reset,kill", reports.Pass, `serial run\? Yes`},
		{"half_transfer", "kill", reports.Violation, `accounts.balance is 0 instead of 70.*Harm half-done.*Work in several steps`},
		{"half_transfer invariant accept=half-done", "reset", reports.Violation, `the invariant fails.*Harm damage`},
		{"transfer_in_files files", "kill", reports.Violation, `A killed at.*the invariant fails.*Harm damage`},
		{"keeps_lock.error", "api-error", reports.Violation, `retry .* gets 409.*Harm stuck.*Lock not released`},
		{"keeps_lock.timeout", "reset,api-error,api-timeout", reports.Violation, `no answer from the API.*Harm stuck.*Lock not released`},
		{"webhook", "reset", reports.Violation, "accounts.balance is 0 instead of 70; the answers were 500, 200.*Harm half-done.*after `SET seen:7"},
		{"claim", "kill", reports.Violation, `retry .* gets 409.*Harm stuck.*Work left in progress`},
		{"claim.3s", "kill,api-error", reports.Pass, `later request succeed\? Yes`},
	})
}

func TestALaterItemMeetsWhatAFaultHasLeft(t *testing.T) {
	serverstest.Long(t)
	t.Parallel()
	serverstest.Need(t, "mariadb")
	if exec.Command("/usr/bin/python3", "-c", "import pymysql").Run() != nil {
		t.Skip("needs PyMySQL")
	}
	judgeAll(t, "tasks", chooseVariant, []subject{
		{"stays", "kill", reports.Violation, `the next one is not finished.*Harm stuck.*Lock without an end: A was killed.*task_locks`},
		{"cleans", "kill", reports.Pass, `Is each item finished\? Yes`},
		{"crashes", "kill", reports.Violation, `crashed without a fault: RuntimeError: another worker has the task.*Harm error`},
	})
}

func TestASQLiteFilePreventsAPass(t *testing.T) {
	serverstest.Long(t)
	judgeAll(t, "bank", chooseRoutes, []subject{
		{"in_sqlite", onlyRaces, reports.Inconclusive, `uses stock.db, which lockcheck cannot read.*--invariant.*--ignore stock.db`},
		{"in_sqlite ignore=stock.db", onlyRaces, reports.Pass, `stock.db \(--ignore\)`},
	})
}

func TestNoFindingHidesAnother(t *testing.T) {
	serverstest.Long(t)
	needServers(t)
	for name, want := range map[string][]string{
		"visit_and_debit":    {"damage (prefs) by POST /visit_and_debit", "damage (accounts.balance) by POST /visit_and_debit"},
		"sign_up_with_bonus": {"damage (POST /charges) by POST /sign_up_with_bonus", "error (users) by POST /sign_up_with_bonus"},
		"DELETE cancel":      nil,
		"curl=cancel":        nil,
		"DELETE cancel.70":   {"damage (accounts.balance) by DELETE /cancel/70"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			spec := specOf(t, "bank", func(c *program.Config) {
				chooseRoutes(c, name)
				c.Faults = []string{"reset"}
			})
			result, err := explore.Test{Subjects: []run.Spec{spec}, Out: t.TempDir()}.Run(t.Context(), Test)
			var got []string
			for _, f := range result.Findings {
				if f.Run.Harm() == nil {
					t.Fatal(f.Run.Headline())
				}
				got = append(got, f.Run.Harm().String())
			}
			if err != nil || !slices.Equal(got, want) || want == nil && !strings.Contains(strings.Join(result.Notes, " "), "succeeded twice") {
				t.Errorf("the findings are %q, want %q: %v %q", got, want, err, result.Notes)
			}
		})
	}
}
