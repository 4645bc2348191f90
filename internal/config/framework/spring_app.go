package framework

import (
	"errors"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/library"
)

// springApp is what the files of a Spring Boot project say about its application.
type springApp struct {
	Project
	module       string   // folder of the module with the application; "." for the top
	otherModules []string // folders of further applications
	main, tests  []springSource
	isGradle     bool
	isBoot2      bool

	servers      servers
	testProfiles []string // what most tests name in @ActiveProfiles
	profiles     []string // what lockcheck.yaml activates; nil leaves the choice to the application
	settings     springSettings
}

// springSource is a file of Java or Kotlin. Its comments are blank.
type springSource struct{ file, text string }

// springDriver is the JDBC driver of an SQL server that lockcheck can start.
type springDriver struct {
	backend, scheme, class string
	packages               []string
}

var springDrivers = []springDriver{
	{"postgres", "jdbc:postgresql:", "org.postgresql.Driver", []string{"org.postgresql:postgresql"}},
	{"mysql", "jdbc:mysql:", "com.mysql.cj.jdbc.Driver", []string{"com.mysql:mysql-connector-j", "mysql:mysql-connector-java"}},
	{"mariadb", "jdbc:mariadb:", "org.mariadb.jdbc.Driver", []string{"org.mariadb.jdbc:mariadb-java-client"}},
}

var (
	javaComment      = regexp.MustCompile(`(?m)^[ \t]*(//|/?\*).*$`)
	applicationClass = regexp.MustCompile(`@[\w.]*(SpringBootApplication|EnableAutoConfiguration)\b`)
	sendsRequests    = regexp.MustCompile(`MockMvc|RANDOM_PORT|DEFINED_PORT`)
	activeProfiles   = regexp.MustCompile(`@ActiveProfiles\(([^)]*)\)`)
	quotedWord       = regexp.MustCompile(`"([\w.-]+)"`)
	boot2Version     = regexp.MustCompile(`(?i)(^|[^\w.-])((org|ext|version)\.)?spring[._-]?(framework\.)?boot(-starter-parent|-dependencies|-gradle-plugin)?(</artifactId>)?\W{0,40}(version\W{1,5})?2\.\d`)
)

func readSpringApp(p Project) (springApp, error) {
	a := springApp{Project: p, isGradle: !p.has("pom.xml")}
	a.readSources()
	if a.module == "" {
		return a, errors.New("no class in src/main has @SpringBootApplication: run lockcheck init spring in the top folder of the application's build")
	}
	if a.uses(`:spring-boot-starter-webflux$`) && !a.uses(`:spring-boot-starter-web(mvc)?$`) {
		return a, errors.New("the shim for tests needs Spring MVC, and this application has only WebFlux: " +
			"run lockcheck init service, and name your requests in its lockcheck.yaml")
	}
	a.isBoot2 = boot2Version.MatchString(p.springBuildText()) || mentions(a.main, `import javax\.(persistence|servlet)\.`)
	a.testProfiles = a.usualTestProfiles()
	a.settings = a.readSettings()
	a.servers = servers{SQL: a.chooseSQL(), Redis: a.uses(`redis|:jedis$|:lettuce-core$`)}
	a.profiles = a.chooseProfiles()
	a.settings.activate(slices.Concat(a.testProfiles, a.profiles))
	return a, a.checkServers()
}

// readSources chooses the application with the most tests, and reads its sources with those of the library modules.
func (a *springApp) readSources() {
	testCounts := map[string]int{}
	var modules []string
	for _, file := range a.sources("*.java", "*.kt") {
		module, set := sourceSetOf(file)
		source := springSource{file, javaComment.ReplaceAllString(a.text(file), "")}
		switch set {
		case "main":
			a.main = append(a.main, source)
			isApplication := applicationClass.MatchString(source.text)
			if isApplication && !slices.Contains(modules, module) {
				modules = append(modules, module)
			}
		case "test":
			a.tests = append(a.tests, source)
			testCounts[module]++
		}
	}
	if modules == nil {
		return
	}
	slices.SortStableFunc(modules, func(x, y string) int { return testCounts[y] - testCounts[x] })
	a.module = modules[0]
	a.otherModules = modules[1:]
	isForeign := func(s springSource) bool { return !a.owns(s.file) }
	a.main = slices.DeleteFunc(a.main, isForeign)
	a.tests = slices.DeleteFunc(a.tests, isForeign)
}

// sourceSetOf returns the module and the source set of a file: "shop" and "main" for shop/src/main/java/Shop.java.
func sourceSetOf(file string) (module, set string) {
	before, after, _ := strings.Cut("/"+file, "/src/")
	set, _, _ = strings.Cut(after, "/")
	return path.Clean("." + before), set
}

// owns reports whether a file is part of the application, of its tests, or of a library module.
func (a springApp) owns(file string) bool {
	module, set := sourceSetOf(file)
	if set == "test" {
		return module == a.module
	}
	return set == "main" && !slices.Contains(a.otherModules, module)
}

