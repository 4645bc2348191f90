// Package conformance tests what every lock must do as long as only clients fail.
// It is one suite for all backends, with real client processes and real servers.
package conformance

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/backends/resource"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/client"
)

// Subject is a lock with the running servers that it needs.
type Subject struct {
	Backend backends.Backend
	Servers []backends.Endpoint
	Command []string // runs one client that speaks the client protocol
	// TTL is the lease in tests that wait for its end; 0 means a short one. Clients
	// must be able to do a few operations in half of it, so slow clients need a longer
	// lease.
	TTL time.Duration
	// Brief skips the tests that do not depend on the servers. It is for a lock that is
	// also tested on other servers.
	Brief bool
	// Fails names a test that the lock fails because of a known defect. It is skipped.
	Fails string
}

// Time limits of the suite. They are generous where a late answer would not be the lock's
// fault, and exact where an early answer would be.
const (
	patience = 30 * time.Second // for anything that must happen eventually
	slack    = 5 * time.Second  // for servers that check for expired leases only now and then, and for a busy machine
	work     = time.Minute      // for the whole contention test
)

// shortTTL keeps the suite quick, but lets a busy machine do a few operations in
// half of it.
const shortTTL = 1500 * time.Millisecond

// Run runs the suite. If s.Command is a role of the test binary, the TestMain of the
// calling package must call selfexec.Main.
func Run(t *testing.T, s Subject) {
	ttl := cmp.Or(s.TTL, shortTTL)
	if s.Backend.MinTTL != nil {
		ttl = max(ttl, s.Backend.MinTTL(backends.Options{TTL: ttl}))
	}
	healthy := newRun(t, s, patience) // no test harms its clients, so several tests can share them
	for _, c := range []struct {
		name  string
		test  func(*run)
		ttl   time.Duration // lease of separate clients; 0 means to share the healthy ones
		brief bool
	}{
		{"ExclusiveWhenHealthy", exclusive, 0, true},
		{"TokensRise", tokensRise, 0, false},
		{"CheckSaysWhetherItHolds", check, 0, false},
		{"ReleaseByOwnerOnly", ownerOnly, 0, true},
		{"WaitingAcquireObeysItsDeadline", deadline, 0, false},
		{"WaitingAcquireIsGrantedOnRelease", handOver, 0, true},
		{"FreedWhenTheHolderIsKilled", killed, ttl, false},
		{"RenewalExtends", renewal, ttl, false},
		{"ReleaseAfterLossFreesNothing", releaseAfterLoss, ttl, true},
		{"RenewalAfterLossFails", renewAfterLoss, ttl, false},
		{"ContentionLosesNothing", contention, patience, false},
	} {
		if s.Brief && !c.brief {
			continue
		}
		t.Run(c.name, func(t *testing.T) {
			if c.name == s.Fails {
				t.Skip("a known defect")
			}
			if c.ttl > 0 {
				c.test(newRun(t, s, c.ttl))
				return
			}
			c.test(&run{T: t, key: "conformance/" + t.Name(), record: healthy.record})
		})
	}
}

// run is one test.
type run struct {
	*testing.T
	key string
	*record
}

// record is a history with the clients that made it. Several tests may share it.
type record struct {
	owner    *testing.T // the clients are closed when this test ends
	subject  Subject
	ttl      time.Duration
	rec      *history.Recorder
	resource *resource.Resource
	dir      string
	started  map[string]*testClient

	mu     sync.Mutex
	events []history.Event
}

func newRun(t *testing.T, s Subject, ttl time.Duration) *run {
	r := &run{T: t, key: "conformance/" + t.Name(), record: &record{owner: t, subject: s, ttl: ttl, dir: t.TempDir(), started: map[string]*testClient{}}}
	var err error
	if r.rec, err = history.Create(filepath.Join(r.dir, "history.jsonl")); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := r.rec.Close(); err != nil {
			t.Error(err)
		}
		if t.Failed() {
			b, _ := os.ReadFile(filepath.Join(r.dir, "history.jsonl")) // the test has already failed
			const most = 8 << 10
			t.Logf("history:\n%s", b[max(0, len(b)-most):])
		}
	})
	r.rec.Watch(func(e history.Event) {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.events = append(r.events, e)
	})
	kind := s.Backend.Resource
	if kind == "" {
		kind = "unfenced"
	}
	o := resource.Options{Recorder: r.rec}
	if k, err := resource.Find(kind); err == nil && k.Software != "" {
		for _, e := range s.Servers {
			if e.Software == k.Software {
				o.DSN = e.URL
			}
		}
	}
	if r.resource, err = resource.Open(t.Context(), kind, o); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := r.resource.Close(); err != nil {
			t.Error(err)
		}
	})
	return r
}

// testClient is a client in a test.
type testClient struct {
	*client.Proc
	run *run
	can client.Hello
}

