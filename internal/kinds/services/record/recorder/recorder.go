package recorder

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lockcheck/lockcheck/internal/config/request"
	"github.com/lockcheck/lockcheck/internal/kinds/services/execute/store"
	"github.com/lockcheck/lockcheck/internal/kinds/services/record/httpproxy"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

// Limits of a recording. Requests beyond them still reach the service, but are not raced.
const (
	mostRequests  = 100_000
	mostBytes     = 256 << 20 // the sum of all bodies
	reservedBytes = 32 << 20  // the part of mostBytes that uploads must leave for small bodies
	smallBody     = 64 << 10
)

// unanswered is the status of a request in progress.
const unanswered = -1

// Service is the copy that answers the tests.
type Service interface {
	// Address returns where to send a request now.
	Address() string
	// AwaitQuiet waits until the service has finished the previous request. answered reports whether that request has its answer.
	AwaitQuiet(ctx context.Context, answered func() bool)
	// HideCredentials keeps credentials out of all output. It is called concurrently.
	HideCredentials(credentials []string)
}

// Traffic has the calls of the service. Package traffic documents its methods.
type Traffic interface {
	Take() servicelog.Calls
	IsBackground(*servicelog.Call) bool
	Wake()
}

// Data is the stored data of the service. Package store documents its methods.
type Data interface {
	Track(context.Context, store.Opener) error
	Mark(context.Context) error
	Prove(context.Context) (missed bool, err error)
	Save(context.Context) (*contents.Point, error)
}

// Recorder passes requests to a service one at a time, and saves the data before each. The caller sets the exported fields.
type Recorder struct {
	Service Service
	Traffic Traffic
	Data    Data

	searched sync.Map // the texts that have been searched for credentials

	answered answeredIDs
	kept     keptAnswers

	mu        sync.Mutex // guards the fields below, and is held while a request waits for its turn
	recording Recording
	statuses  []*atomic.Int64   // one for each exchange; an answer may come at any time
	points    []*contents.Point // the data before each exchange, and after the last
	calls     map[statement]*servicelog.Call
	bytes     int
	preload   contents.Preload
	nextCheck time.Time // see checkData
	aborted   bool      // the data could not be saved, and the tests are being cancelled
	stopped   bool
}

// statement is the key by which intern merges the calls that a plan need not tell apart.
type statement struct {
	companion     string
	command       string
	form          uint32
	gist          servicelog.Gist
	inTransaction bool
}

// Record records the requests that pass the proxy while runTests runs, and returns their number.
// If the data cannot be saved, Record cancels the context of runTests, and returns that error.
func (r *Recorder) Record(ctx context.Context, proxy *httpproxy.Proxy, runTests func(context.Context) error) (requests int, err error) {
	r.calls = map[statement]*servicelog.Call{}
	_ = r.Data.Track(ctx, r.preload.Read) // after an error, the first request reads the data, and reports what fails
	testing, abort := context.WithCancelCause(ctx)
	defer abort(nil)
	proxy.Serve(func(sent request.Recorded, whole bool) (string, func(httpproxy.Answer)) {
		answered, err := r.add(ctx, sent, whole)
		if err != nil {
			abort(err)
		}
		return r.Service.Address(), answered
	})
	began := time.Now()
	err = runTests(testing)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.stopped = true
	r.recording.Took = time.Since(began)
	return r.recording.Requests, cmp.Or(context.Cause(testing), err)
}

// add waits for the turn of a request, and records it. Even after an error, it returns a function that takes the answer.
func (r *Recorder) add(ctx context.Context, sent request.Recorded, whole bool) (answered func(httpproxy.Answer), err error) {
	r.searchRequest(sent)
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.stopped { // during a story, the service may call itself through the proxy
		return func(httpproxy.Answer) {}, nil
	}
	if r.aborted {
		return r.searchAnswer, nil
	}
	r.recording.Requests++
	if r.recording.Skipped > 0 {
		r.recording.Skipped++
		r.Traffic.Take()
		return r.searchHeader, nil
	}
	r.Service.AwaitQuiet(ctx, func() bool { return r.statuses == nil || r.statuses[len(r.statuses)-1].Load() != unanswered })
	if err := r.save(ctx); err != nil {
		r.aborted = true
		return r.searchAnswer, err
	}
	if r.recording.Requests > mostRequests { // the last exchange is complete now, and gets no later writes
		r.recording.Skipped++
		return r.searchHeader, nil
	}
	status := r.appendExchange(sent, whole)
	index := len(r.statuses) - 1
	return func(a httpproxy.Answer) {
		r.answered.add(a)
		r.kept.add(index, sent.Method, a)
		r.searchAnswer(a)
		status.Store(int64(a.Status))
		r.Traffic.Wake()
	}, nil
}

