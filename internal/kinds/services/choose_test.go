package services

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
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

// chooseWork takes a name that lists paths, variables and the backend.
func chooseWork(c *program.Config, name string) {
	for word := range strings.FieldsSeq(name) {
		switch field, value, isSetting := strings.Cut(word, "="); {
		case field == "backend":
			c.Backend = value
		case field == "TIMER":
			c.Env, c.Beside = append(c.Env, word), nil
		case isSetting:
			c.Env = append(c.Env, word)
		default:
			c.Requests = append(c.Requests, "POST /"+word)
		}
	}
}

// chooseCase takes the name of a file or a folder, and then any requests, entries of --ignore and variables.
func chooseCase(c *program.Config, name string) {
	for _, word := range strings.Fields(name)[1:] {
		if ignored, ok := strings.CutPrefix(word, "ignore="); ok {
			c.Ignore = strings.Split(ignored, ",")
		} else if strings.Contains(word, "=") {
			c.Env = append(c.Env, word)
		} else {
			c.Requests = []string{"POST /" + word}
		}
	}
	if !c.IsService() {
		c.Parallel = 2
	}
}

// chooseCauses takes a name that lists paths, with "." for "/", and any settings. A path in capitals is an operation of GraphQL too.
func chooseCauses(c *program.Config, name string) {
	c.Requests = nil
	for word := range strings.FieldsSeq(name) {
		switch path := "POST /" + strings.ReplaceAll(strings.ToLower(word), ".", "/"); {
		case word == "repaired":
			c.Env = append(c.Env, "REPAIRED=1")
		case word == "mariadb":
			c.Backend = word
		case word == strings.ToUpper(word):
			c.Requests = append(c.Requests, path+` {"query": "mutation { `+strings.ToLower(word)+`Order { id } }"}`)
		default:
			c.Requests = append(c.Requests, path)
		}
	}
}

func chooseOnMySQL(c *program.Config, _ string) { c.Backend = "mysql" }

func chooseLibrary(c *program.Config, name string) {
	c.Env = append(c.Env, strings.Fields("LIBRARY="+name)...)
}

func chooseMigration(c *program.Config, name string) {
	const sql = "mariadb -h {host} -P {port} -u {user} -p{password} {database} -Ne "
	chooseVariant(c, name)
	c.Setup = sql + "'CREATE TABLE invoices (id serial, number int)'"
	c.Command = shell.Script(sql + "'SHOW INDEX FROM invoices' | grep number || " + sql + "'ALTER TABLE invoices ADD INDEX (number)'")
}

func chooseWithLogLines(c *program.Config, name string) {
	chooseVariant(c, name)
	c.Work, c.Idle, c.Timeout, c.Parallel = "working on", "done", 30*time.Second, 0
}

// chooseInGuide takes a variant of the example wallet, and then perhaps two idempotency keys.
func chooseInGuide(c *program.Config, name string) {
	variant, keys, _ := strings.Cut(name, " ")
	c.Command, c.Setup, c.Env = []string{"sh", "-c", `exec "$WALLET" serve`}, `"$WALLET" migrate`, append(c.Env, "VARIANT="+variant)
	if one, other, ok := strings.Cut(keys, " "); ok {
		c.Requests = []string{c.Requests[0] + " key=" + one, c.Requests[0] + " key=" + other}
	}
}

// variantsInGuide returns the variants of the example wallet with the verdicts that docs/choose.md states.
func variantsInGuide() []subject {
	page, err := os.ReadFile("../../../docs/choose.md")
	rows := regexp.MustCompile("(?m)^\\| `([a-z-]+)` \\|.*\\| \\*\\*(.*)\\*\\*").FindAllStringSubmatch(string(page), -1)
	if len(rows) != 7 && err == nil { // lockcheck's helper processes run this too, in other folders
		panic(fmt.Sprintf("docs/choose.md has %d variants, want 7", len(rows)))
	}
	all := []subject{{"idempotency-key a b", "", reports.Violation, "Cause No lock"}}
	for _, row := range rows {
		if variant, verdict := row[1], row[2]; verdict == "Passed" {
			all = append(all, subject{variant, "", reports.Pass, `serial run\? Yes`})
		} else {
			all = append(all, subject{variant, "", reports.Violation, "Cause " + verdict})
		}
	}
	return all
}

var buildWallet = sync.OnceValues(func() ([]byte, error) {
	return exec.Command("go", "build", "-ldflags=-s -w", "-o", "../../../bin/example-wallet", "../../../examples/compose").CombinedOutput()
})

func builtWallet(t *testing.T, c *program.Config) {
	wallet, _ := filepath.Abs("../../../bin/example-wallet")
	if out, err := buildWallet(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	c.Env = append(c.Env, "WALLET="+wallet)
}

func installed(software string) func(*testing.T, *program.Config) {
	return func(t *testing.T, _ *program.Config) { serverstest.Need(t, software) }
}

func modulesIn(example string) func(*testing.T, *program.Config) {
	return func(t *testing.T, _ *program.Config) {
		if _, err := os.Stat(filepath.Join("testdata", examples, example, "node_modules")); err != nil {
			t.Skipf("needs make examples/%s/node_modules", example)
		}
	}
}

func symfonyLock(t *testing.T, _ *program.Config) {
	if exec.Command("php", "-r", `require 'Symfony/Component/Lock/autoload.php'; exit((int) !extension_loaded('pdo_pgsql'));`).Run() != nil {
		t.Skip("needs php-symfony-lock and php-pgsql")
	}
}

func pyMySQL(t *testing.T, _ *program.Config) {
	if serverstest.Need(t, "mariadb"); exec.Command("/usr/bin/python3", "-c", "import pymysql").Run() != nil {
		t.Skip("needs PyMySQL")
	}
}

func expiringFields(t *testing.T, _ *program.Config) {
	if out, _ := exec.Command("redis-server", "--version").Output(); !regexp.MustCompile(`v=(7\.[4-9]|[89]\.)`).Match(out) {
		t.Skip("needs Redis 7.4")
	}
}
