package reported_test

import (
	"os"
	"os/exec"
	"regexp"
	"testing"

	"github.com/lockcheck/lockcheck/internal/servers/serverstest"
)

var takes = regexp.MustCompile(`(?m)^ *Trigger .*`)

// Generated stories fail each lock that its scenario fails.
func TestStoriesFindTheReportedFlaws(t *testing.T) {
	for name, lock := range locks {
		if lock.headline == "" {
			continue
		}
		t.Run(name, func(t *testing.T) {
			serverstest.Gate(t)
			t.Parallel()
			cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.v", "-test.failfast", "-test.run=^TestLock$")
			cmd.Env = append(os.Environ(), tested+"="+name, withStories+"=1")
			out, err := cmd.CombinedOutput()
			if t.Logf("%s", takes.FindAll(out, -1)); err == nil || !takes.Match(out) {
				t.Errorf("%v, want a failed story:\n%s", err, out)
			}
		})
	}
}
