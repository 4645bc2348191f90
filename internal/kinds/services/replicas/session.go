package replicas

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"slices"
	"sync/atomic"
	"time"

	"github.com/lockcheck/lockcheck/internal/config/request"
	"github.com/lockcheck/lockcheck/internal/kinds/programs/rig"
	"github.com/lockcheck/lockcheck/internal/kinds/services/execute/provider"
	"github.com/lockcheck/lockcheck/internal/kinds/services/execute/traffic"
	"github.com/lockcheck/lockcheck/internal/kinds/services/execute/watch"
	"github.com/lockcheck/lockcheck/internal/kinds/services/judge/oracle"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/kinds/services/record/httpproxy"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
	"github.com/lockcheck/lockcheck/internal/stage"
	"github.com/lockcheck/lockcheck/scenarios"
)

// driver is what differs between the kinds of programs.
type driver interface {
	// experiment runs the set-up, and makes the observations for the model.
	experiment()
	// send makes a request, a run or nothing, and fills in its reply.
	send(context.Context, *flight) error
	// rewind undoes some changes to the data, or all.
	rewind(which func(contents.Change) bool)
	// begin prepares the copies and the data for a story.
	begin(*story)
	// move makes a move if the kind has its own form of it, and reports whether it has.
	move(*story, scenarios.Move) (made bool)
	// end lets the copies finish, and completes the story's observation.
	end(*story)
}

var drivers = map[servicelog.Kind]func(*session) driver{
	servicelog.Service:   func(s *session) driver { return service{s} },
	servicelog.Job:       func(s *session) driver { return job{s} },
	servicelog.Worker:    func(s *session) driver { return &worker{daemon: daemon{s}} },
	servicelog.Scheduler: func(s *session) driver { return &scheduler{daemon: daemon{s}} },
}

// session is the life of the copies on one stage.
type session struct {
	Setting
	trouble
	driver driver
	site   site

	rig        *rig.Rig
	companions []companion
	copies     []*replica // A, B, and those of the companions
	a, b       *replica   // the copies of the program under test; faults hit a
	traffic    *traffic.Traffic
	watch      *watch.Watcher
	data       *contents.Data
	api        provider.API
	sender     sender
	front      *httpproxy.Proxy       // nil unless the requests are recorded
	asked      atomic.Pointer[string] // the address of the copy that has got the latest request

	model    *learn.Model
	oracle   *oracle.Oracle
	seen     learn.Copies
	idle     learn.Idle // the latest such observation of a service
	timers   timers
	unlearnt error // why there is no model, or nil

	restored  time.Time         // when the latest restore began
	repeated  time.Time         // when the serial runs of a meeting were last made again
	fresh     bool              // the copies remember their requests, so each restore replaces them
	idleSeen  bool              // lockcheck has already observed what the idle copies send
	idleLocks int               // the advisory locks that stay after serial runs
	hopeless  []string          // the leftovers and hangs from which the program has not recovered, although it had its lease
	provoked  map[sentBy]string // what the program has said when a call failed
	spent     bool              // no further story can be played on this stage
}

// sender has what a session needs for its requests.
type sender struct {
	request.Client
	requests  []request.Request
	prepared  map[string]string // what Config.Prepare has handed over
	variables []string          // that the site has for shell commands
	usual     int               // the status with which the requests do their work, if it is 400 or more
	proved    []string          // the shell commands that have reached a copy
}

// newSession starts the programs, and makes the experiments for the model.
func newSession(ctx context.Context, setting Setting, on *stage.Stage) *session {
	s := &session{Setting: setting, trouble: trouble{ctx: ctx}, restored: time.Now(), provoked: map[sentBy]string{}, timers: timers{examined: map[string]bool{}}}
	s.rig = &rig.Rig{Config: s.Config, Stage: on, Variables: s.sender.environment}
	s.model, s.driver = learn.New(s.Config, s.rig.Hide), drivers[s.Config.Kind](s)
	s.oracle = oracle.New(s.model)
	if s.Config.Records() {
		s.driver = &application{service: service{s}}
	}
	s.traffic = traffic.New([]string{First, Second}, s.rig.Hide, s.model.WithRole)
	for _, c := range s.Config.LocalCompanions() {
		s.companions = append(s.companions, companion{Config: c})
	}
	s.traffic.FollowQueues(s.model.Backlog.Queues())
	s.watch = &watch.Watcher{Traffic: s.traffic, Waits: s.waits, Over: s.failed}
	if s.site = (&local{session: s}); s.Config.Contained() {
		s.site = &containers{session: s, images: s.Images}
	}
	if s.Tried == nil {
		s.Tried = func() {}
	}
	if s.Tell == nil {
		s.Tell = func(line string) { fmt.Fprintln(os.Stderr, line) }
	}
	s.do(s.open, s.driver.experiment)
	s.err = cmp.Or(s.api.Trouble(), s.err) // it explains any other failure
	if s.site.review(); !s.Config.Records() {
		s.learnCopies()
	}
	s.unlearnt = s.err
	return s
}

