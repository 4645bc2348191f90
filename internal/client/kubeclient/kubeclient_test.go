package kubeclient

import (
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/lockcheck/lockcheck/internal/servers/serverstest"
)

// TestTheEmbeddedSourceBuilds leaves the client in the user's cache, for other tests and for make kubernetes.
func TestTheEmbeddedSourceBuilds(t *testing.T) {
	serverstest.Long(t)
	path, err := Get(t.Output())
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(path)
	cmd.Stdin = strings.NewReader(`{"id":1,"f":"close"}` + "\n")
	if out, err := cmd.Output(); err != nil || !strings.Contains(string(out), `"type":"ok"`) {
		t.Errorf("the client answered %q (%v)", out, err)
	}
	if found, err := Find(); found != path || err != nil {
		t.Errorf("found %q (%v), want %s", found, err, path)
	}
}

func TestWithoutGoOnlyTheClientOfAnArchiveIsFound(t *testing.T) {
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	t.Setenv("PATH", t.TempDir())
	if _, err := Get(io.Discard); !errors.Is(err, exec.ErrNotFound) || !strings.Contains(err.Error(), "install Go") {
		t.Errorf("the error is %v", err)
	}
	own, err := os.Executable()
	beside := filepath.Join(filepath.Dir(own), Program)
	if err := errors.Join(err, os.WriteFile(beside, nil, 0o700)); err != nil {
		t.Fatal(err)
	}
	defer os.Remove(beside)
	if path, err := Get(io.Discard); err != nil || filepath.Base(filepath.Dir(path)) != filepath.Base(filepath.Dir(own)) {
		t.Errorf("found %q (%v), want %s", path, err, beside)
	}
}

func program(body string) map[string][]byte {
	return map[string][]byte{"kubernetes/go.mod": []byte("module small\n"), "kubernetes/main.go": []byte("package main\nfunc main() {" + body + "}\n")}
}

func TestConcurrentBuildsShareOneProgram(t *testing.T) {
	path := filepath.Join(t.TempDir(), "cache", Program)
	built := make([]os.FileInfo, 4)
	var wg sync.WaitGroup
	for i := range built {
		wg.Go(func() {
			err := build(path, program(""), io.Discard)
			built[i], _ = os.Stat(path)
			if err := errors.Join(err, exec.Command(path).Run()); err != nil {
				t.Error(err)
			}
		})
	}
	wg.Wait()
	for _, info := range built {
		if !os.SameFile(info, built[0]) {
			t.Error("the program was replaced")
		}
	}
}

func TestAFailedBuildLeavesNoProgram(t *testing.T) {
	path := filepath.Join(t.TempDir(), Program)
	err := build(path, program("mistake"), io.Discard)
	if _, missing := os.Stat(path); err == nil || !strings.Contains(err.Error(), "undefined: mistake") || missing == nil {
		t.Errorf("the error is %v, and the program: %v", err, missing)
	}
}

func TestOtherSourceGetsAnotherPlace(t *testing.T) {
	if path := cached(program("")); path == cached(program(" ")) {
		t.Errorf("both are in %s", path)
	}
}
