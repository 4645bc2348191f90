package bench

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"time"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/client"
)

// Overhead is what the harness adds to a lock. Each client has a lock of its own.
type Overhead struct {
	Backend string  `json:"backend"`
	Clients int     `json:"clients"`
	Bare    Measure `json:"bare"`    // clients within this process, without a history
	Through Measure `json:"through"` // clients as in a run: each is a process, and all operations are recorded
	Ratio   float64 `json:"ratio"`   // throughput of Through, divided by that of Bare
}

// RunHarness measures the overhead for each subject, with one client and with o.Clients.
func RunHarness(ctx context.Context, o Options) (*Report, error) {
	return withFixtures(ctx, o, func(locks []*fixture, r *Report) error {
		for _, f := range locks {
			for _, clients := range []int{1, o.Clients} {
				overhead, err := f.overhead(ctx, clients, o)
				if err != nil {
					return fmt.Errorf("%s: %w", f.subject, err)
				}
				r.Harness = append(r.Harness, overhead)
			}
		}
		return ctx.Err()
	})
}

func (f *fixture) overhead(ctx context.Context, clients int, o Options) (_ Overhead, err error) {
	command, err := client.Command(f.backend)
	if err != nil {
		return Overhead{}, err
	}
	file, err := os.CreateTemp(f.dir, "*.jsonl")
	if err != nil {
		return Overhead{}, err
	}
	recorder := history.NewRecorder(file)
	defer func() { err = errors.Join(err, recorder.Close()) }()
	var bare, through []*worker
	for i := range clients {
		name := "c" + strconv.Itoa(i+1)
		c, err := f.client(ctx, i)
		if err != nil {
			return Overhead{}, err
		}
		p, err := client.Start(client.Options{Name: name, Command: command, Recorder: recorder})
		if err != nil {
			return Overhead{}, err
		}
		defer p.Close(ctx)
		if _, err := p.Open(ctx, client.OpenOptions{Servers: f.endpoints, TTL: ttl}); err != nil {
			return Overhead{}, err
		}
		bare = append(bare, &worker{fixture: f, client: c, name: name, key: "bare-" + name})
		through = append(through, &worker{fixture: f, client: clientProcess{p}, name: name, key: "through-" + name})
	}
	without, with := newTally(), newTally()
	for n := range o.Rounds {
		o.Progress(fmt.Sprintf("%s, clients: %d, round %d of %d", f.subject, clients, n+1, o.Rounds))
		if err := errors.Join(runWorkers(ctx, bare, o.For, without), runWorkers(ctx, through, o.For, with)); err != nil {
			return Overhead{}, err
		}
	}
	if without.sections == 0 || with.sections == 0 {
		return Overhead{}, fmt.Errorf("no section was completed in rounds of %v: make them longer", o.For)
	}
	name := f.backend.Name
	return Overhead{name, clients, without.measure(name, clients), with.measure(name, clients), with.rate() / without.rate()}, nil
}

// clientProcess is a locker that the harness drives through the client protocol.
type clientProcess struct{ *client.Proc }

func (p clientProcess) Acquire(ctx context.Context, key string, _ time.Duration) (backends.Grant, error) {
	return backends.Grant{}, p.do(ctx, client.Request{F: history.Acquire, Key: key, Wait: ttl.Milliseconds()})
}

func (p clientProcess) Release(ctx context.Context, key string) error {
	return p.do(ctx, client.Request{F: history.Release, Key: key})
}

func (p clientProcess) do(ctx context.Context, r client.Request) error {
	answer, err := p.Do(ctx, r)
	if err == nil && answer.Type != history.OK {
		err = errors.New(answer.Error)
	}
	return err
}
