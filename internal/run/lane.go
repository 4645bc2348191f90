package run

import (
	"bytes"
	"context"
	"errors"
	"io"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/stage"
	"github.com/lockcheck/lockcheck/internal/sys/guard"
	"github.com/lockcheck/lockcheck/internal/sys/secret"
	"github.com/lockcheck/lockcheck/scenarios"
)

// Lane keeps servers and client processes from story to story. It plays one story at a time, in
// real time, and shares only Options.Host with other lanes. Its methods must not be called concurrently.
type Lane struct {
	options Options
	dir     string // for the servers' files and the logs
	events  *history.Recorder
	secrets secret.Set

	stage   *stage.Stage
	running context.Context // ends when a server dies
	closing chan struct{}
	closed  chan error
	spoilt  bool

	mu    sync.Mutex
	scene *scene    // nil between stories
	acted time.Time // when the last event happened
	asked bool      // the last event was a request
}

// OpenLane starts the servers and the clients of a scenario with moves. The caller must close the
// lane unless there is an error.
func OpenLane(ctx context.Context, cast *scenarios.Scenario, o Options) (_ *Lane, err error) {
	r := describe(cast, o)
	r.secrets, r.events = o.Secrets(), history.NewRecorder(discard{io.Discard})
	r.events.Redact(r.secrets.Hide)
	l := &Lane{options: r.options, events: r.events, secrets: r.secrets, closing: make(chan struct{}), closed: make(chan error, 1)}
	if l.dir, err = guard.TempDir(); err != nil {
		return nil, errors.Join(err, r.events.Close())
	}
	r.events.Watch(l.observe)
	r.summary.Dir = l.dir
	config := r.config()
	config.Kept, config.MessageLimit = true, 0
	opened := make(chan struct{})
	go func() {
		_, err := stage.Run(ctx, r.realPlatform(), config, func(ctx context.Context, s *stage.Stage) error {
			l.stage, l.running = s, ctx
			close(opened)
			<-l.closing
			return nil
		})
		if err != nil { // no history hides the secrets of this error
			err = errors.New(r.secrets.Hide(err.Error()))
		}
		l.closed <- errors.Join(err, r.events.Close())
	}()
	select {
	case <-opened:
		return l, nil
	case err := <-l.closed:
		return nil, errors.Join(err, guard.RemoveDir(l.dir))
	}
}

// discard is the file of a lane's own history, of which only the parts are of interest.
type discard struct{ io.Writer }

func (discard) Close() error { return nil }

// Play plays a story with some of the lane's clients. All its keys begin with stem, which must be new to the lane.
func (l *Lane) Play(sc *scenarios.Scenario, stem string) (*Played, error) {
	r, began := describe(sc, l.options), time.Now()
	r.secrets = l.secrets
	part := &scene{stem: stem}
	l.setScene(part)
	l.stage.Assume(sc.Assume)
	r.begin(l.events)
	failure := l.stage.Scene(l.running, func(ctx context.Context, s *stage.Stage) error { return l.options.Player.Play(ctx, s, sc) })
	l.stage.Transcribe(part.start) // a rare finding may not repeat, so this story must record its requests
	r.finish(l.running, failure)
	l.setScene(nil)
	l.spoilt = failure != nil
	r.summary.Duration, r.summary.Versions = time.Since(began), maps.Clone(l.stage.Versions())
	maps.Copy(r.summary.Versions, l.options.Libraries)
	return r.judge(part.text.Bytes())
}

// Accept sets Spec.Accepted for the next stories.
func (l *Lane) Accept(harms []checker.Harm) { l.options.Accepted = harms }

// Spoilt reports whether the last story did not reach its end, so that no other may follow.
func (l *Lane) Spoilt() bool { return l.spoilt || l.running.Err() != nil }

// HasLostServer reports whether a server has died.
func (l *Lane) HasLostServer() bool { return l.running.Err() != nil }

// Quiet returns for how long nothing has happened on the lane, and whether the last event was a request. It may
// be called during Play.
func (l *Lane) Quiet() (_ time.Duration, asked bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return time.Since(l.acted), l.asked
}

// Close ends the clients and the servers. If inspect is not nil, Close then calls it with the folder
// that has their logs.
func (l *Lane) Close(inspect func(dir string)) error {
	spoilt := l.Spoilt() // closing ends l.running too
	close(l.closing)
	err := <-l.closed
	if spoilt {
		err = nil // the story has it
	}
	if inspect != nil {
		inspect(l.dir)
	}
	return errors.Join(err, guard.RemoveDir(l.dir))
}

func (l *Lane) setScene(s *scene) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.scene = s
}

func (l *Lane) observe(e history.Event) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.acted, l.asked = time.Now(), e.Type == history.Invoke; l.scene != nil {
		l.scene.add(e)
	}
}

// scene is the part of a lane's history that belongs to one story, with indexes and times of its own.
type scene struct {
	stem    string
	indexes []int64 // in the lane's history, by index in this one
	start   int64
	text    bytes.Buffer
}

func (s *scene) add(e history.Event) {
	if len(s.indexes) == 0 {
		if e.F != history.Run {
			return
		}
		s.start = e.Time
	}
	if e.Key != "" && e.Process != history.Harness && !strings.HasPrefix(e.Key, s.stem) {
		return // late news of an earlier story
	}
	s.indexes = append(s.indexes, e.Index)
	e.Index, e.Time = int64(len(s.indexes)-1), e.Time-s.start
	if e.Until != 0 {
		e.Until = max(1, e.Until-s.start)
	}
	if e.Op != nil {
		op, _ := slices.BinarySearch(s.indexes, *e.Op)
		e.Op = new(int64(op))
	}
	s.text.WriteString(e.String() + "\n")
}
