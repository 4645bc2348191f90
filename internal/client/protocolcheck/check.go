// Package protocolcheck talks to a client program and reports where it breaks
// the protocol, line by line. It does not judge the lock behind it.
package protocolcheck

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/internal/sys/secret"
	"github.com/lockcheck/lockcheck/nemesis"
)

// Options say which client to check and how.
type Options struct {
	Command  []string            // command that runs one client
	Servers  []backends.Endpoint // running servers of the lock
	TTL      time.Duration       // lease for clients that must lose the lock; others request a long one
	Patience time.Duration       // how long to wait for an answer or an exit; 0 means 10 s
	Dir      string              // for the clients' standard error
	Secrets  secret.Set          // to hide in the lines and the logs
	Report   func(Line)          // called with each line as soon as it is known
}

// Result is the result of one check.
type Result string

const (
	Right   Result = "ok"    // as the protocol requires
	Wrong   Result = "WRONG" // verdicts on such a client would be worthless
	Note    Result = "note"  // allowed, but perhaps not intended
	Skipped Result = "-"     // not checked
)

// Line is the report on one check.
type Line struct {
	Result   Result
	What     string   // what the client should do
	Why      string   // what it did instead
	Messages []string // the related messages, with an arrow for their direction
}

// ErrStart wraps the reason why the client program could not be started.
var ErrStart = errors.New("the client cannot be started")

// Time limits of the checks.
const (
	longTTL   = time.Minute            // so long that no lease ends during the checks
	wait      = 300 * time.Millisecond // wait of an acquire that must fail
	early     = 20 * time.Millisecond  // tolerance: how much earlier than that the acquire may give up
	settle    = 5 * time.Second        // time for the service to free a lost lock after its lease
	pollEvery = 20 * time.Millisecond
)

// Run starts clients of the program, checks how they answer requests, and reports a line
// for each check. It only returns errors of the environment: one that wraps ErrStart, or
// the context's error.
func Run(ctx context.Context, o Options) error {
	o.Patience = cmp.Or(o.Patience, 10*time.Second)
	web, err := newStub()
	if err != nil {
		return err
	}
	defer web.close()
	c := &check{Options: o, ctx: ctx, web: web, key: "protocol-check/" + rand.Text()}
	defer func() {
		for _, p := range c.peers {
			p.kill()
		}
	}()
	steps := []struct {
		what string
		do   func(*check)
	}{
		{"open connects", (*check).checkOpen},
		{"acquire of a free lock is granted", (*check).checkAcquire},
		{"a semaphore grants all its permits", (*check).checkPermits},
		{"check confirms that the holder has the lock", (*check).checkHolder},
		{"acquire of a lock that another client holds fails", (*check).checkBusy},
		{"release by a client without the lock fails", (*check).checkForeignRelease},
		{"acquire gives up when its wait is over", (*check).checkWaitTimeout},
		{"write posts to the resource, once", (*check).checkWrite},
		{"read returns what the resource answers", (*check).checkRead},
		{"renew by the holder keeps the lock", (*check).checkRenew},
		{"acquire of a lock that the client holds is granted", (*check).checkReentrant},
		{"release by the holder frees the lock", (*check).checkRelease},
		{"acquire that waits is granted on release", (*check).checkHandOver},
		{"acquire without a limit is granted on release", (*check).checkBlock},
		{"a cancel ends its request, and no other", (*check).checkCancel},
		{"fields of a later version are ignored", (*check).checkUnknownFields},
		{"keys may contain any characters", (*check).checkAnyKey},
		{"actors of one process are served at the same time", (*check).checkActors},
		{"readers share the lock, and a writer has it alone", (*check).checkShared},
		{"close releases the client's locks", (*check).checkShutdown},
		{"a lease ends unless the client renews it", (*check).checkLeaseEnd},
		{"a paused client continues when it resumes", (*check).checkFreeze},
		{"end is answered", (*check).checkEnd},
		{"close ends the client", (*check).checkClose},
		{"the end of its standard input ends the client", (*check).checkEndOfInput},
	}
	for i, step := range steps {
		if err := ctx.Err(); err != nil {
			return context.Cause(ctx)
		}
		c.what, c.reported = step.what, false
		step.do(c)
		if c.err != nil {
			return c.err
		}
		if !c.reported && !c.stopped {
			return fmt.Errorf("the check %q reported nothing", step.what) // a mistake in this package
		}
		if rest := len(steps) - i - 1; c.stopped && rest > 0 {
			c.what = fmt.Sprintf("%d more", rest)
			c.report(Skipped, "skipped: they need the step that failed", nil)
			return nil
		}
	}
	return nil
}

