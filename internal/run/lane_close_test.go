package run_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/internal/kinds/stories/moves"
	"github.com/lockcheck/lockcheck/internal/run"
)

// No story sees what a client does after the last one.
func TestALaneReportsAClientThatBrokeTheProtocolWhileIdle(t *testing.T) {
	o, pipe := fileLock(t), filepath.Join(t.TempDir(), "pipe")
	if err := exec.CommandContext(t.Context(), "mkfifo", pipe).Run(); err != nil {
		t.Fatal(err)
	}
	const script = `(exec 3>"$0"; echo '{"id": 4711, "type": "ok"}'; sleep 600) & exec "$@"`
	o.Client = append([]string{"sh", "-c", script, pipe}, o.Client...)
	lane, err := run.OpenLane(t.Context(), moves.Opening(), o)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := os.ReadFile(pipe); err != nil { // returns when a client was killed for its line
		t.Error(err)
	}
	if err := lane.Close(nil); err == nil || !strings.Contains(err.Error(), "4711") {
		t.Errorf("the error is %v", err)
	}
}
