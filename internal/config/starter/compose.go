package starter

import (
	"fmt"

	"go.yaml.in/yaml/v3"

	"github.com/lockcheck/lockcheck/internal/config/settings"
)

// SampleRequest shows the form of a request.
const SampleRequest = `POST /orders {"item": 7}`

// ForCompose returns the starter for a service of a compose file. port is 0 if it is not known.
func ForCompose(file, service string, port int) Starter {
	known, _ := yaml.Marshal(struct { // these types can always be encoded
		Compose, Service string
		Port             int `yaml:",omitempty"`
	}{file, service, port})
	text := fmt.Appendf(known, `# A request that succeeds alone and uses something up, such as the last item in stock:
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