// check talks to the clients A and B, whose leases are long. Some checks need clients
// with short leases: C or E, and their rival D.
type check struct {
	Options
	ctx   context.Context
	web   *stub
	key   string
	peers []*peer
	a, b  *peer
	d     *peer   // nil until a check needs it
	crowd []*peer // of a semaphore: they hold all permits but one, with long leases
	token *int64  // token of the previous grant

	excludes     bool // B's latest acquire was refused while A held the lock
	renewalFrees bool // a renewal has freed the lock, which is already reported

	what     string // the current step
	reported bool   // a line about the current step was reported
	stopped  bool   // further steps make no sense
	err      error  // error of the environment
}

func (c *check) report(r Result, why string, messages []string) {
	c.reported = true
	if c.Report != nil {
		for i, m := range messages {
			messages[i] = c.Secrets.Hide(m)
		}
		c.Report(Line{r, c.what, why, messages})
	}
}

func (c *check) reportWrong(why string, messages []string) { c.report(Wrong, why, messages) }

func (c *check) reportSkipped(capability string) {
	c.report(Skipped, fmt.Sprintf("skipped: the client does not declare %q", capability), nil)
}

// request returns the answer to a request. If the answer cannot be judged, it reports why
// and returns nil.
func (c *check) request(p *peer, r client.Request) *exchange {
	return c.requestWith(p, r, nil)
}

func (c *check) requestWith(p *peer, r client.Request, more map[string]any) *exchange {
	needsKey := r.F != "open" && r.F != "close" && r.F != client.End
	if needsKey && r.Key == "" {
		r.Key = c.key
	}
	if r.F == history.Acquire {
		p.acquired = time.Now()
	}
	e, err := p.request(c.ctx, r, more, c.reportStray(p))
	return c.reliable(p, e, err)
}

// reliable returns the answer if it can be judged. Otherwise it reports why not, and
// returns nil.
func (c *check) reliable(p *peer, e *exchange, err error) *exchange {
	var f *faulty
	switch {
	case errors.As(err, &f):
		c.reportWrong(p.name+": "+f.why, f.messages)
		c.stopped = f.fatal
		return nil
	case err != nil:
		c.err = err
		return nil
	case e.ID != p.awaited:
		return nil // a wrong answer, which is already reported
	}
	return e
}

func (c *check) reportStray(p *peer) func(*faulty) {
	return func(f *faulty) { c.reportWrong(p.name+": "+f.why, f.messages) }
}

// expect reports whether the answer has the wanted type. If not, it also adds a line to the
// report. because says in that line why the type would be right.
func (c *check) expect(p *peer, e *exchange, want history.Type, because string) bool {
	if e == nil {
		return false
	}
	if e.Type == want {
		return true
	}
	why := fmt.Sprintf("%s answered %s, want %s: %s", p.name, e.Type, want, because)
	if e.Error != "" {
		why += fmt.Sprintf(" (it says %q)", p.excerpt([]byte(e.Error)))
	}
	if e.Type == history.Info && want == history.Fail {
		c.report(Note, why+". info is allowed, but makes verdicts less precise", e.messages())
		return false
	}
	c.reportWrong(why, e.messages())
	return false
}

// reportRight reports that a step went well, unless there already is a line about it.
func (c *check) reportRight() {
	if !c.reported {
		c.report(Right, "", nil)
	}
}

func (c *check) start(name string) *peer {
	p, err := start(name, c.Options)
	if err != nil {
		c.err = fmt.Errorf("%w: %w", ErrStart, err)
		if errors.Is(err, exec.ErrNotFound) {
			c.err = fmt.Errorf("%w: %w (give a path, such as ./%s)", ErrStart, err, c.Command[0])
		}
		return nil
	}
	c.peers = append(c.peers, p)
	return p
}

