package services

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	_ "github.com/lockcheck/lockcheck/backends/all"
	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/run"
	_ "github.com/lockcheck/lockcheck/internal/servers/all"
	"github.com/lockcheck/lockcheck/internal/servers/serverstest"
	"github.com/lockcheck/lockcheck/reports"
)

func TestMain(m *testing.M) { serverstest.Main(m) }

// subject is a service with the result that it must get.
type subject struct {
	name   string
	faults string // as for --faults; "" means all
	status reports.Status
	want   string // a pattern for the report of the first finding, or for the notes
}

// specOf describes the service in a folder of testdata.
func specOf(t testing.TB, folder string, change func(*program.Config)) run.Spec {
	t.Helper()
	c := &program.Config{Timeout: program.DefaultTimeout}
	err := c.Read(filepath.Join("testdata", folder), func(string) bool { return false })
	change(c)
	if err = errors.Join(err, c.Check()); err != nil {
		t.Fatal(err)
	}
	spec, err := run.Spec{Seed: 1}.ForProgram(c)
	if err != nil {
		t.Fatal(err)
	}
	return spec
}

// judge tests a service. It returns the result with the text that a subject describes.
func judge(t testing.TB, spec run.Spec) (*explore.Result, string) {
	t.Helper()
	result, err := explore.Test{Subjects: []run.Spec{spec}, Out: t.TempDir(), FailFast: true}.Run(t.Context(), Test)
	if err != nil {
		t.Fatal(err, result.Notes)
	}
	if len(result.Findings) == 0 {
		return result, fmt.Sprint(result.Notes, result.Totals[0].Reasons, result.Answers, result.Untested)
	}
	found := result.Findings[0].Run
	if again, err := run.CheckRun(found.Dir, run.CheckOptions{}); err != nil || again.Story() != found.Story() {
		t.Errorf("the stored run is judged differently: %v", err)
	}
	var report strings.Builder
	if err := reports.Text(&report, found, reports.Options{Width: 100}); err != nil {
		t.Fatal(err)
	}
	t.Log(report.String())
	return result, strings.Join(strings.Fields(report.String()), " ") + fmt.Sprint(result.Answers)
}

func needServers(t *testing.T) {
	if testing.Short() {
		t.Skip("needs servers")
	}
	serverstest.Need(t, "redis")
	serverstest.Need(t, "postgres")
	if exec.Command("/usr/bin/python3", "-c", "import redis, psycopg2").Run() != nil {
		t.Skip("needs redis-py and psycopg2")
	}
}

// judgeAll tests the subjects in a folder. choose selects one by its name.
func judgeAll(t *testing.T, folder string, choose func(c *program.Config, name string), all []subject) {
	needServers(t)
	for _, s := range all {
		t.Run(s.name, func(t *testing.T) {
			t.Parallel()
			result, text := judge(t, specOf(t, folder, func(c *program.Config) {
				if choose(c, s.name); s.faults != "" {
					c.Faults = strings.Split(s.faults, ",")
				}
			}))
			if result.Status() != s.status || !regexp.MustCompile(s.want).MatchString(text) {
				t.Errorf("got %s, want %s with %q: %.600s", result.Status(), s.status, s.want, text)
			}
		})
	}
}

func TestWallets(t *testing.T) {
	const twice, late = `debits has 2 added rows instead of 1.*`, `Takes a delay longer than the lease.*`
	judgeAll(t, "wallet", func(c *program.Config, name string) { c.Env = append(c.Env, "VARIANT="+name, "LEASE=4") }, []subject{
		{"conditional", "", reports.Pass, `debits.receipt \(values that differ.*lock:account:\* \(locks\).*add a second --request`},
		{"token", "cut", reports.Pass, `token \(counters\)`},
		{"advisory", "reset,kill", reports.Pass, `send nothing to redis`},
		{"row-lock", "reset,sigterm", reports.Pass, `send nothing to redis`},
		{"plain", "freeze", reports.Violation, twice + late + `LEASE ENDED [^E].*No fencing.*make the write conditional`},
		{"token-on-write", "cut", reports.Violation, twice + late + `Token only on writes: after a lease had ended, B read.*Store the token in the row before`},
		{"charge-first", "cut", reports.Violation, `POST /payouts was called 2 times.*` + late + `without an idempotency key.*no fencing token protects`},
		{"read-before-lock", "", reports.Violation, twice + "Takes no fault.*Read before the lock: B sent `SELECT balance.*Take the lock first"},
		{"release-before-commit", "", reports.Violation, twice + `Takes no fault.*Release before commit.*only after the write is committed`},
		{"wrong-key", "", reports.Violation, twice + `Takes no fault.*Different keys.*Build the key`},
		{"snapshot", "", reports.Violation, twice + `Takes no fault.*Snapshot older than the lock.*READ COMMITTED`},
	})
}