// libraries returns the names of the Maven artifacts that match a regular expression.
func (a springApp) libraries(pattern string) (names []string) {
	wanted := regexp.MustCompile(pattern)
	for _, d := range a.Packages {
		// A POM may manage the version of an artifact that no module uses. Gradle's catalogs have no such mark.
		isUsed := d.Direct || a.isGradle
		isForTests := strings.Contains(d.Package, "test")
		isWanted := wanted.MatchString(d.Package) && a.Packages.Has(library.Maven, d.Package)
		if isWanted && isUsed && !isForTests {
			names = append(names, d.Package)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

func (a springApp) uses(pattern string) bool { return a.libraries(pattern) != nil }

func mentions(sources []springSource, pattern string) bool {
	wanted := regexp.MustCompile(pattern)
	return slices.ContainsFunc(sources, func(s springSource) bool { return wanted.MatchString(s.text) })
}

// chooseSQL returns the backend of the driver that the application's URL names, or else of a driver that a module uses.
// The last choice is a driver that the build only mentions, as it may in a profile.
func (a springApp) chooseSQL() string {
	url := a.settings.ofMain().value("spring.datasource.url")
	isMentioned := func(d springDriver) bool { return a.Packages.Has(library.Maven, d.packages...) }
	isNamed := func(d springDriver) bool { return isMentioned(d) && strings.Contains(url, d.scheme) }
	isUsed := func(d springDriver) bool { return a.uses(strings.Join(d.packages, "|")) }
	for _, fits := range []func(springDriver) bool{isNamed, isUsed, isMentioned} {
		if i := slices.IndexFunc(springDrivers, fits); i >= 0 {
			return springDrivers[i].backend
		}
	}
	return ""
}

func (a springApp) driver() springDriver {
	return springDrivers[slices.IndexFunc(springDrivers, func(d springDriver) bool { return d.backend == a.servers.SQL })]
}

func (a springApp) checkServers() error {
	const drivers = "add the driver of PostgreSQL (org.postgresql:postgresql), MySQL (com.mysql:mysql-connector-j) or MariaDB " +
		"(org.mariadb.jdbc:mariadb-java-client) to the build, and run lockcheck init spring again"
	switch {
	case a.servers.SQL != "":
		return nil
	case a.uses(`:(h2|hsqldb|derby|sqlite-jdbc)$`):
		return errors.New("the application has only an embedded database, such as H2, and two replicas need a server that they share: " + drivers)
	case a.uses(`jpa|jdbc|mybatis|jooq`), !a.servers.Redis:
		return errors.New("the build names no database that lockcheck can start: " + drivers)
	}
	return nil
}

// usualTestProfiles returns the profiles that most of the tests' annotations activate.
// If the tests differ, only those that send requests count: the others may try another data layer than the application's.
func (a springApp) usualTestProfiles() []string {
	counts := countProfiles(a.tests)
	if len(counts) > 1 {
		sendsNothing := func(s springSource) bool { return !sendsRequests.MatchString(s.text) }
		counts = countProfiles(slices.DeleteFunc(slices.Clone(a.tests), sendsNothing))
	}
	usual := ""
	most := 0
	for _, names := range slices.Sorted(maps.Keys(counts)) {
		if names != "" && counts[names] > most {
			usual = names
			most = counts[names]
		}
	}
	return strings.Fields(usual)
}

// countProfiles returns how often each list of profiles is activated. A list has spaces between its names.
func countProfiles(tests []springSource) map[string]int {
	counts := map[string]int{}
	for _, source := range tests {
		for _, annotation := range activeProfiles.FindAllStringSubmatch(source.text, -1) {
			var names []string
			for _, name := range quotedWord.FindAllStringSubmatch(annotation[1], -1) {
				names = append(names, name[1])
			}
			counts[strings.Join(names, " ")]++
		}
	}
	return counts
}

// chooseProfiles returns the tests' profiles, and one that is named after the SQL server, such as "postgres".
// It leaves out a profile that would remove beans from the copies, as @Profile("!test") does.
func (a springApp) chooseProfiles() (profiles []string) {
	for _, name := range a.testProfiles {
		if !mentions(a.main, `@Profile\([^)]*!\s*`+regexp.QuoteMeta(name)+`\b`) {
			profiles = append(profiles, name)
		}
	}
	for _, s := range a.settings.all {
		isForServer := a.servers.SQL != "" && strings.HasPrefix(s.profile, a.servers.SQL) && plainWord.MatchString(s.profile)
		if !isForServer || slices.Contains(profiles, s.profile) {
			continue
		}
		if profiles == nil {
			profiles = a.settings.defaultProfiles()
		}
		profiles = slices.DeleteFunc(profiles, func(name string) bool { return name == s.profile || embeddedDatabase.MatchString(name) })
		return append(profiles, s.profile)
	}
	return profiles
}
