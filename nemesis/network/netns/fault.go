package netns

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/nemesis"
)

func init() {
	nemesis.Register(nemesis.Kind{
		Name:      "packets",
		Summary:   "drop the IP packets between nodes. No connection is closed, so each side notices the fault only through its own timeouts",
		Available: Available,
		Needs:     []string{nemesis.Namespaces},
		Params: map[string]string{
			"direction": "which packets to drop: those sent to the targets (`to`), those sent by the targets (`from`), or `both` (the default)",
			"peers":     "the nodes that the targets are partitioned from, such as `etcd-2,etcd-3`. The default is all other nodes",
		},
		New: newDrop,
	})
}

// Inside is a nemesis.Target that is also a node of a Net. Its name is the same in both.
type Inside interface {
	nemesis.Target
	Namespaces() *Net
}

// drop drops packets between its targets and other nodes.
type drop struct {
	direction string
	peers     []string

	net   *Net
	flows []Flow // dropped by this fault, not by an earlier one
}

func newDrop(params map[string]string) (nemesis.Fault, error) {
	d := &drop{direction: params["direction"]}
	switch d.direction {
	case "":
		d.direction = "both"
	case "both", "to", "from":
	default:
		return nil, fmt.Errorf("packets: direction is %q, want both, to or from", d.direction)
	}
	if text, given := params["peers"]; given {
		for name := range strings.SplitSeq(text, ",") {
			if name = strings.TrimSpace(name); name == "" {
				return nil, fmt.Errorf("packets: peers: %q has an empty name", text)
			}
			d.peers = append(d.peers, name)
		}
	}
	return d, nil
}

// Inject drops packets. For each flow it proves that a packet arrived before the fault, and
// that the firewall drops packets now.
func (d *drop) Inject(ctx context.Context, targets []nemesis.Target) (nemesis.Proof, error) {
	if d.net != nil {
		return "", errors.New("packets: already in effect")
	}
	if err := d.choose(targets); err != nil {
		return "", err
	}
	for _, f := range d.flows {
		if err := d.expect(ctx, f, true); err != nil {
			return "", fmt.Errorf("packets: before the fault: %w", err)
		}
	}
	if err := d.net.Drop(d.flows...); err != nil {
		return "", fmt.Errorf("packets: %w", err)
	}
	var total int64
	for _, f := range d.flows {
		if err := d.expect(ctx, f, false); err != nil {
			return "", fmt.Errorf("packets did not take effect: %w", err)
		}
		n, err := d.net.Dropped(f)
		if err != nil {
			return "", fmt.Errorf("packets: %w", err)
		}
		if n == 0 {
			return "", fmt.Errorf("packets did not take effect: a test packet %s was lost, but not in the firewall", f)
		}
		total += n
	}
	return nemesis.Proof(fmt.Sprintf("packets: dropped %v; test packets arrived before, and now none arrives: the firewalls count %d dropped",
		d.flows, total)), nil
}

// choose determines the flows to drop.
func (d *drop) choose(targets []nemesis.Target) error {
	var net *Net
	var names []string
	for _, t := range targets {
		inside, ok := t.(Inside)
		if !ok || inside.Namespaces() == nil {
			return fmt.Errorf("packets: %s is not in a network namespace: run with --network netns", t.Name())
		}
		if net != nil && net != inside.Namespaces() {
			return fmt.Errorf("packets: %s and %s are in different networks", names[0], t.Name())
		}
		net = inside.Namespaces()
		names = append(names, t.Name())
	}
	if net == nil {
		return errors.New("packets: no target")
	}
	all := net.Nodes()
	peers := d.peers
	if peers == nil {
		peers = all
	}
	for _, name := range slices.Concat(names, peers) {
		if !slices.Contains(all, name) {
			return fmt.Errorf("packets: there is no node %s: there are %s", name, strings.Join(all, ", "))
		}
	}
	dropped := net.dropped()
	var flows []Flow
	add := func(f Flow) {
		if f.From != f.To && !slices.Contains(flows, f) && !slices.Contains(dropped, f) {
			flows = append(flows, f)
		}
	}
	for _, name := range names {
		for _, peer := range peers {
			if d.direction != "from" {
				add(Flow{peer, name})
			}
			if d.direction != "to" {
				add(Flow{name, peer})
			}
		}
	}
	if len(flows) == 0 {
		return fmt.Errorf("packets: no packets are left to drop between %v and %v", names, peers)
	}
	d.net, d.flows = net, flows
	return nil
}

// lostAfter is how long to wait before a test packet counts as lost. Packets that arrive
// take less than a millisecond. The firewall's count is the better proof.
const lostAfter = 20 * time.Millisecond

func (d *drop) expect(ctx context.Context, f Flow, arrives bool) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	wait := lostAfter
	if arrives {
		wait = 0
	}
	arrived, err := d.net.Ping(f, wait)
	if err == nil && arrived != arrives {
		err = fmt.Errorf("a test packet %s arrived: %v, want %v", f, arrived, arrives)
	}
	return err
}

// Heal lets packets pass again and proves it.
func (d *drop) Heal(ctx context.Context) (nemesis.Proof, error) {
	if d.net == nil {
		return "packets: nothing to heal", nil
	}
	var real int64
	for _, f := range d.flows {
		if n, err := d.net.Dropped(f); err == nil {
			real += n - 1 // without the test packet
		}
	}
	if err := d.net.Heal(d.flows...); err != nil {
		return "", fmt.Errorf("packets: %w", err)
	}
	for _, f := range d.flows {
		if err := d.expect(ctx, f, true); err != nil {
			return "", fmt.Errorf("packets: after the heal: %w", err)
		}
	}
	proof := fmt.Sprintf("packets healed: %v; test packets arrive again. The fault dropped %d packets of real traffic", d.flows, max(0, real))
	d.net, d.flows = nil, nil
	return nemesis.Proof(proof), nil
}
