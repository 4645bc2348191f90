package framework

import (
	"cmp"
	"embed"
	"errors"
	"io/fs"
	"path"
	"regexp"
	"strings"

	"github.com/lockcheck/lockcheck/internal/config/settings"
	"github.com/lockcheck/lockcheck/internal/config/starter"
)

//go:embed spring
var springFiles embed.FS

// springShim is the folder of the shim. It is outside the project's sources, so the ordinary build never sees it.
const springShim = "lockcheck-shim"

var springShimFiles = []struct{ name, purpose string }{
	{"prepare.sh", "unpacks your jar, and compiles the shim"},
	{"start.sh", "starts a replica"},
	{"SharedContext.java", "gives the tests the replicas' database"},
	{"Forwarder.java", "sends the tests' requests to a replica"},
	{"RequestText.java", "turns MockMvc's requests into HTTP"},
	{"Rollback.java", "undoes a @Transactional test"},
	{"TestRules.java", "skips tests that cannot work this way"},
}

var (
	springBootMention = regexp.MustCompile(`org\.springframework\.boot|spring[.-]?[bB]oot`)
	plainWord         = regexp.MustCompile(`^[\w.-]+$`)
)

func usesSpring(p Project) bool {
	hasBuild := p.has("pom.xml") || p.usesGradle()
	return hasBuild && springBootMention.MatchString(p.springBuildText())
}

func springStarter(p Project) (starter.Starter, error) {
	app, err := readSpringApp(p)
	if err != nil {
		return starter.Starter{}, err
	}
	description, errDescription := app.description()
	shim, errShim := app.shim()
	config := starter.File{Path: settings.FileName, Purpose: "says how to build, start and test the application", Text: description}
	return starter.Starter{
		Files: append([]starter.File{config}, shim...),
		Edit:  settings.FileName,
		Needs: app.needs(),
		Notes: app.notes(),
	}, errors.Join(errDescription, errShim)
}

// description returns the text of lockcheck.yaml.
func (a springApp) description() ([]byte, error) {
	template, err := springFiles.ReadFile("spring/lockcheck.yaml.tmpl")
	if err != nil {
		return nil, err
	}
	name := plainWord.FindString(a.settings.value("spring.application.name"))
	return render(string(template), map[string]any{
		"Name":      cmp.Or(name, "spring"),
		"Servers":   a.servers.Fields(),
		"Build":     a.buildCommands(),
		"Start":     a.startCommand(),
		"Tests":     a.testCommands(),
		"Variables": a.variables(),
		"Blocked":   a.fixedAddresses() != nil,
	})
}

func (a springApp) shim() (files []starter.File, err error) {
	add := func(name, purpose string) {
		text, errRead := fs.ReadFile(springFiles, path.Join("spring/shim", name))
		err = errors.Join(err, errRead)
		if a.isBoot2 {
			text = []byte(strings.ReplaceAll(string(text), "import jakarta.", "import javax."))
		}
		files = append(files, starter.File{Path: path.Join(springShim, name), Purpose: purpose, Text: text})
	}
	for _, f := range springShimFiles {
		add(f.name, f.purpose)
	}
	if a.isGradle {
		add("init.gradle", "adds the shim to Gradle's tests")
	}
	return files, err
}
