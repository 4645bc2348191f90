package main

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/internal/servers/serverstest"
)

func TestComposeWorkerShipsACancelledOrder(t *testing.T) {
	m := teamWith(t, "ship", "PYTHON")
	requests := func(args ...string) []string {
		return briefly(append(args, "--request", "POST /orders/1/release", "--request", "POST /orders/1/cancel")...)
	}
	const found = `worker takes part.*shipments has 1 added row instead of 0.*api A redis api B db worker.*` +
		`Cause Request without the lock: worker had the lock from .* write UPDATE orders .* shop.py:42`
	t.Run("the stack fails, and again in a replay", func(t *testing.T) {
		out := m.program(t, exitViolation, found, requests("compose.yaml")...)
		m.expect(t, lockcheck(t, "replay", regexp.MustCompile(`lockcheck replay (\S+)`).FindStringSubmatch(out)[1]), exitOK, `returned in 1 of 1 runs`)
	})
	t.Run("the stack fails with the requests of a test", func(t *testing.T) {
		m.with("BLOCKING=1").program(t, exitViolation, found, briefly("compose.yaml", "--tests", `for step in release cancel; do curl -sS -X POST "$BASE_URL/orders/1/$step"; done`)...)
	})
	t.Run("the repaired stack passes, although the API depends on the worker", func(t *testing.T) {
		m.with("REPAIRED=1").program(t, exitOK, `Ran all \d+ planned stories.*Passed\. .*faults in worker`, requests("compose.yaml", "keep-worker.yaml")...)
	})
	t.Run("a worker that does not start leaves no plain pass", func(t *testing.T) {
		m.program(t, exitOK, `Passed in part: worker did not start.*the service worker, which has ended with exit status 1`,
			briefly("compose.yaml", "no-start.yaml", "--request", "POST /orders/1/cancel")...)
	})
}

func TestComposeServiceBehindTheOneUnderTest(t *testing.T) {
	m := teamWith(t, "inventory", "PYTHON")
	args := briefly("compose.yaml", "--service", "shop", "--request", "POST /orders")
	m.program(t, exitViolation, `inventory takes part.*with inventory delayed at \[UPDATE stock.*orders has 2 added rows instead of 1.*Cause No lock.* inventory's .SELECT units FROM stock`, args...)
	m.with("REPAIRED=1").program(t, exitOK, `Ran all \d+ planned stories.*Passed\.`, args...)
}

// The sweeper runs every 5 s, so only its call at the start tells of it before the serial runs.
func TestATimerInsideACopyLosesUsage(t *testing.T) {
	const cases = "../../internal/kinds/services/testdata/ordinary"
	beginLong(t)
	serverstest.Need(t, "postgres")
	m := team{dir: t.TempDir()}
	for _, name := range []string{"harness.py", "b09-sweeper/app.py", "b09-sweeper/lockcheck.yaml"} {
		text, err := os.ReadFile(filepath.Join(cases, name))
		if err != nil {
			t.Fatal(err)
		}
		m.write(t, name, string(text))
		repair := strings.NewReplacer("every(5)", "every(0.5)", "def sweep():", "@tx()\ndef sweep():", "pending > 0", "pending > 0 FOR UPDATE")
		m.write(t, filepath.Join("repaired", name), repair.Replace(string(text)))
	}
	m.expect(t, lockcheck(t, "program", "b09-sweeper", "--fail-fast"), exitViolation,
		`meters.billed is 10 instead of 20.*Trigger no fault.*Cause No lock: nothing keeps B out between A's .SELECT id, pending FROM meters.* \S*app.py:10 .* \S*app.py:11`)
	m.expect(t, lockcheck(t, "program", "repaired/b09-sweeper"), exitOK, `Ran all \d+ planned stories.*Passed\.`)
}
