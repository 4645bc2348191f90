package services

import (
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/servers/serverstest"
	"github.com/lockcheck/lockcheck/internal/sys/shell"
	"github.com/lockcheck/lockcheck/reports"
)

// chooseVariant takes a name with the value of VARIANT, and then any settings after commas.
func chooseVariant(c *program.Config, name string) {
	parts := strings.Split(name, ", ")
	c.Env = append(c.Env, "VARIANT="+parts[0])
	if c.Parallel = 2; c.Once { // other tests run at the same time
		c.Parallel = 1
	}
	for _, setting := range parts[1:] {
		switch field, value, _ := strings.Cut(setting, "="); field {
		case "backend":
			c.Backend = value
		case "data":
			c.Data = value
		case "ttl":
			c.TTL, _ = time.ParseDuration(value)
		case "lanes":
			c.Parallel, _ = strconv.Atoi(value)
		default:
			c.Env = append(c.Env, setting)
		}
	}
}

// chooseScript takes the name of a script in testdata/cases, and "ok" for its twin.
func chooseScript(c *program.Config, name string) {
	script, twin, _ := strings.Cut(name, " ")
	c.Env, c.Once = append(c.Env, "SCRIPT="+script+".py", "TWIN="+twin), script != "requeued"
	if c.Parallel = 1; !c.Once {
		c.Load, c.TTL, c.Parallel = `/usr/bin/python3 "$SCRIPT" add`, time.Second, 0
	}
}

func TestScripts(t *testing.T) {
	serverstest.Long(t)
	t.Parallel()
	judgeAll(t, "cases", chooseScript, []subject{
		{"flag_then_set", "", reports.Violation, `until B is at.*applied has \d added rows instead of 3.*Takes no fault.*Lock not atomic`},
		{"flag_then_set ok", "", reports.Violation, `A killed at.*No later run succeeds.*refused the lock.*Lock without an end`},
		{"old_snapshot", "", reports.Violation, `A run fails beside another.*could not serialize.*Takes no fault.*Snapshot older than the lock`},
		{"old_snapshot ok", "reset,kill", reports.Pass, `Does a later run succeed without help\? Yes`},
		{"requeued", "cut", reports.Violation, `invoices has \d added rows instead of.*Handler not idempotent: A's lease ended`},
		{"requeued ok", "cut,kill", reports.Pass, `jobs \(the queue's bookkeeping\).*cut \d.*kill \d`},
	})
}

func TestJobs(t *testing.T) {
	serverstest.Long(t)
	t.Parallel()
	judgeAll(t, "nightly", chooseVariant, []subject{
		{"index", "", reports.Violation, `schema has 2 added rows instead of 1.*invoices_number_idx1.*No lock`},
		{"locked-index", "kill", reports.Pass, `like one after another\? Yes`},
		{"two-steps", "kill", reports.Violation, `invoices has 2 added rows instead of 1.*Work in several steps: A was killed`},
		{"gives-way", "reset", reports.Pass, `invoices.id \(values that differ`},
		{"orphan", "kill-main", reports.Violation, `main process killed.*a later run is refused the lock, and ends with status 0.*child`},
	})
}

func TestAJobThatFailsAfterItsLease(t *testing.T) {
	serverstest.Long(t)
	t.Parallel()
	judgeAll(t, "report", chooseVariant, []subject{
		{"plain, lanes=2", "kill", reports.Pass, `a run failed after a delay longer than its lease, so its story has no verdict.*the cleanup has failed`},
		{"tidy, lanes=2", "kill", reports.Violation, `A run fails beside another.*no such key.*Takes no fault`},
		{"resumes, lanes=2", "kill", reports.Pass, `Does a later run succeed without help\? Yes`},
		{"waits, lanes=2", "kill", reports.Violation, `No later run succeeds.*the draft is still there`},
	})
}

func TestAMigrationOnMariaDB(t *testing.T) {
	serverstest.Long(t)
	t.Parallel()
	serverstest.Need(t, "mariadb")
	judgeAll(t, "nightly", func(c *program.Config, name string) {
		const sql = "mariadb -h {host} -P {port} -u {user} -p{password} {database} -Ne "
		chooseVariant(c, name)
		c.Setup = sql + "'CREATE TABLE invoices (id serial, number int)'"
		c.Command = shell.Script(sql + "'SHOW INDEX FROM invoices' | grep number || " + sql + "'ALTER TABLE invoices ADD INDEX (number)'")
	}, []subject{{"index, backend=mariadb", "", reports.Violation, `schema has 2 added rows instead of 1.*invoices.number_2.*No lock`}})
}

func TestAJobThatLosesOnlyTheConnectionOfItsLock(t *testing.T) {
	serverstest.Long(t)
	t.Parallel()
	if exec.Command("php", "-r", `require 'Symfony/Component/Lock/autoload.php'; exit((int) !extension_loaded('pdo_pgsql'));`).Run() != nil {
		t.Skip("needs php-symfony-lock and php-pgsql")
	}
	judgeAll(t, "symfony", chooseVariant, []subject{
		{"symfony", "reset", reports.Violation, `two invoices have the number 1.*Lock lost with its connection`},
	})
}