func (c *check) connect(name string, ttl time.Duration) *peer {
	p := c.start(name)
	if p == nil {
		return nil
	}
	e := c.request(p, client.Request{F: "open", Protocol: client.Version, Process: name, Servers: c.Servers, TTL: ttl.Milliseconds()})
	if !c.expect(p, e, history.OK, "its servers are up") {
		c.stopped = true
		return nil
	}
	p.ttl = ttl
	p.hello = client.Hello{Name: c.Secrets.Hide(e.Name), Version: c.Secrets.Hide(e.Version), Capabilities: e.Capabilities, Permits: e.Permits, Ends: e.Ends}
	production, err := e.ProductionLease()
	p.hello.ProductionTTL = production
	if err := cmp.Or(err, p.hello.CheckKind()); err != nil {
		c.reportWrong(name+": "+err.Error(), e.messages())
		c.stopped = true
		return nil
	}
	return p
}

func (c *check) checkOpen() {
	if c.a = c.connect("A", longTTL); c.a == nil {
		return
	}
	if c.b = c.connect("B", longTTL); c.b == nil {
		return
	}
	if !slices.Equal(c.a.hello.Capabilities, c.b.hello.Capabilities) {
		c.reportWrong(fmt.Sprintf("A and B declare different capabilities: %q and %q", c.a.hello.Capabilities, c.b.hello.Capabilities), nil)
	}
	if c.a.hello.Permits != c.b.hello.Permits {
		c.reportWrong(fmt.Sprintf("A and B state different permits: %d and %d", c.a.hello.Permits, c.b.hello.Permits), nil)
	}
	production := c.a.hello.ProductionTTL
	if production != c.b.hello.ProductionTTL {
		c.reportWrong(fmt.Sprintf("A and B state different production leases: %v and %v", production, c.b.hello.ProductionTTL), nil)
	}
	if production > 0 && production < time.Second {
		c.report(Note, fmt.Sprintf("its production lease is only %v: is \"production_ttl_ms\" in milliseconds?", production), nil)
	}
	if c.a.hello.Can(client.CanDeadline) && !c.a.hello.Can(client.CanLease) {
		c.report(Note, "it declares \"deadline\" but not \"lease\": a deadline without a lease protects nobody", nil)
	}
	if !c.reported {
		can := cmp.Or(strings.Join(c.a.hello.Capabilities, ", "), "no capabilities")
		if production > 0 {
			can += fmt.Sprintf("; a lease of %v in production", production)
		}
		c.report(Right, strings.TrimSpace(c.a.hello.Name+" "+c.a.hello.Version)+": "+can, nil)
	}
}

// checkGrant checks the fields of a grant.
func (c *check) checkGrant(p *peer, e *exchange, waited bool) {
	states := func(capability, field string, has bool) {
		switch {
		case p.hello.Can(capability) && !has:
			c.reportWrong(fmt.Sprintf("%s declares %q, but its grant has no %s", p.name, capability, field), e.messages())
		case has && !p.hello.Can(capability):
			c.report(Note, fmt.Sprintf("%s's grant has %s, but the client does not declare %q: declare it, or some properties are not checked", p.name, field, capability), e.messages())
		}
	}
	states(client.CanToken, "token", e.Token != nil)
	states(client.CanDeadline, "valid_ms", e.Valid > 0)
	if e.TTL > 0 {
		states(client.CanLease, "lease_ms", true)
		if lease := time.Duration(e.TTL) * time.Millisecond; client.CompareLease(lease, p.ttl) != 0 {
			c.report(Note, fmt.Sprintf("%s's lease is %v, but %v was requested: is the unit right?", p.name, lease, p.ttl), e.messages())
		}
	} else if !waited { // a library may not know what is left of a lease after a wait
		states(client.CanLease, "lease_ms", false)
	}
	if e.Token != nil && c.token != nil && *e.Token <= *c.token {
		c.reportWrong(fmt.Sprintf("%s's token %d is not higher than the previous grant's token %d: tokens must rise from grant to grant", p.name, *e.Token, *c.token), e.messages())
	}
	if e.Token != nil {
		c.token = e.Token
	}
}

func (c *check) checkAcquire() {
	e := c.request(c.a, client.Request{F: history.Acquire})
	if !c.expect(c.a, e, history.OK, "the lock is free") {
		c.stopped = true
		return
	}
	c.checkGrant(c.a, e, false)
	c.reportRight()
}