// clients returns clients with the given names. It starts and opens new ones in
// parallel.
func (r *run) clients(names ...string) []*testClient {
	r.Helper()
	all := make([]*testClient, len(names))
	errs := make([]error, len(names))
	var wg sync.WaitGroup
	for i, name := range names {
		if p := r.started[name]; p != nil {
			all[i] = &testClient{Proc: p.Proc, run: r, can: p.can}
			continue
		}
		wg.Go(func() {
			p, err := client.Start(client.Options{
				Name:     name,
				Command:  r.subject.Command,
				Stderr:   filepath.Join(r.dir, name+".log"),
				Recorder: r.rec,
			})
			if err != nil {
				errs[i] = err
				return
			}
			all[i] = &testClient{Proc: p, run: r}
			ctx, cancel := context.WithTimeout(r.Context(), patience)
			defer cancel()
			all[i].can, errs[i] = p.Open(ctx, client.OpenOptions{Servers: r.subject.Servers, TTL: r.ttl, ResourceDSN: r.resource.DSN()})
		})
	}
	wg.Wait()
	for i, p := range all {
		if p == nil || r.started[names[i]] != nil {
			continue
		}
		r.started[names[i]] = p
		r.owner.Cleanup(func() {
			ctx, cancel := context.WithTimeout(context.Background(), patience)
			defer cancel()
			p.Close(ctx) // a failure of the client has already failed the test
		})
	}
	for i, err := range errs {
		if err != nil {
			log, _ := os.ReadFile(filepath.Join(r.dir, names[i]+".log")) // the log may not exist
			r.Fatalf("%v\n%s", err, log)
		}
	}
	return all
}

// do makes the client run an operation, and returns its completion.
func (p *testClient) do(request client.Request) history.Event {
	p.run.Helper()
	request.Key = p.run.key
	ctx, cancel := context.WithTimeout(p.run.Context(), patience+time.Duration(request.Wait)*time.Millisecond)
	defer cancel()
	e, err := p.Do(ctx, request)
	if err != nil {
		p.run.Fatal(err)
	}
	return e
}

func (p *testClient) acquire(wait time.Duration) history.Event {
	p.run.Helper()
	return p.do(client.Request{F: history.Acquire, Wait: wait.Milliseconds()})
}

// renew extends the lease. On a busy machine, too few servers may answer in time, and then
// nobody knows the outcome. So renew tries up to three times.
func (p *testClient) renew() history.Event {
	p.run.Helper()
	e := p.ask(history.Renew)
	for tries := 1; e.Type == history.Info && tries < 3; tries++ {
		e = p.ask(history.Renew)
	}
	return e
}

func (p *testClient) ask(f string) history.Event {
	p.run.Helper()
	return p.do(client.Request{F: f})
}

func (r *run) want(e history.Event, t history.Type, why string) history.Event {
	r.Helper()
	if e.Type != t {
		r.Fatalf("%s %s: %s %q, want %s: %s", e.Process, e.F, e.Type, e.Error, t, why)
	}
	return e
}

// await waits until an event of the history satisfies f.
func (r *run) await(what string, f func(history.Event) bool) history.Event {
	r.Helper()
	for end := time.Now().Add(patience); time.Now().Before(end); time.Sleep(time.Millisecond) {
		r.mu.Lock()
		i := slices.IndexFunc(r.events, f)
		var e history.Event
		if i >= 0 {
			e = r.events[i]
		}
		r.mu.Unlock()
		if i >= 0 {
			return e
		}
	}
	r.Fatalf("no %s within %v", what, patience)
	panic("unreachable")
}

func (p *testClient) signal(s syscall.Signal) {
	p.run.Helper()
	pids, err := p.PIDs()
	if err != nil || len(pids) == 0 {
		p.run.Fatalf("processes of %s: %v, %v", p.Name(), pids, err)
	}
	for _, pid := range pids {
		if err := syscall.Kill(pid, s); err != nil {
			p.run.Fatal(err)
		}
	}
}

func exclusive(r *run) {
	c := r.clients("A", "B")
	a, b := c[0], c[1]
	for range 5 {
		r.want(a.acquire(0), history.OK, "the lock is free")
		r.want(b.acquire(0), history.Fail, "A holds it")
		r.want(a.ask(history.Release), history.OK, "A holds it")
		r.want(b.acquire(0), history.OK, "A released it")
		r.want(a.acquire(0), history.Fail, "B holds it")
		r.want(b.ask(history.Release), history.OK, "B holds it")
	}
}

