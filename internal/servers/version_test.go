package servers_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/lockcheck/lockcheck/internal/servers"
)

func TestAProgramIsAskedForItsVersionOnceUntilItIsReplaced(t *testing.T) {
	path := filepath.Join(t.TempDir(), "redis-server")
	for _, version := range []string{"7.0.9", "7.0.10"} {
		script := "#!/bin/sh\necho asked >>\"$0.log\"\necho Redis server v=" + version + "\n"
		if err := os.WriteFile(path, []byte(script), 0o700); err != nil {
			t.Fatal(err)
		}
		for range 2 {
			if bin, err := servers.Find(t.Context(), "redis", path); err != nil || bin.Version != version {
				t.Errorf("found %q, %v; want %s", bin.Version, err, version)
			}
		}
	}
	if log, err := os.ReadFile(path + ".log"); string(log) != "asked\nasked\n" {
		t.Errorf("%q, %v; want one question for each version", log, err)
	}
}

func TestCompareNumbers(t *testing.T) {
	tests := []struct {
		a, b string
		want int
	}{
		{"/usr/lib/postgresql/9.6/bin", "/usr/lib/postgresql/15/bin", -1},
		{"/usr/lib/postgresql/16/bin", "/usr/lib/postgresql/15/bin", 1},
		{"7.0.15", "7", 1},
		{"6.2", "7", -1},
		{"7", "7", 0},
	}
	for _, tt := range tests {
		if got := servers.CompareNumbers(tt.a, tt.b); got != tt.want {
			t.Errorf("compareNumbers(%s, %s) = %d, want %d", tt.a, tt.b, got, tt.want)
		}
	}
}
