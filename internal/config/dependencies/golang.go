package dependencies

import (
	"strings"

	"golang.org/x/mod/modfile"
	"golang.org/x/mod/module"

	"github.com/lockcheck/lockcheck/internal/library"
)

func (p *project) readGo() {
	const file = "go.mod"
	mod, err := modfile.Parse(file, []byte(p.text(file)), nil)
	if err != nil {
		p.problems = append(p.problems, err) // it has the file and the line
		return
	}
	for _, r := range mod.Require {
		used := replaced(r.Mod, mod.Replace)
		d := Dependency{
			Package: r.Mod.Path, Written: strings.TrimSpace("=> " + used.Path + " " + used.Version), File: file, Direct: !r.Indirect,
			Ask: "go list -m " + r.Mod.Path, ecosystem: library.Go,
		}
		if used.Path == r.Mod.Path { // the version of a fork is none of the library's
			d.Written = used.Version
			d.Version = Exact(used.Version)
		}
		p.found = append(p.found, d)
	}
}

// replaced returns the module that Go builds in place of a required one.
func replaced(required module.Version, replacements []*modfile.Replace) module.Version {
	used := required
	for _, r := range replacements {
		switch r.Old {
		case required:
			return r.New
		case module.Version{Path: required.Path}:
			used = r.New
		}
	}
	return used
}
