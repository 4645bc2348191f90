package learn

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/normalize"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
	"github.com/lockcheck/lockcheck/internal/sys/secret"
)

// Idle is the copies of a service without any request.
type Idle struct{ Run }

func (o Idle) teach(m *Model) error {
	for _, c := range o.Calls {
		m.Polls = append(m.Polls, m.WithRole(*c))
	}
	m.Quiet = max(m.Quiet, Moment)
	m.Filter.LearnTimers(o.State)
	return nil
}

// Limits of one request. Each story keeps the rows of up to 21 requests, and the trace reads the data at each call.
const MostRows, MostCalls = 20_000, 2_000

// ManyCalls is the number of calls beyond which a recorded request is too dear for all its stories.
const ManyCalls = 30

// FirstTry is a request alone for the first time, until its work has ended.
type FirstTry struct{ Run }

func (o FirstTry) teach(m *Model) error {
	m.learnLateWork(o.Run)
	stored := slices.ContainsFunc(o.Changes, func(c contents.Change) bool { return c.Server != servicelog.API && !c.Expires })
	if o.Requests[0].Index == 0 && !stored && m.config.Invariant != "" && !m.config.Records() {
		m.Reset = cmp.Or(m.Reset, m.config.Setup)
	}
	m.serial.firstTries = append(m.serial.firstTries, o.Run)
	return nil
}

// CheckSize returns an error if a request alone is too large to be tested.
func (m *Model) CheckSize(run Run) error {
	if calls := len(m.Interpret(run.Calls)); len(run.Changes) > MostRows || calls > MostCalls {
		return doubt("the request %s changes %d rows with %d calls, and the limits are %d and %d: test it with less data",
			m.Requests[run.Requests[0].Index].Title, len(run.Changes), calls, MostRows, MostCalls)
	}
	return nil
}

// InTurn is each pair of requests one after another, beginning with either copy. It has the run after each request.
type InTurn struct{ Runs []Run }

func (o InTurn) teach(m *Model) error {
	m.serial.unconfirmed = m.readAll(o.Runs)
	for _, run := range m.serial.unconfirmed {
		// The filter keeps what it learns from. A large run rarely shows more than its beginning, and confirm notices if it does.
		if isLarge := len(run.Requests) > 2 && len(run.Changes) > MostRows; !isLarge || m.Serial(run.Order()...).Requests == nil {
			m.learnNoise(run)
		}
		m.learnLateRefusals(run)
	}
	for i := range m.Requests {
		m.learnNoise(m.serial.firstTries[i], m.traces[i].Run)
		m.learnTokens(i)
	}
	return nil
}

// Counters is a request alone, and then again for each of its counters.
type Counters struct {
	Run
	Shifted []Shifted
}

func (o Counters) teach(m *Model) error {
	m.learnCounters(o.Run, slices.DeleteFunc(slices.Clone(o.Shifted), func(shifted Shifted) bool {
		return m.read(shifted.Run).Requests[0].Outcome != servicelog.Done // then it counts toward a limit
	}))
	return nil
}

// Unlocked is a request that leaves keys to expire, and the next one after lockcheck has removed those keys.
// They are leases if the next request does no more without them. Otherwise they limit a rate, or remember the request.
type Unlocked struct{ Once, Next Run }

func (o Unlocked) teach(m *Model) error {
	both := o.Next
	both.Requests = slices.Concat(o.Once.Requests, o.Next.Requests)
	m.update()
	first, now, isKey := m.serialView(both.Order()...), m.viewOf(m.read(both), normalize.Disturbance{}), m.Unreleased(o.Once.Calls)
	for _, v := range []*view{&first, &now} {
		v.Rows = slices.DeleteFunc(slices.Clone(v.Rows), func(r servicelog.Row) bool {
			return slices.ContainsFunc(o.Once.Changes, func(c contents.Change) bool { return c.Table == r.Table && isKey(c) })
		})
	}
	if m.differenceOf(first, now) == "" {
		m.learnLeases(o.Once)
		m.serial.views = nil
	}
	return nil
}

// Alone is a request that nothing has slowed down. It is the last experiment with that request.
type Alone struct{ Run }

func (o Alone) teach(m *Model) error {
	r := o.Requests[0]
	m.serial.unconfirmed = append(m.serial.unconfirmed, o.Run)
	m.learnAwaited(o.Run)
	if m.profile(r, o.Calls, r.Sent); r.Index+1 < len(m.Requests) {
		return nil
	}
	if !m.Lingers {
		m.Quiet = 0
	}
	runs := m.serial.unconfirmed
	m.serial.unconfirmed = nil
	if err := m.confirm(runs...); err != nil {
		return err
	}
	for i := range m.Requests {
		m.Requests[i].Rows = m.rowsOf(i)
	}
	return m.checkEffects()
}

// ErrNoEffect is in the error for a recorded request whose race could show nothing.
var ErrNoEffect = errors.New("changes nothing that lockcheck compares")

// checkEffects returns an error if nothing could show a flaw of a request.
func (m *Model) checkEffects() error {
	for i, r := range m.Requests {
		alone := m.serialView(i)
		shows := len(alone.Rows) > 0 || m.config.Invariant != ""
		for j := range m.Requests {
			shows = shows || m.Serial(j, i).Requests != nil && m.serialView(j, i).Answers[1] != alone.Answers[0]
		}
		if !shows && m.config.Records() {
			return doubt("it answers %s, and %w", m.quote(m.Serial(i).Requests[0]), ErrNoEffect)
		} else if !shows {
			return m.provesNothing(fmt.Sprintf("the request %s answers %s, and", r.Title, m.quote(m.Serial(i).Requests[0])),
				fmt.Sprintf("Choose a request that writes, and give the program {url} or {data.url}. If its work comes more than %v after its answer, raise --linger", m.config.Lingering()))
		}
	}
	return nil
}

func (m *Model) provesNothing(subject, advice string) error {
	return doubt("%s changes nothing that lockcheck compares, so a pass would prove nothing. %s", subject,
		strings.Join(append([]string{advice + ". For data in other stores, add --invariant"}, m.Filter.Notes()...), "; "))
}

// quote returns the status and the beginning of an answer, without secrets.
func (m *Model) quote(r Request) string {
	const longest = 120
	body := []rune(strings.Join(strings.Fields(secret.HideFields(m.hide(r.Reply.Body))), " "))
	return strings.TrimSpace(m.byStatus(r.Reply).Status + " " + string(body[:min(len(body), longest)]))
}

func (m *Model) compileService(s *Story, l *servicelog.Log) {
	for i, r := range s.Requests {
		if r.Reply.RetryAfter { // the service has refused on purpose
			l.Requests[i].Failure = ""
		}
	}
	m.markUnfinished(s, l)
}

// reviewService gives no verdict on the data of a story without overlap or fault, because that story is a serial run itself.
func (m *Model) reviewService(_ *Story, j *Judgement) error {
	if j.Read == nil || j.Fault() != "" || j.Overlaps() || j.Explained() {
		return nil
	}
	why := j.Harm().Why
	j.Read, j.Recovery, j.Invariant = nil, nil, nil
	return m.Disagree(why)
}