func tokensRise(r *run) {
	c := r.clients("A", "B")
	if !c[0].can.Can(client.CanToken) {
		r.Skip("its grants carry no token")
	}
	var last int64
	for i := range 6 {
		p := c[i%2]
		e := r.want(p.acquire(0), history.OK, "the lock is free")
		if e.Token == nil || *e.Token <= last {
			r.Fatalf("token of grant %d is %v, want more than %d", i, e.Token, last)
		}
		last = *e.Token
		w := p.do(client.Request{F: history.Write, Value: fmt.Sprint(i), URL: r.resource.WriteURL(p.Name(), r.key, fmt.Sprint(i))})
		if w.Token == nil || *w.Token != last {
			r.Fatalf("the write carried token %v, want %d", w.Token, last)
		}
		r.want(p.ask(history.Release), history.OK, "it holds it")
	}
}

func check(r *run) {
	a := r.clients("A")[0]
	if !a.can.Can(client.CanCheck) {
		r.Skip("its clients cannot check")
	}
	holds := func(want string, why string) {
		r.Helper()
		if e := r.want(a.ask(history.Check), history.OK, "a check is answered"); string(e.Value) != want {
			r.Fatalf("check says %s, want %s: %s", e.Value, want, why)
		}
	}
	holds("false", "it was not acquired")
	r.want(a.acquire(0), history.OK, "the lock is free")
	holds("true", "it was acquired")
	r.want(a.ask(history.Release), history.OK, "A holds it")
	holds("false", "it was released")
}

func ownerOnly(r *run) {
	c := r.clients("A", "B", "C")
	r.want(c[0].acquire(0), history.OK, "the lock is free")
	r.want(c[1].ask(history.Release), history.Fail, "B does not hold it")
	r.want(c[2].acquire(0), history.Fail, "A holds it")
	r.want(c[2].ask(history.Release), history.Fail, "a failed acquire gives C nothing to release")
	r.want(c[1].acquire(0), history.Fail, "A still holds it")
	r.want(c[0].ask(history.Release), history.OK, "A holds it")
	r.want(c[0].ask(history.Release), history.Fail, "A has already released it")
}

func deadline(r *run) {
	c := r.clients("A", "B")
	if !c[1].can.Can(client.CanWait) {
		r.Skip("its clients cannot wait")
	}
	r.want(c[0].acquire(0), history.OK, "the lock is free")
	const wait = 300 * time.Millisecond
	begin := time.Now()
	r.want(c[1].acquire(wait), history.Fail, "A holds it the whole time")
	if took := time.Since(begin); took < wait-20*time.Millisecond || took > wait+slack {
		r.Errorf("gave up after %v, want %v", took, wait)
	}
	r.want(c[0].ask(history.Release), history.OK, "A holds it")
	r.want(c[0].acquire(0), history.OK, "a waiter that gave up is not in the way")
	r.want(c[0].ask(history.Release), history.OK, "A holds it")
}

func handOver(r *run) {
	c := r.clients("A", "B")
	a, b := c[0], c[1]
	if !b.can.Can(client.CanWait) {
		r.Skip("its clients cannot wait")
	}
	r.want(a.acquire(0), history.OK, "the lock is free")
	waiting, err := b.Invoke(r.Context(), client.Request{F: history.Acquire, Key: r.key, Wait: patience.Milliseconds()})
	if err != nil {
		r.Fatal(err)
	}
	released := r.want(a.ask(history.Release), history.OK, "A holds it")
	granted, err := waiting.Wait(r.Context())
	if err != nil {
		r.Fatal(err)
	}
	r.want(granted, history.OK, "A released it")
	// A client that asks again now and then may do that more rarely if the lease is longer.
	if late := time.Duration(granted.Time - released.Time); late > slack+r.ttl/3 {
		r.Errorf("B was granted the lock %v after A had released it", late)
	}
	r.want(b.ask(history.Release), history.OK, "B holds it")
}

func killed(r *run) {
	c := r.clients("A", "B")
	a, b := c[0], c[1]
	invoked := r.rec.Now()
	grant := r.want(a.acquire(0), history.OK, "the lock is free")
	a.signal(syscall.SIGKILL)
	<-a.Exited()
	e := r.want(b.acquire(patience), history.OK, "the holder is dead")
	if bound := r.ttl + slack; time.Duration(e.Time-grant.Time) > bound {
		r.Errorf("free %v after the grant, want at most %v", time.Duration(e.Time-grant.Time), bound)
	}
	if freed := e.Time - invoked; r.subject.Backend.Has(backends.Lease) && freed < grant.TTL {
		r.Errorf("granted again %v after the acquire, within the promised lease of %v", time.Duration(freed), time.Duration(grant.TTL))
	}
}

func renewal(r *run) {
	c := r.clients("A", "B")
	a, b := c[0], c[1]
	if !a.can.Can(client.CanRenew) {
		r.Skip("its clients cannot renew")
	}
	e := r.want(a.acquire(0), history.OK, "the lock is free")
	for begin := e.Time; r.rec.Now()-begin < 2*int64(r.ttl); {
		next := time.After(r.ttl / 8)
		r.want(a.renew(), history.OK, "A holds it")
		r.want(b.acquire(0), history.Fail, "A renewed its lease")
		<-next
	}
	r.want(a.ask(history.Release), history.OK, "A renewed its lease")
	r.want(a.ask(history.Renew), history.Fail, "A has released it")
}

