package client

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/sys/secret"
)

// session is what the conversations with the actors of one process share. It writes their
// requests, and passes each message of the client on to its actor.
type session struct {
	process string // name of the process and of its first actor
	space   string
	via     []string // see Options
	rec     *history.Recorder
	secrets secret.Set
	program program
	wake    chan struct{} // tells writeQueued that the queue is no longer empty
	gone    chan struct{} // closed when the program is gone and all events are recorded

	mu      sync.Mutex
	hello   Hello // zero until the client is open
	actors  []*Conversation
	queue   [][]byte // requests that are not completely written yet
	last    int64    // ID of the last request
	sent    []int64  // when the last few requests were sent, in order
	heard   int64    // when the last message arrived
	err     error    // why the client can no longer be used
	closed  bool     // Close was called
	closing int64    // ID of the close request, or 0
	killed  bool     // the harness has begun to kill the program
	crashes int      // notices of them
	clean   bool     // see Conversation.ClosedCleanly

	cancelsClose bool // see Conversation.CancelClose
}

// program is a running client: reading from it reads its answers, and writing to it
// writes requests.
type program interface {
	io.ReadWriter
	// writeNow writes as much as is possible without waiting, and returns the number of
	// written bytes. If the program has ended, it returns the length of the data.
	writeNow([]byte) int
	// kill ends the program, even if it is frozen.
	kill()
}

// converse begins a conversation with the first actor of a program. The caller must call end
// when the program has ended and read is closed.
func converse(o Options, p program) (c *Conversation, read <-chan struct{}) {
	s := &session{
		process: o.Name,
		space:   o.Space,
		via:     o.Via,
		rec:     o.Recorder,
		secrets: o.Secrets,
		program: p,
		wake:    make(chan struct{}, 1),
		gone:    make(chan struct{}),
	}
	c = &Conversation{session: s, name: o.Name}
	s.actors = []*Conversation{c}
	all := make(chan struct{})
	go s.writeQueued()
	go func() {
		defer close(all)
		s.readOutput()
	}()
	return c, all
}

// actor returns the actor with this name, or nil. Callers hold mu.
func (s *session) actor(name string) *Conversation {
	if i := slices.IndexFunc(s.actors, func(a *Conversation) bool { return a.name == name }); i >= 0 {
		return s.actors[i]
	}
	return nil
}

// end completes the open operations of a program that has ended.
func (s *session) end(why string, uncaught record.Thrower) {
	ended := fmt.Errorf("client %s %w (%s)", s.process, ErrEnded, why)
	s.mu.Lock()
	byItself := !s.closed && s.err == nil // otherwise the harness closed it, or killed it for breaking the protocol
	if byItself {
		s.err = ended
	}
	for _, a := range s.actors {
		if !s.closed {
			on, _ := json.Marshal(record.Ending{On: a.name, Uncaught: uncaught}) // strings can always be encoded
			e := history.Event{Process: history.Harness, Type: history.Info, F: history.Close, Value: on, Until: s.heard}
			if byItself {
				e.Error = ended.Error()
			}
			s.rec.Record(e)
		}
		if byItself {
			a.complete(Response{Type: history.Info, Error: ended.Error()}, ended)
		} else {
			const unanswered = "no response before the run ended"
			a.complete(Response{Type: history.Info, Error: unanswered}, fmt.Errorf("client %s: %s", a.name, unanswered))
		}
	}
	s.mu.Unlock()
	close(s.gone)
}

// request sends a request under the next ID, which it returns. It writes into the pipe, so that
// usually no other goroutine has to run first. If the pipe is full, for example because the client
// has been frozen for long, it leaves the request to writeQueued. So callers never wait.
//
// The queue has room for an operation of each actor and for close. Only a client that answers
// requests without reading them can fill it. Its further requests are dropped and stay unanswered.
// Callers hold mu.
func (s *session) request(r Request) int64 {
	s.last++
	r.ID = s.last
	room := len(s.actors) + 2 // an answer may come before writeQueued has removed its request
	s.sent = append(s.sent[max(0, len(s.sent)-room):], s.rec.Now())
	s.write(r)
	return r.ID
}

// write writes a request or a notice, as [session.request] describes. Callers hold mu.
func (s *session) write(r Request) {
	room := 2 * (len(s.actors) + 2) // each request may have a Cancel
	l, err := json.Marshal(r)
	if err != nil {
		panic(err) // marshalling a Request cannot fail
	}
	l = append(l, '\n')
	if len(s.queue) == 0 {
		l = l[s.program.writeNow(l):]
	}
	if len(l) > 0 && len(s.queue) < room {
		s.queue = append(s.queue, l)
		select {
		case s.wake <- struct{}{}:
		default:
		}
	}
}

