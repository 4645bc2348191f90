package netns

import "fmt"

// Netem returns nil if the kernel can delay, lose and reorder packets with netem.
//
// Deprecated: No fault needs netem. The fault "latency" delays traffic.
func (n *Net) Netem() error {
	if err := n.runInHub("tc", "qdisc", "add", "dev", "lo", "root", "netem", "delay", "1ms"); err != nil {
		return fmt.Errorf("netem is unavailable: %w", err)
	}
	return n.runInHub("tc", "qdisc", "del", "dev", "lo", "root")
}
