package toolchain

import (
	"context"
	"fmt"
	"io"
	"os/exec"
	"strings"

	"github.com/lockcheck/lockcheck/internal/sys/secret"
	"github.com/lockcheck/lockcheck/internal/sys/shell"
)

// Build runs a shell command in the folder dir, and does nothing if the command is "". progress gets
// the command, and output gets what the command prints. The known secrets are masked in both. env is added to its environment.
func Build(ctx context.Context, command, dir string, known secret.Set, progress, output io.Writer, env ...string) error {
	if command == "" {
		return nil
	}
	if words, ok := shell.Split(command); ok && len(words) > 0 && Known(words[0]) {
		if err := Installed(words[0]); err != nil {
			return err
		}
	}
	fmt.Fprintln(progress, "building:", known.HideScript(strings.TrimSpace(command)))
	hidden, finish, err := known.Pipe(output)
	if err != nil {
		return err
	}
	defer finish()
	defer hidden.Close()
	script := shell.Script(command)
	cmd := exec.CommandContext(ctx, script[0], script[1:]...)
	cmd.Dir, cmd.Stdout, cmd.Stderr = dir, hidden, hidden
	cmd.Env = append(cmd.Environ(), env...)
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("the command failed: %w", err)
	}
	return nil
}
