package run

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/nemesis"
)

// fault is a fault that the run injected.
type fault struct {
	nemesis.Fault
	kind    nemesis.Kind
	targets []string
	proof   nemesis.Proof // proof that the fault took effect
	healed  nemesis.Proof // proof that the fault is over
}

// faults injects and heals the faults of a run, and records them.
type faults struct {
	recorder *history.Recorder
	virtual  bool // the run is in virtual time, where faults do not depend on this machine
	// outsiders is true if others may disturb clients and servers at any time.
	outsiders bool
	// target returns the client or server with a name, as a target for a kind of fault.
	target func(nemesis.Kind, string) (nemesis.Target, error)

	mu       sync.Mutex
	inEffect []*fault        // in the order of injection
	hit      map[string]bool // names of all targets so far
	fatal    map[string]bool // those that a fault may have killed
}

func (fs *faults) add(f *fault) {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	fs.inEffect = append(fs.inEffect, f)
	if fs.hit == nil {
		fs.hit, fs.fatal = map[string]bool{}, map[string]bool{}
	}
	for _, name := range f.targets {
		fs.hit[name] = true
		fs.fatal[name] = fs.fatal[name] || f.kind.EndsClients || f.kind.MayEndClients
	}
}

// remove removes a fault from those in effect. It reports whether the fault was one of
// them.
func (fs *faults) remove(f *fault) bool {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	i := slices.Index(fs.inEffect, f)
	if i >= 0 {
		fs.inEffect = slices.Delete(fs.inEffect, i, i+1)
	}
	return i >= 0
}

// mayBeHit reports whether a fault may be why the target fails.
func (fs *faults) mayBeHit(target string) bool {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	return fs.outsiders || fs.hit[target]
}

// mayBeKilled reports whether a fault may have killed a client.
func (fs *faults) mayBeKilled(client string) bool {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	return fs.outsiders || fs.fatal[client]
}

// inject injects a fault. If the fault cannot prove that it took effect, the run is
// inconclusive. inject may return both a fault and an error. The caller must then heal the
// fault.
func (fs *faults) inject(ctx context.Context, name string, params map[string]string, on []string) (*fault, error) {
	kind, err := nemesis.Find(name)
	if err != nil {
		return nil, err
	}
	if kind.Available != nil && !fs.virtual {
		if err := kind.Available(); err != nil {
			return nil, inconclusive{fmt.Errorf("fault %s is unavailable: %w", name, err)}
		}
	}
	f := &fault{kind: kind, targets: on}
	if f.Fault, err = kind.Make(params); err != nil {
		return nil, err
	}
	var targets []nemesis.Target
	for _, name := range on {
		t, err := fs.target(kind, name)
		if err != nil {
			return nil, err
		}
		targets = append(targets, t)
	}
	fs.add(f)
	fs.note(f, history.Invoke, "", nil)
	if f.proof, err = f.Inject(ctx, targets); err != nil {
		fs.note(f, history.Fail, f.proof, err)
		return f, inconclusive{fmt.Errorf("fault %s did not take effect: %w", name, err)}
	}
	fs.note(f, history.OK, f.proof, nil)
	return f, nil
}

// heal ends a fault, or does nothing if the fault is not in effect.
func (fs *faults) heal(ctx context.Context, f *fault) (err error) {
	if !fs.remove(f) {
		return nil
	}
	// Record this first: the targets may work normally as soon as healing begins.
	fs.recorder.Record(history.Event{
		Process: history.Nemesis, Type: history.Info, F: history.Heal,
		Value: encode(map[string]any{"fault": f.kind.Name, "on": f.targets}),
	})
	f.healed, err = f.Heal(ctx)
	fs.note(f, history.Info, f.healed, err)
	if err != nil {
		return fmt.Errorf("heal %s: %w", f.kind.Name, err)
	}
	return nil
}

// healAll ends all faults, the latest first.
func (fs *faults) healAll(ctx context.Context) error {
	fs.mu.Lock()
	remaining := slices.Clone(fs.inEffect)
	fs.mu.Unlock()
	var errs []error
	for _, f := range slices.Backward(remaining) {
		errs = append(errs, fs.heal(ctx, f))
	}
	return errors.Join(errs...)
}

// note records what happened to a fault.
func (fs *faults) note(f *fault, t history.Type, proof nemesis.Proof, failure error) {
	value := map[string]any{"on": f.targets}
	if f.kind.FreezesClients {
		value["freezes"] = "clients"
	}
	if f.kind.EndsClients {
		value["ends"] = "clients"
	}
	if f.kind.MayEndClients {
		value["may_end"] = true
	}
	if proof != "" {
		value["proof"] = proof
	}
	event := history.Event{Process: history.Nemesis, Type: t, F: f.kind.Name, Value: encode(value)}
	if failure != nil {
		event.Error = failure.Error()
	}
	fs.recorder.Record(event)
}
