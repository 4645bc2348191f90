package framework

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

// springSetting is a property that a file sets, or that the source reads.
type springSetting struct {
	key, value string
	file       string
	profile    string // under which it applies; "" for always
	ofTests    bool
}

// springSettings are the properties of all profiles, those with the lowest precedence first.
type springSettings struct {
	all    []springSetting
	active []string // profiles
}

var (
	propertyLine   = regexp.MustCompile(`(?m)^[ \t]*([\w.\[\]-]+)[ \t]*[=:][ \t]*(.*?)[ \t]*$`)
	propertiesPart = regexp.MustCompile(`(?m)^[#!]---$`)
	mavenToken     = regexp.MustCompile(`@[\w.-]+@`) // the build replaces it; until then, it is not valid YAML
	// springPlaceholder matches ${NAME} and ${NAME:DEFAULT}.
	springPlaceholder = regexp.MustCompile(`\$\{([\w.-]+)(:[^{}]*)?\}`)
	getenv            = regexp.MustCompile(`System\.getenv\(\)?(?:\.getOrDefault\()?"(\w+)"`)
)

// readSettings reads the application's files of properties, and finds the properties that only its source names.
func (a springApp) readSettings() (s springSettings) {
	for _, source := range a.main {
		for _, m := range springPlaceholder.FindAllStringSubmatch(source.text, -1) {
			s.all = append(s.all, springSetting{key: m[1], value: strings.TrimPrefix(m[2], ":"), file: source.file})
		}
		for _, m := range getenv.FindAllStringSubmatch(source.text, -1) {
			s.all = append(s.all, springSetting{key: m[1], file: source.file})
		}
	}
	// Files with other names count too, because spring.config.import and @PropertySource load them.
	for _, file := range a.sources("*.properties", "*.yml", "*.yaml") {
		folder := strings.TrimSuffix(path.Dir(file), "/config")
		if path.Base(folder) == "resources" && a.owns(file) && !strings.HasPrefix(path.Base(file), "messages") {
			s.all = append(s.all, a.settingsIn(file)...)
		}
	}
	// Spring Boot also reads the working folder, and prefers its files to those in the jar.
	for _, file := range a.sources("application*.properties", "application*.yml", "application*.yaml") {
		if folder := path.Dir(file); folder == "." || folder == "config" {
			s.all = append(s.all, a.settingsIn(file)...)
		}
	}
	rank := func(s springSetting) int {
		return slices.Index([]bool{false, true}, s.ofTests)*2 + min(len(s.profile), 1)
	}
	slices.SortStableFunc(s.all, func(x, y springSetting) int { return rank(x) - rank(y) })
	s.activate(nil)
	return s
}

func (a springApp) settingsIn(file string) (found []springSetting) {
	_, set := sourceSetOf(file)
	name := strings.TrimSuffix(path.Base(file), path.Ext(file))
	profileOfFile := ""
	if suffix, hasProfile := strings.CutPrefix(name, "application-"); hasProfile {
		profileOfFile = suffix
	}
	for _, values := range springDocuments(file, a.text(file)) {
		profile := cmp.Or(values["spring.config.activate.on-profile"], values["spring.profiles"], profileOfFile)
		for _, key := range slices.Sorted(maps.Keys(values)) {
			found = append(found, springSetting{key: key, value: values[key], file: file, profile: profile, ofTests: set == "test"})
		}
	}
	return found
}

// springDocuments returns the properties of each document in a file. It stops at a mistake, which Spring Boot explains at the start.
func springDocuments(file, text string) (documents []map[string]string) {
	text = mavenToken.ReplaceAllString(text, "")
	if path.Ext(file) == ".properties" {
		for _, part := range propertiesPart.Split(text, -1) {
			values := map[string]string{}
			for _, m := range propertyLine.FindAllStringSubmatch(part, -1) {
				values[m[1]] = strings.ReplaceAll(m[2], `\:`, ":")
			}
			documents = append(documents, values)
		}
		return documents
	}
	decoder := yaml.NewDecoder(strings.NewReader(text))
	for {
		var tree any
		if decoder.Decode(&tree) != nil {
			return documents
		}
		values := map[string]string{}
		flattenProperties(values, "", tree)
		documents = append(documents, values)
	}
}

