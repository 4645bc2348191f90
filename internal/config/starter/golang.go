package starter

import (
	"go/version"
	"os"
	"path"
	"path/filepath"

	"golang.org/x/mod/modfile"
	"golang.org/x/mod/module"
)

const (
	// goDir keeps the starter apart from a package that the folder may already have.
	goDir = "mylock"
	// oldestGo is the oldest version that compiles the adapter.
	oldestGo = "1.22"
)

// golang joins the module around dir, so that the starter can import the user's lock. If there is
// none that it can join, the starter is a module of its own.
func golang(dir string) (Starter, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return Starter{}, err
	}
	build := "go build -C " + goDir + " -o ../" + buildDir + "/my-lock ."
	importPath, joins := importPathIn(dir)
	if !joins {
		importPath = goDir
		if above(dir, "go.work") != "" {
			build = "GOWORK=off " + build // the workspace does not list the new module
		}
	}
	s, err := lock{
		source: "go/mylock/main.go", path: goDir + "/main.go", adapterSource: "go/adapter/adapter.go", adapterPath: goDir + "/adapter/adapter.go",
		imports: [2]string{"github.com/lockcheck/lockcheck/clients/go/adapter", importPath + "/adapter"},
		build:   build, client: "./" + buildDir + "/my-lock", hook: importPath + "/main.go", needs: []string{"go"},
	}.starter()
	if !joins {
		s.Files = append(s.Files, File{goDir + "/go.mod", "makes the lock a module of its own", []byte("module " + goDir + "\n\ngo " + oldestGo + "\n")})
	}
	return s, err
}

// importPathIn returns the import path that goDir gets in the module around dir. ok is false if
// there is no module, if it is too old, or if the names of the folders cannot be imported.
func importPathIn(dir string) (_ string, ok bool) {
	file := above(dir, "go.mod")
	text, err := os.ReadFile(file)
	if err != nil {
		return "", false
	}
	mod, err := modfile.ParseLax(file, text, nil)
	if err != nil || mod.Module == nil || mod.Go == nil || version.Compare("go"+mod.Go.Version, "go"+oldestGo) < 0 {
		return "", false
	}
	below, err := filepath.Rel(filepath.Dir(file), dir)
	importPath := path.Join(mod.Module.Mod.Path, filepath.ToSlash(below), goDir)
	return importPath, err == nil && module.CheckImportPath(importPath) == nil
}

// above returns the path of the nearest file of that name, in dir or above it, or "".
func above(dir, name string) string {
	for ; ; dir = filepath.Dir(dir) {
		if info, err := os.Stat(filepath.Join(dir, name)); err == nil && !info.IsDir() {
			return filepath.Join(dir, name)
		}
		if dir == filepath.Dir(dir) {
			return ""
		}
	}
}
