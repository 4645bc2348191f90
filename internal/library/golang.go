package library

import (
	"bytes"
	"context"
	"debug/buildinfo"
	"fmt"
	"path"
	"runtime"
	"slices"

	"github.com/lockcheck/lockcheck/clients"
	"github.com/lockcheck/lockcheck/internal/hooks"
)

const (
	// GoModule is the import path that [Lock.Files] assumes for the folder of an adapter in Go.
	GoModule = "mylock"
	// goKit is the import path of the kit in this repository.
	goKit = "github.com/lockcheck/lockcheck/clients/go/adapter"
)

// GoMod returns a go.mod that requires the packages of a lock. The command go get completes it.
func (l Lock) GoMod() []byte {
	text := fmt.Appendf(nil, "module %s\n\ngo 1.22\n\n", GoModule)
	for _, p := range l.Packages() {
		text = fmt.Appendf(text, "require %s v%s\n", p.Name, p.Version)
	}
	return text
}

// testedRequirements returns the indirect requirements in the adapter's own go.mod, if it has one for this version.
func (l Lock) testedRequirements() (lines []byte) {
	text, err := clients.Source(path.Join(l.folder, path.Dir(l.Adapter[0]), "go.mod"))
	if err != nil || !bytes.Contains(text, []byte(l.Package+" v"+l.Version+"\n")) {
		return nil
	}
	for line := range bytes.Lines(text) {
		if bytes.HasSuffix(line, []byte("// indirect\n")) {
			lines = fmt.Appendf(lines, "require %s", line)
		}
	}
	return lines
}

func installWithGo(ctx context.Context, s *site) ([]string, error) {
	if err := s.write(File{"go.mod", append(s.GoMod(), s.testedRequirements()...)}); err != nil {
		return nil, err
	}
	// The user's settings may be meant for a workspace or for another platform.
	env := []string{"GOWORK=off", "GO111MODULE=on", "GOOS=" + runtime.GOOS, "GOARCH=" + runtime.GOARCH}
	// A line in go.mod is only a minimum. With the version as an argument, Go keeps it or fails.
	if err := s.run(ctx, env, "go", "get", s.Package+"@v"+s.Version, "."); err != nil {
		return nil, s.unavailable(err)
	}
	program := s.path("client")
	build := func(flags ...string) error {
		return s.run(ctx, env, slices.Concat([]string{"go", "build", "-mod=readonly", "-buildvcs=false", "-ldflags=-s -w", "-o", program}, flags, []string{"."})...)
	}
	if build(hooks.GoFlags(s.Hooks)...) != nil { // the C compiler may not work, and the test then says what it lacks
		if err := build(); err != nil {
			return nil, s.misfit(err)
		}
	}
	if err := checkBuiltVersion(s, program); err != nil {
		return nil, err
	}
	command := []string{program}
	return command, s.rehearse(ctx, command)
}

func checkBuiltVersion(s *site, program string) error {
	built, err := buildinfo.ReadFile(program)
	if err != nil {
		return err
	}
	for _, module := range built.Deps {
		if module.Path == s.Package {
			return s.checkVersion(module.Version)
		}
	}
	return s.misfit(fmt.Errorf("it does not import %s", s.Package))
}
