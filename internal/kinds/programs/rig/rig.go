// Package rig runs the programs and shell commands of a user on a stage. Each copy of a program gets its own ports
// and proxies. The rig logs all output with secrets masked, and kills its processes when it is closed.
package rig

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/kinds/programs/outage"
	"github.com/lockcheck/lockcheck/internal/kinds/programs/process"
	"github.com/lockcheck/lockcheck/internal/stage"
	"github.com/lockcheck/lockcheck/internal/sys/confine"
	"github.com/lockcheck/lockcheck/internal/sys/guard"
	"github.com/lockcheck/lockcheck/internal/sys/home"
	"github.com/lockcheck/lockcheck/internal/sys/logfile"
	"github.com/lockcheck/lockcheck/internal/sys/secret"
	"github.com/lockcheck/lockcheck/internal/sys/shell"
)

// Rig is the processes of one test. The caller sets Config and Stage, and must call Close even if Open fails.
// The methods Run, Hide and Log are safe for concurrent use.
type Rig struct {
	Config *program.Config // of the program under test; the shell commands belong to it
	Stage  *stage.Stage
	// LogDir is the folder for the logs; "" means Private. Stamp returns the beginning of each line in a log, and may be nil.
	LogDir string
	Stamp  func() string
	// Variables returns further variables for the shell commands. It may be nil.
	Variables func() []string

	Private string         // a folder for lockcheck's own files
	Values  program.Values // for commands that reach the servers directly

	// Recorded has the secrets in recorded requests and their answers. Hide masks them too.
	Recorded secret.Collection

	secrets  atomic.Pointer[secret.Set]
	cleanups []func() error
	files    string           // {dir} on the user's machine
	setup    *process.Process // what it has started in the background runs until EndSetup

	mu   sync.Mutex
	logs map[string]*logfile.File
}

// Open creates the folders.
func (r *Rig) Open() (err error) {
	if r.Private, err = guard.TempDir(); err != nil {
		return err
	}
	r.logs, r.Values = map[string]*logfile.File{}, program.Values{program.Dir: filepath.Join(r.Private, "files")}
	r.Defer(func() (err error) {
		for _, log := range r.logs {
			err = errors.Join(err, log.Close())
		}
		return errors.Join(err, guard.RemoveDir(r.Private))
	})
	r.Defer(r.EndSetup)
	r.files, err = home.Twin(r.Values[program.Dir])
	return errors.Join(err, os.Mkdir(r.Values[program.Dir], 0o700))
}

// Defer adds a function for Close to call. The latest comes first.
func (r *Rig) Defer(cleanup func() error) { r.cleanups = append(r.cleanups, cleanup) }

// Close ends all processes, and removes the folders.
func (r *Rig) Close() (err error) {
	for _, cleanup := range slices.Backward(r.cleanups) {
		err = errors.Join(err, cleanup())
	}
	return err
}

// NameServers sets the placeholders of the servers, which must have started. It returns the lock's servers that clients use.
func (r *Rig) NameServers() (lock []backends.Endpoint, err error) {
	direct, err := outage.Endpoints(r.Stage, r.Config)
	lock, data := r.Stage.Split(direct)
	maps.Copy(r.Values, program.ServerValues(lock, data))
	return lock, err
}

// FindSecrets returns the secrets in the settings of a program, and in some further texts.
func (r *Rig) FindSecrets(c *program.Config, more ...string) secret.Set {
	return secret.Find(slices.Concat(c.Texts(), c.Env, []string{r.Values["url"], r.Values["data.url"]}, more), append(r.Environment(r.Values), c.Environment(r.Values)...))
}

// AddSecrets makes Hide mask further secrets. The earlier ones stay, as after a second login.
func (r *Rig) AddSecrets(found secret.Set) {
	r.secrets.Store(new(secret.Union(found, *cmp.Or(r.secrets.Load(), &found))))
}

// Secrets returns the secrets that are known so far.
func (r *Rig) Secrets() secret.Set { return *cmp.Or(r.secrets.Load(), &r.Stage.Secrets) }

// Hide masks the secrets in a text.
func (r *Rig) Hide(text string) string { return r.Recorded.With(r.Secrets(), text).Hide(text) }

