// Package program describes the test of a whole program: its command, its servers, and how to
// tell that it works. Flags and the file lockcheck.yaml fill the same description.
package program

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/internal/config/request"
	"github.com/lockcheck/lockcheck/internal/config/settings"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
	"github.com/lockcheck/lockcheck/internal/servers/custom"
	"github.com/lockcheck/lockcheck/internal/sys/secret"
	"github.com/lockcheck/lockcheck/internal/sys/shell"
)

// Config describes the test of a program. [Config.Fields] explains the fields that users set.
type Config struct {
	Command []string `json:"command"`
	Env     []string `json:"env,omitempty"` // NAME=VALUE; later entries win
	Dir     string   `json:"dir"`           // in which all commands run
	Name    string   `json:"name,omitempty"`

	Backend string         `json:"backend"`
	Server  *custom.Config `json:"-"` // instead of a backend; run.Spec stores it
	Data    string         `json:"data,omitempty"`
	Nodes   int            `json:"nodes,omitempty"`
	TTL     time.Duration  `json:"ttl_ns,omitempty"` // 0 for a lock without a lease
	Once    bool           `json:"once,omitempty"`

	DataServer *custom.Config `json:"data_server,omitempty"` // nil if Data names a backend
	// Kind is set for a job, a worker or a scheduler that is judged by its data.
	Kind servicelog.Kind `json:"kind,omitempty"`

	Build     string `json:"build,omitempty"`
	Setup     string `json:"setup,omitempty"`
	Invariant string `json:"invariant,omitempty"`
	Load      string `json:"load,omitempty"`
	Probe     string `json:"probe,omitempty"`
	Work      string `json:"work,omitempty"`
	Idle      string `json:"idle,omitempty"`
	Ready     string `json:"ready,omitempty"`

	Service
	Suite
	Compose
	Companions
	Confinement

	Accept   []string      `json:"accept,omitempty"` // kinds of harm
	Faults   []string      `json:"faults,omitempty"` // nil means all
	Timeout  time.Duration `json:"timeout_ns"`
	Parallel int           `json:"parallel,omitempty"`

	Learnt Learnt `json:"learnt,omitzero"`

	places map[string]string // file and line of each field that a file has set
}

// Learnt is what the program showed when it ran alone.
type Learnt struct {
	Takes      time.Duration `json:"takes_ns"`              // until it ends or, for a daemon, until it works
	WorksAgain bool          `json:"works_again,omitempty"` // a second run works too, instead of finding nothing to do
	// LocksAgain says that the requests of a second run show no refusal of the lock.
	LocksAgain bool `json:"locks_again,omitempty"`
	Waits      bool `json:"waits,omitempty"` // it waits until a replica has its writes
}

// DefaultTimeout is the usual value of Config.Timeout.
const DefaultTimeout = time.Minute

// MaxParallel limits the stories, or the runs of scenarios, that take place at the same time.
const MaxParallel = 10_000

// Names of fields.
const (
	CommandField = settings.ProgramField
	EnvField     = "env"
	BackendField = "backend"
	FaultsField  = "faults"
	AcceptField  = "accept"
)