// flattenProperties adds the leaves of a YAML tree to values. A list becomes one value with commas.
func flattenProperties(values map[string]string, key string, tree any) {
	switch node := tree.(type) {
	case map[string]any:
		for name, child := range node {
			flattenProperties(values, strings.TrimPrefix(key+"."+name, "."), child)
		}
	case []any:
		var items []string
		for _, item := range node {
			items = append(items, fmt.Sprint(item))
		}
		values[key] = strings.Join(items, ",")
	case nil:
		values[key] = ""
	default:
		values[key] = fmt.Sprint(node)
	}
}

// activate chooses the profiles. Without any, the application's own choice counts.
func (s *springSettings) activate(profiles []string) {
	if len(profiles) == 0 {
		profiles = s.defaultProfiles()
	}
	s.active = slices.Concat(profiles, s.list("spring.profiles.include"))
	for _, name := range profiles {
		s.active = append(s.active, s.list("spring.profiles.group."+name)...)
	}
}

func (s springSettings) defaultProfiles() []string {
	if profiles := s.list("spring.profiles.active"); len(profiles) > 0 {
		return profiles
	}
	return s.list("spring.profiles.default")
}

// ofMain returns the settings without those of the tests.
func (s springSettings) ofMain() springSettings {
	s.all = slices.DeleteFunc(slices.Clone(s.all), func(one springSetting) bool { return one.ofTests })
	s.activate(nil)
	return s
}

// inForce returns the settings of the active profiles that no other setting overrides.
func (s springSettings) inForce() (found []springSetting) {
	byName := map[string]springSetting{}
	for _, one := range s.all {
		if one.profile == "" || slices.Contains(s.active, one.profile) {
			byName[one.name()] = one
		}
	}
	for _, name := range slices.Sorted(maps.Keys(byName)) {
		found = append(found, byName[name])
	}
	return found
}

// value returns the value that a property has in the active profiles if no variable is set, or "".
func (s springSettings) value(key string) string {
	name := springSetting{key: key}.name()
	for _, one := range s.inForce() {
		if one.name() == name {
			return one.withDefaults()
		}
	}
	return ""
}

func (s springSettings) list(key string) []string {
	words := strings.Fields(strings.ReplaceAll(s.value(key), ",", " "))
	return slices.DeleteFunc(words, func(word string) bool { return !plainWord.MatchString(word) })
}

// matching returns the settings of all profiles whose [springSetting.name] matches a regular expression.
func (s springSettings) matching(pattern string) []springSetting {
	wanted := regexp.MustCompile(pattern)
	return slices.DeleteFunc(slices.Clone(s.all), func(one springSetting) bool { return !wanted.MatchString(one.name()) })
}

// name returns the key in one spelling, because Spring reads ddl-auto and ddlAuto alike.
func (s springSetting) name() string {
	return strings.NewReplacer("-", "", "_", ".").Replace(strings.ToLower(s.key))
}

// variable returns the environment variable that overrides the setting.
func (s springSetting) variable() string {
	return strings.NewReplacer(".", "_", "-", "_", "[", "_", "]", "").Replace(strings.ToUpper(s.key))
}

// withDefaults returns the value with each ${NAME:DEFAULT} replaced by its default, which may have placeholders too.
func (s springSetting) withDefaults() string {
	value := s.value
	for springPlaceholder.MatchString(value) {
		value = springPlaceholder.ReplaceAllStringFunc(value, func(placeholder string) string {
			_, fallback, _ := strings.Cut(strings.TrimSuffix(placeholder, "}"), ":")
			return fallback
		})
	}
	return value
}

func (s springSettings) has(pattern string) bool { return len(s.matching(pattern)) > 0 }