func TestWorkers(t *testing.T) {
	serverstest.Long(t)
	t.Parallel()
	judgeAll(t, "mailer", chooseVariant, []subject{
		{"select_then_mark plain, ttl=0, lanes=1", "", reports.Violation, `Takes no fault.*Claim not exclusive`},
		{"subselect plain, ttl=0", "overtake", reports.Violation, `Takes no fault.*Claim not exclusive`},
		{"transaction count, ttl=0", "", reports.Violation, `quota.mails is 99 instead of 98.*Data shared by items`},
		{"transaction call, ttl=0", "kill", reports.Violation, `POST /mails was called 2 times.*Handler not idempotent: A was killed.*idempotency key`},
		{"lease mark_first", "kill", reports.Violation, `sent has 0 added rows instead of 1.*Work in several steps`},
		{"pop once, ttl=0", "kill", reports.Violation, `Nobody finishes the item.*Item given up before the work`},
		{"stream plain", "kill", reports.Violation, `Handler not idempotent`},
		{"stream once", "", reports.Pass, `stream \(the queue's bookkeeping\)`},
		{"lease once, ttl=0", "", reports.Pass, `job_attempts, jobs \(the queue's bookkeeping\).*sent.worker.*cut \d`},
		{"lease nothing, lanes=1", "", reports.Inconclusive, `an item changes nothing`},
	})
}

func TestPublishedQueues(t *testing.T) {
	serverstest.Long(t)
	t.Parallel()
	const folder = "../../../../examples/workers/"
	if _, err := os.Stat(filepath.Join("testdata", folder, "node_modules")); err != nil {
		t.Skip("needs make examples/workers/node_modules")
	}
	withLogLines := func(c *program.Config, name string) {
		chooseVariant(c, name)
		c.Work, c.Idle, c.Timeout, c.Parallel = "working on", "done", 30*time.Second, 0
	}
	judgeAll(t, folder+"pg-boss", withLogLines, []subject{
		{"pg-boss", "", reports.Violation, `sent has \d added rows instead of.*Handler not idempotent`},
		{"pg-boss, STEP_MS=250, IDEMPOTENT=1", "", reports.Pass, `different items at once`},
	})
	judgeAll(t, folder+"graphile", withLogLines, []subject{
		{"graphile", "kill", reports.Violation, `Nobody finishes the item.*Claim without a timely end.*none under kill`},
	})
}

func TestSchedulers(t *testing.T) {
	serverstest.Long(t)
	t.Parallel()
	judgeAll(t, "clock", chooseVariant, []subject{
		{"own_timer, lanes=1", "", reports.Violation, `accounts.fees is moved by.*Timer in each copy`},
		{"released, lanes=1", "", reports.Violation, `reports has 2 added rows instead of 1.*Takes no fault.*Lock forgets the tick`},
		{"advances_late", "kill", reports.Violation, `Tick not idempotent: A was killed`},
		{"leader_on_the_side", "reset", reports.Violation, `A lost its lock with a connection`},
		{"leader_for_life, lanes=1", "kill", reports.Violation, `The ticks stop.*Lock without an end`},
		{"key_per_tick", "", reports.Pass, `ticks every [\d.]+m?s, and changes reports`},
		{"due_row", "kill", reports.Pass, `changes accounts.fees`},
		{"leader, ttl=1s, lanes=1", "freeze", reports.Inconclusive, `no copy took over from one that was cut off or frozen`},
	})
}

func TestTheServersFail(t *testing.T) {
	serverstest.Long(t)
	t.Parallel()
	serverstest.Need(t, "pgbouncer")
	const twice = `debits has 2 added rows instead of 1.*Takes an ordinary fault.*`
	judgeAll(t, "wallet", func(c *program.Config, name string) { chooseVariant(c, name+", LEASE=30") }, []subject{
		{"plain, backend=redis-replicated", "failover", reports.Violation, twice + `REPLICA LAGS.*FAILOVER.*Lock lost in a failover`},
		{"conditional, backend=redis-replicated", "failover", reports.Pass, ``},
		{"plain, backend=redis-cluster, CLUSTER=1", "failover", reports.Violation, twice + `Lock lost in a failover`}, // this client backs off for seconds
		{"plain, backend=redis-sentinel", "failover", reports.Violation, twice + `Lock lost in a failover`},
		{"plain, backend=redis-volatile", "restart", reports.Violation, twice + `Lock lost in a restart`},
		{"token, backend=redis-volatile", "restart", reports.Violation, `both had the same token`},
		{"advisory, data=postgres-replicated", "failover", reports.Pass, ``},
		{"advisory, data=pgbouncer", "reset,kill", reports.Pass, ``},
		{"session, data=pgbouncer", "", reports.Violation, `Session lock behind a pooler`},
	})
	judgeAll(t, "mailer", chooseVariant, []subject{
		{"lease call, data=postgres-replicated, LEASE=20s, ttl=20s", "failover", reports.Violation, `Handler not idempotent: the server failed over`},
		{"stream once, backend=redis-replicated", "failover", reports.Pass, `failover \d`},
	})
	judgeAll(t, "nightly", chooseVariant, []subject{
		{"locked-index, backend=postgres-synchronous", "restart,failover", reports.Pass, `restart \d.*failover \d`},
	})
}
