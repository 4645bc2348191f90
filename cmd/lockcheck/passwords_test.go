package main

import (
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/internal/sys/execstop/stoptest"
)

// TestPasswordsStayPrivate runs on a server with a password. No output and no file of a run may
// contain it.
func TestPasswordsStayPrivate(t *testing.T) {
	const password = "open,sesame"
	_, db := stoptest.Redis(t, nil)
	if err := db.ConfigSet(t.Context(), "requirepass", password).Err(); err != nil {
		t.Fatal(err)
	}
	address := "redis://default:" + password + "@" + db.Options().Addr
	dir := t.TempDir()
	t.Setenv("XDG_STATE_HOME", t.TempDir())
	t.Setenv("GITHUB_STEP_SUMMARY", filepath.Join(dir, "summary.md"))
	out := filepath.Join(dir, "runs")
	on := func(address string, args ...string) []string {
		return append(args, "--backend", "redis", "--endpoints", address, "--ttl", "200ms", "--out", out)
	}
	var printed []byte
	for _, tt := range []struct {
		args   []string
		status int
		want   string
	}{
		{on(address, "run", "gc-pause", "--junit", filepath.Join(dir, "junit.xml"), "--tap", filepath.Join(dir, "tap.txt"), "--github"),
			exitViolation, "--endpoints redis://default:xxxxx@" + db.Options().Addr},
		{on(address, "verify", "gc-pause", "--json"), exitOK, `"status":"violation"`},
		{on(strings.Replace(address, "open", "shut", 1), "run", "no-fault"), exitEnvironment, "WRONGPASS"},
		{on(strings.Replace(address, "redis:", "mongodb:", 1), "run", "no-fault"), exitUsage, "want a URL"},
		{on(strings.Replace(address, "127.0.0.1", "192.0.2.1", 1), "run", "no-fault"), exitUsage, "--allow-remote"},
		{on(strings.Replace(address, "127.0.0.1", "%", 1), "run", "no-fault"), exitUsage, "want a URL"},
		{on("redis://default:xxxxx@"+db.Options().Addr, "run", "no-fault"), exitUsage, "replace xxxxx, which hides the password"},
	} {
		printed = append(printed, expect(t, tt.args, tt.status, tt.want)...)
	}

	first, err := filepath.Glob(filepath.Join(out, "*-gc-pause-*"))
	if err != nil || len(first) == 0 {
		t.Fatalf("no run in %s: %v", out, err)
	}
	printed = append(printed, expect(t, []string{"replay", first[0], "--out", out}, exitOK, "1 of 1 runs")...)

	if bytes.Contains(printed, []byte("sesame")) {
		t.Errorf("the password is printed:\n%s", printed)
	}
	files := 0
	err = filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || !d.Type().IsRegular() {
			return err
		}
		files++
		text, err := os.ReadFile(path)
		if bytes.Contains(text, []byte("sesame")) {
			t.Errorf("%s contains the password", path)
		}
		return err
	})
	if err != nil || files < 20 {
		t.Errorf("searched %d files: %v", files, err)
	}
}

// expect runs the program and returns what it prints, which must contain want.
func expect(t *testing.T, args []string, status int, want string) []byte {
	t.Helper()
	cmd := lockcheck(t, args...)
	text, _ := cmd.CombinedOutput()
	if got := cmd.ProcessState.ExitCode(); got != status || !bytes.Contains(text, []byte(want)) {
		t.Errorf("lockcheck %q ends with %d, want %d and %q in:\n%s", args, got, status, want, text)
	}
	return text
}
