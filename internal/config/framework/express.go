package framework

import (
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/config/dependencies"
	"github.com/lockcheck/lockcheck/internal/config/settings"
	"github.com/lockcheck/lockcheck/internal/config/starter"
	"github.com/lockcheck/lockcheck/internal/library"
)

const expressShimFile = "lockcheck-shim.cjs"

var (
	//go:embed express/lockcheck-shim.cjs
	expressShim []byte
	//go:embed express/lockcheck.yaml.tmpl
	expressTemplate string

	expressPackages = []string{"express", "@nestjs/platform-express"}
)

func usesExpress(p Project) bool {
	isDirect := func(d dependencies.Dependency) bool { return d.Direct }
	return slices.ContainsFunc(p.Packages.Named(library.NPM, expressPackages...), isDirect)
}

// nodeProject is a project with a package.json, and collects the notes on what was guessed about it.
type nodeProject struct {
	Project
	manifest struct {
		Name, Main, Type                                    string
		Scripts                                             map[string]nodeScriptText
		Dependencies, DevDependencies, OptionalDependencies map[string]any
	}
	code  []nodeFile
	notes []string
}

// nodeScriptText is the value of an entry of "scripts". It is "" unless that is a string: people write comments as lists.
type nodeScriptText string

// UnmarshalJSON implements json.Unmarshaler.
func (t *nodeScriptText) UnmarshalJSON(value []byte) error {
	if value[0] != '"' {
		return nil
	}
	return json.Unmarshal(value, (*string)(t))
}

// nodeFile is a file of source code or of settings, without the lines that are comments.
type nodeFile struct{ path, text string }

var (
	nodeCommentLine = regexp.MustCompile(`(?m)^[ \t]*(//|/\*.*\*/$|\* ).*`)
	nodeTestPath    = regexp.MustCompile(`(?i)(^|[/._-])(tests?|specs?|e2e|jest|vitest|mocha|setupTests)([/._-]|$)`)
)

func (f nodeFile) isTest() bool { return nodeTestPath.MatchString(f.path) }

func openNodeProject(p Project) (*nodeProject, error) {
	n := &nodeProject{Project: p}
	if err := json.Unmarshal([]byte(p.text("package.json")), &n.manifest); err != nil {
		return nil, fmt.Errorf("cannot read package.json: %w", err)
	}
	if !n.depends(expressPackages...) {
		return nil, errors.New("the Express application is a member of this workspace: run lockcheck init express in the folder with its own package.json")
	}
	for _, file := range p.sources("*.[jt]s", "*.[cm][jt]s", "*.prisma", "config.json", "database.json", "custom-environment-variables.*") {
		if file != expressShimFile && !strings.HasSuffix(file, ".min.js") {
			n.code = append(n.code, nodeFile{file, nodeCommentLine.ReplaceAllString(p.text(file), "")})
		}
	}
	return n, nil
}

// depends reports whether package.json names one of the packages.
func (n *nodeProject) depends(packages ...string) bool {
	m := n.manifest
	return slices.ContainsFunc(packages, func(name string) bool {
		return m.Dependencies[name] != nil || m.DevDependencies[name] != nil || m.OptionalDependencies[name] != nil
	})
}

// filesWhere returns the paths of the sources that fit.
func (n *nodeProject) filesWhere(fits func(nodeFile) bool) (paths []string) {
	for _, f := range n.code {
		if fits(f) {
			paths = append(paths, f.path)
		}
	}
	return paths
}

func (n *nodeProject) note(format string, args ...any) {
	n.notes = append(n.notes, fmt.Sprintf(format, args...))
}

func expressStarter(p Project) (starter.Starter, error) {
	n, err := openNodeProject(p)
	if err != nil {
		return starter.Starter{}, err
	}
	description, err := n.describe()
	if err != nil {
		return starter.Starter{}, err
	}
	return starter.Starter{Edit: settings.FileName, Needs: []string{"node"}, Notes: n.notes, Files: []starter.File{
		{Path: settings.FileName, Purpose: "says how to start the application, and how to run its tests", Text: description},
		{Path: expressShimFile, Purpose: "sends supertest's requests to lockcheck; it needs no change", Text: expressShim},
	}}, nil
}

// describe returns the text of lockcheck.yaml.
func (n *nodeProject) describe() ([]byte, error) {
	s, err := n.servers()
	if err != nil {
		return nil, err
	}
	env, err := n.serverVariables(s)
	if err != nil {
		return nil, err
	}
	server, err := n.serverCommand()
	if err != nil {
		return nil, err
	}
	tests, err := n.testCommands()
	if err != nil {
		return nil, err
	}
	setup := n.setupCommands(s, tests, env)
	commands := slices.Concat(tests.runners, setup, []nodeCommand{server})
	testVariables, setupVariables := n.addPort(env)
	testVariables += n.addMode(env, tests, server)
	n.addSettings(env, commands, server)
	n.addShim(env, s, commands)
	n.noteHindrances()

	program := make([]string, len(server.words))
	for i, word := range server.words {
		program[i] = quote(nodeLiteral(word))
	}
	return render(expressTemplate, map[string]any{
		"Name":      n.manifest.Name,
		"Servers":   s,
		"Build":     yamlScalar(n.buildCommand(commands)),
		"Setup":     yamlScalar(nodeScript(setupVariables, setup)),
		"Program":   "[" + strings.Join(program, ", ") + "]",
		"Tests":     yamlScalar(nodeScript(testVariables, tests.runners)),
		"Variables": *env,
	})
}

// nodeLiteral returns a text of the project in which lockcheck sees no placeholder.
func nodeLiteral(text string) string {
	for _, name := range settings.Placeholders(text) {
		text = strings.ReplaceAll(text, `\{`+name+"}", "{"+name+"}") // the name may occur twice
		text = strings.ReplaceAll(text, "{"+name+"}", `\{`+name+"}")
	}
	return text
}
