package servers

import (
	"os"
	"path/filepath"
	"testing"
)

func TestAProgramIsAskedForItsVersionOnceUntilItIsReplaced(t *testing.T) {
	path := filepath.Join(t.TempDir(), "redis-server")
	for _, version := range []string{"7.0.9", "7.0.10"} {
		script := "#!/bin/sh\necho asked >>\"$0.log\"\necho Redis server v=" + version + "\n"
		if err := os.WriteFile(path, []byte(script), 0o700); err != nil {
			t.Fatal(err)
		}
		for range 2 {
			if bin, err := Find(t.Context(), "redis", path); err != nil || bin.Version != version {
				t.Errorf("found %q, %v; want %s", bin.Version, err, version)
			}
		}
	}
	if log, err := os.ReadFile(path + ".log"); string(log) != "asked\nasked\n" {
		t.Errorf("%q, %v; want one question for each version", log, err)
	}
}
