//go:build gate

package reported_test

import (
	"os"
	"os/exec"
	"regexp"
	"testing"
)

var takes = regexp.MustCompile(`(?m)^ *Takes .*`)

// Generated stories fail each lock that its scenario fails.
func TestStoriesFindTheReportedFlaws(t *testing.T) {
	for name, lock := range locks {
		if lock.headline == "" {
			continue
		}
		t.Run(name, func(t *testing.T) {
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