// Fields lists what users can set.
func (c *Config) Fields() []settings.Field {
	script := func(text string) ([]string, error) { return shell.Script(text), nil }
	return append([]settings.Field{
		{Name: CommandField, Doc: "the program: a list of arguments, or a shell script", Value: settings.List{To: &c.Command, Split: script}, Command: true},
		{Name: EnvField, Doc: "environment variable for the program, as NAME=VALUE", Value: settings.Variables{To: &c.Env}},
		{Name: "name", Doc: "name of the program in reports and baselines (default: the name of its script)", Value: &c.Name},
		{Name: BackendField, Doc: "server that stores your program's lock, such as 'redis', 'etcd' or 'postgres'. Use 'memory' if the lock needs no server. To test restarts or failovers of the server too, use 'redis-volatile', 'redis-replicated' or 'postgres-replicated'", Value: &c.Backend},
		custom.FieldFor(&c.Server),
		c.dataField(),
		{Name: "nodes", Doc: "number of servers for the lock (default: as few as the backend allows)", Value: &c.Nodes},
		{Name: "ttl", Doc: "lease (TTL) of the program's lock (default: read from the program's calls to its servers, if possible)", Value: &c.TTL},
		{Name: "once", Doc: "test a job or a migration, which does its work and exits. lockcheck starts two replicas at once. The final data must be the same as after two runs in a row", Value: &c.Once},
		{Name: settings.BuildField, Doc: "shell command that builds the program. It runs once before the test, without a time limit", Value: &c.Build, Command: true},
		{Name: "setup", Doc: "shell command that prepares the data, such as your migrations. When lockcheck tests a job or a global lock (such as a leader election), the command runs again before each test case", Value: &c.Setup, Command: true},
		{Name: "invariant", Doc: "shell command that checks the data after each test case. The command must fail if the data is wrong", Value: &c.Invariant, Command: true},
		{Name: "load", Doc: "test a worker. Give a shell command that adds one item to the worker's queue. lockcheck checks that the worker finishes each item, and that no item takes effect twice", Value: &c.Load, Command: true},
		{Name: "probe", Doc: "shell command that contacts one replica, and succeeds only if that replica is active, such as the elected leader", Value: &c.Probe, Command: true},
		{Name: "work", Doc: "regular expression for log lines that show work under the lock. A replica must print such lines repeatedly while it works. The lines tell lockcheck when each replica is active", Value: &c.Work},
		{Name: "idle", Doc: "regular expression for the log line that a replica prints when it finishes a task. Use it with --work if your program releases the lock between tasks", Value: &c.Idle},
		{Name: "ready", Doc: "regular expression for the log line that a long-running program prints when it begins to wait for the lock", Value: &c.Ready},
		{Name: FaultsField, Doc: "faults to try: " + strings.Join(worklog.FaultWords(), ", ") + ". 'pause' is another name for 'freeze' (default: all that suit the backend)", Value: settings.List{To: &c.Faults, Split: words}},
		{Name: AcceptField, Doc: "kinds of findings that do not fail the test: " + strings.Join(servicelog.HarmKinds(), ", "), Value: settings.List{To: &c.Accept, Split: words}},
		{Name: "timeout", Doc: "time limit for each of three waits: until a shell command finishes, until the program begins its work, and until one replica takes over from the other after a fault", Value: &c.Timeout},
		{Name: "parallel", Doc: "number of stories (test cases) that run at the same time. Each parallel story gets its own set of servers, and the command in --tests runs once for each set. The maximum is 16 for a job, a worker, a scheduler, or a service with --tests. A service with --request or --browse always runs one story at a time (default: depends on the kind of program and on the number of processors)", Value: &c.Parallel},
	}, slices.Concat(c.Suite.fields(), c.Service.fields(), c.Compose.fields(), c.Companions.fields(), c.Confinement.fields())...)
}

func words(text string) ([]string, error) {
	return strings.Fields(strings.ReplaceAll(text, ",", " ")), nil
}

// Evidence returns what shows that a copy works: one of the sources of package worklog, or "".
func (c *Config) Evidence() string {
	switch {
	case c.Uses(Payload):
		return worklog.ByPayload
	case c.Probe != "":
		return worklog.ByProbe
	case c.Work != "":
		return worklog.ByLog
	}
	return ""
}

// Lasts reports whether a copy keeps working until the story stops it, as a daemon or a payload does.
func (c *Config) Lasts() bool { return !c.Once || c.Evidence() == worklog.ByPayload }

// Tries reports whether the user wants a fault, given by its kind.
func (c *Config) Tries(kind string) bool {
	return c.Faults == nil || slices.ContainsFunc(c.Faults, func(word string) bool { return word == kind || word == worklog.FaultWord(kind) })
}

// scripts returns the shell commands, by field.
func (c *Config) scripts() map[string]*string {
	return map[string]*string{settings.BuildField: &c.Build, "setup": &c.Setup, "invariant": &c.Invariant, "load": &c.Load, "probe": &c.Probe, "reset": &c.Reset, testsField: &c.Tests}
}

// Texts returns the arguments of all commands, which may contain placeholders and secrets.
func (c *Config) Texts() []string {
	all := slices.Clone(c.Command)
	for _, name := range slices.Sorted(maps.Keys(c.scripts())) {
		all = append(all, shell.Script(*c.scripts()[name])...)
	}
	for _, text := range slices.Concat(c.Service.texts(), c.besideScripts()) {
		all = append(all, shell.Script(text)...)
	}
	return append(all, request.Credentials(c.Service.texts()...)...)
}

// Masked returns a copy without secrets. known must include the secrets in c.Texts and c.Env.
func (c *Config) Masked(known secret.Set) *Config {
	masked := *c
	masked.Command, masked.Env = known.HideArgs(c.Command), known.HideArgs(c.Env)
	masked.Service, masked.Beside = c.Service.masked(known), nil
	for _, entry := range c.Beside {
		name, script, _ := strings.Cut(entry, "=")
		masked.Beside = append(masked.Beside, name+"="+known.HideScript(script))
	}
	if c.DataServer != nil {
		masked.DataServer = c.DataServer.Masked(known)
	}
	for _, script := range masked.scripts() {
		*script = known.HideScript(*script)
	}
	return &masked
}

// DefaultLease replaces the lease in all waits if the lock has none.
const DefaultLease = time.Second

// Limited returns a context that ends at the time limit of a command.
func (c *Config) Limited(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeoutCause(ctx, c.Timeout, fmt.Errorf("it did not end within %v: if it needs longer, raise --timeout", c.Timeout))
}
