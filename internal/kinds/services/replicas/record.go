package replicas

import (
	"bufio"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/config/request"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/kinds/services/record/httpproxy"
	"github.com/lockcheck/lockcheck/internal/kinds/services/tour"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
	"github.com/lockcheck/lockcheck/internal/sys/secret"
	"github.com/lockcheck/lockcheck/internal/sys/sleep"
)

// Limits of a recording. Further requests still reach the service, but they are not raced.
const (
	mostRecorded      = 100_000
	mostRecordedBytes = 256 << 20 // of all bodies
)

// TestsLog is the name of the log with the output of the tests.
const TestsLog = "tests"

// Recording is what the tests have done, apart from their requests.
type Recording struct {
	Requests int
	Took     time.Duration
	Failure  string // how the tests have ended, unless they have passed
	Skipped  int    // the requests beyond the limits
}

// recorder passes the requests of the tests to the first copy, one at a time, and saves the data before each.
type recorder struct {
	*session
	secretsSeen sync.Map // the texts that have been searched for secrets

	mu sync.Mutex // is held while a request waits for its turn. It guards the session, and the fields below.
	Recording
	exchanges []*tour.Exchange
	points    []*contents.Point // before each exchange, and after the last
	statuses  []*atomic.Int64   // of each exchange; an answer may come at any time
	sorts     map[callSort]*servicelog.Call
	bytes     int
	nextProof time.Time
	over      bool
}

// unanswered is the status of a request on its way.
const unanswered = -1

// callSort is equal for the calls that a plan need not tell apart.
type callSort struct {
	by      string // the companion that sends it, or ""
	command string
	form    uint32
	gist    servicelog.Gist
}

// openFront opens the port for the tests. The copies may need its address when they start.
func (s *session) openFront() {
	var err error
	if s.front, err = httpproxy.Listen(s.Config.BasePort); err != nil {
		s.fail(fmt.Errorf("--base-port %d: %w: stop the program that listens there, or choose another port", s.Config.BasePort, err))
		return
	}
	s.rig.Defer(s.front.Close)
	s.rig.Values[program.BaseURL], s.rig.Values[program.BasePort] = s.front.URL(), s.front.Port
}

// record runs the tests, or waits for the user's clicks.
func (r *recorder) record() {
	r.sorts = map[callSort]*servicelog.Call{}
	r.asked.Store(new(r.a.address))
	r.front.Serve(r.observe)
	began := time.Now()
	failure, err := r.runTests()
	r.mu.Lock()
	defer r.mu.Unlock()
	if x := r.a.Process(); x != nil && !r.a.Runs() {
		failure = strings.TrimPrefix(failure+"; copy A had ended: "+x.Said.LastWords(), "; ")
	}
	r.over, r.Took, r.Failure = true, time.Since(began), secret.HideFields(r.rig.Hide(failure))
	if r.fail(err); r.Requests == 0 {
		r.fail(r.nothingSent())
	}
}

func (r *recorder) runTests() (failure string, err error) {
	if !r.Config.Browse {
		r.sender.variables = append(r.sender.variables, "BASE_URL="+r.front.URL())
		return r.rig.Run(r.ctx, TestsLog, r.Config.Tests, r.rig.Values)
	}
	r.Tell("Open " + r.front.URL() + ", and use the application. Then press Enter here.")
	pressed := make(chan struct{})
	go func() {
		_, _ = bufio.NewReader(os.Stdin).ReadString('\n') // the end of the input counts too
		close(pressed)
	}()
	select {
	case <-pressed:
	case <-r.ctx.Done():
	}
	return "", r.front.Close() // a page that stays open must not disturb the stories
}

func (r *recorder) nothingSent() error {
	if r.Config.Browse {
		return fmt.Errorf("nothing was sent to %s: open that address, use the application, and only then press Enter", r.front.URL())
	}
	ending := "passed"
	if r.Failure != "" {
		ending = "failed (" + r.Failure + ")"
	}
	return errors.New("the tests " + ending + ", but sent no request to lockcheck. Let them read the service's address from the variable BASE_URL, or pass it in their command as {" + program.BaseURL +
		"}. If they have a fixed port on localhost, name it with --base-port. They must not start the service themselves")
}

// observe implements httpproxy.Observer.
func (r *recorder) observe(sent request.Recorded, whole bool) (address string, ended func(httpproxy.Answer)) {
	r.findSecretsIn(sent.Texts()...)
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.over { // a request that is sent again may call its own service
		return *r.asked.Load(), func(httpproxy.Answer) {}
	}
	r.Requests++
	if r.Requests > mostRecorded || r.bytes > mostRecordedBytes {
		r.Skipped++
		r.traffic.Begin()
		return r.a.address, func(a httpproxy.Answer) { r.findSecretsIn(request.HeaderLines(a.Header)...) }
	}
	r.awaitTurn()
	r.awaitWork()
	r.save()
	e, status := &tour.Exchange{Recorded: sent, Sent: time.Now(), Pending: r.pending()}, &atomic.Int64{}
	status.Store(unanswered)
	if !whole {
		e.Body, e.Obstacle = "", fmt.Sprintf("its body has more than %d MiB", httpproxy.LongestBody>>20)
	}
	r.exchanges, r.statuses, r.bytes = append(r.exchanges, e), append(r.statuses, status), r.bytes+len(e.Body)
	return r.a.address, func(a httpproxy.Answer) {
		if r.findSecretsIn(request.HeaderLines(a.Header)...); !strings.Contains(a.Header.Get("Content-Type"), "text/") {
			r.findSecretsIn(a.Body)
		}
		status.Store(int64(a.Status))
		r.traffic.Wake()
	}
}

