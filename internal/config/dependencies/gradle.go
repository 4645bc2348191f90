package dependencies

import (
	"cmp"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/library"
)

// Gradle's scripts are programs. These patterns read their usual forms, and leave a computed version unknown.
var (
	gradleStringOrComment = regexp.MustCompile(`(?s)""".*?"""|'''.*?'''|"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*'|//[^\n]*|/\*.*?\*/`)
	gradleLookup          = regexp.MustCompile(`(?:\w+\.)*(?:property|findProperty|properties|extra|ext)[(\[]"([\w.-]+)"[)\]]`)
	gradleConcatenation   = regexp.MustCompile(`:"\s*\+\s*([\w.]+)`)
	gradleAssignment      = regexp.MustCompile(`(?m)(?:set\(\s*"([\w.-]+)"\s*,|([\w.-]+)"?(?:\s*:\s*String)?\s*(?:[=:]|by extra\())\s*"([^"\n]*)"[ \t]*(?:$|[,;)\]}])`)
	gradleProperty        = regexp.MustCompile(`(?m)^[ \t]*([\w.-]+)[ \t]*[=: ][ \t]*(\S+)`)
	gradleVariable        = regexp.MustCompile(`\$\{[^}]+\}|\$\w+(?:\.[A-Za-z]\w*)*`)
	gradleOwner           = regexp.MustCompile(`^(?:(?:rootProject|project|ext)\.)+`)
	gradleShortForm       = regexp.MustCompile(`"([\w.-]+):([\w.-]+)(?::([^":@\n]*)[^"\n]*)?"(?:\)\s*\{\s*version\s*\{\s*(?:strictly|require)[ (]*"([^"]+)")?`)
	gradleLongForm        = regexp.MustCompile(`(?:group\s*[:=]|\()\s*"([\w.-]+)"\s*,\s*(?:name\s*[:=]\s*)?"([\w.-]+)"(?:\s*,\s*(?:version\s*[:=]\s*)?(?:"([^"]*)"|([\w.]+)))?`)
	gradleExclusion       = regexp.MustCompile(`\bexclude\b[^\n;}]*`)
	gradleForce           = regexp.MustCompile(`\b(?:force|(?:setF|f)orcedModules)\b[\s=+(\[]*(?:"[^"\n]*"[\s,]*)+`)
	gradleRule            = regexp.MustCompile(`requested\.(?:group|name)\s*==\s*"([\w.-]+)"[^}]*?\buseVersion[\s(]*(?:"([^"]*)"|([\w.]+))`)
	gradleAccessor        = regexp.MustCompile(`(?:^|[^\w."])(?:(?:rootProject|project)\.)?\w+\.([\w.]+)`)
	gradleFinder          = regexp.MustCompile(`\bfind(Library|Bundle)\("([\w.-]+)"`)
	gradleLockLine        = regexp.MustCompile(`(?m)^([\w.-]+):([\w.-]+):([^=\s]+)`)
)

// gradleMention is an artifact in one of Gradle's files.
type gradleMention struct {
	artifact
	file           string
	direct, locked bool
	forced, unused bool
}

func (p *project) readGradle() {
	root := filepath.Dir(p.nearest(".", "settings.gradle", "settings.gradle.kts"))
	scripts := p.gradleScripts()
	if len(scripts) == 0 {
		root = "."
	}
	ofRoot := newProject(p.path(root))
	shared := map[string]string{}
	for _, file := range ofRoot.glob("gradle.properties", "gradle/*.gradle", "*.gradle", "*.gradle.kts") {
		ofRoot.addGradleVariables(shared, file)
	}
	var listed []gradleMention
	isUsed := p.catalogUses(scripts)
	for _, file := range ofRoot.glob("gradle/*.toml", "*versions.toml", "dependencies.toml") {
		listed = append(listed, p.readCatalog(filepath.Join(root, file), shared, isUsed)...)
	}
	var mentions []gradleMention
	for _, file := range scripts {
		mentions = append(mentions, p.readGradleScript(file, maps.Clone(shared))...)
		mentions = append(mentions, p.readGradleLock(filepath.Dir(file))...)
	}
	p.addGradle(slices.Concat(mentions, listed, p.readGradleLock(".")))
}

