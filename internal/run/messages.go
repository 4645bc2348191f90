package run

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/verdict"
	"github.com/lockcheck/lockcheck/nemesis"
	"github.com/lockcheck/lockcheck/nemesis/network/proxy"
	"github.com/lockcheck/lockcheck/scenarios"
)

// Kinds of faults that can begin at a message, named as in package nemesis. All except a
// reset and a restart last longer than a lease.
const (
	delayMessage    = "latency"   // the message arrives late, and so does everything after it on the connection
	breakConnection = "reset"     // the connection breaks before the message arrives
	cutOffClient    = "partition" // the client and the servers cannot reach each other
	pauseClient     = "pause"     // the client is frozen
	killClient      = "kill"      // the client dies
	restartServer   = "restart"   // the server restarts before the message arrives
	jumpClock       = "clock"     // the server's clock jumps ahead before the message arrives
)

// messageFaults are the kinds of faults that can begin at a message. A correct lock
// tolerates all of them except serverFaults.
var (
	messageFaults = append([]string{delayMessage, breakConnection, cutOffClient, pauseClient, killClient}, serverFaults...)
	serverFaults  = []string{restartServer, jumpClock}
)

// messageFaultDuration returns how long a fault at a message lasts.
func messageFaultDuration(lease time.Duration) time.Duration { return lease * 3 / 2 }

// describeMessageFault describes a fault at a message that lasts for d.
func describeMessageFault(f scenarios.MessageFault, d time.Duration) string {
	what := fmt.Sprintf("delay of %v", d)
	switch f.Fault {
	case breakConnection:
		what = "broken connection"
	case cutOffClient:
		what = fmt.Sprintf("%s cut off for %v", f.Client, d)
	case pauseClient:
		what = fmt.Sprintf("%s frozen for %v", f.Client, d)
	case killClient:
		what = fmt.Sprintf("%s killed", f.Client)
	case restartServer:
		what = fmt.Sprintf("%s restarted", f.Server())
	case jumpClock:
		what = fmt.Sprintf("clock of %s %v ahead for %v", f.Server(), d, d)
	}
	return what + " at " + f.Message.String()
}

// messages numbers the messages of a run as they pass the proxies, and injects faults at
// the moments of some of them.
type messages struct {
	*record
	faults *faults

	mu         sync.Mutex
	waiting    []scenarios.MessageFault // not injected yet
	failed     []error                  // why faults could not be injected
	all        []scenarios.Message
	operations map[string]operation // last operation that each client invoked
	counts     map[[2]string]int    // number of operations so far, by client and kind
	links      map[proxy.Link]*exchange
	reconnect  map[string]time.Time // when the partition of each client ends
}

// operation is an operation of a client.
type operation struct {
	kind    string // such as "acquire"
	nth     int    // counted per client and kind, from 1; an acquire after a refused one has the same number
	refused bool   // it was an acquire, and was refused
}

// exchange is what an operation has sent and received on a link.
type exchange struct {
	operation
	requests int            // number of requests without repetitions
	replies  int            // number of replies without repetitions
	size     int            // size of the last request
	answers  map[int]answer // last replies, by the size of the request
}

// answer is the reply to a request.
type answer struct {
	content  []byte
	repeated bool // it is the same as the reply to the previous request of that size
}

// watchMessages starts to number the messages of a run. It injects each fault in the run's
// options when the message of that fault comes. The proxies must call examine for each
// message.
func watchMessages(r *record, fs *faults) *messages {
	m := &messages{
		record: r, faults: fs, waiting: slices.Clone(r.scenario.Messages),
		operations: map[string]operation{}, counts: map[[2]string]int{}, links: map[proxy.Link]*exchange{}, reconnect: map[string]time.Time{},
	}
	r.events.Watch(m.observe)
	return m
}

// observe counts the operations of the clients.
func (m *messages) observe(e history.Event) {
	m.mu.Lock()
	defer m.mu.Unlock()
	last := m.operations[e.Process]
	switch {
	case e.Type == history.Fail && e.F == history.Acquire:
		last.refused = true
	case e.Type != history.Invoke, last.refused && e.F == history.Acquire:
		return // nothing new: a client that cannot wait for the lock tries again
	default:
		m.counts[[2]string{e.Process, e.F}]++
		last = operation{kind: e.F, nth: m.counts[[2]string{e.Process, e.F}]}
	}
	m.operations[e.Process] = last
}

// seen returns the messages so far, without repetitions.
func (m *messages) seen() []scenarios.Message {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Clone(m.all)
}

