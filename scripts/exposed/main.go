// Command exposed compares two versions of a module, each given as its folder. It prints the incompatible
// changes to those types of internal packages that the exported API exposes. No other module can import
// such a type, so apidiff ignores its members. A program can use them all the same.
package main

import (
	"errors"
	"fmt"
	"go/types"
	"os"

	"golang.org/x/tools/go/packages"
)

func main() {
	if len(os.Args) != 3 {
		fmt.Fprintln(os.Stderr, "usage: exposed OLD NEW")
		os.Exit(2)
	}
	old, oldErr := load(os.Args[1])
	now, nowErr := load(os.Args[2])
	if err := errors.Join(oldErr, nowErr); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	for _, line := range breaks(old, now) {
		fmt.Println(line)
	}
}

// module is one version of a module.
type module struct {
	path   string
	public map[string]*types.Package // the packages that other modules can import, by path
}

func load(dir string) (module, error) {
	m := module{public: map[string]*types.Package{}}
	all, err := packages.Load(&packages.Config{Dir: dir, Mode: packages.NeedName | packages.NeedTypes | packages.NeedModule}, "./...")
	if err != nil {
		return m, err
	}
	if packages.PrintErrors(all) > 0 || len(all) == 0 {
		return m, fmt.Errorf("%s has no module that compiles", dir)
	}
	m.path = all[0].Module.Path
	for _, p := range all {
		if p.Name != "main" && !isInternal(p.Types) {
			m.public[p.PkgPath] = p.Types
		}
	}
	return m, nil
}
