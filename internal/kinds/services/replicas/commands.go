package replicas

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"os"
	"regexp"
	"strings"

	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/config/request"
	"github.com/lockcheck/lockcheck/internal/kinds/programs/process"
	"github.com/lockcheck/lockcheck/internal/kinds/services/outcome"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/sys/shell"
)

// copyEnvironment returns the variables of a copy. They keep its calls away from any proxy for the internet.
func (s *session) copyEnvironment(v program.Values) []string {
	direct := strings.TrimPrefix(cmp.Or(os.Getenv("no_proxy"), os.Getenv("NO_PROXY"))+",127.0.0.1,localhost", ",")
	return append(s.config.Environment(v), "no_proxy="+direct, "NO_PROXY="+direct)
}

// environment returns the variables of a command or a request, which also get the values of the preparation.
func (s *session) environment(v program.Values) []string {
	const longest = 32 << 10 // the kernel refuses to start a program with a much longer variable
	all := append(s.copyEnvironment(v), s.siteVariables...)
	for name, value := range s.prepared {
		if len(value) < longest {
			all = append(all, name+"="+value)
		}
	}
	return all
}

// variables returns the values for an HTTP request: those of the environment, and the placeholders.
func (s *session) variables(v program.Values) request.Values {
	return request.ValuesOf(s.environment(v), v)
}

// command returns a shell command of the user's, which has no function for its lines yet.
func (s *session) command(script string, v program.Values) process.Command {
	script, _ = v.Expand(script) // program.Config.Check reports placeholders without a value
	return process.Command{Args: shell.Script(script), Dir: s.config.Dir, Env: s.environment(v)}
}

// logTo returns a function that hides the secrets in a line, and adds it to a log.
func (s *session) logTo(name string) func(string) string {
	return func(line string) string {
		line = s.hide(line)
		fmt.Fprintln(s.logs[name], line) // a full disk must not block the program
		return line
	}
}

// run runs a shell command, if there is one, and says how it failed.
func (s *session) run(name, script string) (failure string) {
	if script == "" || s.failed() {
		return ""
	}
	ctx, cancel := s.config.Limited(s.ctx)
	defer cancel()
	c := s.command(script, s.values)
	c.Line = s.logTo(name)
	x, err := process.Start(c)
	if err == nil {
		if failure, err = x.Wait(ctx); name == "setup" {
			s.setup = x
		} else {
			err = errors.Join(err, x.End())
		}
	}
	if err != nil {
		s.fail(fmt.Errorf("--%s: %w", name, err))
	}
	return failure
}

func (s *session) setUp() { s.mustRun("setup", s.config.Setup) }

func (s *session) endSetup() (err error) {
	if s.setup != nil {
		err, s.setup = s.setup.End(), nil
	}
	return err
}

// checkInvariant ends the test if the invariant fails after some work that nothing has disturbed.
func (s *session) checkInvariant(after string) {
	if broken := s.run("invariant", s.config.Invariant); broken != "" {
		s.fail(fmt.Errorf("the invariant fails after %s, so it says nothing about the lock: %s", after, broken))
	}
}

func (s *session) mustRun(name, script string) {
	failure := s.run(name, script)
	if failure != "" && name == "reset" && s.config.Reset == "" {
		s.fail(fmt.Errorf("the requests change no data that lockcheck can restore, and --setup fails when it runs again: %s. Restore the data with --reset", failure))
	} else if failure != "" {
		s.fail(fmt.Errorf("--%s failed: %s", name, failure))
	}
}

// assignment matches a line with which the preparation hands over a value.
var assignment = regexp.MustCompile(`(?m)^(?:export )?([A-Za-z_]\w*)=(.*)$`)

// prepare runs --prepare against the first copy, and checks that each variable in the requests has a value.
func (s *session) prepare() {
	s.prepared = map[string]string{}
	var all []request.Request
	if s.config.Prepare != "" {
		var err error
		all, err = s.config.ParseRequests(s.config.Prepare)
		s.fail(err)
	}
	for _, r := range all {
		r.Prepares = true
		if s.fail(s.client.Check(r, s.variables(s.a.direct))); s.failed() {
			break
		}
		f := s.sendWhenReady(r, s.a)
		maps.Copy(s.prepared, outcome.Fields(cmp.Or(f.response.Final, f.body)))
		for _, m := range assignment.FindAllStringSubmatch(f.body, -1) {
			if words, ok := shell.Split(m[2]); ok && len(words) == 1 && strings.IndexAny(m[2], `"'`) == 0 {
				m[2] = words[0]
			}
			s.prepared[m[1]] = m[2]
		}
		maps.Copy(s.prepared, f.response.Exported)
		if s.findSecrets(); f.Outcome != servicelog.Done {
			s.fail(fmt.Errorf("--prepare failed: %s", s.describe(f)))
		}
	}
	for _, r := range s.requests {
		s.Requests = append(s.Requests, Profile{Title: s.secrets.Load().HideScript(r.Title())})
		s.fail(s.client.Check(r, s.variables(s.a.direct)))
	}
}