func (p *project) addGradle(mentions []gradleMention) {
	var boms []artifact
	for _, m := range mentions {
		if strings.HasSuffix(m.ID, "-bom") {
			m.Scope = "import"
			boms = append(boms, m.artifact)
		}
	}
	tool := "gradle"
	if p.has("gradlew") {
		tool = "./gradlew"
	}
	for _, m := range mentions {
		written := cmp.Or(m.Version, managedVersion(m.artifact, boms))
		command := tool
		if folder := filepath.Dir(m.file); folder != "." && filepath.Base(folder) != "gradle" {
			command += " -p " + folder
		}
		p.found = append(p.found, Dependency{
			Package: m.name(), Version: mavenVersion(written), Written: written, File: m.file, Direct: m.direct,
			Ask: command + " dependencyInsight --dependency " + m.name(), ecosystem: library.Maven,
			locked: m.locked, final: m.locked || m.forced, unused: m.unused,
		})
	}
}

// gradleScripts returns the scripts of the folder, and those below it if it is the root of a build.
func (p *project) gradleScripts() []string {
	if !p.has("settings.gradle") && !p.has("settings.gradle.kts") {
		return p.glob("*.gradle", "*.gradle.kts")
	}
	var scripts []string
	// Settings may compute their subprojects. A folder that cannot be read is none of them.
	_ = fs.WalkDir(os.DirFS(p.dir), ".", func(path string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.IsDir() {
			return nil
		}
		isHidden := path != "." && strings.HasPrefix(entry.Name(), ".")
		if isHidden || slices.Contains([]string{"src", "build", "node_modules"}, entry.Name()) {
			return fs.SkipDir
		}
		scripts = append(scripts, p.glob(filepath.Join(path, "*.gradle"), filepath.Join(path, "*.gradle.kts"))...)
		return nil
	})
	return scripts
}

// plainScript removes comments and exclusions, and gives strings and variables one form each.
func plainScript(text string) string {
	text = gradleStringOrComment.ReplaceAllStringFunc(text, func(found string) string {
		if found[0] == '/' {
			return " "
		}
		return strings.ReplaceAll(found, "'", `"`)
	})
	text = gradleExclusion.ReplaceAllString(text, "")
	text = gradleLookup.ReplaceAllString(text, "$1")
	return gradleConcatenation.ReplaceAllString(text, `:$${$1}"`)
}

func (p *project) addGradleVariables(variables map[string]string, file string) {
	if filepath.Ext(file) != ".properties" {
		maps.Copy(variables, assignments(plainScript(p.text(file))))
		return
	}
	for _, m := range gradleProperty.FindAllStringSubmatch(p.text(file), -1) {
		variables[m[1]] = m[2]
	}
}

// assignments returns the variables of a plain script. One that gets several values is "", because only Gradle knows which counts.
func assignments(script string) map[string]string {
	variables := map[string]string{}
	for _, m := range gradleAssignment.FindAllStringSubmatch(script, -1) {
		name := gradleOwner.ReplaceAllString(m[1]+m[2], "")
		value := m[3]
		if strings.Contains(value, ":") {
			continue // tables of artifacts often have the same keys as tables of versions
		}
		if earlier, ok := variables[name]; ok && earlier != value {
			value = ""
		}
		variables[name] = value
	}
	return variables
}