// end records the messages if the scenario is repeated with faults at them, and the faults
// whose messages never came. It returns an error if a fault could not be injected.
func (m *messages) end() error {
	if m.scenario.SingleFaults && len(m.scenario.Messages) == 0 {
		note(m.events, history.Event{F: messagesEvent, Value: encode(m.seen())})
	}
	m.mu.Lock()
	missed, err := m.waiting, errors.Join(m.failed...)
	m.waiting = nil
	m.mu.Unlock() // the watcher of events locks it
	for _, f := range missed {
		note(m.events, history.Event{F: verdict.MissedEvent, Error: fmt.Sprintf("the fault did not happen, because its message was never sent: %s", f)})
	}
	return err
}

// examine decides what happens to a message. It injects the fault that waits for the
// message, if there is one.
func (m *messages) examine(p proxy.Message) proxy.Treatment {
	if !slices.Contains(m.servers, p.Target) {
		return proxy.Treatment{}
	}
	m.mu.Lock()
	message, repeated := m.identify(p)
	n := -1
	if !repeated {
		m.all = append(m.all, message)
		n = slices.IndexFunc(m.waiting, func(f scenarios.MessageFault) bool { return f.Message == message })
	}
	if n < 0 {
		defer m.mu.Unlock()
		return proxy.Treatment{Delay: max(0, time.Until(m.reconnect[p.Source]))}
	}
	f := m.waiting[n]
	m.waiting = slices.Delete(m.waiting, n, n+1)
	duration := messageFaultDuration(m.options.TTL)
	if f.Fault == cutOffClient {
		m.reconnect[p.Source] = time.Now().Add(duration)
	}
	m.mu.Unlock() // inject records events, and their watcher locks mu
	return m.inject(f, duration)
}

// identify returns the identity of a message. It returns true if the message has no content,
// or only repeats an earlier exchange, as when a client polls. A fault there would test
// nothing new.
func (m *messages) identify(p proxy.Message) (message scenarios.Message, repeated bool) {
	x := m.links[p.Link]
	if current := m.operations[p.Source]; x == nil || x.kind != current.kind || x.nth != current.nth {
		x = &exchange{operation: current, answers: map[int]answer{}}
		m.links[p.Link] = x
	}
	message = scenarios.Message{Client: p.Source, Do: x.kind, Nth: x.nth}
	content := p.Content()
	if len(content) == 0 {
		return message, true
	}
	if p.Up {
		x.size = len(content)
		if x.answers[x.size].repeated {
			return message, true
		}
		x.requests++
		message.To, message.Number = p.Target, x.requests
		return message, false
	}
	repeated = bytes.Equal(x.answers[x.size].content, content)
	x.answers[x.size] = answer{content, repeated}
	if repeated {
		return message, true
	}
	x.replies++
	message.From, message.Number = p.Target, x.replies
	return message, false
}

// inject injects a fault at its message, and returns what the proxy must do with the
// message. The fault ends after the duration.
func (m *messages) inject(f scenarios.MessageFault, duration time.Duration) proxy.Treatment {
	remark(m.events, describeMessageFault(f, duration))
	heal := func(injected *fault) {
		time.AfterFunc(duration, func() { _ = m.faults.heal(context.Background(), injected) }) // the history shows a failure
	}
	if !slices.Contains([]string{delayMessage, breakConnection, cutOffClient}, f.Fault) {
		var params map[string]string
		target := f.Client
		if slices.Contains(serverFaults, f.Fault) {
			target = f.Server()
		}
		if f.Fault == jumpClock {
			params = map[string]string{"jump": duration.String()}
		}
		injected, err := m.faults.inject(context.Background(), f.Fault, params, []string{target})
		if err != nil {
			m.mu.Lock()
			m.failed = append(m.failed, err)
			m.mu.Unlock()
		} else {
			heal(injected)
		}
		if f.Fault == pauseClient {
			return proxy.Treatment{Delay: duration} // as if the client had not sent the message yet
		}
		return proxy.Treatment{} // the servers still receive what a dead client had sent
	}
	kind, _ := nemesis.Find(f.Fault) // the constants name registered kinds
	shown := &fault{Fault: over{}, kind: kind, targets: []string{f.Client}}
	m.faults.add(shown)
	m.faults.note(shown, history.Invoke, "", nil)
	m.faults.note(shown, history.OK, nemesis.Proof(describeMessageFault(f, duration)), nil)
	if f.Fault == breakConnection {
		duration = 0
		heal(shown)
		return proxy.Treatment{Break: true}
	}
	heal(shown)
	return proxy.Treatment{Delay: duration}
}

// over is a fault that needs no healing, because the proxy's treatment of the message ends
// by itself.
type over struct{}

// Inject implements nemesis.Fault.
func (over) Inject(context.Context, []nemesis.Target) (nemesis.Proof, error) { return "", nil }

// Heal implements nemesis.Fault.
func (over) Heal(context.Context) (nemesis.Proof, error) { return "", nil }
