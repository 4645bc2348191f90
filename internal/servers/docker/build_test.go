package docker

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestTheBuildForAnotherProcessorLiesBesideTheProgram(t *testing.T) {
	t.Setenv("PATH", "") // without Go, the checkout is of no use
	if _, err := LinuxBuild(t.Context(), "mips", t.TempDir(), nil); err == nil || !strings.Contains(err.Error(), "put lockcheck-linux-mips beside") {
		t.Errorf("without that build: %v", err)
	}
	exe, err := ownFile()
	if err != nil {
		t.Fatal(err)
	}
	want := filepath.Join(filepath.Dir(exe), "lockcheck-linux-mips")
	if err := os.WriteFile(want, nil, 0o700); err != nil {
		t.Fatal(err)
	}
	defer os.Remove(want)
	if got, err := LinuxBuild(t.Context(), "mips", t.TempDir(), nil); got != want || err != nil {
		t.Errorf("LinuxBuild = %q, %v; want %q", got, err, want)
	}
}
