package stage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/wire"
	"github.com/lockcheck/lockcheck/nemesis"
	"github.com/lockcheck/lockcheck/nemesis/network/proxy"
	"github.com/lockcheck/lockcheck/scenarios"
)

// MessageFaultDuration returns how long a fault at a message lasts.
func MessageFaultDuration(lease time.Duration) time.Duration { return lease * 3 / 2 }

// messageFaults injects the scenario's faults when the wire has found their messages.
type messageFaults struct {
	stage *Stage
	wire  *wire.Wire
	over  chan struct{} // closed when the story has ended

	mu     sync.Mutex
	failed []error // why faults could not be injected
}

// watchMessages starts to read the traffic between the clients and the lock's servers.
func (s *Stage) watchMessages(ctx context.Context) *messageFaults {
	m := &messageFaults{stage: s, over: make(chan struct{})}
	o := wire.Options{
		Events: s.Events, Secrets: s.Secrets, Servers: s.Servers(), Nodes: map[string]string{}, Faults: s.Scenario.Messages, Limit: s.MessageLimit,
		Followed: len(s.Scenario.Moves) > 0, Every: s.Program, Transcribed: !s.Program && (s.MessageLimit > 0 || s.Kept),
		Hit: func(h wire.Hit) { m.carryOut(context.WithoutCancel(ctx), h) },
	}
	for _, who := range s.Scenario.Clients {
		o.Nodes[who] = s.NodeOf(who)
	}
	o.Software = map[string]string{}
	for _, e := range s.Endpoints() {
		o.Software[e.Name] = e.Software
	}
	m.wire = wire.New(o)
	s.net.mesh.Tap(m.wire.Tap)
	s.Events.Watch(func(e history.Event) {
		if e.F == history.Acquire && (e.Type == history.OK || e.Type == history.Fail) {
			s.net.mesh.Answered(s.NodeOf(e.Process))
		}
	})
	return m
}

// carryOut injects a fault at its message, and heals it when its time or the story is over.
func (m *messageFaults) carryOut(ctx context.Context, h wire.Hit) {
	f, err := m.stage.InjectAt(ctx, h)
	if err != nil {
		m.mu.Lock()
		defer m.mu.Unlock()
		m.failed = append(m.failed, err)
		return
	}
	if !f.Kind.AtMessage.Holds {
		h.Release()
	}
	if !f.Kind.AtMessage.Instant {
		select {
		case <-time.After(MessageFaultDuration(m.stage.Lease)):
		case <-m.over:
		}
	}
	ctx, cancel := context.WithTimeout(ctx, teardownTimeout)
	defer cancel()
	_ = m.stage.Heal(ctx, f) // the history shows a failure: a step's fault may have reset the probes
}

// Follow follows the traffic of a client's node; see [wire.Wire.Follow]. It returns nil if no
// traffic passes proxies. The scenario must have moves.
func (s *Stage) Follow(who string, awaited scenarios.Message) *wire.Following {
	if s.messages == nil {
		return nil
	}
	return s.messages.wire.Follow(who, awaited)
}

// Transcribe records the requests since origin; see [wire.Wire.Transcribe].
func (s *Stage) Transcribe(origin int64) {
	if s.messages != nil {
		s.messages.wire.Transcribe(origin)
	}
}

// Overtake records that a message is held back, as a fault on its client. Healing the fault lets the
// message go on.
func (s *Stage) Overtake(ctx context.Context, h wire.Hit) (*Fault, error) {
	return s.inject(ctx, &Fault{Fault: heldBack(h), Kind: nemesis.Kind{Name: record.Overtaking}}, s.member(s.NodeOf(h.Client)))
}

// Withhold is Overtake for a message that is held back until its client loses patience.
func (s *Stage) Withhold(ctx context.Context, h wire.Hit) (*Fault, error) {
	return s.inject(ctx, &Fault{Fault: heldBack(h), Kind: nemesis.Kind{Name: record.Withhold}}, s.member(s.NodeOf(h.Client)))
}

// heldBack is a message as a fault.
type heldBack wire.Hit

// Inject implements nemesis.Fault.
func (h heldBack) Inject(context.Context, []nemesis.Target) (nemesis.Proof, error) {
	return nemesis.Proof("the proxy delays " + h.Name), nil
}

// Heal implements nemesis.Fault.
func (h heldBack) Heal(context.Context) (nemesis.Proof, error) {
	h.Release()
	return "the message goes on", nil
}

// InjectAt injects a fault while the wire holds back its message.
func (s *Stage) InjectAt(ctx context.Context, h wire.Hit) (*Fault, error) {
	kind, err := nemesis.Find(h.Fault)
	if err != nil {
		return nil, err
	}
	at := nemesis.Message{Client: h.Client, Server: h.Server(), Request: h.To != "", Servers: s.Servers(), For: MessageFaultDuration(s.Lease)}
	made, on, err := kind.MakeAt(at)
	if err != nil {
		return nil, err
	}
	target, err := s.Target(kind, on)
	if err != nil {
		return nil, err
	}
	if slices.Contains(kind.Needs, nemesis.Links) {
		target = scoped{s.member(target.Name()), h.Scope}
	}
	record.Remark(s.Events, kind.AtMessage.Describe(at)+" at "+h.Describe(h.Name))
	return s.inject(ctx, &Fault{Fault: made, Kind: kind}, target)
}

// scoped is a node at the moment of one of its messages.
type scoped struct {
	member
	scope *proxy.Scope
}

// Scope implements network.Scoped.
func (s scoped) Scope() *proxy.Scope { return s.scope }

// end heals the faults and records the messages. If the story was played to its end, it records
// the faults whose messages never came. It returns an error if a fault could not be injected. m
// may be nil.
func (m *messageFaults) end(played bool) error {
	if m == nil {
		return nil
	}
	close(m.over)
	s, names := m.stage, m.wire.End()
	for i, f := range s.Scenario.Messages {
		name, hit := names[i]
		s.report.AtMessages = append(s.report.AtMessages, f.Fault+" at "+f.Describe(cmp.Or(name, f.Command)))
		if !hit && played {
			record.Note(s.Events, history.Event{F: record.MissedEvent, Error: fmt.Sprintf("the fault did not happen, because its message was never sent: %s%s", f, m.wire.Hint(f.Message))})
		}
	}
	return errors.Join(m.failed...)
}
