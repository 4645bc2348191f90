package protocolcheck

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/client"
)

// maxPermits limits the processes that are started to take the permits of a semaphore.
const maxPermits = 16

// answers reports whether the answer to a request has the wanted type, as expect does.
func (c *check) answers(p *peer, r client.Request, want history.Type, because string) bool {
	return c.expect(p, c.request(p, r), want, because)
}

// checkPermits lets a crowd take all permits that A has left. For the later checks, the
// semaphore then behaves like a mutex.
func (c *check) checkPermits() {
	permits := c.a.hello.Permits
	switch {
	case permits == 0:
		c.reportSkipped(client.CanCount)
		return
	case permits > maxPermits:
		c.report(Note, fmt.Sprintf("it has %d permits, and each needs a client to take it: test the semaphore with 2", permits), nil)
		c.stopped = true
		return
	}
	c.crowd = c.connectCrowd(c.a)
	if c.stopped || !c.fill(c.crowd, c.key) {
		c.stopped = true
		return
	}
	c.reportRight()
}

// connectCrowd connects a client for each permit but one, with the holder's lease.
func (c *check) connectCrowd(holder *peer) []*peer {
	var crowd []*peer
	for permit := 2; permit <= holder.hello.Permits; permit++ {
		p := c.connect(fmt.Sprintf("%s-%d", holder.name, permit), holder.ttl)
		if p == nil {
			c.stopped = true
			break
		}
		crowd = append(crowd, p)
	}
	return crowd
}

// briefCrowd connects a crowd for a holder with a short lease. A semaphore gets a new key,
// because it may apply one client's lease to the permits of all.
func (c *check) briefCrowd(holder *peer) (crowd []*peer, dismiss func()) {
	crowd = c.connectCrowd(holder)
	if len(crowd) > 0 {
		c.key, c.token = c.key+"-"+holder.name, nil
	}
	return crowd, func() {
		for _, p := range crowd {
			p.kill()
		}
		c.peers = slices.DeleteFunc(c.peers, func(p *peer) bool { return slices.Contains(crowd, p) })
	}
}

// fill makes each client of a crowd take a permit, and reports whether all got one.
func (c *check) fill(crowd []*peer, key string) bool {
	for _, p := range crowd {
		if !c.answers(p, client.Request{F: history.Acquire, Key: key}, history.OK, fmt.Sprintf("not all of its %d permits are taken", p.hello.Permits)) {
			return false
		}
	}
	return true
}

func (c *check) checkReentrant() {
	if !c.a.hello.Can(client.CanReentrant) {
		c.reportSkipped(client.CanReentrant)
		return
	}
	nested := c.request(c.a, client.Request{F: history.Acquire})
	ok := c.expect(c.a, nested, history.OK, `A holds it, and declares "reentrant"`) &&
		c.answers(c.a, client.Request{F: history.Release}, history.OK, "it was acquired twice") &&
		c.answers(c.b, client.Request{F: history.Acquire}, history.Fail, "A acquired it twice and released it only once")
	if !ok {
		return
	}
	e := c.request(c.a, client.Request{F: history.Write, URL: c.web.setAnswer(200, ""), Value: "v", Op: 7})
	if !c.expect(c.a, e, history.OK, "the resource answered 200") {
		return
	}
	if got := c.web.requests(); c.a.hello.Can(client.CanToken) && len(got) > 0 && !got[0].query.Has("token") {
		c.reportWrong("A's write after the inner release carried no token: keep it until the last release", e.messages())
	}
	c.reportRight()
}

