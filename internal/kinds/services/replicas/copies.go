package replicas

import (
	"errors"
	"regexp"
	"slices"
	"sync/atomic"
	"time"

	"github.com/lockcheck/lockcheck/internal/kinds/programs/rig"
	"github.com/lockcheck/lockcheck/internal/kinds/services/execute/traffic"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
)

// Names of the copies of the program under test.
const First, Second = learn.First, learn.Second

// replica is a copy in a session.
type replica struct {
	*rig.Copy
	name    string // workers and schedulers exchange their names
	address string // at which it listens
	used    bool   // it has had a request since its start
	early   bool   // see companion
}

// Name implements watch.Copy.
func (r *replica) Name() string { return r.name }

func (s *session) newCopies() {
	for i, p := range append([]companion{{Config: s.Config}, {Config: s.Config}}, s.companions...) {
		name := s.nameOf(p)
		if i < 2 {
			name = []string{First, Second}[i]
		} else {
			s.traffic.Join(name)
		}
		c, err := s.rig.NewCopy(name, p.Config)
		if s.fail(err); err != nil {
			return
		}
		s.connectAPI(name, c.Values)
		r := &replica{Copy: c, name: name, early: p.early}
		s.site.place(r)
		s.copies, s.watch.Copies = append(s.copies, r), append(s.watch.Copies, r)
	}
	s.a, s.b = s.copies[0], s.copies[1]
}

// copyOf returns the copy with a name. A move without one is for the first.
func (s *session) copyOf(name string) *replica {
	if i := slices.IndexFunc(s.copies, func(r *replica) bool { return r.name == name }); i >= 0 {
		return s.copies[i]
	}
	return s.a
}

// launch starts a copy, and waits until it is ready: a service listens, and a worker or a scheduler talks to a server.
func (s *session) launch(r *replica) {
	var ready atomic.Bool
	ready.Store(r.Config.Ready == "")
	isReady, err := regexp.Compile(r.Config.Ready)
	if s.fail(errors.Join(err, r.Stop(), s.traffic.Drop(r.name))); s.failed() {
		return
	}
	s.traffic.Admit(r.name)
	began, since := time.Now(), s.traffic.Now()
	r.used = false
	_, err = r.Start(func(line string) { ready.Store(ready.Load() || isReady.MatchString(line)) }, nil)
	if s.fail(err); err != nil {
		return
	}
	s.site.awaitStart(r, startSigns{ready.Load, func() bool {
		return len(s.traffic.Sent(r.name, func(c *traffic.Call, _ bool) bool { return c.Sent > since })) > 0
	}})
	s.awaitIdle(r, s.Config.Timeout/4) // many servers open their port before they load the application
	if s.noteStart(); r.Config == s.Config {
		s.seen.Start = time.Since(began)
	}
}

// complete starts whatever needs a ready copy of the program under test.
func (s *session) complete() {
	s.site.complete()
	s.launchCompanions(false)
}

// awaitIdle waits until a copy sleeps. It looks for new processes first.
func (s *session) awaitIdle(r *replica, limit time.Duration) {
	r.Processes()
	s.watch.AwaitIdle(r, limit)
}
