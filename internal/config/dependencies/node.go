package dependencies

import (
	"cmp"
	"path/filepath"
	"regexp"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/lockcheck/lockcheck/internal/library"
)

const packageFile = "package.json"

var (
	// nodeVersion wants three numbers, because npm takes 5.1 for a range. pnpm appends the versions of peers.
	nodeVersion = regexp.MustCompile(`^[=v ]*(\d+\.\d+\.\d+(?:[-+][0-9A-Za-z.+-]+)?)(?:$|[(_])`)
	nodeAlias   = regexp.MustCompile(`^(?:npm:)?((?:@[\w.-]+/)?[A-Za-z][\w.-]*)@(.*)`)
	// yarnEntry fits both formats of yarn.lock. The first is not YAML.
	yarnEntry = regexp.MustCompile(`(?m)^([^#\s].*):[ \t]*\n(?:[ \t].*\n)*?  version:? "?([^"\s]+)`)
)

// nodePackages are the dependencies in package.json or in pnpm's lock file.
type nodePackages struct {
	Main     map[string]any `json:"dependencies" yaml:"dependencies"`
	Dev      map[string]any `json:"devDependencies" yaml:"devDependencies"`
	Optional map[string]any `json:"optionalDependencies" yaml:"optionalDependencies"`
	Peers    map[string]any `json:"peerDependencies" yaml:"-"`
}

func (n nodePackages) versions() map[string]string {
	all := map[string]string{}
	for _, table := range []map[string]any{n.Peers, n.Dev, n.Optional, n.Main} {
		for name, value := range table {
			all[name] = textIn(value, "version")
		}
	}
	return all
}

// nodeLock returns the locked version of a dependency, or "". member is the path from the lock file's folder to that of package.json.
type nodeLock func(member, name, wanted string) string

func (p *project) readNode() {
	var root struct {
		nodePackages
		Workspaces any
	}
	if !p.decode(packageFile, fromJSON, &root) {
		return
	}
	lockFile := p.nearest(".", "npm-shrinkwrap.json", "package-lock.json", "pnpm-lock.yaml", "yarn.lock")
	lock := p.readNodeLock(lockFile)
	p.addNode(packageFile, root.nodePackages, lockFile, lock)
	for _, file := range p.workspaceMembers(root.Workspaces) {
		var member nodePackages
		if p.decode(file, fromJSON, &member) {
			p.addNode(file, member, lockFile, lock)
		}
	}
}

// workspaceMembers returns the package.json of each member, given the field workspaces.
func (p *project) workspaceMembers(workspaces any) (files []string) {
	var ofPnpm map[string]any
	if p.decode("pnpm-workspace.yaml", yaml.Unmarshal, &ofPnpm) {
		workspaces = ofPnpm
	}
	if table, ok := workspaces.(map[string]any); ok {
		workspaces = table["packages"]
	}
	patterns, _ := workspaces.([]any)
	for _, pattern := range patterns {
		files = append(files, p.glob(filepath.Join(textIn(pattern), packageFile))...)
	}
	return files
}

func (p *project) addNode(file string, packages nodePackages, lockFile string, lock nodeLock) {
	member := p.relative(filepath.Dir(lockFile), filepath.Dir(file))
	wanted := packages.versions()
	for _, name := range sortedKeys(wanted) {
		d := Dependency{File: file, Direct: true, Ask: "npm ls " + name, ecosystem: library.NPM}
		d.Package, d.Written = withoutAlias(name, wanted[name])
		if locked := lock(member, name, wanted[name]); locked != "" {
			_, d.Written = withoutAlias(name, locked)
			d.File = lockFile
			d.locked = true
		}
		if m := nodeVersion.FindStringSubmatch(d.Written); m != nil {
			d.Version = Exact(m[1])
		}
		p.found = append(p.found, d)
	}
}

// withoutAlias returns the published name and the version of a dependency such as "locks": "npm:redlock@4".
func withoutAlias(name, version string) (string, string) {
	if m := nodeAlias.FindStringSubmatch(version); m != nil {
		return m[1], m[2]
	}
	return name, version
}

// readNodeLock returns a lock without versions if the file is "".
func (p *project) readNodeLock(file string) nodeLock {
	switch filepath.Base(file) {
	case "yarn.lock":
		return p.readYarnLock(file)
	case "pnpm-lock.yaml":
		return p.readPnpmLock(file)
	}
	return p.readNpmLock(file)
}

func (p *project) readNpmLock(file string) nodeLock {
	var lock struct {
		Packages, Dependencies map[string]struct{ Version string }
	}
	p.decode(file, fromJSON, &lock)
	return func(member, name, _ string) string {
		if _, isMember := lock.Packages[member]; !isMember && member != "." {
			return ""
		}
		hoisted := "node_modules/" + name
		return cmp.Or(lock.Packages[member+"/"+hoisted].Version, lock.Packages[hoisted].Version, lock.Dependencies[name].Version)
	}
}

func (p *project) readPnpmLock(file string) nodeLock {
	var lock struct {
		Root      nodePackages `yaml:",inline"`
		Importers map[string]nodePackages
	}
	p.decode(file, yaml.Unmarshal, &lock)
	versions := map[string]map[string]string{".": lock.Root.versions()}
	for member, packages := range lock.Importers {
		versions[member] = packages.versions()
	}
	return func(member, name, _ string) string { return versions[member][name] }
}

func (p *project) readYarnLock(file string) nodeLock {
	versions := map[string]string{}
	for _, m := range yarnEntry.FindAllStringSubmatch(p.text(file), -1) {
		for request := range strings.SplitSeq(m[1], ",") {
			versions[strings.Trim(request, `" `)] = m[2]
		}
	}
	return func(_, name, wanted string) string {
		return cmp.Or(versions[name+"@"+wanted], versions[name+"@npm:"+wanted])
	}
}