// learnCopies completes the model.
func (s *session) learnCopies() {
	s.do(s.readSchema)
	s.noteCompanions()
	s.seen.LocksSessions = s.traffic.LocksSessions()
	s.learn(s.seen)
}

// noteUntested adds a line to the report's section "Not tested". It skips duplicates.
func (s *session) noteUntested(line string) {
	if !slices.Contains(s.seen.Untested, line) {
		s.seen.Untested = append(s.seen.Untested, line)
	}
}

// open prepares the servers, the proxies and the files of the copies.
func (s *session) open() {
	s.rig.Stage.Tap(s.traffic.Tap)
	s.fail(s.rig.Open())
	s.rig.Defer(func() error { s.admitAll(); return nil }) // after the copies have ended, no call may stay parked
	s.rig.Defer(func() error { return s.logs().Save(s.rig.Stage.Dir) })
	var err error
	s.sender.requests, err = s.Config.ParseRequests(s.Config.Requests...)
	s.fail(err)
	if s.Config.Records() {
		s.do(s.openFront)
	}
	s.do(s.openAPI, s.site.startServers, func() {
		_, err := s.rig.NameServers()
		s.fail(err)
	}, s.findSecrets, s.newCopies)
}

// learn passes an observation to the model.
func (s *session) learn(o learn.Observation) {
	if s.failed() {
		return
	}
	if s.Witness != nil {
		s.Witness.Learnt(o)
	}
	s.err = s.model.Learn(o)
	s.byModel = s.err != nil
	s.traffic.FollowQueues(s.model.Backlog.Queues())
}

// conclude lets the model judge a story, and records the result. observed is nil if the story has sent no request.
func (s *session) conclude(moves []scenarios.Move, observed *oracle.Story) {
	if s.failed() && observed != nil {
		observed.Judged, observed.TriedLater = false, false
	}
	if failure := s.masked(s.err); s.Witness != nil {
		if s.byModel && (observed != nil || !s.Config.Records()) {
			failure = nil
		}
		s.Witness.Played(moves, observed, failure)
	}
	if observed != nil {
		judgement, err := s.oracle.Judge(observed)
		judgement.Record(s.rig.Stage.Events)
		s.fail(err)
	}
	if s.unlearnt == nil && observed != nil {
		s.suspectMemory(observed.Requests[0].Index)
	}
}

// masked returns an error without secrets. The stage does not know those of the preparation or of a compose file.
func (s *session) masked(err error) error {
	if err == nil {
		return nil
	}
	return maskedError{s.rig.Hide(err.Error()), err}
}

type maskedError struct {
	text  string
	cause error
}

func (e maskedError) Error() string { return e.text }
func (e maskedError) Unwrap() error { return e.cause }

// trouble has the first failure of a story. After it, all waits end at once, and the stores are left alone.
type trouble struct {
	ctx     context.Context // of the story
	err     error
	byModel bool // err is the model's
}

// fail ends the story with an error, unless that is nil.
func (t *trouble) fail(err error) { t.err = cmp.Or(t.err, context.Cause(t.ctx), err) }

// doubt ends the story without a verdict.
func (t *trouble) doubt(format string, args ...any) {
	t.fail(record.Inconclusive(fmt.Errorf(format, args...)))
}

func (t *trouble) failed() bool {
	t.fail(nil)
	return t.err != nil
}

// do calls functions until one has failed.
func (t *trouble) do(steps ...func()) {
	for _, step := range steps {
		if !t.failed() {
			step()
		}
	}
}