func (c *check) checkHolder() {
	if !c.a.hello.Can(client.CanCheck) {
		c.reportSkipped(client.CanCheck)
		return
	}
	if c.expectHolds(c.a, true) {
		c.reportRight()
	}
}

func (c *check) expectHolds(p *peer, want bool) bool {
	e := c.request(p, client.Request{F: history.Check})
	if !c.expect(p, e, history.OK, "a check is always answered") {
		return false
	}
	if got := string(e.Value); got != fmt.Sprint(want) {
		c.reportWrong(fmt.Sprintf("%s's check says %s, want %v", p.name, got, want), e.messages())
		return false
	}
	return true
}

func (c *check) checkBusy() {
	if c.expect(c.b, c.request(c.b, client.Request{F: history.Acquire}), history.Fail, "A holds it, and only one client may") {
		c.reportRight()
	}
}

func (c *check) checkForeignRelease() {
	if !c.releaseWithoutLock(c.b, "B never had it") {
		return
	}
	e := c.request(c.b, client.Request{F: history.Acquire})
	c.excludes = c.expect(c.b, e, history.Fail, "A still holds it: only the holder's release may free the lock")
	if c.excludes {
		c.reportRight()
	}
}

// releaseWithoutLock makes a client release a lock that it does not hold, and reports whether
// the check can go on. The answer ok is only a note, because many libraries return nothing.
func (c *check) releaseWithoutLock(p *peer, because string) bool {
	e := c.request(p, client.Request{F: history.Release})
	if e != nil && e.Type == history.OK {
		c.report(Note, fmt.Sprintf("%s answered ok, although %s. Answer fail if the library can tell", p.name, because), e.messages())
		return true
	}
	return c.expect(p, e, history.Fail, because)
}

func (c *check) checkWaitTimeout() {
	if !c.b.hello.Can(client.CanWait) {
		c.reportSkipped(client.CanWait)
		return
	}
	e := c.request(c.b, client.Request{F: history.Acquire, Wait: wait.Milliseconds()})
	if !c.expect(c.b, e, history.Fail, "A holds it the whole time") {
		return
	}
	switch {
	case e.duration < wait-early:
		c.reportWrong(fmt.Sprintf("B gave up after %v, want %v: it declares \"wait\"", e.duration.Round(time.Millisecond), wait), e.messages())
	case e.duration > wait+c.Patience/2:
		c.reportWrong(fmt.Sprintf("B gave up after %v, want %v", e.duration.Round(time.Millisecond), wait), e.messages())
	}
	c.reportRight()
}

// checkWrite checks how the client passes on each possible answer of a resource.
func (c *check) checkWrite() {
	for _, t := range []struct {
		status  int
		want    history.Type
		because string
	}{
		{200, history.OK, "the resource answered 200"},
		{409, history.Fail, "the resource answered 409, which rejects the write"},
		{500, history.Info, "the resource answered 500: the outcome of the write is unknown"},
	} {
		if c.stopped {
			return
		}
		url := c.web.setAnswer(t.status, "a reason")
		e := c.request(c.a, client.Request{F: history.Write, URL: url + "&value=v%20%26", Value: "v &", Op: 7})
		got := c.web.requests()
		if !c.expect(c.a, e, t.want, t.because) {
			continue
		}
		if len(got) != 1 {
			c.reportWrong(fmt.Sprintf("the resource got %d requests, want 1: do not retry", len(got)), e.messages())
			continue
		}
		r := got[0]
		token := r.query.Get("token")
		switch {
		case r.method != "POST":
			c.reportWrong("the resource got a "+r.method+", want a POST", e.messages())
		case r.query.Get("value") != "v &":
			c.reportWrong(fmt.Sprintf("the resource got the value %q, want %q: use the url as it is", r.query.Get("value"), "v &"), e.messages())
		case (e.Token != nil || e.Type == history.OK && token != "") && tokenText(e.Token) != token:
			c.reportWrong(fmt.Sprintf("the resource got the token %q, but the response says %q", token, tokenText(e.Token)), e.messages())
		case c.a.hello.Can(client.CanToken) && c.token != nil && token != fmt.Sprint(*c.token):
			c.reportWrong(fmt.Sprintf("the write carried the token %q, but the grant's token is %d: add &token=N to the url", token, *c.token), e.messages())
		case t.status == 409 && !strings.Contains(e.Error, "a reason"):
			c.report(Note, "the response does not pass on why the resource rejected the write", e.messages())
		}
	}
	if c.stopped {
		return
	}
	if e := c.request(c.a, client.Request{F: history.Write, URL: c.web.unusedURL(), Value: "v", Op: 7}); e != nil && e.Type == history.OK {
		c.reportWrong("A answered ok although no resource was listening", e.messages())
	}
	c.reportRight()
}

