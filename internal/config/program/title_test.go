package program

import (
	"testing"

	"github.com/lockcheck/lockcheck/internal/sys/shell"
)

func TestAProgramIsNamedByItsScript(t *testing.T) {
	for want, command := range map[string][]string{
		"job":     {"/usr/bin/python3", "-u", "tasks/job.py"},
		"billing": {"java", "-jar", "billing.jar"},
		"my-job":  {"php8.2", "my job.php"},
		"knex":    {"npx", "knex", "migrate:latest"},
		"worker":  shell.Script("DEBUG=1 exec node worker.js"),
		"program": shell.Script("while true; do work; done"),
	} {
		if got := (&Config{Command: command}).Title(); got != want {
			t.Errorf("%q is named %s, want %s", command, got, want)
		}
	}
}
