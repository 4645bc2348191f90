package disk

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"syscall"
	"time"

	"github.com/lockcheck/lockcheck/internal/sys/execstop"
	"github.com/lockcheck/lockcheck/internal/sys/selfexec"
)

// probeRole is the role of a process that writes and syncs a file and reports the results.
const probeRole = "disk-probe"

func init() { selfexec.Register(probeRole, probeMain) }

// observed is the report of the probe.
type observed struct {
	Write syscall.Errno `json:"write"`
	Sync  syscall.Errno `json:"sync"`
	Took  time.Duration `json:"took"` // duration of the sync
}

func probeMain(args []string) int {
	fail := func(err error) int {
		fmt.Fprintln(os.Stderr, probeRole+":", err)
		return 1
	}
	if len(args) != 0 {
		return fail(errors.New("want no arguments"))
	}
	// A file in memory leaves nothing behind. It suffices, since calls are
	// intercepted for any file.
	f, err := memoryFile()
	if err != nil {
		return fail(err)
	}
	var o observed
	if _, err := f.Write([]byte("probe\n")); err != nil && !errors.As(err, &o.Write) {
		return fail(err)
	}
	start := time.Now()
	if err := f.Sync(); err != nil && !errors.As(err, &o.Sync) {
		return fail(err)
	}
	o.Took = time.Since(start)
	if err := json.NewEncoder(os.Stdout).Encode(o); err != nil {
		return fail(err)
	}
	return 0
}

// healthySync limits how long a healthy disk may take to sync a few bytes,
// even on a busy machine.
const healthySync = 10 * time.Second

// probe runs a process with the control's disk and returns an error unless it
// sees the effect of b. That tests the whole path from the Control to a program.
func (c *Control) probe(ctx context.Context, b Behaviour) (string, error) {
	var o observed
	if err := execstop.Probe(ctx, c, &o, probeRole); err != nil {
		return "", fmt.Errorf("disk probe: %w", err)
	}
	var full syscall.Errno
	if b.Full {
		full = syscall.ENOSPC
	}
	switch {
	case o.Write != full:
		return "", fmt.Errorf("disk probe: a write ended with %s, want %s", outcome(o.Write), outcome(full))
	case o.Sync != b.Fail:
		return "", fmt.Errorf("disk probe: a sync ended with %s, want %s", outcome(o.Sync), outcome(b.Fail))
	case o.Took < b.Delay || o.Took > b.Delay+healthySync:
		return "", fmt.Errorf("disk probe: a sync took %v, want at least %v", o.Took, b.Delay)
	}
	return fmt.Sprintf("write %s, sync %s after %v", outcome(o.Write), outcome(o.Sync), o.Took.Round(10*time.Microsecond)), nil
}

func outcome(e syscall.Errno) string {
	if e == 0 {
		return "ok"
	}
	return e.Error()
}
