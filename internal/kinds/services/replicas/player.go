// Package replicas plays stories with two copies of a service. It keeps them running from story to story,
// and restores their data. Before the first story, it learns what they do for one request after another.
package replicas

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"time"

	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/config/request"
	"github.com/lockcheck/lockcheck/internal/kinds/services/outcome"
	"github.com/lockcheck/lockcheck/internal/kinds/services/traffic"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
	"github.com/lockcheck/lockcheck/internal/stage"
	"github.com/lockcheck/lockcheck/internal/sys/guard"
	"github.com/lockcheck/lockcheck/internal/sys/logfile"
	"github.com/lockcheck/lockcheck/internal/sys/secret"
	"github.com/lockcheck/lockcheck/internal/sys/shell"
	"github.com/lockcheck/lockcheck/scenarios"
)

// Player plays the stories of one service, one at a time. On a kept stage, the caller must close it
// before the stage.
type Player struct {
	Config *program.Config
	// Hurry ends leases early where the servers allow that, instead of waiting for them.
	Hurry bool

	*session // nil before the first story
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
	cookies  []*http.Cookie    // likewise
	secrets  atomic.Pointer[secret.Set]
	logs     map[string]*logfile.File
	cleanups []func() error
	model

	ctx context.Context // of the current story
	// err is the first failure in that story. After it, all waits end at once, and the stores are left alone.
	err error
}

// Faults implements run.Player.
func (*Player) Faults(*scenarios.Scenario) (all []scenarios.FaultUse) {
	for _, kind := range []string{worklog.Reset, worklog.Freeze, worklog.Terminate, worklog.Kill} {
		all = append(all, scenarios.FaultUse{Fault: kind, On: []string{First}})
	}
	return all
}

// Play implements run.Player.
func (p *Player) Play(ctx context.Context, on *stage.Stage, sc *scenarios.Scenario) (err error) {
	if !on.Kept {
		defer func() { err = errors.Join(err, p.Close()) }()
	}
	if p.session == nil {
		p.session = &session{config: p.Config, stage: on, traffic: traffic.New(), logs: map[string]*logfile.File{}, ctx: ctx}
		p.do(p.open, p.prepare, p.learn)
	} else {
		p.ctx, p.err = ctx, nil
	}
	(&story{session: p.session, hurry: p.Hurry}).play(sc.Moves)
	if !p.failed() {
		return nil
	}
	// The stage does not know the secrets that the preparation has made.
	if err = errors.New(p.hide(p.err.Error())); record.IsInconclusive(p.err) {
		return record.Inconclusive(err)
	}
	return err
}

// Close ends the copies. A further story starts new ones.
func (p *Player) Close() (err error) {
	if p.session == nil {
		return nil
	}
	for _, cleanup := range slices.Backward(p.cleanups) {
		err = errors.Join(err, cleanup())
	}
	err = errors.Join(err, p.SaveLogs(p.stage.Dir))
	p.session = nil
	return err
}

// SaveLogs writes the output of the copies and the commands so far into a folder. It hides the secrets
// again, because some became known only after a copy had printed them.
func (p *Player) SaveLogs(dir string) (err error) {
	const most = 1 << 20
	for name, log := range p.logs {
		if text := log.End(most); text != "" {
			err = errors.Join(err, os.WriteFile(filepath.Join(dir, name+".log"), []byte(p.hide(text)), 0o600))
		}
	}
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

// open sets up the data, and starts the copies.
func (s *session) open() {
	var err error
	s.stage.Tap(s.traffic.Tap)
	s.filter, s.values = outcome.NewFilter(s.config.Ignore, s.hide), program.ServerValues(s.stage.Split(s.stage.Endpoints()))
	s.requests, err = s.config.ParseRequests(s.config.Requests...)
	s.fail(err)
	s.do(s.openFiles, s.openAPI, s.findSecrets, func() { s.a, s.b = s.newReplica(First), s.newReplica(Second) })
	s.do(func() { s.mustRun("setup", s.config.Setup) }, func() { s.start(s.a) }, func() { s.start(s.b) }) // in turn, because each may migrate the schema
}

func (s *session) openFiles() {
	dir, err := guard.TempDir()
	if s.fail(err); err != nil {
		return
	}
	s.cleanups = append(s.cleanups, func() error { return guard.RemoveDir(dir) })
	s.values[program.Dir] = filepath.Join(dir, "files")
	s.fail(os.Mkdir(s.values[program.Dir], 0o700))
	for _, name := range []string{"copy-" + First, "copy-" + Second, "setup", "reset", "invariant"} {
		log, err := logfile.Open(filepath.Join(dir, name))
		if s.fail(err); err == nil {
			s.logs[name], s.cleanups = log, append(s.cleanups, log.Close)
		}
	}
}

// findSecrets finds the secrets in the settings, in the requests, and in what the preparation has handed over.
func (s *session) findSecrets() {
	texts := slices.Concat(s.config.Texts(), s.config.Env, []string{s.values["url"], s.values["data.url"]})
	preparation, _ := s.config.ParseRequests(s.config.Prepare) // there may be none
	for _, r := range slices.Concat(s.requests, preparation) {
		text := request.Expand(r.String(), s.variables(s.values))
		texts = slices.Concat(texts, shell.Script(text), request.Credentials(text))
	}
	for _, cookie := range s.cookies {
		texts = append(texts, request.Credentials("Cookie: "+cookie.Value)...)
	}
	s.secrets.Store(new(secret.Find(texts, s.environment(s.values))))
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

// restore undoes some changes, and forgets the traffic and the calls of the outside API.
func (s *session) restore(which func(contents.Change) bool) {
	s.undo(which)
	s.do(func() { s.mustRun("reset", s.reset) })
	s.api.forget()
	s.traffic.Begin()
}

// endLeases removes the locks that would expire.
func (s *session) endLeases() { s.undo(s.filter.Expiring) }
