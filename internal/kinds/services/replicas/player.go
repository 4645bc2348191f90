// Package replicas plays stories with two copies of a service, a job, a worker or a scheduler. It keeps the
// servers from story to story, and restores their data. Before the first story, it learns what one undisturbed copy does.
package replicas

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"time"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/config/request"
	"github.com/lockcheck/lockcheck/internal/kinds/programs/outage"
	"github.com/lockcheck/lockcheck/internal/kinds/programs/process"
	"github.com/lockcheck/lockcheck/internal/kinds/services/outcome"
	"github.com/lockcheck/lockcheck/internal/kinds/services/traffic"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
	"github.com/lockcheck/lockcheck/internal/servers/stack"
	"github.com/lockcheck/lockcheck/internal/stage"
	"github.com/lockcheck/lockcheck/internal/sys/guard"
	"github.com/lockcheck/lockcheck/internal/sys/logfile"
	"github.com/lockcheck/lockcheck/internal/sys/secret"
	"github.com/lockcheck/lockcheck/scenarios"
)

// Player plays the stories of one service, one at a time. On a kept stage, the caller must close it
// before the stage.
type Player struct {
	Config *program.Config
	// Images are those of the compose file in Config. If it is nil, the player builds them when it needs them.
	Images *stack.Images
	// Hurry ends leases early where the servers allow that, instead of waiting for them.
	Hurry bool
	// Takeover is the longest time that a worker or a scheduler has needed to take over after a kill, or 0.
	Takeover time.Duration
	// Tried is called when the program has shown which files it writes, perhaps more than once. It may be nil.
	Tried func()
	// Abort ends the current story when it is closed. It may be nil.
	Abort <-chan struct{}

	*session // nil before the first story
}

// driver is what differs between the kinds of programs.
type driver interface {
	// learn runs the set-up, and makes the serial runs.
	learn()
	// begin prepares the copies and the data for a story.
	begin(*story)
	// move makes a move if the kind has its own form of it, and reports whether it has.
	move(*story, scenarios.Move) (made bool)
	// end lets the copies finish, and records the story.
	end(*story)
}

func driverOf(s *session) driver {
	switch s.config.Kind {
	case servicelog.Job:
		return &job{session: s}
	case servicelog.Worker:
		return &worker{daemon: daemon{session: s}}
	case servicelog.Scheduler:
		return &scheduler{daemon: daemon{session: s}}
	}
	return service{s}
}

// session is the life of the copies on one stage.
type session struct {
	Knowledge
	config   *program.Config
	stage    *stage.Stage
	traffic  *traffic.Traffic
	data     *contents.Data
	api      *api
	filter   *outcome.Filter
	a, b     *replica // faults hit a
	requests []request.Request
	values   program.Values    // for commands that reach the servers directly
	prepared map[string]string // what Config.Prepare has handed over
	client   request.Client
	proved   []string // the shell commands that have reached a copy
	secrets  atomic.Pointer[secret.Set]
	logs     map[string]*logfile.File
	cleanups []func() error
	setup    *process.Process // what it has started in the background runs until the next set-up
	driver   driver
	tried    func()        // see Player.Tried
	takeover time.Duration // see Player.Takeover
	unlearnt error         // why there is no model, or nil
	spent    bool          // no further story can be played on this stage
	model

	site          site
	siteVariables []string // for the user's shell commands

	ctx context.Context // of the current story
	// err is the first failure in that story. After it, all waits end at once, and the stores are left alone.
	err error
}

// Faults implements run.Player.
func (*Player) Faults(*scenarios.Scenario) (all []scenarios.FaultUse) {
	for _, kind := range []string{worklog.Reset, worklog.Freeze, worklog.Terminate, worklog.Kill, worklog.KillMain} {
		all = append(all, scenarios.FaultUse{Fault: kind, On: []string{First}})
	}
	return all
}

