package bench

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strconv"
	"sync"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/backends/resource"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/servers"
)

// ttl is the lease of all locks. It is longer than any round.
const ttl = 30 * time.Second

// fixture holds the servers of a subject and their clients.
type fixture struct {
	subject   Subject
	dir       string
	backend   backends.Backend
	servers   *servers.Local
	endpoints []backends.Endpoint
	resource  *resource.Resource
	recorder  *history.Recorder
	clients   []backends.Client
	keys      int // number of keys used so far; rounds do not share keys
}

// newFixture starts the servers of a subject, whose files go into dir.
func newFixture(ctx context.Context, s Subject, dir string, bin map[string]string) (*fixture, error) {
	backend, err := backends.Find(s.Backend)
	if err != nil {
		return nil, err
	}
	f := &fixture{subject: s, dir: dir, backend: backend}
	if err := f.open(ctx, dir, bin); err != nil {
		return nil, errors.Join(err, f.close())
	}
	return f, nil
}

func (f *fixture) open(ctx context.Context, dir string, bin map[string]string) error {
	if f.backend.Servers != nil {
		var err error
		if f.servers, err = servers.NewLocal(servers.Options{Dir: dir, Bin: bin}); err != nil {
			return err
		}
		nodes, err := f.servers.Start(ctx, f.backend.Servers(backends.Options{TTL: ttl}))
		if err != nil {
			return err
		}
		for _, n := range nodes {
			f.endpoints = append(f.endpoints, n.Endpoint())
		}
	}
	if f.subject.Resource == "" {
		return nil
	}
	kind, err := resource.Find(f.subject.Resource)
	if err != nil {
		return err
	}
	var o resource.Options
	for _, e := range f.endpoints {
		if e.Software == kind.Software {
			o.DSN = e.URL
		}
	}
	if f.recorder, err = history.Create(filepath.Join(dir, f.subject.Backend+"-"+f.subject.Resource+".jsonl")); err != nil {
		return err
	}
	o.Recorder = f.recorder
	f.resource, err = resource.Open(ctx, kind.Name, o)
	return err
}

func (f *fixture) close() error {
	var errs []error
	for _, c := range f.clients {
		errs = append(errs, c.Close())
	}
	if f.resource != nil {
		errs = append(errs, f.resource.Close())
	}
	if f.recorder != nil {
		errs = append(errs, f.recorder.Close())
	}
	if f.servers != nil {
		errs = append(errs, f.servers.Close())
	}
	return errors.Join(errs...)
}

// client returns the nth client, and opens it if necessary.
func (f *fixture) client(ctx context.Context, n int) (backends.Client, error) {
	for len(f.clients) <= n {
		cfg := backends.Config{Process: "c" + strconv.Itoa(len(f.clients)+1), Servers: f.endpoints, TTL: ttl}
		if f.resource != nil {
			cfg.ResourceDSN = f.resource.DSN()
		}
		c, err := f.backend.Open(ctx, cfg)
		if err != nil {
			return nil, err
		}
		f.clients = append(f.clients, c)
	}
	return f.clients[n], nil
}

// round makes clients run critical sections under one lock for the given length of time.
// Each section does work for the given duration.
func (f *fixture) round(ctx context.Context, clients int, length, work time.Duration, t *tally) error {
	f.keys++
	key := "bench-" + strconv.Itoa(f.keys)
	all := make([]*worker, clients)
	for i := range all {
		c, err := f.client(ctx, i)
		if err != nil {
			return err
		}
		all[i] = &worker{fixture: f, client: c, name: "c" + strconv.Itoa(i+1), key: key, work: work}
	}
	return runWorkers(ctx, all, length, t)
}

// runWorkers runs all workers at once for the given length of time, and adds the results to t.
func runWorkers(ctx context.Context, all []*worker, length time.Duration, t *tally) error {
	for _, w := range all {
		w.durations = newHistogram()
	}
	begin := time.Now()
	end := begin.Add(length)
	errs := make([]error, len(all))
	var busy sync.WaitGroup
	for i, w := range all {
		busy.Go(func() { errs[i] = w.loop(ctx, end) })
	}
	busy.Wait()
	elapsed := time.Since(begin)
	if err := errors.Join(errs...); err != nil {
		return err
	}
	for _, w := range all {
		t.durations.Merge(w.durations)
		t.sections += w.durations.TotalCount()
	}
	t.elapsed += elapsed
	return nil
}

// locker is the part of a client that workers use.
type locker interface {
	Acquire(ctx context.Context, key string, wait time.Duration) (backends.Grant, error)
	Release(ctx context.Context, key string) error
}

// worker is a client in a round.
type worker struct {
	*fixture
	client    locker
	name, key string
	work      time.Duration
	writes    int
	durations *hdrhistogram.Histogram // durations of sections, in tenths of a microsecond
}

func (w *worker) loop(ctx context.Context, end time.Time) error {
	for time.Now().Before(end) && ctx.Err() == nil {
		begin := time.Now()
		g, err := w.client.Acquire(ctx, w.key, time.Until(end))
		if errors.Is(err, backends.ErrBusy) {
			continue // the round is over
		}
		if err != nil {
			return fmt.Errorf("acquire: %w", err)
		}
		if w.resource != nil {
			if err := w.write(ctx, g.Token); err != nil {
				return fmt.Errorf("write: %w", err)
			}
		}
		if w.work > 0 {
			time.Sleep(w.work) // a sleep is as good as work, because only one client at a time gets here
		}
		if err := w.client.Release(ctx, w.key); err != nil {
			return fmt.Errorf("release: %w", err)
		}
		recordDuration(w.durations, time.Since(begin))
	}
	return nil
}
