package dependencies

import (
	"errors"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/config/document"
	"github.com/lockcheck/lockcheck/internal/library"
)

var (
	pythonSeparators = regexp.MustCompile(`[-_.]+`)
	// requirement finds the name and the versions in a requirement of PEP 508.
	requirement = regexp.MustCompile(`^\s*(\w[\w.-]*)\s*(?:\[[^\]]*\])?\s*\(?((?:[<>@]|[=~!]=)[^;)]*)?\)?\s*(?:;.*)?$`)
	pipOptions  = regexp.MustCompile(`(?:^|\s)-.*`)
	pipInclude  = regexp.MustCompile(`^(?:--(r)equirement|--constraint|-(r)|-c)[\s=]*(.+)`)
	pipLocation = regexp.MustCompile(`^[.$]|[/\\]`)
)

// pythonName returns the normal form of PEP 503, without extras.
func pythonName(name string) string {
	name, _, _ = strings.Cut(name, "[")
	return pythonSeparators.ReplaceAllString(strings.ToLower(name), "-")
}

// addPython adds a package. source says where it was found.
func (p *project) addPython(source Dependency, name, written string) {
	d := source
	d.ecosystem = library.PyPI
	d.Package = pythonName(name)
	d.Written = strings.TrimSpace(written)
	d.Version = Exact(strings.TrimLeft(d.Written, "= "))
	d.Ask = "python3 -m pip show " + d.Package
	p.found = append(p.found, d)
}

// addRequirement reports whether the text is a requirement.
func (p *project) addRequirement(source Dependency, text string) bool {
	m := requirement.FindStringSubmatch(text)
	if m != nil {
		p.addPython(source, m[1], m[2])
	}
	return m != nil
}

// addTables adds tables in the form of Poetry and Pipenv.
func (p *project) addTables(source Dependency, tables ...map[string]any) {
	for _, table := range tables {
		for _, name := range sortedKeys(table) {
			p.addPython(source, name, textIn(table[name], "version"))
		}
	}
}

func (p *project) readPython() {
	name := p.readPyproject()
	for _, file := range p.glob("requirements.txt", "*requirements*.txt", "requirements/*.txt", "requirements*.in") {
		p.readRequirements(Dependency{File: file, Direct: true})
	}
	for _, file := range []string{"uv.lock", "poetry.lock", "pdm.lock"} {
		p.readPythonLock(file, "")
	}
	if name != "" && !p.has("uv.lock") {
		p.readPythonLock(p.nearest(".", "uv.lock"), name)
	}
	var pipfile struct {
		Packages map[string]any
		Dev      map[string]any `toml:"dev-packages"`
	}
	if p.decode("Pipfile", fromTOML, &pipfile) {
		p.addTables(Dependency{File: "Pipfile", Direct: true}, pipfile.Packages, pipfile.Dev)
	}
	var lock struct{ Default, Develop map[string]any }
	if p.decode("Pipfile.lock", fromJSON, &lock) {
		p.addTables(Dependency{File: "Pipfile.lock", locked: true}, lock.Default, lock.Develop)
	}
}

func (p *project) readRequirements(source Dependency) {
	if !p.firstVisit(source.File) {
		return
	}
	begun := ""
	for i, line := range strings.Split(p.text(source.File)+"\n", "\n") {
		line = strings.TrimSpace(begun + hashComment.ReplaceAllString(line, ""))
		if start, continues := strings.CutSuffix(line, `\`); continues {
			begun = start
			continue
		}
		begun = ""
		if m := pipInclude.FindStringSubmatch(line); m != nil {
			requires := m[1]+m[2] != ""
			p.readRequirements(Dependency{File: filepath.Join(filepath.Dir(source.File), m[3]), Direct: source.Direct && requires})
		}
		line = pipOptions.ReplaceAllString(line, "")
		added := p.addRequirement(source, line)
		namesNoPackage := line == "" || pipLocation.MatchString(line)
		if !added && !namesNoPackage {
			p.fail(source.File, &document.Error{Line: i + 1, Err: errors.New("not a requirement: write one as in redis==5.0.1")})
		}
	}
}

// readPyproject returns the project's name, or "".
func (p *project) readPyproject() string {
	var file struct {
		Project struct {
			Name         string
			Dependencies []any
			Optional     map[string][]any `toml:"optional-dependencies"`
		}
		Groups map[string][]any `toml:"dependency-groups"`
		Tool   struct {
			Poetry struct {
				Dependencies map[string]any
				Dev          map[string]any `toml:"dev-dependencies"`
				Group        map[string]struct{ Dependencies map[string]any }
			}
		}
	}
	source := Dependency{File: "pyproject.toml", Direct: true}
	if !p.decode(source.File, fromTOML, &file) {
		return ""
	}
	requirements := file.Project.Dependencies
	for _, groups := range []map[string][]any{file.Project.Optional, file.Groups} {
		for _, name := range sortedKeys(groups) {
			requirements = append(requirements, groups[name]...)
		}
	}
	for _, r := range requirements {
		p.addRequirement(source, textIn(r))
	}
	poetry := file.Tool.Poetry
	p.addTables(source, poetry.Dependencies, poetry.Dev)
	for _, name := range sortedKeys(poetry.Group) {
		p.addTables(source, poetry.Group[name].Dependencies)
	}
	return pythonName(file.Project.Name)
}

// readPythonLock reads a lock file of uv, Poetry or PDM. Unless member is "", the file counts only if it has that package.
func (p *project) readPythonLock(file, member string) {
	type locked struct {
		Name, Version string
		Source        map[string]any // of uv and Poetry
		Git           string         // of PDM
	}
	var lock struct{ Package []locked }
	if !p.decode(file, fromTOML, &lock) {
		return
	}
	hasMember := slices.ContainsFunc(lock.Package, func(l locked) bool { return l.Name == member })
	if member != "" && !hasMember {
		return
	}
	// A package may have one version for each version of Python. The newest is last.
	for _, l := range slices.Backward(lock.Package) {
		version := l.Version
		isFork := l.Git != "" || l.Source["git"] != nil || l.Source["type"] == "git"
		if isFork { // its version is none of the library's
			version = "from Git"
		}
		p.addPython(Dependency{File: file, locked: true}, l.Name, version)
	}
}
