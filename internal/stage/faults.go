package stage

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/nemesis"
)

// Fault is a fault that a stage has injected.
type Fault struct {
	nemesis.Fault
	Kind    nemesis.Kind
	Targets []string      // the servers that it hit, and all clients of the nodes that it hit
	Proof   nemesis.Proof // proof that the fault took effect
	Healed  nemesis.Proof // proof that the fault is over

	marks []Mark
}

// Mark tells the checker something about a fault that its kind and its targets do not show.
type Mark string

// Marks, which are fields in the events of a fault.
const (
	Minority Mark = "minority" // it takes away only a minority of the servers, so the lock must go on working
	Divides  Mark = "divides"  // it also cuts links between servers, so they may elect a leader
	Lags     Mark = "lags"     // it keeps the primary's writes from the replica
	Forgets  Mark = "forgets"  // the new primary may lack the writes since this fault began, or since a lag that still lasts
)

// faults knows which faults are in effect, and whom faults have hit.
type faults struct {
	outsiders bool // see Config
	// probing lets one fault on links begin or end at a time; nil means any number. A step and a
	// message often start their faults at the same moment, and would mislead each other's probes.
	// It is a channel, because virtual time stands still while a goroutine waits for a mutex.
	probing chan struct{}

	mu       sync.Mutex
	inEffect []*Fault        // in the order of injection
	hit      map[string]bool // names of all targets so far
	fatal    map[string]bool // those that a fault may have killed
}

func (fs *faults) add(f *Fault) {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	fs.inEffect = append(fs.inEffect, f)
	if fs.hit == nil {
		fs.hit, fs.fatal = map[string]bool{}, map[string]bool{}
	}
	for _, name := range f.Targets {
		fs.hit[name] = true
		fs.fatal[name] = fs.fatal[name] || f.Kind.EndsClients || f.Kind.MayEndClients
	}
}

// remove removes a fault from those in effect. It reports whether the fault was one of
// them.
func (fs *faults) remove(f *Fault) bool {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	i := slices.Index(fs.inEffect, f)
	if i >= 0 {
		fs.inEffect = slices.Delete(fs.inEffect, i, i+1)
	}
	return i >= 0
}

// forget forgets the faults that have hit clients which are now new ones.
func (fs *faults) forget(clients []string) {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	for _, name := range clients {
		delete(fs.hit, name)
		delete(fs.fatal, name)
	}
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

// awaitTurn waits until a kind of fault may begin or end.
func (fs *faults) awaitTurn(kind nemesis.Kind) (done func()) {
	if fs.probing == nil || !slices.Contains(kind.Needs, nemesis.Links) {
		return func() {}
	}
	fs.probing <- struct{}{}
	return func() { <-fs.probing }
}

// Target returns the node of a client, a server or the resource, as a target for a kind of fault.
func (s *Stage) Target(kind nemesis.Kind, name string) (nemesis.Target, error) {
	n, ok := s.nodes[s.NodeOf(name)]
	if !ok {
		return nil, fmt.Errorf("no client and no server is named %q here", name)
	}
	err := n.admits(kind)
	if err == nil && kind.Available != nil && s.platform.realTime() {
		err = kind.Available()
	}
	if err != nil {
		return nil, record.Inconclusive(fmt.Errorf("fault %s is unavailable: %w", kind.Name, err))
	}
	return n, nil
}

// Inject injects a fault on the nodes of clients and servers. If the fault cannot prove that it took
// effect, the error is inconclusive. Inject may return both a fault and an error. The stage heals
// the fault when it ends, unless the caller has done so.
func (s *Stage) Inject(ctx context.Context, name string, params map[string]string, on []string, marks ...Mark) (*Fault, error) {
	f, targets, err := s.newFault(name, params, on, marks...)
	if err != nil {
		return nil, err
	}
	return s.inject(ctx, f, targets...)
}

// newFault returns a fault that is not in effect yet, and its targets.
func (s *Stage) newFault(name string, params map[string]string, on []string, marks ...Mark) (f *Fault, targets []nemesis.Target, err error) {
	f = &Fault{marks: marks}
	if f.Kind, err = nemesis.Find(name); err != nil {
		return nil, nil, err
	}
	if f.Fault, err = f.Kind.Make(params); err != nil {
		return nil, nil, err
	}
	for _, name := range on {
		t, err := s.Target(f.Kind, name)
		if err != nil {
			return nil, nil, err
		}
		if !slices.Contains(targets, t) {
			targets = append(targets, t)
		}
	}
	return f, targets, nil
}

// inject injects a fault, at a step or at a message, and records its proof.
func (s *Stage) inject(ctx context.Context, f *Fault, targets ...nemesis.Target) (_ *Fault, err error) {
	for _, t := range targets {
		names := s.clientsOf(t.Name())
		if len(names) == 0 {
			names = []string{t.Name()}
		}
		f.Targets = append(f.Targets, names...)
	}
	defer s.faults.awaitTurn(f.Kind)()
	s.faults.add(f)
	s.noteFault(f, history.Invoke, "", nil)
	err = s.alertMonitors(ctx, f)
	if err == nil {
		f.Proof, err = f.Inject(ctx, targets)
	}
	if err != nil {
		s.noteFault(f, history.Fail, f.Proof, err)
		return f, record.Inconclusive(fmt.Errorf("fault %s did not take effect: %w", f.Kind.Name, err))
	}
	s.noteFault(f, history.OK, f.Proof, nil)
	return f, nil
}

// Heal ends a fault, or does nothing if the fault is not in effect.
func (s *Stage) Heal(ctx context.Context, f *Fault) (err error) {
	if !s.faults.remove(f) {
		return nil
	}
	defer s.faults.awaitTurn(f.Kind)()
	// Record this first: the targets may work normally as soon as healing begins.
	s.Events.Record(history.Event{
		Process: history.Nemesis, Type: history.Info, F: history.Heal,
		Value: record.Encode(map[string]any{"fault": f.Kind.Name, "on": f.Targets}),
	})
	f.Healed, err = f.Heal(ctx)
	s.noteFault(f, history.Info, f.Healed, err)
	if err != nil {
		return fmt.Errorf("heal %s: %w", f.Kind.Name, err)
	}
	return nil
}

// healAll ends all faults, the latest first.
func (s *Stage) healAll(ctx context.Context) error {
	s.faults.mu.Lock()
	remaining := slices.Clone(s.faults.inEffect)
	s.faults.mu.Unlock()
	var errs []error
	for _, f := range slices.Backward(remaining) {
		errs = append(errs, s.Heal(ctx, f))
	}
	return errors.Join(errs...)
}

// noteFault records what happened to a fault.
func (s *Stage) noteFault(f *Fault, t history.Type, proof nemesis.Proof, failure error) {
	value := map[string]any{"on": f.Targets}
	if f.Kind.FreezesClients {
		value["freezes"] = "clients"
	}
	if f.Kind.EndsClients {
		value["ends"] = "clients"
	}
	if f.Kind.MayEndClients {
		value["may_end"] = true
	}
	for _, mark := range f.marks {
		value[string(mark)] = true
	}
	if proof != "" {
		value["proof"] = proof
	}
	event := history.Event{Process: history.Nemesis, Type: t, F: f.Kind.Name, Value: record.Encode(value)}
	if failure != nil {
		event.Error = failure.Error()
	}
	s.Events.Record(event)
}