// tokenText formats a token as in an answer.
func tokenText(token *int64) string {
	if token == nil {
		return ""
	}
	return fmt.Sprint(*token)
}

func (c *check) checkRead() {
	const body = "12 \"ä\""
	e := c.request(c.a, client.Request{F: history.Read, URL: c.web.setAnswer(200, body), Op: 8})
	got := c.web.requests()
	if !c.expect(c.a, e, history.OK, "the resource answered 200") {
		return
	}
	switch {
	case len(got) != 1 || got[0].method != "GET":
		c.reportWrong(fmt.Sprintf("the resource got %v, want one GET", got), e.messages())
	case decoded(e.Value) != body:
		c.reportWrong(fmt.Sprintf("its value is %s, want %q", e.Value, body), e.messages())
	}
	c.reportRight()
}

func (c *check) checkRenew() {
	if !c.a.hello.Can(client.CanRenew) {
		c.reportSkipped(client.CanRenew)
		return
	}
	e := c.request(c.a, client.Request{F: history.Renew})
	if !c.expect(c.a, e, history.OK, "A holds it") {
		return
	}
	if e.TTL <= 0 && c.a.hello.Can(client.CanLease) {
		c.report(Note, "its renewal states no lease_ms: the new end of the lease is unknown", e.messages())
	}
	if !c.stillHeld("A's renew answered ok, and freed the lock", e) {
		return
	}
	e = c.request(c.b, client.Request{F: history.Renew})
	if c.expect(c.b, e, history.Fail, "B does not hold it") && c.stillHeld("B's renew freed the lock of A", e) {
		c.reportRight()
	}
}

// stillHeld reports whether A's lock has survived a renewal. If not, it blames that renewal, and gives the lock
// back to A, so that the later steps are not blamed too.
func (c *check) stillHeld(blame string, renewal *exchange) bool {
	if !c.excludes { // a grant would prove nothing about the renewal
		return true
	}
	e := c.request(c.b, client.Request{F: history.Acquire})
	if e == nil || e.Type != history.OK {
		return e != nil
	}
	c.renewalFrees = true
	c.reportWrong(blame+": B was refused the lock before that renewal, and was granted it right after", slices.Concat(renewal.messages(), e.messages()))
	c.request(c.b, client.Request{F: history.Release})
	c.request(c.a, client.Request{F: history.Release}) // A still believes that it is the holder
	again := c.request(c.a, client.Request{F: history.Acquire})
	if again == nil || again.Type != history.OK {
		c.stopped = true
		return false
	}
	c.token = again.Token
	return false
}

// renewLate lets a holder renew in the middle of its lease. It returns the answer, and the time before which the
// new lease cannot end. The answer is nil if no new lease was promised.
func (c *check) renewLate(holder *peer, lease time.Duration) (*exchange, time.Time) {
	if !holder.hello.Can(client.CanRenew) || holder.hello.Can(client.CanKeep) || c.renewalFrees {
		return nil, time.Time{}
	}
	select {
	case <-time.After(lease / 2):
	case <-c.ctx.Done():
	}
	asked := time.Now()
	e := c.request(holder, client.Request{F: history.Renew})
	if e == nil || e.Type != history.OK || e.TTL <= 0 { // on a slow machine, the lease may be over
		return nil, time.Time{}
	}
	promised := time.Duration(e.TTL) * time.Millisecond
	return e, asked.Add(promised - promised/10) // servers round, and clocks drift
}

func (c *check) checkRelease() {
	if !c.expect(c.a, c.request(c.a, client.Request{F: history.Release}), history.OK, "A holds it") {
		return
	}
	if c.a.hello.Can(client.CanCheck) && !c.expectHolds(c.a, false) {
		return
	}
	if !c.releaseWithoutLock(c.a, "A has already released it") {
		return
	}
	if c.a.hello.Can(client.CanRenew) && !c.expect(c.a, c.request(c.a, client.Request{F: history.Renew}), history.Fail, "A has released it") {
		return
	}
	e := c.request(c.b, client.Request{F: history.Acquire})
	if !c.expect(c.b, e, history.OK, "A released it") {
		c.stopped = true
		return
	}
	c.checkGrant(c.b, e, false)
	c.reportRight()
}

