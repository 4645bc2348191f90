package run

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/internal/servers"
	"github.com/lockcheck/lockcheck/internal/stage"
	"github.com/lockcheck/lockcheck/nemesis"
	"github.com/lockcheck/lockcheck/scenarios"
)

// FaultCheck is the result of a test injection of one fault.
type FaultCheck struct {
	Fault       string            `json:"fault" jsonschema:"kind of the fault"`
	With        map[string]string `json:"with,omitempty" jsonschema:"its parameters"`
	Backend     string            `json:"backend" jsonschema:"name of the backend"`
	Targets     []string          `json:"targets" jsonschema:"names of clients and servers"`
	Effective   bool              `json:"effective" jsonschema:"whether the fault took effect and healed, both with proof, and a lock was granted again"`
	Unavailable string            `json:"unavailable,omitempty" jsonschema:"why the fault cannot be injected on these targets"`
	Error       string            `json:"error,omitempty" jsonschema:"why the fault is not effective"`
	Inject      time.Duration     `json:"inject_ns" jsonschema:"time to inject the fault and to prove it"`
	Heal        time.Duration     `json:"heal_ns" jsonschema:"time to heal the fault and to prove it"`
	Granted     time.Duration     `json:"granted_ns" jsonschema:"time from healing until a lock was granted again"`
	Proof       string            `json:"proof,omitempty" jsonschema:"proof that the fault took effect"`
	Healed      string            `json:"healed,omitempty" jsonschema:"proof that the fault healed"`
}

// VerifyFaults injects every registered fault on the targets that a backend offers: a
// client, a server of each software, or all servers. It heals each fault and checks that a
// lock is granted again. If the run fails, VerifyFaults may return both checks and an
// error. If ctx ends, it returns the checks so far without an error.
func VerifyFaults(ctx context.Context, o Options) ([]FaultCheck, error) {
	sc := &scenarios.Scenario{
		Name: "faults", Clients: []string{"A", "B"}, Key: scenarios.DefaultKey,
		TTL: scenarios.Duration{Time: scenarios.DefaultTTL}, Source: []byte("# every fault, to see whether it works here\n"),
	}
	o.Network = cmp.Or(o.Network, stage.ProxyNetwork)
	o.Resource = "unfenced" // this resource needs no server that a fault might hit
	afar, err := farEngine(ctx, o.Runtime)
	if err != nil {
		return nil, err
	}
	for _, k := range kindsInOrder() {
		// This nemesis never runs, but makes the run set up what every fault needs.
		if worksIn(o.Network, k) && !(afar && len(k.Needs) > 0) {
			sc.Nemesis = append(sc.Nemesis, scenarios.Injection{Fault: k.Name})
		}
		if k.EndsClients || k.MayEndClients {
			sc.Clients = append(sc.Clients, string(rune('A'+len(sc.Clients)))) // a client that this fault may end
		}
	}
	journal, err := newJournal(sc, o)
	if err != nil {
		return nil, err
	}
	platform, played := journal.realPlatform(), false
	var checks []FaultCheck
	_, err = stage.Run(ctx, platform, journal.config(), func(_ context.Context, s *stage.Stage) error {
		v := &verification{Stage: s, platform: platform, afar: afar}
		checks, played = v.tryAll(ctx), true
		return nil
	})
	if ctx.Err() != nil && !played {
		err = nil // the user interrupted the start
	}
	if err := errors.Join(err, journal.close()); err != nil {
		return checks, err
	}
	return checks, writeJSON(filepath.Join(journal.summary.Dir, "faults.json"), checks)
}

// tryAll tries every fault, until ctx ends.
func (v *verification) tryAll(ctx context.Context) (checks []FaultCheck) {
	victims := v.Scenario.Clients[2:]
	for _, kind := range kindsInOrder() {
		site := v.platform.Site(ctx)
		if kind.EndsClients || kind.MayEndClients {
			site.Victim, victims = victims[0], victims[1:]
		}
		trials := site.TryClientAndServers(nil)
		if kind.Trials != nil {
			trials = kind.Trials(site)
		}
		for _, t := range trials {
			check := v.verifyFault(ctx, kind, t)
			if ctx.Err() != nil {
				return checks // the check may have failed only because ctx ended
			}
			checks = append(checks, check)
		}
	}
	return checks
}

// farEngine reports whether servers run in containers on another machine.
func farEngine(ctx context.Context, runtime string) (bool, error) {
	if runtime != DockerRuntime {
		return false, nil
	}
	here, err := servers.ContainersHere(ctx)
	return !here, err
}

// kindsInOrder returns all kinds of faults in the order in which to try them. Those
// that leave another server as the primary come last.
func kindsInOrder() []nemesis.Kind {
	var first, last []nemesis.Kind
	for _, name := range nemesis.Names() {
		k, _ := nemesis.Find(name) // Names returns only registered kinds
		if k.MovesPrimary {
			last = append(last, k)
		} else {
			first = append(first, k)
		}
	}
	return append(first, last...)
}