func (p *project) readGradleScript(file string, variables map[string]string) (mentions []gradleMention) {
	script := plainScript(p.text(file))
	p.addGradleVariables(variables, filepath.Join(filepath.Dir(file), "gradle.properties"))
	maps.Copy(variables, assignments(script))
	value := func(name string) string {
		name = gradleOwner.ReplaceAllString(name, "")
		name = strings.TrimSuffix(name, ".get()")
		_, key, _ := strings.Cut(name, ".") // as in versions.redisson
		if key == "version" {
			return variables[name] // the variable "version" is the project's own
		}
		return cmp.Or(variables[name], variables[key])
	}
	add := func(group, id, version string, forced bool) {
		a := artifact{Group: group, ID: id, Version: expand(version, gradleVariable, value)}
		mentions = append(mentions, gradleMention{artifact: a, file: file, direct: !forced, forced: forced})
	}
	for _, m := range gradleShortForm.FindAllStringSubmatch(gradleForce.ReplaceAllString(script, ""), -1) {
		add(m[1], m[2], cmp.Or(m[4], m[3]), false)
	}
	for _, m := range gradleLongForm.FindAllStringSubmatch(script, -1) {
		add(m[1], m[2], textOrVariable(m[3], m[4]), false)
	}
	declared := slices.Clone(mentions)
	for _, rule := range gradleRule.FindAllStringSubmatch(script, -1) {
		for _, m := range declared {
			if rule[1] == m.Group || rule[1] == m.ID { // the rule may have further conditions, so it only raises a doubt
				add(m.Group, m.ID, textOrVariable(rule[2], rule[3]), false)
			}
		}
	}
	forces := strings.Join(gradleForce.FindAllString(script, -1), "\n")
	for _, m := range gradleShortForm.FindAllStringSubmatch(forces, -1) {
		add(m[1], m[2], m[3], true)
	}
	return mentions
}

func textOrVariable(text, variable string) string {
	if variable != "" {
		return "${" + variable + "}"
	}
	return text
}

// accessorOf returns the name by which scripts refer to an entry of a version catalog.
var accessorOf = strings.NewReplacer("-", ".", "_", ".").Replace

// catalogUses returns a test of whether the scripts refer to an entry of a version catalog. The name of
// a bundle begins with "bundles.". Without scripts, every entry counts as used.
func (p *project) catalogUses(scripts []string) func(alias string) bool {
	used := map[string]bool{}
	for _, file := range scripts {
		script := plainScript(p.text(file))
		for _, m := range gradleAccessor.FindAllStringSubmatch(script, -1) {
			used[strings.TrimSuffix(strings.TrimSuffix(m[1], ".get"), ".asProvider")] = true
		}
		for _, m := range gradleFinder.FindAllStringSubmatch(script, -1) {
			if m[1] == "Bundle" {
				m[2] = "bundles." + m[2]
			}
			used[accessorOf(m[2])] = true
		}
	}
	return func(alias string) bool { return len(scripts) == 0 || used[accessorOf(alias)] }
}

func (p *project) readGradleLock(folder string) (mentions []gradleMention) {
	file := filepath.Join(folder, "gradle.lockfile")
	if !p.firstVisit(file) {
		return nil
	}
	for _, m := range gradleLockLine.FindAllStringSubmatch(p.text(file), -1) {
		mentions = append(mentions, gradleMention{artifact: artifact{Group: m[1], ID: m[2], Version: m[3]}, file: file, locked: true})
	}
	return mentions
}

// readCatalog returns the libraries of a version catalog, and adds its versions to the variables.
func (p *project) readCatalog(file string, variables map[string]string, isUsed func(alias string) bool) (mentions []gradleMention) {
	var catalog struct {
		Versions, Libraries map[string]any
		Bundles             map[string][]string
	}
	if !p.decode(file, fromTOML, &catalog) {
		return nil
	}
	written := func(version any) string { return textIn(version, "strictly", "require", "prefer") }
	for name, version := range catalog.Versions {
		variables[strings.TrimSuffix(filepath.Base(file), "toml")+accessorOf(name)] = written(version)
	}
	bundled := map[string]bool{}
	for name, aliases := range catalog.Bundles {
		for _, alias := range aliases {
			bundled[accessorOf(alias)] = bundled[accessorOf(alias)] || isUsed("bundles."+name)
		}
	}
	for _, alias := range sortedKeys(catalog.Libraries) {
		entry := catalog.Libraries[alias]
		group, rest, _ := strings.Cut(textIn(entry, "module"), ":")
		id, version, _ := strings.Cut(rest, ":")
		if table, ok := entry.(map[string]any); ok {
			group = cmp.Or(group, textIn(table, "group"))
			id = cmp.Or(id, textIn(table, "name"))
			referred := catalog.Versions[textIn(table["version"], "ref")]
			version = cmp.Or(written(table["version"]), written(referred))
		}
		used := isUsed(alias) || bundled[accessorOf(alias)]
		mentions = append(mentions, gradleMention{artifact: artifact{Group: group, ID: id, Version: version}, file: file, direct: used, unused: !used})
	}
	return mentions
}
