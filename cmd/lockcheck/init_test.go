package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"

	"github.com/lockcheck/lockcheck/internal/config/project"
	"github.com/lockcheck/lockcheck/internal/config/settings"
	"github.com/lockcheck/lockcheck/internal/config/starter"
	"github.com/lockcheck/lockcheck/internal/library"
	"github.com/lockcheck/lockcheck/internal/servers/serverstest"
)

func TestInitWritesAValidFileForEachLibrary(t *testing.T) {
	for _, l := range library.All() {
		copied, err := starter.CopyOf(l)
		if err != nil {
			t.Fatal(err)
		}
		for _, s := range []starter.Starter{copied, starter.ForLibrary(l, true), starter.ForLibrary(l, false)} {
			dir := t.TempDir()
			if _, err := s.Write(dir); err != nil {
				t.Fatal(err)
			}
			if file, err := project.Read(filepath.Join(dir, settings.FileName)); err != nil || file.Lock == nil {
				t.Errorf("%v: %v", l, err)
			}
		}
	}
}

// succeedsIn runs lockcheck in a folder, and ends the test if that fails.
func succeedsIn(t *testing.T, dir string, args ...string) {
	t.Helper()
	cmd := lockcheck(t, args...)
	cmd.Dir = dir
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("lockcheck %v: %v\n%s", args, err, out)
	}
}

func TestInitCopiesAnAdapterThatRuns(t *testing.T) {
	serverstest.Gate(t)
	for _, name := range []string{"redisson", "python-redis-lock", "redlock", "redsync", "etcdctl"} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			succeedsIn(t, dir, "init", "--library", name, "--copy")
			succeedsIn(t, dir, "run", "no-fault")
		})
	}
}

func TestInitJavaJoinsAMavenProject(t *testing.T) {
	serverstest.Gate(t)
	archive, err := txtar.ParseFile("testdata/maven-project.txtar")
	if err != nil {
		t.Fatal(err)
	}
	files, err := txtar.FS(archive)
	if err != nil {
		t.Fatal(err)
	}
	for name, folder := range map[string]string{"root": ".", "module": "app"} {
		t.Run(name, func(t *testing.T) {
			root := filepath.Join(t.TempDir(), "my shop")
			if err := os.CopyFS(root, files); err != nil {
				t.Fatal(err)
			}
			dir := filepath.Join(root, folder)
			succeedsIn(t, dir, "init", "java")
			appendToClass(t, filepath.Join(dir, "MyLock.java"), "static { new shop.App(); }")
			succeedsIn(t, dir, "run", "no-fault")
		})
	}
}

// appendToClass adds a member to the last class in a Java file.
func appendToClass(t *testing.T, file, member string) {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	open := strings.TrimSuffix(string(text), "}\n")
	if err := os.WriteFile(file, []byte(open+member+"\n}\n"), 0o600); err != nil {
		t.Fatal(err)
	}
}
