package protocolcheck

import (
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/client"
)

// waiter is an open acquire of B that does not end by itself.
type waiter struct {
	id      int64
	request string
	begin   time.Time
}

// startWaiter lets A take a free lock, and B wait for it. It returns nil after it has reported why that failed.
func (c *check) startWaiter(key string, block bool) *waiter {
	if !c.answers(c.a, client.Request{F: history.Acquire, Key: key}, history.OK, "the lock is free") || !c.fill(c.crowd, key) {
		return nil
	}
	begin := time.Now()
	request, err := c.b.send(client.Request{F: history.Acquire, Key: key, Wait: time.Hour.Milliseconds(), Block: block}, nil)
	if err != nil {
		c.reliable(c.b, nil, err)
		return nil
	}
	select { // B usually waits inside its library by then, but the checks do not need that
	case <-time.After(wait):
	case <-c.ctx.Done():
	}
	return &waiter{c.b.last, request, begin}
}

// awaitWaiter returns the waiter's answer, as request does. since says why the answer is due.
func (c *check) awaitWaiter(w *waiter, since string) *exchange {
	e, err := c.b.awaitAnswer(c.ctx, client.Request{F: history.Acquire}, w.request, w.begin, c.reportStray(c.b))
	if f, ok := errors.AsType[*faulty](err); ok {
		f.why = since + ", but " + f.why
	}
	return c.reliable(c.b, e, err)
}

// cancel sends the notice that cancels a request of B, and reports whether that worked.
func (c *check) cancel(id int64) bool {
	notice := client.Request{ID: id, F: client.Cancel}
	if c.b.hello.Can(client.CanActors) {
		notice.Actor = c.b.name
	}
	line, _ := json.Marshal(notice) // marshalling a Request cannot fail
	err := c.b.write(line)
	if err != nil {
		c.reliable(c.b, nil, err)
	}
	return err == nil
}

func (c *check) checkBlock() {
	if !c.b.hello.Can(client.CanBlock) {
		c.reportSkipped(client.CanBlock)
		return
	}
	release := client.Request{F: history.Release, Key: c.key + "-block"}
	w := c.startWaiter(release.Key, true)
	if w == nil {
		return
	}
	if !c.answers(c.a, release, history.OK, "A holds it") {
		c.stopped = true // B still waits
		return
	}
	if c.expect(c.b, c.awaitWaiter(w, "A has released the lock"), history.OK, `it declares "block", and A released the lock`) &&
		c.answers(c.b, release, history.OK, "B holds it") {
		c.reportRight()
	}
}

// checkCancel uses a new key for each part, because a cancelled acquire may leave its lock taken.
func (c *check) checkCancel() {
	if !c.b.hello.Can(client.CanCancel) {
		c.reportSkipped(client.CanCancel)
		return
	}
	if c.b.hello.Can(client.CanWait) && !c.cancelWaiter(c.key+"-cancel") {
		return
	}
	if c.cancelLate(c.key+"-cancelled", c.key+"-next") {
		c.reportRight()
	}
}

// cancelWaiter reports whether a cancelled waiter answers while A still holds the lock.
func (c *check) cancelWaiter(key string) bool {
	w := c.startWaiter(key, false)
	if w == nil || !c.cancel(w.id) {
		return false
	}
	e := c.awaitWaiter(w, "its acquire was cancelled")
	if e == nil {
		return false
	}
	if e.Type == history.OK {
		c.reportWrong("B answered its cancelled acquire with ok, although A holds the lock", e.messages())
		return false
	}
	return c.answers(c.a, client.Request{F: history.Release, Key: key}, history.OK, "A holds it")
}

// cancelLate cancels a request before its call and again after its answer. It reports whether the next requests work.
func (c *check) cancelLate(key, nextKey string) bool {
	e := c.request(c.b, client.Request{F: history.Acquire, Key: key, Cancelled: true})
	if e == nil || !c.cancel(e.ID) {
		return false
	}
	because := fmt.Sprintf("only request %d was cancelled, and that must not reach a later one", e.ID)
	if !c.answers(c.b, client.Request{F: history.Acquire, Key: nextKey}, history.OK, because) ||
		!c.answers(c.b, client.Request{F: history.Release, Key: nextKey}, history.OK, because) {
		return false
	}
	return e.Type != history.OK || c.answers(c.b, client.Request{F: history.Release, Key: key}, history.OK, "its cancelled acquire answered ok")
}
