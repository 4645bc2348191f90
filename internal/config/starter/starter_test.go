package starter

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func put(t *testing.T, dir, name, text string) {
	t.Helper()
	path := filepath.Join(dir, name)
	must(t, os.MkdirAll(filepath.Dir(path), 0o700))
	must(t, os.WriteFile(path, []byte(text), 0o600))
}

func write(t *testing.T, name, dir string) (kept []string, err error) {
	t.Helper()
	s, err := New(name, dir)
	must(t, err)
	return s.Write(dir)
}

// entries returns the paths of everything in dir.
func entries(t *testing.T, dir string) (paths []string) {
	t.Helper()
	must(t, fs.WalkDir(os.DirFS(dir), ".", func(path string, _ fs.DirEntry, err error) error {
		paths = append(paths, path)
		return err
	}))
	return paths
}

func TestAdaptersAreTheFilesOfClients(t *testing.T) {
	for name, paths := range map[string][2]string{
		"python": {"adapter.py", "python/adapter.py"},
		"node":   {"adapter.mjs", "node/adapter.js"},
		"go":     {"mylock/adapter/adapter.go", "go/adapter/adapter.go"},
		"java":   {"Adapter.java", "java/Adapter.java"},
		"shell":  {"adapter.sh", "shell/adapter.sh"},
	} {
		dir := t.TempDir()
		_, err := write(t, name, dir)
		written, errWritten := os.ReadFile(filepath.Join(dir, paths[0]))
		original, errOriginal := os.ReadFile(filepath.Join("../../../clients", paths[1]))
		if err := errors.Join(err, errWritten, errOriginal); err != nil || !bytes.Equal(written, original) {
			t.Errorf("%s differs from clients/%s (%v)", paths[0], paths[1], err)
		}
	}
}

func TestASecondInitKeepsEverything(t *testing.T) {
	for _, name := range Names() {
		dir := t.TempDir()
		s, err := New(name, dir)
		must(t, err)
		first, errFirst := s.Write(dir)
		second, errSecond := write(t, name, dir)
		if err := errors.Join(errFirst, errSecond); err != nil || len(first) > 0 || len(second) != len(s.Files) {
			t.Errorf("%s: kept %v, then %v (%v)", name, first, second, err)
		}
	}
}

func TestNothingIsWrittenIfSomethingIsInTheWay(t *testing.T) {
	for want, prepare := range map[string]func(dir string){
		"lockcheck.yaml exists with other content": func(dir string) { put(t, dir, "lockcheck.yaml", "mine") },
		"lockcheck.yaml is not a file":             func(dir string) { put(t, dir, "lockcheck.yaml/x", "") },
		"mylock is not a folder":                   func(dir string) { put(t, dir, "mylock", "") },
		"lockcheck.yaml is a link that leads nowhere": func(dir string) {
			must(t, os.Symlink("target", filepath.Join(dir, "lockcheck.yaml")))
		},
		"mylock is a link that leads nowhere": func(dir string) { must(t, os.Symlink("mylock", filepath.Join(dir, "mylock"))) },
	} {
		dir := t.TempDir()
		prepare(dir)
		before := entries(t, dir)
		_, err := write(t, "go", dir)
		var inTheWay InTheWayError
		if !errors.As(err, &inTheWay) || !slices.Equal(inTheWay.Obstacles, []string{want}) {
			t.Errorf("%v, want %s", err, want)
		}
		if after := entries(t, dir); !slices.Equal(after, before) {
			t.Errorf("%s: the folder had %v, and now has %v", want, before, after)
		}
	}
}

func TestAFailedWriteIsUndone(t *testing.T) {
	dir := t.TempDir()
	_, err := Starter{Files: []File{{Path: "a/b/first"}, {Path: strings.Repeat("long", 100)}}}.Write(dir)
	if left := entries(t, dir); err == nil || len(left) != 1 {
		t.Errorf("%v left %v", err, left)
	}
}

func TestTheGoStarterBuildsInAnyFolder(t *testing.T) {
	const module = "module example.com/shop\n\ngo 1.22\n"
	for _, c := range []struct {
		name, folder string
		files        map[string]string
		ownModule    bool
	}{
		{"empty", ".", nil, true},
		{"module", ".", map[string]string{"go.mod": module, "shop.go": "package shop\n"}, false},
		{"below a module", "test/lock", map[string]string{"go.mod": module}, false},
		{"spaces", "my tests", map[string]string{"go.mod": module}, true},
		{"old module", ".", map[string]string{"go.mod": "module old\n\ngo 1.16\n"}, true},
		{"workspace", ".", map[string]string{"go.work": "go 1.22\n\nuse ./shop\n", "shop/go.mod": module}, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			root := t.TempDir()
			for name, text := range c.files {
				put(t, root, name, text)
			}
			dir := filepath.Join(root, c.folder)
			_, err := write(t, "go", dir)
			must(t, err)
			if _, err := os.Stat(filepath.Join(dir, "mylock/go.mod")); (err == nil) != c.ownModule {
				t.Errorf("mylock/go.mod: %v", err)
			}
			description, err := os.ReadFile(filepath.Join(dir, "lockcheck.yaml"))
			must(t, err)
			_, build, _ := strings.Cut(string(description), "\nbuild: ")
			build, _, _ = strings.Cut(build, " -o ")
			// vet resolves imports and checks types as the build does, and saves the time to link.
			cmd := exec.Command("sh", "-c", strings.Replace(build, "go build", "go vet", 1)+" ./...")
			cmd.Dir = dir
			if out, err := cmd.CombinedOutput(); err != nil {
				t.Errorf("%s: %v\n%s", cmd, err, out)
			}
		})
	}
}