// checkHandOver checks that a waiting client is granted the lock when the holder releases
// it. Client B must hold the lock at the start.
func (c *check) checkHandOver() {
	if !c.a.hello.Can(client.CanWait) {
		c.reportSkipped(client.CanWait)
		c.releaseLock(c.b)
		return
	}
	r := client.Request{F: history.Acquire, Key: c.key, Wait: settle.Milliseconds()}
	begin := time.Now()
	request, err := c.a.send(r, nil)
	if err != nil {
		c.reliable(c.a, nil, err)
		return
	}
	c.expect(c.b, c.request(c.b, client.Request{F: history.Release}), history.OK, "B holds it")
	e, err := c.a.awaitAnswer(c.ctx, r, request, begin, c.reportStray(c.a))
	e = c.reliable(c.a, e, err)
	if !c.expect(c.a, e, history.OK, "B released it while A waited") {
		return
	}
	c.checkGrant(c.a, e, true)
	c.releaseLock(c.a)
	c.reportRight()
}

// releaseLock makes a holder release the lock. The release may fail if the lease can be over.
func (c *check) releaseLock(p *peer) {
	if c.stopped {
		return
	}
	e := c.request(p, client.Request{F: history.Release})
	if e != nil && e.Type == history.Fail && p.mayHaveLapsed() {
		return
	}
	c.expect(p, e, history.OK, p.name+" holds it")
}

// acquireBriefly asks for a free lock with a short lease. If the lease can be over when the answer comes,
// a client is right not to claim the lock, and so it is asked again.
func (c *check) acquireBriefly(p *peer) *exchange {
	e := c.request(p, client.Request{F: history.Acquire})
	if e != nil && e.Type != history.OK && p.mayHaveLapsed() {
		return c.keepAsking(p, p.ttl+settle) // the first request may have taken the lock
	}
	return e
}

// checkUnknownFields checks that a client ignores fields of a later version. Nobody may
// hold the lock at the start.
func (c *check) checkUnknownFields() {
	more := map[string]any{"later": map[string]any{"f": "x", "key": 7}, "soft": true}
	e := c.requestWith(c.a, client.Request{F: history.Acquire}, more)
	if !c.expect(c.a, e, history.OK, "the lock is free") {
		return
	}
	c.checkGrant(c.a, e, false)
	if c.expect(c.a, c.requestWith(c.a, client.Request{F: history.Release}, more), history.OK, "A holds it") {
		c.reportRight()
	}
}

func (c *check) checkAnyKey() {
	token := c.token
	defer func() { c.token = token }() // tokens of other keys have their own order
	c.token = nil
	key := c.key + `/a "b" ä`
	if c.expect(c.a, c.request(c.a, client.Request{F: history.Acquire, Key: key}), history.OK, "the lock is free") &&
		c.fill(c.crowd, key) &&
		c.expect(c.b, c.request(c.b, client.Request{F: history.Acquire, Key: key}), history.Fail, "A holds it") &&
		c.expect(c.a, c.request(c.a, client.Request{F: history.Release, Key: key}), history.OK, "A holds it") {
		c.reportRight()
	}
}

