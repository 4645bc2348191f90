package dependencies

import (
	"bytes"
	"cmp"
	"encoding/xml"
	"io"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/config/document"
	"github.com/lockcheck/lockcheck/internal/library"
)

const pomFile = "pom.xml"

type artifact struct {
	Group   string `xml:"groupId"`
	ID      string `xml:"artifactId"`
	Version string `xml:"version"`
	Scope   string `xml:"scope"`
}

func (a artifact) name() string { return a.Group + ":" + a.ID }

// section is what both a POM and a profile can have.
type section struct {
	Properties struct {
		All []struct {
			XMLName xml.Name
			Value   string `xml:",chardata"`
		} `xml:",any"`
	} `xml:"properties"`
	Modules      []string   `xml:"modules>module"`
	Subprojects  []string   `xml:"subprojects>subproject"` // Maven 4's name for modules
	Dependencies []artifact `xml:"dependencies>dependency"`
	Managed      []artifact `xml:"dependencyManagement>dependencies>dependency"`
}

type pom struct {
	artifact
	section
	Parent struct {
		artifact
		Path *string `xml:"relativePath"`
	} `xml:"parent"`
	Profiles []struct {
		section
		Active string `xml:"activation>activeByDefault"`
	} `xml:"profiles>profile"`

	file    string
	defined map[string]string // properties that Maven's command line sets, and that override all others
}

func fromXML(text []byte, to any) error {
	d := xml.NewDecoder(bytes.NewReader(text))
	d.Entity = xml.HTMLEntity // Maven accepts them
	// The text is in UTF-8 by now, whatever it declares.
	d.CharsetReader = func(_ string, r io.Reader) (io.Reader, error) { return r, nil }
	if err := d.Decode(to); err != nil {
		line, _ := d.InputPos()
		return &document.Error{Line: line, Err: err}
	}
	return nil
}

// pom returns the POM in a file or a folder, with its default profiles merged in, or nil.
func (p *project) pom(file string) *pom {
	if !p.has(file) {
		file = filepath.Join(file, pomFile)
	}
	file = p.relative(".", file)
	m := &pom{file: file}
	if !p.firstVisit(file) || !p.decode(file, fromXML, m) {
		return p.poms[file]
	}
	m.defined = p.mavenConfig()
	m.Modules = append(m.Modules, m.Subprojects...)
	for _, profile := range m.Profiles {
		if strings.TrimSpace(profile.Active) == "true" {
			m.Properties.All = append(m.Properties.All, profile.Properties.All...)
			m.Modules = slices.Concat(m.Modules, profile.Modules, profile.Subprojects)
			m.Dependencies = slices.Concat(profile.Dependencies, m.Dependencies)
			m.Managed = slices.Concat(profile.Managed, m.Managed)
		}
	}
	p.poms[file] = m
	return m
}

var mavenDefinition = regexp.MustCompile(`(?:^|\s)["']?(?:-D\s*|--define[\s=]+)["']?([^\s=]+)=["']?([^\s"']*)`)

// mavenConfig returns the properties that the project adds to each command of Maven.
func (p *project) mavenConfig() map[string]string {
	defined := map[string]string{}
	for _, name := range []string{".mvn/jvm.config", ".mvn/maven.config"} {
		text := hashComment.ReplaceAllString(p.text(p.nearest(".", name)), "")
		for _, m := range mavenDefinition.FindAllStringSubmatch(text, -1) {
			defined[m[1]] = m[2]
		}
	}
	return defined
}