// Play implements run.Player.
func (p *Player) Play(ctx context.Context, on *stage.Stage, sc *scenarios.Scenario) (err error) {
	if !on.Kept {
		defer func() { err = errors.Join(err, p.Close()) }()
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	go func(abort <-chan struct{}) {
		select {
		case <-abort:
			cancel()
		case <-ctx.Done():
		}
	}(p.Abort)
	if p.session == nil {
		p.session = &session{config: p.Config, stage: on, traffic: traffic.New(), logs: map[string]*logfile.File{}, ctx: ctx}
		if p.driver, p.tried = driverOf(p.session), p.Tried; p.tried == nil {
			p.tried = func() {}
		}
		if p.site = (local{p.session}); p.Config.Contained() {
			p.site = &containers{session: p.session, images: p.Images}
		}
		p.do(p.open, p.driver.learn)
		p.site.review()
		p.unlearnt, p.LocksSessions = p.err, p.traffic.LocksSessions()
	} else {
		p.ctx, p.err = ctx, nil
	}
	p.takeover = p.Takeover
	moves := slices.Clone(sc.Moves)
	for i := range moves { // the traffic has masked commands, and a stored story may not
		moves[i].At.Command = p.hide(moves[i].At.Command)
	}
	(&story{session: p.session, hurry: p.Hurry, moves: moves}).play()
	if !p.failed() {
		return nil
	}
	return p.masked(p.err)
}

// masked returns an error without secrets. The stage does not know those of the preparation or of a compose file.
func (s *session) masked(err error) error {
	if err == nil {
		return nil
	}
	hidden := errors.New(s.hide(err.Error()))
	if record.IsInconclusive(err) {
		return record.Inconclusive(hidden)
	}
	return hidden
}

// Unlearnt returns why the serial runs have given no model, or nil. A story must have been played.
func (p *Player) Unlearnt() error { return p.masked(p.unlearnt) }

// Spent reports whether the last story has left the stage in a state from which no other can begin.
func (p *Player) Spent() bool { return p.spent || p.unlearnt != nil }

// Close ends the copies. A further story starts new ones.
func (p *Player) Close() (err error) {
	if p.session == nil {
		return nil
	}
	for _, cleanup := range slices.Backward(p.cleanups) {
		err = errors.Join(err, cleanup())
	}
	err = errors.Join(err, p.Logs().Save(p.stage.Dir))
	p.session = nil
	return err
}

// fail ends the story with an error, unless that is nil.
func (s *session) fail(err error) { s.err = cmp.Or(s.err, context.Cause(s.ctx), err) }

// doubt ends the story without a verdict.
func (s *session) doubt(format string, args ...any) {
	s.fail(record.Inconclusive(fmt.Errorf(format, args...)))
}

func (s *session) failed() bool {
	s.fail(nil)
	return s.err != nil
}

// do calls functions until one has failed.
func (s *session) do(steps ...func()) {
	for _, step := range steps {
		if !s.failed() {
			step()
		}
	}
}

func (s *session) hide(text string) string {
	return cmp.Or(s.secrets.Load(), &s.stage.Secrets).Hide(text)
}

// open prepares the proxies and the files of the copies.
func (s *session) open() {
	s.traffic.Hide = s.hide
	s.stage.Tap(s.traffic.Tap)
	s.runs, s.reset = map[string]sample{}, s.config.Reset
	s.filter, s.values = outcome.NewFilter(s.config.Ignore, s.hide), program.Values{}
	var err error
	s.requests, err = s.config.ParseRequests(s.config.Requests...)
	s.fail(err)
	s.do(s.openFiles, s.openAPI, s.site.startServers, s.nameServers, s.findSecrets, func() { s.a, s.b = s.newReplica(First), s.newReplica(Second) })
}

// nameServers sets the placeholders of the servers.
func (s *session) nameServers() {
	direct, err := outage.Endpoints(s.stage, s.config)
	s.fail(err)
	maps.Copy(s.values, program.ServerValues(s.stage.Split(direct)))
}

// follow begins to follow the data in the servers.
func (s *session) follow(open func(context.Context, []backends.Endpoint) (*contents.Data, error)) {
	var err error
	s.data, err = open(s.ctx, s.stage.Endpoints())
	s.cleanups = append(s.cleanups, s.data.Close)
	s.fail(err)
}

func (s *session) openFiles() {
	dir, err := guard.TempDir()
	if s.fail(err); err != nil {
		return
	}
	s.cleanups = append(s.cleanups, func() error { return guard.RemoveDir(dir) })
	s.values[program.Dir] = filepath.Join(dir, "files")
	s.fail(os.Mkdir(s.values[program.Dir], 0o700))
	for _, name := range []string{"copy-" + First, "copy-" + Second, "setup", "reset", "invariant", "load"} {
		log, err := logfile.Open(filepath.Join(dir, name))
		if s.fail(err); err == nil {
			s.logs[name], s.cleanups = log, append(s.cleanups, log.Close)
		}
	}
	s.cleanups = append(s.cleanups, s.endSetup)
}

// findSecrets finds the secrets in the settings, in the requests, and in what the preparation has handed over.
func (s *session) findSecrets() {
	texts := slices.Concat(s.config.Texts(), s.config.Env, []string{s.values["url"], s.values["data.url"]})
	texts = append(texts, s.config.RequestSecrets(&s.client, s.environment(s.values))...)
	for name, value := range s.prepared {
		texts = append(texts, request.Credentials(fmt.Sprintf("%q: %q", name, value))...)
	}
	found := s.site.adjustSecrets(secret.Find(texts, s.environment(s.values))).With(contents.Remains)
	s.secrets.Store(new(secret.Union(found, *cmp.Or(s.secrets.Load(), &found)))) // a second login replaces the values of the first
}

// changes returns what has changed in the stores since their mark, and the calls of the outside API.
func (s *session) changes() outcome.Changes {
	if s.failed() {
		return nil
	}
	all, err := s.data.Changes(s.ctx)
	s.fail(err)
	return append(all, s.api.calls()...)
}

func (s *session) state() outcome.State { return outcome.State{Changes: s.changes(), Time: time.Now()} }

func (s *session) undo(which func(contents.Change) bool) {
	s.do(func() { s.fail(s.data.Undo(s.ctx, which)) })
}

func everything(contents.Change) bool { return true }

// restore undoes some changes, or all for a job. It forgets the traffic and the calls of the outside API.
func (s *session) restore(which func(contents.Change) bool) {
	if s.config.Kind == servicelog.Job {
		s.renew()
	} else {
		s.undo(which)
	}
	s.do(func() { s.mustRun("reset", s.reset) })
	s.api.forget()
	s.traffic.Begin()
}

// endLeases removes the locks that would expire.
func (s *session) endLeases() { s.undo(s.filter.Expiring) }