// checkLeaseEnd checks that a client declares "keepalive" if it renews its leases by itself, and
// only then.
func (c *check) checkLeaseEnd() {
	if !c.a.hello.Can(client.CanLease) {
		c.reportSkipped(client.CanLease)
		return
	}
	holder := c.connect("E", c.TTL)
	if holder == nil {
		return
	}
	crowd, dismiss := c.briefCrowd(holder)
	defer dismiss()
	rival := c.connectRival()
	if rival == nil || c.stopped {
		return
	}
	e := c.acquireBriefly(holder)
	if !c.expect(holder, e, history.OK, "the lock is free") || !c.fill(crowd, c.key) {
		return
	}
	c.checkGrant(holder, e, false)
	lease := max(c.TTL, time.Duration(e.TTL)*time.Millisecond)
	renews := holder.hello.Can(client.CanKeep)
	within := lease + settle
	if renews {
		within = 2 * c.TTL
	}
	renewal, promisedUntil := c.renewLate(holder, lease)
	lost := c.takeOver(rival, within)
	if c.err != nil || c.stopped {
		return
	}
	alone := len(crowd) == 0 // otherwise the rival may have got a permit of the crowd, which does not renew
	if cutShort := lost && time.Now().Before(promisedUntil); cutShort && alone && c.excludes {
		step := c.what
		c.what = "renew extends the holder's lease"
		c.reportWrong(fmt.Sprintf("E's renew answered ok with a lease of %d ms, but D was granted the lock before that lease had ended", renewal.TTL), renewal.messages())
		c.what, c.reported = step, false
	}
	switch {
	case lost && renews:
		c.reportWrong(fmt.Sprintf("E declares \"keepalive\", but D was granted the lock within %v, although E's lease of %v should have been renewed", within, lease), nil)
	case !lost && !renews:
		c.reportWrong(fmt.Sprintf("E still held the lock %v after the end of its lease of %v: declare \"keepalive\" if the client renews its leases by itself", settle, lease), nil)
	}
	if lost {
		holder = rival
	}
	c.releaseLock(holder)
	c.reportRight()
}

// checkFreeze checks that a frozen client continues when it thaws. If locks have leases,
// another client acquires the lock in the meantime. Nobody may hold the lock at the start.
func (c *check) checkFreeze() {
	holder := c.connect("C", c.TTL)
	if holder == nil {
		return
	}
	crowd, dismiss := c.briefCrowd(holder)
	defer dismiss()
	rival := c.connectRival()
	if rival == nil || c.stopped {
		return
	}
	e := c.acquireBriefly(holder)
	if !c.expect(holder, e, history.OK, "the lock is free") || !c.fill(crowd, c.key) {
		return
	}
	lease := max(c.TTL, time.Duration(e.TTL)*time.Millisecond)
	c.checkGrant(holder, e, false)
	pause, err := freezeClient(c.ctx, holder)
	if err != nil {
		c.err = err
		return
	}
	// The frozen client answers this request only after it resumes.
	read := client.Request{F: history.Read, Key: c.key, URL: c.web.setAnswer(200, "late"), Op: 9}
	begin := time.Now()
	request, sendErr := holder.send(read, nil)
	lost := false
	if sendErr == nil && holder.hello.Can(client.CanLease) {
		if lost = c.takeOver(rival, lease+settle); !lost && c.err == nil && !c.stopped {
			c.report(Note, fmt.Sprintf("it declares \"lease\", but its lock was still not free %v after a lease of %v", settle, lease), nil)
		}
	}
	// Ignore the error: Heal returns one if a client exits as soon as it resumes, because
	// its session is gone. The checks below report a client that does not resume.
	_, _ = pause.Heal(context.WithoutCancel(c.ctx))
	if c.err != nil || c.stopped {
		return
	}
	if sendErr != nil {
		c.reliable(holder, nil, sendErr)
		return
	}
	if lost && holder.hello.Can(client.CanExit) {
		c.report(Skipped, `skipped: the client declares "exits", and has lost the lock`, nil)
		return
	}
	e, err = holder.awaitAnswer(c.ctx, read, request, begin, c.reportStray(holder))
	c.web.requests()
	if e = c.reliable(holder, e, err); !c.expect(holder, e, history.OK, "the resource answered 200") {
		return
	}
	if !lost {
		c.releaseLock(holder)
	} else {
		c.afterLoss(holder, e.lossNoticed)
	}
	c.reportRight()
}

// freezeClient freezes a client. It retries if a program that the client had started exits
// during the attempt.
func freezeClient(ctx context.Context, p *peer) (nemesis.Fault, error) {
	kind, err := nemesis.Find("pause")
	if err != nil {
		return nil, err
	}
	const tries = 5
	for try := 1; ; try++ {
		pause, err := kind.New(nil)
		if err != nil {
			return nil, err
		}
		if _, err = pause.Inject(ctx, []nemesis.Target{p}); err == nil {
			return pause, nil
		}
		// Heal also returns an error because of the exited process, but it resumes the
		// others.
		if _, healErr := pause.Heal(context.WithoutCancel(ctx)); try == tries {
			return nil, errors.Join(err, healErr)
		}
	}
}

