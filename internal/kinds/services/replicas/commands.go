package replicas

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/config/request"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/normalize"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
	"github.com/lockcheck/lockcheck/internal/sys/shell"
)

// environment returns the further variables of a shell command or a request: those of the site, and the values of the preparation.
func (s *sender) environment() []string {
	const longest = 32 << 10 // the kernel refuses to start a program with a much longer variable
	all := slices.Clone(s.variables)
	for name, value := range s.prepared {
		if len(value) < longest {
			all = append(all, name+"="+value)
		}
	}
	return all
}

// findSecrets finds the secrets in the settings, in the requests, and in what the preparation has handed over.
func (s *session) findSecrets() {
	texts := s.Config.RequestSecrets(&s.sender.Client, s.rig.Environment(s.rig.Values))
	for name, value := range s.sender.prepared {
		texts = append(texts, request.Credentials(fmt.Sprintf("%q: %q", name, value))...)
	}
	s.rig.AddSecrets(s.site.adjustSecrets(s.rig.FindSecrets(s.Config, texts...)).With(contents.Remains))
}

// variables returns the values for an HTTP request: those of the environment, and the placeholders.
func (s *session) variables(v program.Values) request.Values {
	return request.ValuesOf(s.rig.Environment(v), v)
}

// run runs a shell command, if there is one, and says how it failed.
func (s *session) run(name, script string) (failure string) {
	if s.failed() {
		return ""
	}
	failure, err := s.rig.Check(s.ctx, name, script)
	if err != nil {
		s.fail(fmt.Errorf("--%s: %w", name, err))
	}
	return failure
}

func (s *session) setUp() {
	if failure, err := s.rig.SetUp(s.ctx); err != nil {
		s.fail(fmt.Errorf("--setup: %w", err))
	} else if failure != "" {
		s.fail(fmt.Errorf("--setup failed: %s", failure))
	}
}

// reset runs --reset, which restores the stores that lockcheck cannot read.
// Without that flag, reset runs --setup again if the model has found no data that lockcheck can restore.
func (s *session) reset() {
	if s.Config.Reset != "" {
		s.mustRun("reset", s.Config.Reset)
	} else if failure := s.run("reset", s.model.Reset); failure != "" {
		s.fail(fmt.Errorf("the requests change no data that lockcheck can restore, and --setup fails when it runs again: %s. Restore the data with --reset", failure))
	}
}

// checkInvariant ends the test if the invariant fails after some work that nothing has disturbed.
func (s *session) checkInvariant(after string) {
	if broken := s.run("invariant", s.Config.Invariant); broken != "" {
		s.fail(fmt.Errorf("the invariant fails after %s, so it says nothing about the lock: %s", after, broken))
	}
}

func (s *session) mustRun(name, script string) {
	if failure := s.run(name, script); failure != "" {
		s.fail(fmt.Errorf("--%s failed: %s", name, failure))
	}
}

// assignment matches a line with which the preparation hands over a value.
var assignment = regexp.MustCompile(`(?m)^(?:export )?([A-Za-z_]\w*)=(.*)$`)

// prepare runs --prepare against the first copy, and checks that each variable in the requests has a value.
func (s *session) prepare() {
	s.sender.prepared = map[string]string{}
	var all []request.Request
	if s.Config.Prepare != "" {
		var err error
		all, err = s.Config.ParseRequests(s.Config.Prepare)
		s.fail(err)
	}
	for _, r := range all {
		r.Prepares = true
		if s.fail(s.sender.Check(r, s.variables(s.a.Direct))); s.failed() {
			break
		}
		f := s.askWhenReady(0, r, s.a)
		maps.Copy(s.sender.prepared, normalize.Fields(cmp.Or(f.response.Final, f.Reply.Body)))
		for _, m := range assignment.FindAllStringSubmatch(f.Reply.Body, -1) {
			if words, ok := shell.Split(m[2]); ok && len(words) == 1 && strings.IndexAny(m[2], `"'`) == 0 {
				m[2] = words[0]
			}
			s.sender.prepared[m[1]] = m[2]
		}
		maps.Copy(s.sender.prepared, f.response.Exported)
		if s.findSecrets(); s.model.Answers.FailsAlone(f.Request) {
			s.fail(fmt.Errorf("--prepare failed: %s", s.describe(f)))
		}
	}
	for _, r := range s.sender.requests {
		s.fail(s.sender.Check(r, s.variables(s.a.Direct)))
	}
	s.learn(s.beginning(false))
}

// beginning returns the first observation of a service, which names its requests.
func (s *session) beginning(fresh bool) learn.Begin {
	o := learn.Begin{Fresh: fresh}
	for _, r := range s.sender.requests {
		o.Titles, o.Operations = append(o.Titles, s.rig.Secrets().HideScript(r.Title())), append(o.Operations, s.rig.Hide(r.Operation()))
	}
	if cmp.Or(o.Operations...) == "" {
		o.Operations = nil
	}
	return o
}
