package copies

import (
	"fmt"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/stage"
)

const bypassInterval = 500 * time.Millisecond

// lookForBypass notes it if a copy has a connection to a server's own port. No fault reaches such a connection.
func (p *player) lookForBypass() {
	servers := p.stage.Ports()
	for _, r := range []*programCopy{p.a, p.b} {
		for _, port := range r.RemotePorts() {
			if software := servers[port]; software != "" {
				p.update(func() {
					p.bypass = record.Inconclusive(fmt.Errorf("%s is connected to %s directly, around its proxy, so faults would miss it: "+
						"give it only the addresses in the placeholders, and turn off its discovery of other addresses", r.name, software))
				})
			}
		}
	}
}

// missedServer returns a server that a copy should have used through its proxy, and did not. It
// returns "" if there is none. The caller must hold mu.
func (p *player) missedServer(r *programCopy) (software, placeholder string) {
	if len(p.lock) > 0 && !slices.ContainsFunc(p.lock, func(e backends.Endpoint) bool { return r.reached[e.Name] }) {
		return p.lock[0].Software, "{url} or {address}"
	}
	if p.Alone && p.Data != "" && !r.reached[stage.DataServer] {
		return p.Data, "{data.url} or {data.address}"
	}
	return "", ""
}

// checkTraffic returns an inconclusive error unless a copy has used the servers through its proxies.
func (p *player) checkTraffic(r *programCopy) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	software, placeholder := p.missedServer(r)
	switch {
	case software == "":
		return nil
	case r.failure != "":
		return record.Inconclusive(fmt.Errorf("%s ended before it reached %s: %s. If two replicas need the same port or file, give each its own with {port1}, {dir} and {copy}", r.name, software, r.failure))
	}
	return record.Inconclusive(fmt.Errorf("%s sent nothing through its proxy to %s: give it %s, in an argument or with --env, and no other address. For a lock without a server, use --backend memory", r.name, software, placeholder))
}
