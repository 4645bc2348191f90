package starter

import (
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/lockcheck/lockcheck/internal/config/settings"
	"github.com/lockcheck/lockcheck/internal/library"
	"github.com/lockcheck/lockcheck/internal/sys/shell"
)

// copyDir keeps the copy of an adapter out of the project's own build.
const copyDir = "lockcheck-adapter"

const heading = `# What "lockcheck run" tests. Flags override these fields. Paths are relative to this file.` + "\n\n"

// ForLibrary returns a lockcheck.yaml that names a library. It has the version only if pinned is true.
func ForLibrary(l library.Lock, pinned bool) Starter {
	text := fmt.Appendf([]byte(heading), "# %s. \"lockcheck list libraries\" shows the other locks.\n", l.Summary)
	if pinned || l.Version == "" {
		text = fmt.Appendf(text, "library: %v\n", l)
	} else {
		text = fmt.Appendf(text, "# Add your version, as in %v. Without one, lockcheck tests its default version.\nlibrary: %s\n", l, l.Name)
	}
	// As comments, the defaults follow a change of the library.
	text = append(text, defaults(l, "# ")...)
	return Starter{Files: []File{{settings.FileName, "says what to test", text}}}
}

// defaults returns the fields for the servers and the leases of a lock, each after a prefix.
func defaults(l library.Lock, prefix string) (text []byte) {
	field := func(name string, value any, comment string) {
		text = fmt.Appendf(text, "# %s\n%s%s: %v\n", comment, prefix, name, value)
	}
	if l.Server != "" {
		field("server", l.Server, "The server that lockcheck starts.")
	} else {
		field("backend", l.Backends[0], "The servers that lockcheck starts. The adapter runs on: "+strings.Join(l.Backends, ", "))
	}
	if l.TTL > 0 {
		field("ttl", l.TTL, "The lease that clients request. It is short, so that the test ends soon.")
	}
	if l.Lease > 0 {
		field(settings.ProductionTTLField, l.Lease, "The lease that your lock has in production: put yours here. Findings that depend on time are judged at it.")
	}
	return text
}

// variantsOf returns the field with the variants of a lock, or nothing if it has none.
func variantsOf(l library.Lock) (text []byte) {
	if len(l.Variants) == 0 {
		return nil
	}
	text = fmt.Appendf(text, "# Other options of the lock. lockcheck appends the args to the client's command. Remove those that you do not use.\n%s:\n", settings.VariantsField)
	for _, v := range l.Variants {
		var args []string
		for _, arg := range v.Args {
			args = append(args, strconv.Quote(arg))
		}
		text = fmt.Appendf(text, "  - name: %q\n    summary: %q\n    args: [%s]\n", v.Name, v.Summary, strings.Join(args, ", "))
	}
	return text
}

// recipe says how to build and start the copy of an adapter.
type recipe struct {
	list     string // name of the file with the packages, or ""
	packages []byte // its text
	script   []byte // builds the client, or is nil
	client   []string
	needs    []string
}

// recipes take the name of the adapter's main file.
var recipes = map[string]func(l library.Lock, main string) recipe{
	library.Maven: mavenRecipe, library.PyPI: pipRecipe, library.NPM: npmRecipe, library.Go: goRecipe, library.System: shellRecipe,
}

// CopyOf returns the adapter of a library with its own build, and a lockcheck.yaml that tests it.
func CopyOf(l library.Lock) (Starter, error) {
	sources, err := l.Files()
	if err != nil {
		return Starter{}, err
	}
	r := recipes[l.Ecosystem](l, sources[0].Path)
	s := Starter{Edit: path.Join(copyDir, sources[0].Path), Needs: slices.Concat(r.needs, l.Programs)}
	add := func(name, purpose string, text []byte) {
		s.Files = append(s.Files, File{path.Join(copyDir, name), purpose, text})
	}
	for i, f := range sources {
		purpose := "is part of the adapter"
		switch i {
		case 0:
			purpose = "takes and releases the lock"
		case len(sources) - 1:
			purpose = "talks to lockcheck; it needs no change"
		}
		add(f.Path, purpose, f.Text)
	}
	text := []byte(heading)
	if r.list != "" {
		s.Versions = path.Join(copyDir, r.list)
		add(r.list, "names the library and its version", r.packages)
		add("build.sh", "installs the library and builds the adapter", r.script)
		text = fmt.Appendf(text, "# This shell command runs before each test.\nbuild: sh %s/build.sh\n", copyDir)
	}
	text = fmt.Appendf(text, "# %s. lockcheck starts this program once for each client.\n", l.Summary)
	text = fmt.Appendf(text, "client: %s\n", shell.Join(slices.Concat(r.client, l.Args)...))
	text = append(text, defaults(l, "")...)
	text = append(text, hooksField(l.Hooks...)...)
	text = append(text, variantsOf(l)...)
	s.Files = append(s.Files, File{settings.FileName, "says what to test, and on which servers", text})
	return s, nil
}

func mavenRecipe(l library.Lock, main string) recipe {
	build := mavenBuild{Root: copyDir, Main: strings.TrimSuffix(main, ".java"), Sources: copyDir + "/*.java"}
	return recipe{
		list: "pom.xml", packages: l.POM(), script: build.script(), needs: []string{"javac", "mvn"},
		client: slices.Concat([]string{"java"}, library.JVMFlags, []string{"-jar", clientJar}),
	}
}

// packagesOut is hidden, so that the project's test runners and linters pass over the packages.
const packagesOut = buildDir + "/.packages"

func interpretedBuild(list, install string) []byte {
	return buildScript("interpreted.sh.tmpl", map[string]string{"Out": packagesOut, "Folder": copyDir, "List": list, "Install": install})
}

func pipRecipe(l library.Lock, main string) recipe {
	r := recipe{list: "requirements.txt", client: []string{"python3", "-E", "-S", path.Join(packagesOut, main)}, needs: []string{"python3"}}
	for _, p := range l.Packages() {
		r.packages = fmt.Appendf(r.packages, "%s==%s\n", p.Name, p.Version)
	}
	const pip = "PIP_REQUIRE_VIRTUALENV=false python3 -m pip install --quiet --no-user --no-warn-conflicts --disable-pip-version-check"
	r.script = interpretedBuild(r.list, pip+` --target "$out" -r "$out/requirements.txt"`)
	return r
}

func npmRecipe(l library.Lock, main string) recipe {
	r := recipe{list: "package.json", client: []string{"node", path.Join(packagesOut, main)}, needs: []string{"node", "npm"}}
	r.packages = l.PackageJSON()
	r.script = interpretedBuild(r.list, `npm install --prefix "$out" --ignore-scripts --no-audit --no-fund --loglevel error`)
	return r
}

func goRecipe(l library.Lock, _ string) recipe {
	const program = buildDir + "/adapter"
	r := recipe{list: "go.mod", client: []string{"./" + program}, needs: []string{"go"}}
	r.packages = l.GoMod()
	r.script = fmt.Appendf(nil, `# Builds the adapter as a module of its own. lockcheck runs this before each test.
GOWORK=off go build -C %s -mod=mod -buildvcs=false -o ../%s .
`, copyDir, program)
	return r
}

func shellRecipe(_ library.Lock, main string) recipe {
	return recipe{client: []string{"bash", path.Join(copyDir, main)}, needs: []string{"bash"}}
}