// writeQueued writes the queued requests to the client, however slowly it reads.
func (s *session) writeQueued() {
	for {
		select {
		case <-s.wake:
		case <-s.gone:
			return
		}
		s.mu.Lock()
		for len(s.queue) > 0 {
			l := s.queue[0]
			s.mu.Unlock()
			if _, err := s.program.Write(l); err != nil {
				// The client has closed its input or ended. Its output tells more about the
				// reason, and readOutput notices its end.
				return
			}
			s.mu.Lock()
			s.queue = s.queue[1:]
		}
		s.mu.Unlock()
	}
}

// readOutput records the output of the client until it ends.
func (s *session) readOutput() {
	lines := bufio.NewScanner(s.program)
	lines.Buffer(make([]byte, 0, 4096), MaxLine+len("\n"))
	for n := 1; lines.Scan(); n++ {
		if err := s.handleLine(lines.Bytes()); err != nil {
			s.fail(fmt.Errorf("line %d of client %s's output is wrong: %w: %s", n, s.process, err, excerpt([]byte(s.secrets.Hide(lines.Text())))))
			return
		}
	}
	if errors.Is(lines.Err(), bufio.ErrTooLong) {
		s.fail(fmt.Errorf("client %s %w", s.process, ErrLongLine))
	}
}

// excerpt quotes the beginning of a line.
func excerpt(l []byte) string {
	const most = 120
	if len(l) > most {
		return fmt.Sprintf("%q and %d bytes more", l[:most], len(l)-most)
	}
	return fmt.Sprintf("%q", l)
}

// handleLine records one line of the client's output.
func (s *session) handleLine(l []byte) error {
	if l = Trim(l); len(l) == 0 {
		return nil
	}
	r, err := Parse(l)
	if err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.heard = s.rec.Now()
	if r.F == history.Lost && r.ID == 0 {
		return s.handleNotice(r)
	}
	if r.F == record.CrashEvent && r.ID == 0 {
		s.noteCrash(r)
		return nil
	}
	return s.handleAnswer(r)
}

// handleNotice records a loss notice. Callers hold mu.
func (s *session) handleNotice(r Response) error {
	a := s.actors[0]
	if s.hello.Can(CanActors) && (r.Actor != "" || len(s.actors) > 1) {
		if a = s.actor(r.Actor); a == nil {
			return errors.New(`it is a loss notice, but its "actor" is missing or not one of this client's`)
		}
	}
	if a.notices == 0 {
		return errors.New("it is a loss notice, but the client has already sent one for each acquire")
	}
	a.notices--
	s.rec.Record(history.Event{Process: a.name, Type: history.Info, F: history.Lost, Key: strings.TrimPrefix(r.Key, s.space), Error: r.Error, Until: s.known(r)})
	return nil
}

// handleAnswer completes the request that r answers. Callers hold mu.
func (s *session) handleAnswer(r Response) error {
	switch r.Type {
	case history.OK, history.Fail, history.Info:
	default:
		return fmt.Errorf(`it has type %q, wanted "ok", "fail" or "info"`, r.Type)
	}
	if s.closing != 0 && r.ID == s.closing {
		s.clean = r.Type == history.OK && !s.killed
		return nil
	}
	i := slices.IndexFunc(s.actors, func(a *Conversation) bool { return a.open != nil && a.open.request.ID == r.ID })
	if i < 0 {
		return fmt.Errorf("it answers request %d, which is not open", r.ID)
	}
	a := s.actors[i]
	if a.open.request.F == history.Check && r.Type == history.OK {
		var holds bool
		if json.Unmarshal(r.Value, &holds) != nil {
			return errors.New("the response to a check has no value true or false")
		}
	}
	if r.TTL < 0 || r.Valid < 0 {
		return errors.New("lease_ms and valid_ms must not be negative")
	}
	a.complete(r, nil)
	return nil
}

// known returns the earliest time at which a client behind an agent can have sent a message, or
// 0 if there is no agent. A delay between agent and harness can so hide an overlap of two holders,
// but never invent one. Callers hold mu.
//
// Messages arrive in order, so all requests after r.After are still open. That is why sent needs
// only a few more entries than there are actors.
func (s *session) known(r Response) int64 {
	later := s.last - r.After
	if r.Elapsed == 0 || later < 0 || later >= int64(len(s.sent)) {
		return 0
	}
	return min(s.sent[len(s.sent)-1-int(later)]+r.Elapsed, s.rec.Now())
}

// fail kills the client; the outcomes of its open operations are unknown.
func (s *session) fail(err error) {
	s.mu.Lock()
	if s.err == nil && !s.closed {
		s.err = err
	}
	for _, a := range s.actors {
		a.complete(Response{Type: history.Info, Error: err.Error()}, err)
	}
	s.mu.Unlock()
	s.kill()
}

// kill ends the program. An answer to close that is read later does not count as clean.
func (s *session) kill() {
	s.mu.Lock()
	s.killed = true
	s.mu.Unlock()
	s.program.kill()
}
