package docker

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"

	"github.com/lockcheck/lockcheck/internal/servers"
)

// LinuxBuild returns the path of a build of this program for Linux on a processor, as Go names it. That is this program,
// or lockcheck-linux-ARCH beside it, or else a new build in dir from the checkout of this program. It calls building before it compiles.
func LinuxBuild(ctx context.Context, arch, dir string, building func()) (string, error) {
	exe, err := ownFile()
	if err != nil || runtime.GOOS == "linux" && runtime.GOARCH == arch {
		return exe, err
	}
	name := "lockcheck-linux-" + arch
	if _, err := os.Stat(filepath.Join(filepath.Dir(exe), name)); err == nil {
		return filepath.Join(filepath.Dir(exe), name), nil
	}
	_, source, _, _ := runtime.Caller(0) // a release has no absolute path here
	checkout := filepath.Join(source, "../../../..")
	cmd := exec.Command("go", "build", "-ldflags=-s -w", "-o", filepath.Join(dir, name), "./cmd/lockcheck")
	cmd.Dir, cmd.Env = checkout, append(os.Environ(), "CGO_ENABLED=0", "GOOS=linux", "GOARCH="+arch)
	if _, err := os.Stat(filepath.Join(checkout, "go.mod")); err != nil || !filepath.IsAbs(checkout) || cmd.Err != nil {
		return "", fmt.Errorf("the engine needs a build of lockcheck for linux/%s: put %s beside %s. Release archives have that file", arch, name, exe)
	}
	building()
	if _, err := servers.Output(ctx, cmd); err != nil {
		return "", fmt.Errorf("build %s in %s: %w", name, checkout, err)
	}
	return filepath.Join(dir, name), nil
}
