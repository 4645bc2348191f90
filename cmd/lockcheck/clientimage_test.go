package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestClientImageInContainers(t *testing.T) {
	needContainers(t, "redis")
	t.Parallel()
	out := t.TempDir()
	cmd := lockcheck(t, "run", "testdata/disconnect.yaml", "--runtime", "docker", "--backend", "redis", "--out", out,
		"--client-image", clientImage(t), "--client", "worker redis")
	if text, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v:\n%s", err, text)
	}
	history := only(t, filepath.Join(out, "2*", "history.jsonl"))
	for _, want := range []string{"-client-A is paused", "-redis is off the network", "-redis is on its networks", "-client-B is on its networks"} {
		if !strings.Contains(history, want) {
			t.Errorf("the history lacks %q:\n%s", want, history)
		}
	}
	noneLeft(t, out)
}

// clientImage returns an image whose entry point is lockcheck, or skips the test.
func clientImage(t *testing.T) string {
	t.Helper()
	image := os.Getenv("LOCKCHECK_CLIENT_IMAGE")
	if image == "" {
		t.Skip("LOCKCHECK_CLIENT_IMAGE names no image of clients: see scripts/docker-images")
	}
	return image
}