// beside resolves a path that the POM has.
func (m *pom) beside(path string) string {
	path = strings.ReplaceAll(strings.TrimSpace(path), `\`, "/")
	return filepath.Join(filepath.Dir(m.file), path)
}

// reactor returns a POM and its modules at any depth.
func (p *project) reactor(root *pom) []*pom {
	all := []*pom{root}
	for i := 0; i < len(all); i++ {
		for _, name := range all[i].Modules {
			if module := p.pom(all[i].beside(name)); module != nil && !slices.Contains(all, module) {
				all = append(all, module)
			}
		}
	}
	return all
}

// top returns the outermost POM that has m among its modules, or else m.
func (p *project) top(m *pom) *pom {
	file := p.nearest(m.beside(".."), pomFile)
	if file == "" {
		return m
	}
	if above := p.pom(file); above != nil && slices.Index(p.reactor(above), m) > 0 {
		return p.top(above)
	}
	return m
}

// MavenProject is the Maven project around a folder.
type MavenProject struct {
	Root   string // path from that folder to the one in which Maven builds all modules
	Module string // path from Root to the folder of the nearest pom.xml
}

// MavenAround returns the project of the nearest pom.xml in dir or above it.
func MavenAround(dir string) (_ MavenProject, ok bool) {
	p := newProject(dir)
	file := p.nearest(".", pomFile)
	if file == "" {
		return MavenProject{}, false
	}
	root := filepath.Dir(file)
	if m := p.pom(file); m != nil { // Maven explains a broken one at the first build
		root = filepath.Dir(p.top(m).file)
	}
	return MavenProject{root, p.relative(root, filepath.Dir(file))}, true
}

// lineage is a POM and its local parents, the nearest first.
type lineage []*pom

func (p *project) lineage(m *pom) (l lineage) {
	for m != nil && !slices.Contains(l, m) {
		l = append(l, m)
		if m.Parent.ID == "" {
			break
		}
		path := cmp.Or(m.Parent.Path, new(".."))
		p.pom(m.beside(*path)) // makes it known to local
		m = p.local(m.Parent.artifact)
	}
	return l
}

// local returns the POM of an artifact if it is among those that were read, or else nil.
func (p *project) local(a artifact) *pom {
	a = lineage{}.resolve(a)
	for _, file := range sortedKeys(p.poms) {
		m := p.poms[file]
		own := lineage{}.resolve(m.coordinates())
		hasVariable := strings.Contains(a.Version+own.Version, "$")
		sameVersion := hasVariable || a.Version == "" || a.Version == own.Version
		if own.name() == a.name() && sameVersion {
			return m
		}
	}
	return nil
}

func (m *pom) coordinates() artifact {
	return artifact{Group: cmp.Or(m.Group, m.Parent.Group), ID: m.ID, Version: cmp.Or(m.Version, m.Parent.Version)}
}

func (l lineage) property(name string) string {
	for _, m := range l {
		switch name {
		case "project.version":
			return m.coordinates().Version
		case "project.groupId":
			return m.coordinates().Group
		case "project.parent.version":
			return m.Parent.Version
		}
		if value, ok := m.defined[name]; ok {
			return value
		}
		for _, property := range slices.Backward(m.Properties.All) {
			if property.XMLName.Local == name {
				return strings.TrimSpace(property.Value)
			}
		}
	}
	return ""
}

var mavenVariable = regexp.MustCompile(`\$\{[^}]+\}`)

// resolve replaces each known ${property} with its value, and trims white space.
func (l lineage) resolve(a artifact) artifact {
	for _, field := range []*string{&a.Group, &a.ID, &a.Version, &a.Scope} {
		*field = expand(*field, mavenVariable, l.property)
	}
	return a
}

// managed returns the entries of dependencyManagement with those of local BOMs, the strongest first.
func (p *project) managed(l lineage, imported map[*pom]bool) []artifact {
	var own, ofBOMs []artifact
	for _, m := range l {
		for _, a := range m.Managed {
			a = l.resolve(a)
			own = append(own, a)
			if a.Scope != "import" {
				continue
			}
			if bom := p.local(a); bom != nil && !imported[bom] {
				imported[bom] = true
				ofBOMs = append(ofBOMs, p.managed(p.lineage(bom), imported)...)
			}
		}
	}
	return append(own, ofBOMs...)
}

// managedVersion returns the version of an artifact's own entry, or else that of a BOM of its group, or "".
func managedVersion(a artifact, managed []artifact) string {
	ofBOM := ""
	for _, entry := range managed {
		switch {
		case entry.name() == a.name() && entry.Version != "":
			return entry.Version
		case entry.Scope == "import" && entry.Group == a.Group:
			ofBOM = cmp.Or(ofBOM, entry.Version)
		}
	}
	return ofBOM
}

func (p *project) readMaven() {
	root := p.pom(pomFile)
	if root == nil {
		return
	}
	p.top(root) // reads the other modules, which may be parents and BOMs
	for _, module := range p.reactor(root) {
		p.readModule(p.lineage(module))
	}
}

func (p *project) readModule(l lineage) {
	managed := p.managed(l, map[*pom]bool{})
	add := func(file string, artifacts []artifact, direct bool) {
		for _, a := range artifacts {
			a = l.resolve(a)
			written := cmp.Or(a.Version, managedVersion(a, managed))
			p.found = append(p.found, Dependency{
				Package: a.name(), Version: mavenVersion(written), Written: written, File: file, Direct: direct,
				Ask: "mvn dependency:tree -Dincludes=" + a.name(), ecosystem: library.Maven,
			})
		}
	}
	for _, m := range l {
		add(m.file, m.Dependencies, true)
		add(m.file, m.Managed, false)
		for _, profile := range m.Profiles {
			add(m.file, profile.Dependencies, false)
		}
	}
}

// mavenVersion also knows the strict forms of Maven and Gradle, [1.2] and 1.2!!.
func mavenVersion(written string) string { return Exact(strings.Trim(written, "[]!")) }