// pending returns the recent requests that have no answer yet. Older ones are streams or long polls.
func (r *recorder) pending() (open []*tour.Exchange) {
	const recent = 16
	for i := max(0, len(r.exchanges)-recent); i < len(r.exchanges); i++ {
		if r.statuses[i].Load() == unanswered {
			open = append(open, r.exchanges[i])
		}
	}
	return open
}

// findSecretsIn makes the rig hide the passwords and sessions in some texts from now on.
func (r *recorder) findSecretsIn(texts ...string) {
	const longestCached = 4 << 10
	for _, text := range texts {
		if len(text) <= longestCached {
			if _, seen := r.secretsSeen.LoadOrStore(text, true); seen {
				continue
			}
		}
		if found := request.Credentials(text); found != nil {
			r.rig.Recorded.Add(secret.Find(found, nil).With(contents.Remains))
		}
	}
}

// awaitTurn waits until the last request has its answer. It gives up on a request that only waits, because that one
// may be a stream of events, or may wait for the next request itself.
func (r *recorder) awaitTurn() {
	const patience, longest = 10 * moment, 10 * time.Second
	r.watch.Await(longest, func() bool {
		a := r.traffic.Activity(First, 0)
		return r.statuses == nil || r.statuses[len(r.statuses)-1].Load() != unanswered && a.Open == 0 || r.watch.Since(a.Last) > patience && !r.a.Runnable()
	})
}

// awaitWork waits for the work that the last request may have queued. Otherwise the data of the next request would have
// its item, and that work would come again after each restore.
func (r *recorder) awaitWork() {
	run := learn.Run{Calls: r.traffic.Calls(true)}
	polled := r.model.Timers.PollInterval(run) > 0 && r.model.Timers.PollInterval(run) <= r.Config.Lingering()
	if polled {
		r.awaitPolls(run, r.Config.Lingering())
	}
	if polled || len(r.copies) > 2 && slices.ContainsFunc(r.calls(), func(c *servicelog.Call) bool { return c.Role == servicelog.Writes || c.Protocol == "" }) {
		r.watch.Settle(3 * moment)
	}
}

// save gives the last exchange its calls and its changes, and saves the data for the next one.
func (r *recorder) save() {
	calls := r.traffic.Take()
	if r.data == nil { // the tests may have created the tables
		r.follow(contents.Open)
	}
	r.do(r.proveSometimes)
	if r.failed() {
		return
	}
	point, err := r.data.Save(r.ctx)
	r.fail(err)
	if r.points = append(r.points, point); r.exchanges == nil {
		return
	}
	e := r.exchanges[len(r.exchanges)-1]
	e.Changes = func() (all []tour.Change) {
		for _, c := range point.Changes() {
			all = append(all, tour.Change{Change: c, OfKey: c.IsKey()})
		}
		return all
	}
	for _, c := range calls {
		sort := callSort{c.Place().By, c.Command, c.Form, c.Gist()}
		if r.sorts[sort] == nil {
			r.sorts[sort] = c
		}
		if !slices.Contains(e.Calls, r.sorts[sort]) {
			e.Calls = append(e.Calls, r.sorts[sort])
		}
	}
}

// proveSometimes finds what the tests have changed without a trace, as with new tables or FLUSHDB. That reads all
// data, so it gets only a twentieth of the time. If the earlier data cannot come back, its requests are given up.
func (r *recorder) proveSometimes() {
	began := time.Now()
	if began.Before(r.nextProof) {
		return
	}
	if _, err := r.data.Prove(r.ctx); err != nil && !errors.Is(err, contents.ErrLocked) {
		for _, e := range r.exchanges {
			e.Obstacle = "its data is gone: " + err.Error()
		}
		r.fail(r.data.Mark(r.ctx))
	}
	r.nextProof = time.Now().Add(19 * time.Since(began))
}

// finish waits for the work that follows the last answers, and tells the timers of the copies from it.
func (r *recorder) finish() {
	ended := r.traffic.Now()
	sleep.For(r.ctx, r.Config.Lingering())
	restless := slices.ContainsFunc(r.traffic.Calls(false), func(c *servicelog.Call) bool { return c.Sent > ended+int64(lateWork) })
	r.nextProof = time.Time{}
	if r.save(); restless || r.idle.Calls != nil {
		r.do(func() { service{r.session}.watchIdle(2 * r.Config.Lingering()) })
	}
	for i, e := range r.exchanges {
		e.Status = max(0, int(r.statuses[i].Load()))
		e.Calls = slices.DeleteFunc(e.Calls, r.traffic.IsBackground)
	}
}