// worksIn reports whether a kind of fault works in a network, which is a value of
// Options.Network.
func worksIn(network string, k nemesis.Kind) bool {
	if network == stage.NetnsNetwork {
		return len(k.Needs) == 0 || slices.Equal(k.Needs, []string{nemesis.Namespaces})
	}
	return !slices.Contains(k.Needs, nemesis.Namespaces)
}

// verification is a run that tries faults.
type verification struct {
	*stage.Stage
	platform *stage.Real
	keys     int  // number of lock names used so far
	afar     bool // servers are containers on another machine
}

// verifyFault injects a fault while a client holds a lock, heals it, and checks that
// a lock is granted again.
func (v *verification) verifyFault(ctx context.Context, kind nemesis.Kind, t nemesis.Trial) FaultCheck {
	c := FaultCheck{Fault: kind.Name, With: t.Params, Backend: v.Backend.Name, Targets: t.On}
	if err := v.reachable(kind, t.On[0]); err != nil {
		c.Unavailable = err.Error()
		return c
	}
	ctx, cancel := context.WithTimeout(ctx, trialTimeout)
	defer cancel()
	fail := func(err error) {
		if err != nil && c.Error == "" {
			c.Error = err.Error()
		}
	}
	// Hold a lock first: a fault may need an open connection, a session to end, or a key to
	// evict.
	holder := v.Clients()[0]
	key, err := v.granted(ctx, holder)
	if err != nil {
		fail(fmt.Errorf("before the fault: %w", err))
		return c
	}
	begin := time.Now()
	f, err := v.Inject(ctx, kind.Name, t.Params, t.On)
	var unsuitable nemesis.Unsuitable
	if errors.As(err, &unsuitable) {
		c.Unavailable = string(unsuitable)
		fail(v.Heal(ctx, f))
		_, err = holder.Do(ctx, client.Request{F: history.Release, Key: key})
		fail(err)
		return c
	}
	c.Inject = time.Since(begin)
	fail(err)
	if f == nil {
		return c
	}
	begin = time.Now()
	fail(v.Heal(ctx, f))
	c.Heal, c.Proof, c.Healed = time.Since(begin), string(f.Proof), string(f.Healed)
	begin = time.Now()
	// The fault may have freed the lock, so any answer to the release will do.
	_, err = holder.Do(ctx, client.Request{F: history.Release, Key: key})
	if err == nil {
		key, err = v.granted(ctx, holder)
	}
	c.Granted = time.Since(begin)
	if err != nil {
		fail(fmt.Errorf("after it healed: %w", err))
	} else if _, err := holder.Do(ctx, client.Request{F: history.Release, Key: key}); err != nil {
		fail(err)
	}
	c.Effective = c.Error == ""
	return c
}

const (
	trialTimeout = time.Minute      // for a fault and the grants before and after it
	grantTimeout = 15 * time.Second // for a free lock
	tryInterval  = 5 * time.Millisecond
)

// granted lets a client try free locks until it is granted one, and returns the name of
// that lock. Each try uses a new name, because an earlier try with an unknown outcome may
// have taken its lock.
func (v *verification) granted(ctx context.Context, holder *stage.Client) (key string, err error) {
	ctx, cancel := context.WithTimeout(ctx, grantTimeout)
	defer cancel()
	last := ""
	for {
		v.keys++
		key = fmt.Sprintf("%s-%d", v.Scenario.Key, v.keys)
		answer, err := holder.Do(ctx, client.Request{F: history.Acquire, Key: key})
		switch {
		case err != nil:
			return "", fmt.Errorf("no lock was granted (the last response: %s): %w", cmp.Or(last, "none"), err)
		case answer.Type == history.OK:
			return key, nil
		}
		last = answer.Error
		if time.Sleep(tryInterval); ctx.Err() != nil {
			return "", fmt.Errorf("no lock was granted in %v: %s", grantTimeout, last)
		}
	}
}

// reachable returns an error if this run has no means to inject this kind of fault on the
// target.
func (v *verification) reachable(kind nemesis.Kind, target string) error {
	if kind.Available != nil {
		if err := kind.Available(); err != nil {
			return err
		}
	}
	t, err := v.Target(kind, target)
	if err != nil {
		return err
	}
	if v.afar && len(kind.Needs) > 0 {
		return errors.New("the container engine runs on another machine")
	}
	if p, ok := t.(nemesis.Processes); ok && !slices.Contains(kind.Needs, nemesis.Links) && !(v.afar && isContained(t)) {
		if _, err := p.PIDs(); err != nil {
			return err // the server runs inside the harness
		}
	}
	if !worksIn(v.platform.Network, kind) {
		return fmt.Errorf("it does not work with --network %s: try another network", v.platform.Network)
	}
	return nil
}

// isContained reports whether a target runs in a container.
func isContained(t nemesis.Target) bool {
	c, ok := t.(nemesis.Contained)
	return ok && c.Container() != nil
}
