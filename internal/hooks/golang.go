package hooks

import (
	"debug/buildinfo"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"sync"

	"github.com/lockcheck/lockcheck/internal/sys/guard"
)

// Go needs no hooks at run time. Its compiler adds the counters and the race detector.

// GoFlags returns the flags with which to build a client in Go. Without a C compiler, they leave out the race detector.
func GoFlags(names []string) []string {
	packages := []string{"./..."} // a program writes counters only if its main package has some
	for _, name := range names {
		if path.Ext(name) == ".go" {
			packages = append(packages, path.Dir(name))
		} else {
			packages = append(packages, name+"/...")
		}
	}
	var flags []string
	if len(names) > 0 {
		flags = []string{"-cover", "-covermode=atomic", "-coverpkg=" + strings.Join(packages, ",")}
	}
	if canDetectRaces() {
		flags = append(flags, "-race")
	}
	return flags
}

var canDetectRaces = sync.OnceValue(func() bool {
	cgo, _ := exec.Command("go", "env", "CGO_ENABLED").Output() // it is 0 if Go finds no C compiler
	hasDetector := runtime.GOARCH == "amd64" || runtime.GOARCH == "arm64"
	return hasDetector && strings.TrimSpace(string(cgo)) == "1"
})

// goProgram is a client that Go has built.
type goProgram struct {
	path string
	*debug.BuildInfo
}

// goPrograms has the results of goProgramOf.
var goPrograms sync.Map

// goProgramOf returns the program with a name or a path, or nil unless Go has built it.
func goProgramOf(name string) *goProgram {
	if known, ok := goPrograms.Load(name); ok {
		return known.(*goProgram)
	}
	var program *goProgram
	if file, err := exec.LookPath(name); err == nil {
		if info, err := buildinfo.ReadFile(file); err == nil {
			program = &goProgram{file, info}
		}
	}
	goPrograms.Store(name, program)
	return program
}

func (p *goProgram) hasFlag(flag string) bool {
	return slices.Contains(p.Settings, debug.BuildSetting{Key: flag, Value: "true"})
}

// HasRaceDetector reports whether a command is a Go program that was built with -race.
func HasRaceDetector(command []string) bool {
	program := goProgramOf(command[0])
	return program != nil && program.hasFlag("-race")
}

// LacksRaceDetector reports whether a command is a Go program that was built without -race.
func LacksRaceDetector(command []string) bool {
	program := goProgramOf(command[0])
	return program != nil && !program.hasFlag("-race")
}

// goCounters is the folder into which the processes of a program write their counters.
type goCounters struct {
	dir     string
	program *goProgram
}

// countGo returns the environment with which a program writes its counters.
func (ls *Lines) countGo(program *goProgram) []string {
	if !program.hasFlag("-cover") {
		ls.noteObstacle("the client was built without -cover")
		return nil
	}
	dir, err := ls.counterDir(program)
	if err != nil {
		ls.noteObstacle(err.Error())
		return nil
	}
	return []string{"GOCOVERDIR=" + dir}
}

func (ls *Lines) counterDir(program *goProgram) (string, error) {
	ls.mu.Lock()
	defer ls.mu.Unlock()
	if ls.counters == nil {
		dir, err := guard.TempDir()
		if err != nil {
			return "", err
		}
		ls.counters = &goCounters{dir, program}
	}
	return ls.counters.dir, nil
}

// readGoCounters adds the lines of a Go program, if there is one.
func (ls *Lines) readGoCounters() error {
	ls.mu.Lock()
	c := ls.counters
	ls.mu.Unlock()
	if c == nil {
		return nil
	}
	if err := runTool(c.dir, "go", "tool", "covdata", "textfmt", "-i", ".", "-o", "profile"); err != nil {
		return err
	}
	profiles, err := readProfiles(filepath.Join(c.dir, "profile"))
	if err != nil {
		return err
	}
	folders, err := c.program.sourceFolders()
	if err != nil {
		return err
	}
	for _, p := range profiles {
		isNamed := func(name string) bool { return strings.HasPrefix(p.file+"/", name+"/") }
		folder, isLinked := folders[path.Dir(p.file)]
		if !isLinked || !slices.ContainsFunc(ls.names, isNamed) {
			continue
		}
		if err := ls.noteGoFile(p, filepath.Join(folder, path.Base(p.file))); err != nil {
			return err
		}
	}
	return nil
}

// noteGoFile adds the lines on which the statements of a file begin.
func (ls *Lines) noteGoFile(p *profile, source string) error {
	text, err := os.ReadFile(source)
	if err != nil {
		return fmt.Errorf("the source of %s is missing: build the client on this machine, and without -trimpath", p.file)
	}
	positions := token.NewFileSet()
	file, err := parser.ParseFile(positions, source, text, parser.SkipObjectResolution)
	if err != nil {
		return err
	}
	for _, declaration := range file.Decls {
		function, ok := declaration.(*ast.FuncDecl)
		if !ok {
			continue
		}
		ast.PreorderStack(function, nil, func(n ast.Node, outer []ast.Node) bool {
			if !isStatementOfList(n, outer) {
				return true
			}
			at := positions.Position(n.Pos())
			name := fmt.Sprintf("%s:%d", p.file, at.Line)
			flags := "-"
			if followsError(outer) {
				flags = "e"
			}
			ls.note("line", name+" "+flags+" "+nameOf(function))
			if p.hasRun(at) {
				ls.note("ran", name)
			}
			return true
		})
	}
	return nil
}

// isStatementOfList reports whether a node is a statement that stands by itself in a block or a case.
func isStatementOfList(n ast.Node, outer []ast.Node) bool {
	if _, isStatement := n.(ast.Stmt); !isStatement {
		return false
	}
	switch n.(type) {
	case *ast.CaseClause, *ast.CommClause:
		return false
	}
	switch parent := outer[len(outer)-1].(type) {
	case *ast.BlockStmt, *ast.CaseClause:
		return true
	case *ast.CommClause:
		return n != parent.Comm
	}
	return false
}

// followsError reports whether the innermost block of a statement is that of "if err != nil".
func followsError(outer []ast.Node) bool {
	branch, ok := outer[len(outer)-2].(*ast.IfStmt)
	if !ok || outer[len(outer)-1] != branch.Body {
		return false
	}
	comparison, ok := branch.Cond.(*ast.BinaryExpr)
	if !ok || comparison.Op != token.NEQ {
		return false
	}
	variable, ok := comparison.X.(*ast.Ident)
	return ok && strings.HasSuffix(strings.ToLower(variable.Name), "err")
}

func nameOf(function *ast.FuncDecl) string {
	if function.Recv == nil {
		return function.Name.Name
	}
	for n := range ast.Preorder(function.Recv.List[0].Type) {
		if receiver, ok := n.(*ast.Ident); ok {
			return receiver.Name + "." + function.Name.Name
		}
	}
	return function.Name.Name
}