func (r *Recorder) appendExchange(sent request.Recorded, whole bool) (status *atomic.Int64) {
	e := Exchange{Recorded: sent, Sent: time.Now(), Pending: r.pending(), AnsweredIDs: r.answered.in(sent.Target)}
	if !whole {
		e.Body = ""
		e.Obstacle = fmt.Sprintf("its body has more than %d MiB", httpproxy.LongestBody>>20)
	} else if !r.hasRoomFor(e.Body) {
		e.Body = ""
		e.Obstacle = fmt.Sprintf("its body did not fit into the recording, which keeps %d MiB", mostBytes>>20)
	}
	r.recording.Exchanges = append(r.recording.Exchanges, e)
	r.bytes += len(e.Body)
	status = &atomic.Int64{}
	status.Store(unanswered)
	r.statuses = append(r.statuses, status)
	return status
}

func (r *Recorder) hasRoomFor(body string) bool {
	room := mostBytes - r.bytes
	if len(body) > smallBody {
		room -= reservedBytes
	}
	return len(body) <= room
}

// pending returns the indexes of the recent requests without an answer. It ignores older ones, which are streams or long polls.
func (r *Recorder) pending() (indexes []int) {
	const recent = 16
	for i := max(0, len(r.statuses)-recent); i < len(r.statuses); i++ {
		if r.statuses[i].Load() == unanswered {
			indexes = append(indexes, i)
		}
	}
	return indexes
}

// save saves the data, and gives the last exchange its calls and its changes.
func (r *Recorder) save(ctx context.Context) error {
	calls := r.Traffic.Take()
	if r.points == nil { // the first mark comes this late because the tests may create the databases
		if err := r.Data.Track(ctx, r.preload.Open); err != nil {
			return err
		}
		r.postponeCheck(r.preload.ProofTime)
	}
	if err := r.checkData(ctx); err != nil {
		return err
	}
	point, err := r.Data.Save(ctx)
	if err != nil {
		return err
	}
	r.points = append(r.points, point)
	if n := len(r.recording.Exchanges); n > 0 && r.recording.Skipped == 0 {
		last := &r.recording.Exchanges[n-1]
		last.Calls = r.intern(calls)
		last.Changes = func() []Change { return changesOf(point) }
	}
	return nil
}

// intern returns one call for each statement among calls. All exchanges share these calls, which saves memory.
func (r *Recorder) intern(calls servicelog.Calls) (distinct servicelog.Calls) {
	for _, c := range calls {
		key := statement{companion: c.Place().By, command: c.Command, form: c.Form, gist: c.Gist(), inTransaction: c.InTransaction}
		if r.calls[key] == nil {
			r.calls[key] = c
		}
		if !slices.Contains(distinct, r.calls[key]) {
			distinct = append(distinct, r.calls[key])
		}
	}
	return distinct
}

func changesOf(point *contents.Point) (all []Change) {
	for _, c := range point.Changes() {
		all = append(all, Change{Change: c, OfKey: c.IsKey()})
	}
	return all
}

// checkData looks for changes that tracking has missed, such as FLUSHDB. The check reads all data, so it
// gets only a twentieth of the time. If the earlier data cannot be restored, the earlier requests get an obstacle.
func (r *Recorder) checkData(ctx context.Context) error {
	began := time.Now()
	if began.Before(r.nextCheck) {
		return nil
	}
	defer func() { r.postponeCheck(time.Since(began)) }()
	_, err := r.Data.Prove(ctx)
	if err == nil || errors.Is(err, contents.ErrLocked) {
		return nil
	}
	for i := range r.recording.Exchanges {
		r.recording.Exchanges[i].Obstacle = "its data is gone: " + err.Error()
	}
	return r.Data.Mark(ctx)
}

func (r *Recorder) postponeCheck(cost time.Duration) { r.nextCheck = time.Now().Add(19 * cost) }

// Finish completes the last exchange. The caller must first wait for the work that follows the last answer.
func (r *Recorder) Finish(ctx context.Context) error {
	r.nextCheck = time.Time{}
	return r.save(ctx)
}

// Result returns the finished recording, without the calls that the traffic now counts as background.
// points has the data before each exchange, and after the last.
func (r *Recorder) Result() (_ Recording, points []*contents.Point) {
	for i, status := range r.statuses {
		e := &r.recording.Exchanges[i]
		e.Status = max(0, int(status.Load()))
		e.Answer = r.kept.at(i)
		e.Calls = slices.DeleteFunc(e.Calls, r.Traffic.IsBackground)
	}
	return r.recording, r.points
}