// checkActors lets a second actor of A work while the resource holds up a read of the first.
func (c *check) checkActors() {
	if !c.a.hello.Can(client.CanActors) {
		c.reportSkipped(client.CanActors)
		return
	}
	key := c.key + "-actors"
	by := func(actor, f string) client.Request { return client.Request{F: f, Key: key, Actor: actor} }
	if c.expect(c.a, c.overtake(by("A2", history.Acquire)), history.OK, "the lock is free") &&
		c.fill(c.crowd, key) &&
		c.answers(c.a, by("A", history.Acquire), history.Fail, "its other actor A2 holds it") &&
		c.answers(c.a, by("A2", history.Release), history.OK, "its actor A2 holds it") &&
		c.answers(c.a, by("A", history.Acquire), history.OK, "its other actor A2 released it") &&
		c.answers(c.a, by("A", history.Release), history.OK, "A holds it") {
		c.reportRight()
	}
}

// overtake returns A's answer to r, which must come while a read of its first actor is open.
// Otherwise it reports why not, and returns nil.
func (c *check) overtake(r client.Request) *exchange {
	read := client.Request{F: history.Read, Key: r.Key, URL: c.web.setAnswer(200, "slow"), Op: 10}
	release, begin := c.web.hold(), time.Now()
	request, err := c.a.send(read, nil)
	if err != nil {
		release()
		return c.reliable(c.a, nil, err)
	}
	readID := c.a.awaited
	var stray *faulty
	e, err := c.a.request(c.ctx, r, nil, func(f *faulty) { stray = f })
	release()
	if stray != nil || errors.As(err, &stray) {
		c.reportWrong(`A declares "actors", but did not answer its actor `+r.Actor+" while a read of its first actor was open", append([]string{"→ " + request}, stray.messages...))
		c.stopped = true
		return nil
	}
	if e = c.reliable(c.a, e, err); e == nil {
		return nil
	}
	c.a.awaited = readID
	slow, err := c.a.awaitAnswer(c.ctx, read, request, begin, c.reportStray(c.a))
	if !c.expect(c.a, c.reliable(c.a, slow, err), history.OK, "the resource answered 200") {
		return nil
	}
	return e
}

func (c *check) checkShared() {
	if !c.a.hello.Can(client.CanShare) {
		c.reportSkipped(client.CanShare)
		return
	}
	key := c.key + "-shared"
	read := client.Request{F: history.Acquire, Key: key, Mode: client.Shared}
	write := client.Request{F: history.Acquire, Key: key}
	release := client.Request{F: history.Release, Key: key}
	if c.answers(c.a, read, history.OK, "the lock is free") &&
		c.answers(c.b, read, history.OK, "only the reader A holds it") &&
		c.answers(c.a, release, history.OK, "A holds it as a reader") &&
		c.answers(c.a, write, history.Fail, "the reader B still holds it") &&
		c.answers(c.b, release, history.OK, "B holds it as a reader") &&
		c.answers(c.a, write, history.OK, "all readers released it") &&
		c.answers(c.b, read, history.Fail, "the writer A holds it") &&
		c.answers(c.a, release, history.OK, "A holds it as the writer") {
		c.reportRight()
	}
}

// checkShutdown closes a client in which each actor holds a lock with a long lease.
func (c *check) checkShutdown() {
	if !c.a.hello.Can(client.CanShutDown) {
		c.reportSkipped(client.CanShutDown)
		return
	}
	leaver := c.connect("F", longTTL)
	if leaver == nil {
		return
	}
	held := []client.Request{{F: history.Acquire, Key: c.key + "-F"}}
	if leaver.hello.Can(client.CanActors) {
		held = append(held, client.Request{F: history.Acquire, Key: c.key + "-F2", Actor: "F2"})
	}
	for _, r := range held {
		if !c.answers(leaver, r, history.OK, "the lock is free") || !c.fill(c.crowd, r.Key) {
			return
		}
	}
	if !c.answers(leaver, client.Request{F: "close"}, history.OK, "its servers are up") {
		return
	}
	for _, r := range held {
		if !c.answers(c.b, client.Request{F: history.Acquire, Key: r.Key}, history.OK, `F declares "shutdown", and has answered close`) ||
			!c.answers(c.b, client.Request{F: history.Release, Key: r.Key}, history.OK, "B holds it") {
			return
		}
	}
	c.reportRight()
}
