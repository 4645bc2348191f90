package network

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/nemesis"
	"github.com/lockcheck/lockcheck/nemesis/network/proxy"
)

func init() {
	nemesis.Register(nemesis.Kind{
		Name:    "partition",
		Virtual: true,
		Summary: "cut the network links between nodes. The cut affects both open connections and new ones",
		Needs:   []string{nemesis.Links},
		Params:  partitionParams(),
		New:     func(values map[string]string) (nemesis.Fault, error) { return partition("partition", values) },
		Trials:  partitionTrials,
		Random:  randomPartition,
		AtMessage: &nemesis.AtMessage{
			New: func(m nemesis.Message) (nemesis.Fault, error) {
				return partition("partition", map[string]string{"peers": strings.Join(m.Servers, ",")})
			},
			Describe:     func(m nemesis.Message) string { return fmt.Sprintf("%s partitioned for %v", m.Client, m.For) },
			Holds:        true,
			SkipRequests: true, // latency delays the request too
		},
	})
}

func partitionParams() map[string]string {
	return map[string]string{
		"shape":     "which links to cut. With `isolate` (the default), each target is partitioned from all other nodes. With `split`, the groups that you list in `groups` are partitioned from each other. With `halves`, the targets are divided at random into two halves that cannot reach each other. `bridge` is like `halves`, but one target still reaches both halves. With `ring`, each target reaches a different majority of the targets",
		"groups":    "the groups of nodes for `shape: split`. For example, `A,etcd-1|B,etcd-2,etcd-3` separates A and `etcd-1` from the other three nodes. A node that is in no group keeps all its links",
		"peers":     "the nodes that the targets are partitioned from, such as `etcd-2,etcd-3`. The default is all other nodes. This parameter applies only to `shape: isolate`",
		"mode":      "what happens to the traffic on a cut link. With `hold` (the default), the data arrives when the cut ends. With `drop`, the data is lost, and each connection that lost data is reset when the cut ends. With `refuse`, open connections are reset and new ones are refused",
		"direction": "which traffic to stop: the traffic sent to the targets (`to`), the traffic sent by the targets (`from`), or `both` (the default). With `replies`, connections open and requests arrive, but the replies are stopped. With `shape: split`, the direction is relative to the first group in `groups`, not to the targets",
		"match":     "a text that triggers the cut. Each connection works normally until this text is sent on it. For example, `PEXPIRE` cuts a Redis connection when the client renews its lease. Case is ignored. lockcheck cannot find the text in TLS or HTTP/2 traffic",
		"seed":      "the seed for the random grouping of the targets, if `shape` is `halves`, `bridge` or `ring`. The default is `1`",
	}
}

func partitionTrials(s nemesis.Site) []nemesis.Trial {
	all := s.TryClientAndServers(nil)
	for _, params := range []map[string]string{
		{"mode": "drop"}, {"mode": "refuse"}, {"direction": "to"}, {"direction": "from"}, {"direction": "replies"},
	} {
		all = append(all, nemesis.TryEach(params, s.Client)...)
	}
	if len(s.Replicas) < 3 {
		return all
	}
	for _, params := range []map[string]string{
		{"shape": "split", "groups": s.Replicas[0] + "|" + strings.Join(s.Replicas[1:], ",")},
		{"shape": "halves"}, {"shape": "bridge"}, {"shape": "ring"},
	} {
		all = append(all, nemesis.Trial{On: s.Replicas, Params: params})
	}
	return all
}

func randomPartition(d nemesis.Draw) ([]string, map[string]string) {
	target := d.HolderOrServer(0.3)
	params := map[string]string{"mode": nemesis.Pick(d, "hold", "hold", "drop")}
	if direction := nemesis.Pick(d, "both", "both", "to", "from", "replies"); direction != "both" {
		params["direction"] = direction
	}
	if target == "holder" && d.Chance(0.3) {
		params["peers"] = "resource" // delays writes, but not the lock's own traffic
	}
	return []string{target}, params
}

var modes = map[string]proxy.Mode{"hold": proxy.Hold, "drop": proxy.Drop, "refuse": proxy.Refuse}

// partition returns the fault for the parameters of a partition.
func partition(name string, values map[string]string) (*cut, error) {
	p := params{fault: name, values: values}
	shape := p.oneOf("shape", "isolate", "split", "halves", "bridge", "ring")
	mode := modes[p.oneOf("mode", "hold", "drop", "refuse")]
	direction := Direction(p.oneOf("direction", string(Both), string(To), string(From), string(Replies)))
	seed := p.number("seed", 1, 0, 1<<62)
	if p.err != nil {
		return nil, p.err
	}

	var groups [][]string
	var peers []string
	var err error
	for param, wanted := range map[string]string{"groups": "split", "peers": "isolate"} {
		if _, given := p.values[param]; given && shape != wanted {
			return nil, fmt.Errorf("%s: %s is only for the shape %s, not %s", name, param, wanted, shape)
		}
	}
	if shape == "split" {
		if groups, err = ParseGroups(values["groups"]); err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
	}
	if text, given := values["peers"]; given {
		if peers, err = parseNames(text); err != nil {
			return nil, fmt.Errorf("%s: peers: %w", name, err)
		}
	}
	random := shape == "halves" || shape == "bridge" || shape == "ring"
	switch {
	case random && direction != Both:
		return nil, fmt.Errorf("%s: direction %s has no meaning for the shape %s", name, direction, shape)
	case mode == proxy.Refuse && direction != Both:
		return nil, fmt.Errorf("%s: a connection can only be refused in both directions, not %s", name, direction)
	case mode == proxy.Refuse && values["match"] != "":
		return nil, fmt.Errorf("%s: match needs the mode hold or drop, because a refused connection carries no data to match", name)
	}

	// Replies travel in both directions, since either side can open connections.
	flows := direction
	if direction == Replies {
		flows = Both
	}
	c := &cut{name: name}
	var match proxy.Matcher
	if text := values["match"]; text != "" {
		match, c.sample = proxy.Containing(text), []byte(text)
	}
	rng := rand.New(rand.NewPCG(uint64(seed), 0))
	c.choose = func(mesh *proxy.Mesh, targets []string) ([]proxy.Cut, error) {
		if err := known(name, mesh, append(slices.Concat(groups...), peers...)); err != nil {
			return nil, err
		}
		if random && len(targets) < 3 {
			return nil, fmt.Errorf("%s: the shape %s needs at least three nodes, got %s", name, shape, strings.Join(targets, ", "))
		}
		stopped := Flows{}
		switch shape {
		case "isolate":
			others := peers
			if others == nil {
				others = nodes(mesh)
			}
			for _, t := range targets {
				maps.Copy(stopped, Between([]string{t}, others, flows))
			}
		case "split":
			stopped = Split(groups, flows)
		case "halves":
			minority, majority := Halves(targets, rng)
			stopped = Between(minority, majority, Both)
		case "bridge":
			_, stopped = Bridge(targets, rng)
		case "ring":
			stopped = Ring(targets, rng)
		}
		cuts := directions(stopped, mesh.Links())
		for i := range cuts {
			cuts[i].Mode, cuts[i].Match = mode, match
			if direction == Replies {
				cuts[i].Up, cuts[i].Down, cuts[i].Established = false, true, true
			}
		}
		return cuts, nil
	}
	return c, nil
}