func TestIdempotencyLibraries(t *testing.T) {
	serverstest.Long(t)
	const folder = "../../../../examples/services/payments"
	if _, err := os.Stat(filepath.Join("testdata", folder, "node_modules")); err != nil {
		t.Skip("needs make examples/services/payments/node_modules")
	}
	judgeAll(t, folder, func(c *program.Config, name string) { c.Env = append(c.Env, strings.Fields("LIBRARY="+name)...) }, []subject{
		{"powertools", "", reports.Violation, `POST /charges was called 2 times.*Takes no fault.*Refusal ignored.*No token protects the outside call POST /charges`},
		{"powertools-in-lambda", "reset", reports.Violation, `POST /charges was called 2 times.*Takes an ordinary fault`},
		{"powertools-in-lambda IDEMPOTENT=1 TIMEOUT_MS=3000", "cut,kill", reports.Pass, `later request succeed\? Yes`},
		{"node-idempotency", "cut,kill", reports.Violation, `A killed at.*still gets 409.*Harm stuck.*PX 86400000`},
	})
}

// chooseHandlers takes a name that lists the handlers of the shop.
func chooseHandlers(c *program.Config, name string) {
	for word := range strings.FieldsSeq(name) {
		switch word {
		case "ignored":
			c.Ignore = []string{"audit_log"}
		case "polling":
			c.Env = append(c.Env, "POLL=1")
		case "hasty":
			c.Env = append(c.Env, "RELEASE_ON_SIGTERM=1")
		default:
			c.Requests = append(c.Requests, "POST /"+word)
		}
	}
}

func TestEachKindOfStoryFindsItsFlaw(t *testing.T) {
	serverstest.Long(t)
	judgeAll(t, "shop", chooseHandlers, []subject{
		{"no_expiry", "kill", reports.Violation, `A killed at.*No later request succeeds.*Lock without an end`},
		{"never_released", "cut", reports.Violation, `No fencing`},
		{"row_lease", "cut", reports.Violation, "No fencing.*`WITH sold"},
		{"sell", "", reports.Violation, `No lock: A read`},
		{"process_lock", "", reports.Violation, `Lock in each process`},
		{"autocommit", "", reports.Violation, `Lock outside a transaction`},
		{"not_atomic", "", reports.Violation, `until B is at.*Lock not atomic`},
		{"foreign_release", "", reports.Violation, `Release of another's lock`},
		{"gives_up", "overtake", reports.Violation, `Refusal ignored`},
		{"locked restock", "", reports.Violation, `items.stock is 0 instead of 1.*Request without the lock`},
		{"second_connection", "reset", reports.Violation, `Takes an ordinary fault.*Lock lost with its connection`},
		{"early_return", "", reports.Violation, `No later request succeeds.*Takes no fault.*Lock not released`},
		{"pooled_lock", "", reports.Violation, `both requests on A.*Lock shared within a copy`},
		{"one_statement", "", reports.Violation, `requests at once.*Race inside a statement`},
		{"locked_statement", "cut", reports.Violation, `at the same moment.*orders has 2 added rows.*Race inside a statement: a lease ended.*unique index`},
		{"locked_insert", "cut", reports.Violation, `No fencing.*lock a row that all these requests need`},
		{"pay", "reset", reports.Violation, `losing the answer.*Retry of a write.*idempotency key`},
		{"slow_commit", "", reports.Violation, `A held back at \[COMMIT\].*Release before commit`},
		{"short_lease", "cut", reports.Violation, `Takes no fault.*Lease shorter than the work`},
		{"shared_lock", "", reports.Violation, `Takes no fault.*Shared lock: .* lets several holders in`},
		{"missing_row", "", reports.Violation, `orders has 2 added rows.*Lock on a missing row`},
		{"early_write", "", reports.Violation, "Write before the lock: B was refused the lock, but its `INSERT"},
		{"shared_basket", "", reports.Violation, `both requests on A.*State shared within a copy`},
		{"transfer transfer_back", "", reports.Violation, `Takes no fault.*Deadlock.*Take locks in one order`},
		{"locked hasty", "sigterm", reports.Violation, `A sent SIGTERM at.*Release on shutdown`},
		{"audited", "", reports.Violation, "bookkeeping.*`--ignore audit_log`"},
	})
}

func TestCorrectServicesPass(t *testing.T) {
	serverstest.Long(t)
	judgeAll(t, "shop", chooseHandlers, []subject{
		{"noisy polling", "cut", reports.Pass, `next-order \(counters\); heartbeat.value \(changed by idle copies\)`},
		{"outbox polling", "cut", reports.Pass, `audit_log.what`},
		{"pay_with_key", "", reports.Pass, `serial run\? Yes`},
		{"row_lock restock", "reset", reports.Pass, `orders.id`},
		{"audited ignored", "cut", reports.Pass, `audit_log \(--ignore\)`},
	})
}

func TestAPassIsEarned(t *testing.T) {
	judgeAll(t, "shop", chooseHandlers, []subject{
		{"missing", "", reports.Error, `POST /missing fails alone: 500`},
		{"reads", "", reports.Inconclusive, `POST /reads changes nothing`},
		{"direct", "", reports.Inconclusive, `around the proxies`},
		{"cached", "", reports.Inconclusive, `serial runs disagree: items.stock is \d+ instead of \d+. A cache`},
		{"remembers", "", reports.Inconclusive, `after the data was restored it gets 409. A cache`},
	})
}
