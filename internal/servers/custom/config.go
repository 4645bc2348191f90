// Package custom runs a server that lockcheck does not know, from the user's description of it.
package custom

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/internal/config/settings"
	"github.com/lockcheck/lockcheck/internal/servers/address"
	"github.com/lockcheck/lockcheck/internal/sys/secret"
	"github.com/lockcheck/lockcheck/internal/sys/shell"
)

// Config describes a server of the user's. [Config.fields] explains what users set.
type Config struct {
	Source  string        `json:"source"` // the value of --server that gives this description
	Dir     string        `json:"dir"`    // in which the commands run
	Command []string      `json:"command"`
	Env     []string      `json:"env,omitempty"`
	Ready   string        `json:"ready,omitempty"`
	URL     string        `json:"url,omitempty"`
	FlagURL bool          `json:"flag_url,omitempty"` // URL is the value of URLFlag
	Nodes   int           `json:"nodes,omitempty"`
	Timeout time.Duration `json:"timeout_ns,omitempty"`

	place  string            // file and line of the description, or "" for a flag
	places map[string]string // the same for each of its fields
}

// DefaultURL is the form of the URL that clients get, unless the user chooses another.
const DefaultURL = "tcp://{address}"

const (
	defaultTimeout = 30 * time.Second
	longestTimeout = time.Minute
	mostNodes      = 9
)

func (c *Config) fields() []settings.Field {
	return []settings.Field{
		{Name: "command", Doc: "command that runs the server in the foreground, on {port} and with its data in {dir}", Value: settings.List{To: &c.Command, Split: split}, Command: true},
		{Name: "env", Doc: "variables for the server and for the command ready", Value: settings.Variables{To: &c.Env}},
		{Name: "ready", Doc: "shell command that succeeds once the server is ready (default: {port} accepts connections)", Value: &c.Ready, Command: true},
		{Name: "url", Doc: "URL that clients get (default: " + DefaultURL + ")", Value: &c.URL},
		{Name: "nodes", Doc: "number of servers (default: 1)", Value: &c.Nodes},
		{Name: "timeout", Doc: fmt.Sprintf("how long the server may take to get ready (default: %v)", defaultTimeout), Value: &c.Timeout},
	}
}

// split returns the command for a command line. It avoids the shell if it can, because a program
// that the shell starts cannot get a clock of its own.
func split(line string) ([]string, error) {
	if words, ok := shell.Split(line); ok {
		return words, nil
	}
	return shell.Script(line), nil
}

var assignment = regexp.MustCompile(`^[A-Za-z_]\w*=`)

// Complete finishes a description that was read, and returns all mistakes in it, with their files
// and lines. nodes replaces the number of nodes, unless it is 0.
func (c *Config) Complete(nodes int) error {
	c.Nodes = cmp.Or(nodes, c.Nodes)
	for len(c.Command) > 0 && assignment.MatchString(c.Command[0]) {
		c.Env, c.Command = append(c.Env, c.Command[0]), c.Command[1:]
	}
	var errs []error
	wrong := func(field string, err error) {
		place := cmp.Or(c.places[field], c.place, "--"+Field)
		if field == "url" && c.FlagURL {
			place = "--" + URLFlag
		}
		if err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", place, err))
		}
	}
	switch used := settings.Placeholders(slices.Concat(c.Command, c.Env)...); {
	case len(c.Command) == 0 || c.Command[0] == "":
		wrong("command", errors.New("the server needs a command, such as: command: my-server --port {port} --data {dir}"))
	case !slices.Contains(used, portName) && !slices.Contains(used, addressName):
		wrong("command", errors.New("the server must listen on a port that lockcheck chooses: put {port} or {address} into its command"))
	}
	if c.Nodes < 0 || c.Nodes > mostNodes {
		wrong("nodes", fmt.Errorf("there can be 1 to %d nodes", mostNodes))
	}
	if c.Timeout < 0 || c.Timeout > longestTimeout {
		wrong("timeout", fmt.Errorf("must be between 0s and %v", longestTimeout))
	}
	wrong("command", c.checkPlaceholders(c.Command...))
	wrong("env", cmp.Or(settings.Variables{To: &c.Env}.Check(), c.checkPlaceholders(c.Env...)))
	wrong("ready", c.checkPlaceholders(c.Ready))
	wrong("url", cmp.Or(c.checkPlaceholders(c.URL), c.checkURL()))
	return errors.Join(errs...)
}

// checkURL returns an error unless the URL leads to the server itself, and only to it.
func (c *Config) checkURL() error {
	const port = "1"
	values := map[string]string{hostName: "127.0.0.1", addressName: "127.0.0.1:" + port}
	for _, name := range portNames() {
		values[name] = port
	}
	sample, _ := settings.Expand(cmp.Or(c.URL, DefaultURL), values)
	u, err := address.Parse(sample)
	if err != nil || len(u.Hosts) != 1 || u.Hosts[0].Port != port || !u.IsLocal() {
		return errors.New("write it as SCHEME://{address}, with any login, path and parameters; with several nodes, clients get one URL for each")
	}
	return nil
}

// Texts returns everything that may contain secrets.
func (c *Config) Texts() []string {
	return slices.Concat(c.Command, c.Env, shell.Script(c.Ready), []string{c.URL})
}

// Masked returns a copy without secrets. known must include the secrets in c.Texts.
func (c *Config) Masked(known secret.Set) *Config {
	masked := *c
	masked.Command, masked.Env = known.HideArgs(c.Command), known.HideArgs(c.Env)
	masked.Source, masked.Ready, masked.URL = known.HideScript(c.Source), known.HideScript(c.Ready), secret.URL(c.URL)
	return &masked
}

// String returns the command in one line, without secrets.
func (c *Config) String() string {
	command := secret.Find(c.Texts(), os.Environ()).HideArgs(c.Command)
	return strings.Join(strings.Fields(strings.Join(command, " ")), " ")
}
