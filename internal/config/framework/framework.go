// Package framework recognises the web framework of a project, and writes the lockcheck.yaml that tests
// the project with its ordinary tests. It only reads the project's files: it runs none of its code.
package framework

import (
	"io/fs"
	"os"

	"github.com/lockcheck/lockcheck/internal/config/dependencies"
	"github.com/lockcheck/lockcheck/internal/config/starter"
)

// Project is the folder of an application.
type Project struct {
	Files    fs.FS
	Packages dependencies.List

	dir string // "" if the files are not on a disk
}

// Open returns the project in dir. Each problem names a file that was skipped, with the line of its mistake.
func Open(dir string) (_ Project, problems []error) {
	packages, problems := dependencies.Read(dir)
	return Project{Files: os.DirFS(dir), Packages: packages, dir: dir}, problems
}

// Framework is a web framework that lockcheck can set up.
type Framework struct {
	Name  string // the argument of lockcheck init
	Title string
	// UsedBy reports whether a project has the framework. It is nil for one that the user must name.
	UsedBy func(Project) bool
	// Starter returns the files for a project. Its error says what the project lacks, and what to do.
	Starter func(Project) (starter.Starter, error)
}

// all has the frameworks in the order in which they are tried. Express comes after Spring and Django, because other projects often have a package.json too.
var all = []Framework{
	{"spring", "Spring Boot", usesSpring, springStarter},
	{"django", "Django", usesDjango, djangoStarter},
	{"express", "Express", usesExpress, expressStarter},
	{"flask", "Flask", nil, wsgi.starter},
	{"fastapi", "FastAPI", nil, asgi.starter},
}

// Names returns the names of all frameworks.
func Names() (names []string) {
	for _, f := range all {
		names = append(names, f.Name)
	}
	return names
}

// Named returns the framework of that name.
func Named(name string) (Framework, bool) {
	return first(func(f Framework) bool { return f.Name == name })
}

// Of returns the framework that a project uses.
func Of(p Project) (Framework, bool) {
	return first(func(f Framework) bool { return f.UsedBy != nil && f.UsedBy(p) })
}

func first(fits func(Framework) bool) (Framework, bool) {
	for _, f := range all {
		if fits(f) {
			return f, true
		}
	}
	return Framework{}, false
}
