package program

import (
	"errors"
	"fmt"
	"math"
	"regexp"
	"slices"

	"github.com/lockcheck/lockcheck/internal/config/settings"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
	"github.com/lockcheck/lockcheck/internal/servers/custom"
)

// Compose has the settings of a program that a compose file describes. [Config.Fields] explains them.
// Relative paths begin at Config.Dir.
type Compose struct {
	Files    []string `json:"compose,omitempty"`
	EnvFiles []string `json:"env_files,omitempty"`
	Profiles []string `json:"profiles,omitempty"`
	Subject  string   `json:"service,omitempty"`
	Port     int      `json:"port,omitempty"`
	Stores   []string `json:"stores,omitempty"`
	Replaced []string `json:"api,omitempty"`
	Allowed  []string `json:"allow_hosts,omitempty"`
}

// Names of fields.
const ComposeField, SubjectField, StoreField = "compose", "service", "store"

func (c *Compose) fields() []settings.Field {
	return []settings.Field{
		{Name: ComposeField, Doc: "compose file with the program and its servers. Later files override earlier ones", Value: settings.List{To: &c.Files}},
		{Name: "env-file", Doc: "file with the variables for the compose file (default: the file .env in the compose file's folder)", Value: settings.List{To: &c.EnvFiles}},
		{Name: "profile", Doc: "profiles of the compose file to enable", Value: settings.List{To: &c.Profiles, Split: words}},
		{Name: SubjectField, Doc: "service of the compose file to test (default: lockcheck picks the service, if there is only one candidate)", Value: &c.Subject},
		{Name: "port", Doc: "container port on which the tested service takes requests (default: its only port)", Value: &c.Port},
		{Name: StoreField, Doc: "say which database a service of the compose file runs, if lockcheck does not recognise its image. Give SERVICE=SOFTWARE, where SOFTWARE is redis, postgres, mariadb, mysql or etcd", Value: settings.List{To: &c.Stores, Split: words}},
		{Name: API, Doc: "outside APIs to replace with lockcheck's stub, which is a server that records the calls. Give host names such as api.stripe.com, or services of your compose file. This flag needs a compose file. If you have none, set the API's URL to {api} in your program", Value: settings.List{To: &c.Replaced, Split: words}},
		{Name: AllowField, Doc: "outside hosts that the containers or a confined program may call, as HOST:PORT. A HOST without a port allows ports 80 and 443", Value: settings.List{To: &c.Allowed, Split: words}},
	}
}

// Contained reports whether the copies are containers from a compose file.
func (c *Compose) Contained() bool { return len(c.Files) > 0 }

// otherProject matches the Docker commands that name a file, a project or a container, and so bypass the test's project.
var otherProject = regexp.MustCompile(`\bdocker[ -]compose\s+(?:-\S+\s+(?:[^-\s]\S*\s+)?)*?(?:-[fp]|--file|--project-name)|\bdocker\s+(?:container\s+)?exec\s+(?:-\S+\s+)*\w`)

// CheckCompose returns an error for each setting that does not suit a compose file. It must be called before
// the servers of that file are entered.
func (c *Config) CheckCompose() error {
	var errs []error
	wrong := func(field, why string) { errs = append(errs, fmt.Errorf("%s: %s", c.Place(field), why)) }
	given := map[string]bool{BackendField: c.Backend != "", custom.Field: c.Server != nil, DataField: c.Data != "", "nodes": c.Nodes != 0}
	for _, f := range c.Fields() {
		texts := map[string][]string{requestField: c.Requests, prepareField: {c.Prepare}}[f.Name]
		if script := c.scripts()[f.Name]; script != nil {
			texts = []string{*script}
		}
		switch {
		case given[f.Name]:
			wrong(f.Name, "the servers come from the compose file: leave this out")
		case slices.Contains([]string{"probe", "work", "idle"}, f.Name) && f.IsSet():
			wrong(f.Name, "a program in a compose file is judged by its data: leave this out")
		case slices.ContainsFunc(texts, otherProject.MatchString):
			wrong(f.Name, `this command would reach your own containers: write "docker compose exec SERVICE", without -f and -p, to reach those of the test`)
		}
		for _, name := range settings.Placeholders(map[string][]string{CommandField: c.Command, EnvField: c.Env}[f.Name]...) {
			if !slices.Contains(standIns, name) && name != Copy {
				wrong(f.Name, "a container gets only {api}, {smtp.url} and {copy}, and not {"+name+"}: it reaches the services under their names")
			}
		}
	}
	if slices.Contains(c.Faults, worklog.Failover) {
		wrong(FaultsField, "the servers of a compose file cannot fail over: run the program as a command, with a backend such as redis-replicated")
	}
	if c.Port < 0 || c.Port > math.MaxUint16 {
		wrong("port", "must be between 1 and 65535")
	}
	return errors.Join(errs...)
}
