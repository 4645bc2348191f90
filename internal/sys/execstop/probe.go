package execstop

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"os/exec"

	"github.com/lockcheck/lockcheck/internal/sys/guard"
	"github.com/lockcheck/lockcheck/internal/sys/selfexec"
)

// Probe tests what a patch does to a process. It applies the patch to a new process that
// runs the given role of this program. That process prints JSON, which Probe decodes into
// report.
func Probe(ctx context.Context, p Patch, report any, role string, args ...string) error {
	argv, err := selfexec.Command(role, args...)
	if err != nil {
		return err
	}
	cmd := exec.CommandContext(ctx, argv[0], argv[1:]...)
	cmd.Stderr = os.Stderr
	cmd.Env = append(cmd.Environ(), "GOGC=off") // garbage collection would only slow down this short process
	out, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	if err := guard.StartBy(cmd, func() error { return Start(cmd, Options{}, p) }); err != nil {
		return err
	}
	defer guard.Forget(cmd)
	err = json.NewDecoder(out).Decode(report)
	return errors.Join(err, cmd.Wait())
}