// connectRival connects the client that takes over locks whose leases have ended.
func (c *check) connectRival() *peer {
	if c.d == nil {
		c.d = c.connect("D", c.TTL)
	}
	return c.d
}

// takeOver lets the rival try to acquire the holder's lock for some time. It reports whether
// the rival was granted the lock.
func (c *check) takeOver(rival *peer, within time.Duration) bool {
	e := c.keepAsking(rival, within)
	if e == nil || e.Type != history.OK {
		return false
	}
	c.checkGrant(rival, e, false)
	return true
}

// keepAsking repeats an acquire for some time, until it is granted. It returns the last answer, or nil if the check has ended.
func (c *check) keepAsking(p *peer, within time.Duration) *exchange {
	for end := time.Now().Add(within); ; {
		next := time.After(pollEvery)
		e := c.request(p, client.Request{F: history.Acquire})
		if e == nil || c.err != nil || c.stopped {
			return nil
		}
		if e.Type == history.OK || time.Now().After(end) {
			return e
		}
		<-next
	}
}

// afterLoss checks how a client behaves after it has lost its lock to another client.
func (c *check) afterLoss(holder *peer, noticed bool) {
	if holder.hello.Can(client.CanNotify) && !noticed && !c.awaitNotice(holder) {
		c.reportWrong(fmt.Sprintf("C declares \"lost\", but sent no notice within %v after it had lost the lock and resumed", settle), nil)
	}
	e := c.request(holder, client.Request{F: history.Release})
	switch {
	case e == nil:
	case e.Type == history.OK && holder.hello.Can(client.CanConfirm):
		c.reportWrong(`C declares "confirms", but its release answered ok after it had lost the lock`, e.messages())
	case e.Type == history.OK:
		c.report(Note, "C had lost the lock, but its release answered ok. Answer fail if the library can tell; if it cannot, that is a weakness of the library", e.messages())
	case e.Type == history.Info:
		c.report(Note, "C had lost the lock, and its release answered info. Answer fail if the library can tell", e.messages())
	}
}

// awaitNotice waits for a loss notice outside an exchange.
func (c *check) awaitNotice(p *peer) bool {
	timeout := time.NewTimer(settle)
	defer timeout.Stop()
	for {
		select {
		case line, more := <-p.lines:
			if !more {
				return false
			}
			if client.Validate(client.LostNote, line) == nil {
				if err := p.checkNotice(line); err != nil {
					c.reportWrong(p.name+": "+err.Error(), []string{"← " + p.excerpt(line)})
				}
				return true
			}
			c.reportWrong(p.name+" wrote a line that nobody asked for", []string{"← " + p.excerpt(line)})
		case <-timeout.C:
			return false
		case <-c.ctx.Done():
			c.err = context.Cause(c.ctx)
			return false
		}
	}
}

// checkEnd does not wait for the process, which its library may keep alive.
func (c *check) checkEnd() {
	if !c.a.hello.Ends {
		c.reportSkipped("ends")
		return
	}
	p := c.connectRival()
	if p != nil && c.answers(p, client.Request{F: client.End}, history.OK, `it states "ends"`) {
		c.reportRight()
	}
}

func (c *check) checkClose() {
	if !c.expect(c.a, c.request(c.a, client.Request{F: "close"}), history.OK, "close always works") {
		return
	}
	if !c.a.awaitExit(c.Patience) {
		c.reportWrong(fmt.Sprintf("A still runs %v after it answered close", c.Patience), nil)
		return
	}
	if how := c.a.exitDescription(); how != "exit status 0" {
		c.report(Note, "A exited with "+how, nil)
	}
	if c.a.leftProcesses {
		c.report(Note, "A left a process behind when it exited", nil)
	}
	for _, line := range c.a.kill() {
		c.reportWrong("A wrote a line that nobody asked for", []string{"← " + c.a.excerpt(line)})
	}
	c.peers = slices.DeleteFunc(c.peers, func(p *peer) bool { return p == c.a })
	c.reportRight()
}

func (c *check) checkEndOfInput() {
	c.b.stdin.Close()
	if !c.b.awaitExit(c.Patience) {
		c.reportWrong(fmt.Sprintf("B still runs %v after its standard input ended, which means that the harness is gone", c.Patience), nil)
	}
	c.reportRight()
}