// loseToAnother makes A lose the lock to B, which then holds it. A learns of the loss if
// its client can be notified.
func (r *run) loseToAnother() (a, b, c *testClient) {
	r.Helper()
	all := r.clients("A", "B", "C")
	a, b, c = all[0], all[1], all[2]
	r.want(a.acquire(0), history.OK, "the lock is free")
	a.signal(syscall.SIGSTOP)
	r.want(b.acquire(patience), history.OK, "A is paused, so its hold must end")
	a.signal(syscall.SIGCONT)
	if a.can.Can(client.CanNotify) {
		r.await("loss notice to A", func(e history.Event) bool { return e.Process == "A" && e.F == history.Lost })
	}
	return a, b, c
}

func releaseAfterLoss(r *run) {
	a, b, c := r.loseToAnother()
	r.want(a.ask(history.Release), history.Fail, "A has lost it")
	r.want(c.acquire(0), history.Fail, "B holds it, whatever A does")
	r.want(b.ask(history.Release), history.OK, "B holds it, whatever A does")
}

func renewAfterLoss(r *run) {
	a, b, c := r.loseToAnother()
	if !a.can.Can(client.CanRenew) {
		r.Skip("its clients cannot renew")
	}
	r.want(a.ask(history.Renew), history.Fail, "A has lost it")
	r.want(b.renew(), history.OK, "B holds it, whatever A does")
	r.want(c.acquire(0), history.Fail, "B holds it, whatever A does")
}

// contention makes many processes count to a number together. Each step is a read
// and a write under the lock.
func contention(r *run) {
	const processes, rounds = 10, 10
	names := make([]string, processes)
	for i := range names {
		names[i] = fmt.Sprint(i)
	}
	all := r.clients(names...)
	var wg sync.WaitGroup
	for _, p := range all {
		wg.Go(func() {
			for range rounds {
				if err := p.increment(); err != nil {
					r.Errorf("client %s: %v", p.Name(), err)
					return
				}
			}
		})
	}
	wg.Wait()
	if err := r.resource.Sync(r.Context()); err != nil {
		r.Fatal(err)
	}
	e := all[0].do(client.Request{F: history.Read, URL: r.resource.ReadURL("0", r.key)})
	if want := fmt.Sprintf("%q", fmt.Sprint(processes*rounds)); string(e.Value) != want {
		r.Errorf("the counter is at %s, want %s: updates were lost", e.Value, want)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	holder := ""
	writes := 0
	for _, e := range r.events {
		switch {
		case e.F == history.Acquire && e.Type == history.OK:
			if holder != "" {
				r.Fatalf("%s was granted the lock while %s held it: %v", e.Process, holder, e)
			}
			holder = e.Process
		case e.F == history.Release && e.Type == history.Invoke:
			holder = ""
		case e.Process == history.Resource && e.F == history.Write && e.Type == history.OK:
			writes++
		}
	}
	if writes != processes*rounds {
		r.Errorf("the resource recorded %d writes, want %d", writes, processes*rounds)
	}
}

// increment adds one to the counter under the lock.
func (p *testClient) increment() error {
	ctx, cancel := context.WithTimeout(p.run.Context(), work)
	defer cancel()
	r := p.run
	do := func(q client.Request, types ...history.Type) (history.Event, error) {
		q.Key = r.key
		e, err := p.Do(ctx, q)
		if err == nil && !slices.Contains(types, e.Type) {
			err = fmt.Errorf("%s: %s %s", q.F, e.Type, e.Error)
		}
		return e, err
	}
	if _, err := do(client.Request{F: history.Acquire, Wait: work.Milliseconds()}, history.OK); err != nil {
		return err
	}
	e, err := do(client.Request{F: history.Read, URL: r.resource.ReadURL(p.Name(), r.key)}, history.OK)
	if err != nil {
		return err
	}
	var text string
	if err := json.Unmarshal(e.Value, &text); err != nil {
		return err
	}
	n, err := strconv.Atoi("0" + text)
	if err != nil {
		return err
	}
	next := fmt.Sprint(n + 1)
	w, err := do(client.Request{F: history.Write, Value: next, URL: r.resource.WriteURL(p.Name(), r.key, next)}, history.OK, history.Info)
	if err != nil {
		return err
	}
	if w.Type == history.Info && !strings.Contains(w.Error, backends.ErrPending.Error()) {
		return fmt.Errorf("write: %s", w.Error)
	}
	_, err = do(client.Request{F: history.Release}, history.OK)
	return err
}
