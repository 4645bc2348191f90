package model

import (
	"cmp"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

// Idle is the copies of a service without any request.
type Idle struct{ Run }

func (o Idle) teach(m *Model) error {
	m.Polls, m.Quiet = m.Interpret(o.Calls), Moment
	m.Filter.SkipBackground(o.Changes)
	return nil
}

// FirstTry is a request alone for the first time, until the copies have been silent for a second.
type FirstTry struct{ Run }

func (o FirstTry) teach(m *Model) error {
	m.Quiet = max(m.Quiet, m.PollInterval(o.Calls)*5/4)
	last := o.Requests[0].Answered
	for _, c := range m.Interpret(o.Calls) {
		if c.Sent > last {
			m.Lingers, m.Quiet, last = true, max(m.Quiet, Moment+time.Duration(c.Sent-last)*3/2), c.At()
		}
	}
	stored := slices.ContainsFunc(o.Changes, func(c contents.Change) bool { return c.Server != servicelog.API && !c.Expires })
	if o.Requests[0].Index == 0 && !stored && m.config.Invariant != "" {
		m.Reset = cmp.Or(m.Reset, m.config.Setup)
	}
	m.serial.unconfirmed = append(m.serial.unconfirmed, o.Run)
	return nil
}

// PollInterval returns how often an idle copy looks at a table that some calls have written, as
// the sender of an outbox does, or 0.
func (m *Model) PollInterval(calls servicelog.Calls) (longest time.Duration) {
	written := m.Interpret(calls).With(servicelog.Writes).Where(func(c *servicelog.Call) bool { return c.Objects != nil })
	for _, poll := range m.Polls {
		next := m.Polls.After(poll).Of(poll.Copy).Where(poll.Repeats).First()
		if next != nil && slices.ContainsFunc(written, func(w *servicelog.Call) bool { return w.Affects(poll) }) {
			longest = max(longest, time.Duration(next.Sent-poll.Sent))
		}
	}
	return longest
}

// InTurn is each pair of requests one after another, beginning with either copy. It has the run after each request.
type InTurn struct{ Runs []Run }

func (o InTurn) teach(m *Model) error {
	firstTries := m.serial.unconfirmed
	m.serial.unconfirmed = m.readAll(o.Runs)
	err := m.learnNoise(m.serial.unconfirmed...)
	for i, first := range firstTries {
		err = cmp.Or(err, m.learnNoise(m.Serial(i).with(first.Changes), m.Serial(i).with(m.traces[i].Changes)))
	}
	return err
}

func (m *Model) readAll(runs []Run) (all []Run) {
	for _, run := range runs {
		all = append(all, m.read(run))
	}
	return all
}

// Counters is a request alone, and then again for each of [CountersIn].
type Counters struct {
	Run
	Shifted []Shifted
}

func (o Counters) teach(m *Model) error {
	var tables []string
	for _, shifted := range o.Shifted {
		if tables = append(tables, shifted.Counter); m.read(shifted.Run).Requests[0].Outcome == servicelog.Done { // else it counts toward a limit
			m.learnCounter(o.Run, shifted)
		}
	}
	i := o.Requests[0].Index
	m.Filter.ChooseExpiring(m.Serial(i).Changes, m.Serial(i, i).Changes, tables)
	return nil
}

// Unlocked is a request that leaves keys to expire, and the next one after lockcheck has removed those keys.
// They are leases if the next request does no more without them. Otherwise they limit a rate, or remember the request.
type Unlocked struct{ Once, Next Run }

func (o Unlocked) teach(m *Model) error {
	both := o.Next
	both.Requests = slices.Concat(o.Once.Requests, o.Next.Requests)
	if m.difference(m.Serial(both.Order()...), m.read(both)) == "" {
		m.learnLeases(o.Once)
	}
	return nil
}

// Alone is a request that nothing has slowed down. It is the last experiment with that request.
type Alone struct{ Run }

func (o Alone) teach(m *Model) error {
	r := o.Requests[0]
	m.profile(r, o.Calls, r.Sent)
	p := &m.Requests[r.Index]
	p.reads = len(p.Calls().With(servicelog.Writes)) == 0 && len(m.rowsOf(r.Index)) == 0 && m.config.Invariant == ""
	if r.Index+1 < len(m.Requests) {
		return nil
	}
	if !m.Lingers {
		m.Quiet = 0
	}
	return cmp.Or(m.confirm(m.serial.unconfirmed...), m.checkEffects())
}

// checkEffects returns an error if nothing could show a flaw of a request.
func (m *Model) checkEffects() error {
	for i, r := range m.Requests {
		alone := m.filtered(m.Serial(i))
		shows := len(alone.Rows) > 0 || m.config.Invariant != ""
		for j := range m.Requests {
			shows = shows || m.compared(m.Serial(j, i).Requests[1]) != alone.Answers[0]
		}
		if !shows {
			return m.provesNothing("the request "+r.Title, "Choose a request that writes, and give the program {url} or {data.url}")
		}
	}
	return nil
}

func (m *Model) provesNothing(subject, advice string) error {
	return doubt("%s changes nothing that lockcheck compares, so a pass would prove nothing. %s", subject,
		strings.Join(append([]string{advice + ". For data in other stores, add --invariant"}, m.Filter.Notes()...), "; "))
}

// usualRefusal matches the JSON in which services refuse a request with the status 200.
var usualRefusal = regexp.MustCompile(`^\s*\{[^{}]*"(?:ok|success)"\s*:\s*false|^\s*\{\s*"errors?"\s*:\s*(?:"[^"]|\{\s*"|\[\s*[{"])`)

func (m *Model) answerOfService(r *Request, _ servicelog.Calls) {
	r.Answer = servicelog.Answer{Outcome: servicelog.Done, Status: strconv.Itoa(r.Reply.Code)}
	switch code := r.Reply.Code; {
	case code >= http.StatusInternalServerError, code == http.StatusRequestTimeout:
		r.Outcome = servicelog.Unknown
	case code >= http.StatusBadRequest:
		r.Outcome = servicelog.Refused
	case r.Reply.Exit != "":
		r.Answer = servicelog.Answer{Outcome: servicelog.Unknown, Status: r.Reply.Exit}
	case code == 0:
		r.Status = Succeeded
	case code < 0: // as in a pipeline that hides the failure of curl
		r.Answer = noAnswer
	}
	usual := m.config.Refused == "" && r.Outcome == servicelog.Done && usualRefusal.MatchString(r.Reply.Body)
	if usual || r.Outcome != servicelog.Refused && (m.isNamedRefusal(strings.TrimSpace(r.Reply.Body)) || m.isNamedRefusal(r.Status)) {
		r.Outcome, r.Status = servicelog.Refused, r.Status+" (refused)"
	}
}

// isNamedRefusal reports whether a text matches --refused.
func (m *Model) isNamedRefusal(text string) bool {
	found, _ := regexp.MatchString(m.config.Refused, text) // program.Config.Check reports the error
	return found && m.config.Refused != ""
}

func (m *Model) compileService(s *Story, l *servicelog.Log) {
	for i, r := range s.Requests {
		if r.Reply.RetryAfter { // the service has refused on purpose
			l.Requests[i].Failure = ""
		}
	}
	m.markUnfinished(s, l)
}
