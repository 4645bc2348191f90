package starter

import (
	"fmt"
	"io/fs"
	"os"

	"go.yaml.in/yaml/v3"

	"github.com/lockcheck/lockcheck/internal/config/settings"
)

// SampleRequest shows the form of a request.
const SampleRequest = `POST /orders {"item": 7}`

// testRunners has the commands of the tools that test against a URL, by the files that show their use.
var testRunners = [][2]string{
	{"playwright.config.*", "npx playwright test"},
	{"cypress.config.*", "npx cypress run --config baseUrl={base.url}"},
}

// FindTests returns the command for the end-to-end tests in a folder, or "".
func FindTests(dir string) string {
	for _, runner := range testRunners {
		if found, _ := fs.Glob(os.DirFS(dir), runner[0]); found != nil { // the pattern is valid
			return runner[1]
		}
	}
	return ""
}

// ForCompose returns the starter for a service of a compose file. port is 0 and tests is "" if they are not known.
func ForCompose(file, service string, port int, tests string) Starter {
	known, _ := yaml.Marshal(struct { // these types can always be encoded
		Compose, Service string
		Port             int    `yaml:",omitempty"`
		Tests            string `yaml:",omitempty"`
	}{file, service, port, tests})
	if tests == "" {
		known = append(known, "# The command of your end-to-end tests:\n# tests: npx playwright test\n"...)
	}
	text := fmt.Appendf(known, `# The tests must send their requests to the address in the variable BASE_URL, and must not start the service.
# If they have a fixed port on localhost, name it:
# base-port: 3000
#
# Without tests, click through the application with "lockcheck program --browse".
# Or name a request that succeeds alone and uses something up, such as the last item in stock:
# request: '%s'
#
# To test a worker, a job or a scheduler instead, name it as the service, without a port.
# A worker also needs a shell command that queues one item:
# load: docker compose exec -T %s ./add-job
# A job needs:
# once: true
`, SampleRequest, service)
	return Starter{Files: []File{{Path: settings.FileName, Text: text}}}
}
