package replicas

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/internal/kinds/programs/process"
	"github.com/lockcheck/lockcheck/internal/kinds/services/execute/traffic"
	"github.com/lockcheck/lockcheck/internal/kinds/services/explain/callsite"
	"github.com/lockcheck/lockcheck/internal/kinds/services/judge/oracle"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/sys/logfile"
	"github.com/lockcheck/lockcheck/internal/wire/protocol"
	"github.com/lockcheck/lockcheck/scenarios"
)

// Blamed is a call whose source line Locate should find. Request is the index of the request that sends it.
type Blamed struct {
	*servicelog.Call
	Request int
}

// Locate returns the lines that send one or two calls, as far as it finds them. It lets each call fail in a run
// of its own, which nothing judges. The next story gets new processes in place of those that have seen such a failure.
// A story must have been played.
func (p *Player) Locate(ctx context.Context, calls ...Blamed) []servicelog.Origin {
	s := p.session
	suspects, provoked := make([]callsite.Suspect, len(calls)), false
	for i, c := range calls {
		if suspects[i].Call = c.Call; c.Origin == "" && p.CanPlay() && s.model.Requests[c.Request].Has(c.Call) {
			sender := sentBy{s.model.Requests[c.Request].Title, learn.PlaceOf(c.Call), c.Form}
			if _, known := s.provoked[sender]; !known {
				s.trouble = trouble{ctx: ctx}
				s.provoked[sender], provoked = newStory(s, Pace{}, nil).provoke(c), true
				s.spent = s.failed() && !errors.Is(s.err, oracle.ErrMissed)
			}
			suspects[i].Output = s.provoked[sender]
		}
	}
	open := func(path string) (text, local string) {
		for _, r := range s.copies[1:] {
			if text, local = s.site.openSource(r, path); text != "" {
				break
			}
		}
		return text, local
	}
	origins := (&callsite.Checkout{Folders: s.site.folders(), Open: open, Hide: s.rig.Hide}).Locate(suspects...)
	if provoked && s.Config.Records() && s.seen.Start > learn.SlowStart && s.a.Runs() { // an application may have dozens of findings
		s.trouble = trouble{ctx: ctx}
		s.learn(learn.Repeat{Run: s.alone(0)})
		provoked = s.failed()
	}
	// A worker may have left its item anywhere, so only new servers are safe.
	for _, c := range calls {
		s.spent = provoked && (s.senderOf(c.Call).Stop() != nil || s.Config.Kind.FindsWork()) || s.spent
	}
	return origins
}

// senderOf returns the copy that sends a call when the first copy gets a request.
func (s *session) senderOf(c *servicelog.Call) *replica { return s.copyOf(c.Place().By) }

// sentBy identifies a call of a request. Several findings may blame it, and it need fail only once.
type sentBy struct {
	request string
	place   scenarios.Message
	form    uint32
}

// provocation is the line with which a copy's log tells of a call that was made to fail.
const provocation = "lockcheck: to find the line of a finding, it now lets one call fail"

// provoke lets a call of a lone request fail, and returns what the program says about that. It returns "" unless the
// program mentions the server's error, because any other stack trace may be of another call.
func (t *story) provoke(c Blamed) (output string) {
	const patience = 750 * time.Millisecond
	defer t.letGo()
	t.do(func() { t.driver.begin(t) }, func() { t.reach(c) })
	sender := t.senderOf(c.Call)
	held := t.traffic.Held(sender.name)
	if t.failed() || len(held) == 0 || !t.traffic.Spoil(held[0]) {
		return ""
	}
	said := t.listen(sender)
	t.traffic.Admit(sender.name)
	t.traffic.Release(sender.name)
	t.watch.Await(t.model.Bound(), func() bool { return t.traffic.Read(held[0]).Answered != 0 && len(t.pending()) == 0 })
	t.watch.Await(patience, func() bool { return protocol.Rejection.MatchString(said()) })
	t.awaitIdle(sender, patience)
	for output != said() { // the rest of the trace may still be in a pipe
		output = said()
		t.watch.Settle(2 * moment)
	}
	if len(t.flights) > 0 && t.last().landed() && !protocol.Rejection.MatchString(output) { // a server for development shows the trace in its answer
		output = t.last().Reply.Body
	}
	if !protocol.Rejection.MatchString(output) {
		return ""
	}
	return output
}

// reach starts a request, and holds it back before a call.
func (t *story) reach(c Blamed) {
	m := scenarios.Move{Name: Work, Client: First, At: scenarios.At{To: c.Server, Command: c.Command, Number: c.Number}}
	switch sender := t.senderOf(c.Call); {
	case c.Polled: // each poll comes from the same line
		t.traffic.Hold(sender.name, func(poll *traffic.Call, reply bool) bool { return !reply && poll.Repeats(c.Call) })
		t.traffic.Admit(sender.name)
		t.watch.Await(max(3*t.model.Chance, t.model.Timers.PollInterval(t.model.Serial(c.Request))*5/4), func() bool { return t.watch.Holds(sender.name) })
	case t.Config.Kind.FindsWork():
		t.make(m)
	default:
		t.request(c.Request, sender, m.At.Message())
	}
}

// letGo ends all holds and requests.
func (t *story) letGo() {
	for _, r := range t.copies {
		t.traffic.Release(r.name)
	}
	for _, f := range t.flights {
		f.abandon()
	}
}

// listen returns a function that returns what a copy has printed since this call. That includes what it has added to
// the log files that it has open.
func (s *session) listen(r *replica) func() string {
	const most = 1 << 18
	log, err := s.rig.Log(r.LogName())
	if s.fail(err); err != nil {
		return func() string { return "" }
	}
	fmt.Fprintln(log, provocation)
	sizes := map[string]int64{}
	for _, path := range process.OpenFiles(r.Processes()) {
		if info, err := os.Stat(path); err == nil && filepath.Ext(path) == ".log" && !s.Config.Contained() {
			sizes[path] = info.Size()
		}
	}
	return func() string {
		said := strings.Split(log.End(most), provocation)
		text := said[len(said)-1]
		for path, size := range sizes {
			if info, err := os.Stat(path); err == nil && info.Size() > size {
				text += logfile.End(path, min(most, info.Size()-size))
			}
		}
		return text
	}
}
