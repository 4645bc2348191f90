package stage

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/judge/verdict"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/stage/tracker"
)

// holderEvent records which client holds a lock, according to the lock service.
const holderEvent = "holder"

const (
	observeTimeout = time.Second
	maxPending     = 64 // limit of pending questions; more would add nothing
)

// observer asks the lock service who holds a lock whenever the history leaves this unclear:
// after an acquire or release with an unknown outcome, or after a refused acquire of a lock
// without a known holder. The checker uses the answers as evidence.
type observer struct {
	backends.Observer
	events *history.Recorder
	prefix string      // prefix of lock names in the service
	keys   chan string // locks to ask about
	quit   chan struct{}
	done   chan struct{}
}

// startObserver starts the observer, if the backend has one. It does nothing for an
// external client, because the observer may not understand the locks of that client, nor
// on a kept stage, whose findings are repeated on a new one.
func (r *Real) startObserver(ctx context.Context) error {
	backend := r.stage.Backend
	if backend.Observe == nil || r.stage.ExternalClient || r.stage.Kept {
		return nil
	}
	source, err := backend.Observe(ctx, backends.Config{Process: history.Observer, Servers: r.stage.endpoints, TTL: r.stage.Lease})
	if errors.Is(err, errors.ErrUnsupported) {
		return nil
	} else if err != nil {
		return fmt.Errorf("observer: %w", err)
	}
	o := &observer{
		Observer: source,
		events:   r.stage.Events,
		prefix:   r.stage.lockPrefix(),
		keys:     make(chan string, maxPending),
		quit:     make(chan struct{}),
		done:     make(chan struct{}),
	}
	r.observer = o
	go o.work()
	var t tracker.Tracker
	r.stage.Events.Watch(func(event history.Event) {
		t.Observe(event)
		if unclear(&t, event) {
			select {
			case o.keys <- event.Key:
			default: // enough questions are pending
			}
		}
	})
	return nil
}

// unclear reports whether an event leaves it unclear who holds the lock.
func unclear(t *tracker.Tracker, e history.Event) bool {
	switch {
	case e.Type == history.Info:
		return e.F == history.Acquire || e.F == history.Release
	case e.Type == history.Fail && e.F == history.Acquire:
		return !t.Held(e.Key)
	}
	return false
}

// work asks the service until the observer is stopped.
func (o *observer) work() {
	defer close(o.done)
	for {
		select {
		case key := <-o.keys:
			o.ask(context.Background(), key)
		case <-o.quit:
			return
		}
	}
}

// ask records who holds a lock. It also records why the service does not answer, for
// example because it is down.
func (o *observer) ask(ctx context.Context, key string) {
	ctx, cancel := context.WithTimeout(ctx, observeTimeout)
	defer cancel()
	since := o.events.Len() // later events may be newer than the observation
	e := history.Event{Process: history.Observer, Type: history.Info, F: holderEvent, Key: key}
	if holder, err := o.Holder(ctx, o.prefix+key); err != nil {
		e.Error = err.Error()
	} else {
		e.Value = record.Encode(struct {
			backends.Holder
			Since int64 `json:"since"`
		}{holder, since})
	}
	o.events.Record(e)
}

// stop waits for the question in progress, asks the pending ones for at most observeTimeout, and
// closes the observer. o may be nil.
func (o *observer) stop() error {
	if o == nil {
		return nil
	}
	close(o.quit)
	<-o.done
	ctx, cancel := context.WithTimeout(context.Background(), observeTimeout)
	defer cancel()
	for len(o.keys) > 0 && ctx.Err() == nil {
		o.ask(ctx, <-o.keys)
	}
	return o.Close()
}

// countServers records the servers' counters, if there are any, or the failure to read them.
func (r *Real) countServers(ctx context.Context) {
	if r.observer == nil {
		return
	}
	counter, ok := r.observer.Observer.(backends.Counter)
	if !ok {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, observeTimeout)
	defer cancel()
	event := history.Event{F: record.CountsEvent}
	asked := r.stage.Events.Now()
	if n, err := counter.Counts(ctx); err != nil {
		event.Error = err.Error()
	} else {
		event.Value = record.Encode(verdict.Counts{Counts: n, Asked: asked})
	}
	record.Note(r.stage.Events, event)
}