// Log returns the log with a name, and creates it if need be.
func (r *Rig) Log(name string) (_ *logfile.File, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.logs[name] == nil {
		log, err := logfile.Open(filepath.Join(cmp.Or(r.LogDir, r.Private), name+".log"))
		if err != nil {
			return nil, err
		}
		r.logs[name] = log
	}
	return r.logs[name], nil
}

// Tails returns the end of each log, by its name.
func (r *Rig) Tails(most int64) map[string]string {
	r.mu.Lock()
	defer r.mu.Unlock()
	all := map[string]string{}
	for name, log := range r.logs {
		all[name] = log.End(most)
	}
	return all
}

// keep masks the secrets in a line, writes the masked line to a log, and returns the masked line.
func (r *Rig) keep(line string, log *logfile.File) string {
	stamp := ""
	if line = r.Hide(line); r.Stamp != nil {
		stamp = r.Stamp()
	}
	fmt.Fprintln(log, stamp+line) // a full disk must not block the program
	return line
}

// environmentOf returns the variables of a program. They keep its calls away from any proxy for the internet.
func environmentOf(c *program.Config, v program.Values) []string {
	direct := strings.TrimPrefix(cmp.Or(os.Getenv("no_proxy"), os.Getenv("NO_PROXY"))+",127.0.0.1,localhost", ",")
	return append(c.Environment(v), "no_proxy="+direct, "NO_PROXY="+direct)
}

// Environment returns the variables of a shell command.
func (r *Rig) Environment(v program.Values) []string {
	if r.Variables == nil {
		return environmentOf(r.Config, v)
	}
	return append(environmentOf(r.Config, v), r.Variables()...)
}

// Command returns a shell command of the user's, which has no function for its lines yet.
func (r *Rig) Command(script string, v program.Values) process.Command {
	v, done, err := r.forUser(v)
	script, _ = v.Expand(script) // program.Config.Check reports placeholders without a value
	return process.Command{
		Args: shell.Script(script), Dir: r.Config.Dir, Env: r.Environment(v), Ended: done, Obstacle: err,
		Fence: r.Config.Fence, Subject: confine.Subject{Name: "a request"},
	}
}

// start runs a shell command until its main process ends, or its time is over. The caller must end the process unless it is nil.
func (r *Rig) start(ctx context.Context, name, script string, v program.Values) (x *process.Process, failure string, err error) {
	log, err := r.Log(name)
	if err != nil {
		return nil, "", err
	}
	c := r.Command(script, v)
	c.Subject = confine.Subject{Name: "the command " + strconv.Quote(name), Downloads: true}
	c.Line = func(line string) string { return r.keep(line, log) }
	if x, err = process.Start(c); err != nil {
		return nil, "", err
	}
	failure, err = x.Wait(ctx)
	return x, failure, err
}

// Run runs a shell command until its main process or ctx ends, and then kills what is left. Its output goes to the log
// with a name. failure is "" after exit status 0.
func (r *Rig) Run(ctx context.Context, name, script string, v program.Values) (failure string, err error) {
	x, failure, err := r.start(ctx, name, script, v)
	if x != nil {
		err = errors.Join(err, x.End())
	}
	return failure, err
}

// Check is Run for a command that reaches the servers directly, and that has a time limit. Without a script it does nothing.
func (r *Rig) Check(ctx context.Context, name, script string) (failure string, err error) {
	if script == "" {
		return "", nil
	}
	ctx, cancel := r.Config.Limited(ctx)
	defer cancel()
	return r.Run(ctx, name, script, r.Values)
}

// SetUp is Check for the user's set-up. What that starts in the background runs until EndSetup.
func (r *Rig) SetUp(ctx context.Context) (failure string, err error) {
	if r.Config.Setup == "" {
		return "", nil
	}
	if _, err := home.Twin(r.Values[program.Dir]); err != nil { // the caller can empty only the folder of this process
		return "", err
	}
	ctx, cancel := r.Config.Limited(ctx)
	defer cancel()
	r.setup, failure, err = r.start(ctx, SetupLog, r.Config.Setup, r.Values)
	return failure, err
}

// EndSetup kills what the set-up has left running.
func (r *Rig) EndSetup() (err error) {
	if r.setup != nil {
		err, r.setup = r.setup.End(), nil
	}
	return err
}
