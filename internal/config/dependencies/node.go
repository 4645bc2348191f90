package dependencies

import (
	"bytes"
	"cmp"
	"errors"
	"io"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/lockcheck/lockcheck/internal/library"
)

const packageFile = "package.json"

var (
	// nodeVersion wants three numbers, because npm takes 5.1 for a range. pnpm appends the versions of peers.
	nodeVersion = regexp.MustCompile(`^[=v ]*(\d+\.\d+\.\d+(?:[-+][0-9A-Za-z.+-]+)?)(?:$|[(_])`)
	nodeAlias   = regexp.MustCompile(`^(?:npm:)?((?:@[\w.-]+/)?[A-Za-z][\w.-]*)@(.*)`)
	// nodeFork matches a dependency on a repository, an archive or a folder.
	nodeFork = regexp.MustCompile(`^(?:git[\w+]*[:@]|(?:bitbucket|gist|https?|file|link|portal|patch|workspace):|[.~]*/|[\w.-]+/)`)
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

// nodeRoot is the package.json that speaks for a whole workspace.
type nodeRoot struct {
	nodePackages
	Workspaces     any
	PackageManager any // as in pnpm@9.0.0
	Resolutions    map[string]any
	Pnpm           struct{ Overrides map[string]any }
}

// override returns the version that Yarn or pnpm is told to install for a package, or "".
func (r nodeRoot) override(name string) string {
	return cmp.Or(textIn(r.Resolutions, name, "**/"+name), textIn(r.Pnpm.Overrides, name))
}

// nodeLockFiles has the lock files of each package manager, the strongest first.
var nodeLockFiles = map[string][]string{
	"npm": {"npm-shrinkwrap.json", "package-lock.json"}, "pnpm": {"pnpm-lock.yaml"}, "yarn": {"yarn.lock"},
}

func (p *project) readNode() {
	var own nodeRoot
	if !p.decode(packageFile, fromJSON, &own) {
		return
	}
	files := []string{packageFile}
	members := map[string]nodePackages{packageFile: own.nodePackages}
	for _, file := range p.workspaceMembers(own.Workspaces) {
		var member nodePackages
		if p.decode(file, fromJSON, &member) {
			files = append(files, file)
			members[file] = member
		}
	}
	root := own
	folder := filepath.Dir(p.nearest(".", slices.Concat(slices.Collect(maps.Values(nodeLockFiles))...)...))
	if folder != "." {
		root = nodeRoot{}
		p.decode(filepath.Join(folder, packageFile), fromJSON, &root)
	}
	for _, lockFile := range p.lockFilesInUse(folder, root) {
		lock := p.readNodeLock(lockFile)
		for _, file := range files {
			p.addNode(file, members[file], root, lockFile, lock)
		}
	}
}

// lockFilesInUse returns the lock file of the root's package manager or, if the root names none, one of each
// manager. The list has only "" if there is no such file.
func (p *project) lockFilesInUse(folder string, root nodeRoot) (files []string) {
	managers := sortedKeys(nodeLockFiles)
	if named, _, _ := strings.Cut(textIn(root.PackageManager), "@"); named != "" {
		managers = []string{named}
	}
	for _, manager := range managers {
		for _, name := range nodeLockFiles[manager] {
			if file := filepath.Join(folder, name); p.has(file) {
				files = append(files, file)
				break
			}
		}
	}
	if files == nil {
		return []string{""}
	}
	return files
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

func (p *project) addNode(file string, packages nodePackages, root nodeRoot, lockFile string, lock nodeLock) {
	member := p.relative(filepath.Dir(lockFile), filepath.Dir(file))
	wanted := packages.versions()
	for _, name := range sortedKeys(wanted) {
		d := Dependency{File: file, Direct: true, Ask: "npm ls " + name, ecosystem: library.NPM}
		d.Package, d.Written = withoutAlias(name, wanted[name])
		override := root.override(name)
		locked := cmp.Or(lock(member, name, wanted[name]), lock(member, name, override))
		switch {
		case nodeFork.MatchString(override): // the version of a fork is none of the library's
			p.addNodeVersion(d, override)
		case locked != "" && !nodeFork.MatchString(wanted[name]):
			d.File = lockFile
			d.locked = true
			p.addNodeVersion(d, locked)
		case override != "" && !strings.HasPrefix(override, "$"): // not every package manager applies it to a direct dependency
			p.addNodeVersion(d, override)
			p.addNodeVersion(d, d.Written)
		default:
			p.addNodeVersion(d, d.Written)
		}
	}
}

func (p *project) addNodeVersion(d Dependency, written string) {
	_, d.Written = withoutAlias(d.Package, written)
	if m := nodeVersion.FindStringSubmatch(d.Written); m != nil {
		d.Version = Exact(m[1])
	}
	p.found = append(p.found, d)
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
	p.decode(file, fromLastYAML, &lock)
	versions := map[string]map[string]string{".": lock.Root.versions()}
	for member, packages := range lock.Importers {
		versions[member] = packages.versions()
	}
	return func(member, name, _ string) string { return versions[member][name] }
}

// fromLastYAML decodes the last document of a file. The first one of pnpm's may be about pnpm itself.
func fromLastYAML(text []byte, to any) error {
	var last yaml.Node
	for decoder := yaml.NewDecoder(bytes.NewReader(text)); ; {
		var next yaml.Node
		switch err := decoder.Decode(&next); {
		case errors.Is(err, io.EOF):
			return last.Decode(to)
		case err != nil:
			return err
		case next.Content[0].Kind == yaml.MappingNode:
			last = next
		}
	}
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
