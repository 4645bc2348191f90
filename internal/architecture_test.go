// Package internal_test checks what docs/architecture.md says about the packages.
package internal_test

import (
	"bytes"
	"go/build"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

const prefix = "github.com/lockcheck/lockcheck/internal/"

// packages returns the packages below this folder, by path.
func packages(t *testing.T) map[string]*build.Package {
	t.Helper()
	all := map[string]*build.Package{}
	err := filepath.WalkDir(".", func(path string, d fs.DirEntry, err error) error {
		if err != nil || !d.IsDir() {
			return err
		}
		if d.Name() == "testdata" {
			return fs.SkipDir
		}
		if p, _ := build.ImportDir(path, 0); len(p.GoFiles) > 0 { // other folders have no package
			all[path] = p
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return all
}

func TestPackagesAreSmallAndNameTheirJob(t *testing.T) {
	const mostLines = 3000
	for path, p := range packages(t) {
		lines := 0
		for _, name := range slices.Concat(p.GoFiles, p.IgnoredGoFiles) {
			source, err := os.ReadFile(filepath.Join(path, name))
			if err != nil {
				t.Fatal(err)
			}
			if !strings.HasSuffix(name, "_test.go") {
				lines += bytes.Count(source, []byte("\n"))
			}
		}
		if lines > mostLines {
			t.Errorf("%s has %d lines without its tests, and the limit is %d: split it", path, lines, mostLines)
		}
		if !strings.HasPrefix(p.Doc, "Package "+p.Name+" ") {
			t.Errorf("%s needs a package comment whose first sentence names its job", path)
		}
	}
}

func TestImportsRunOneWay(t *testing.T) {
	order := []string{"search", "batch", "run", "story", "moves", "copies", "stage", "cause", "wire", "verdict"}
	all := packages(t)
	for i, name := range order {
		if all[name] == nil {
			t.Fatalf("there is no package %s", name)
		}
		for _, imported := range all[name].Imports {
			if slices.Contains(order[:i], strings.TrimPrefix(imported, prefix)) {
				t.Errorf("%s imports %s, against the order %v", name, imported, order)
			}
		}
	}
}
