// Package internal_test checks what docs/contributing.md says about the packages.
package internal_test

import (
	"go/build"
	"io/fs"
	"path/filepath"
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

func TestPackagesNameTheirJob(t *testing.T) {
	for path, p := range packages(t) {
		if !strings.HasPrefix(p.Doc, "Package "+p.Name+" ") {
			t.Errorf("%s needs a package comment whose first sentence names its job", path)
		}
	}
}

func TestGeneralCodeImportsNoKind(t *testing.T) {
	all := packages(t)
	if all["kinds"] == nil || all["explore"] == nil {
		t.Fatal("the folders kinds and explore are missing")
	}
	for path, p := range all {
		if strings.HasPrefix(path+"/", "kinds/") {
			continue
		}
		for _, imported := range p.Imports {
			if strings.HasPrefix(imported+"/", prefix+"kinds/") {
				t.Errorf("%s imports %s: let the kind pass on what is needed, in its explore.Kind or its run.Player", path, imported)
			}
		}
	}
}
