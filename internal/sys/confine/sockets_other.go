//go:build !linux

package confine

import (
	"net/netip"

	"github.com/lockcheck/lockcheck/internal/sys/guard"
)

func listeners() []listener { return lsofListeners() }

func connectionsOf(pids []int) []netip.AddrPort { return lsofConnections(pids) }

func programOf(l listener) string { return lsofProgram(l) }

// startIntercepted starts the command as it is, because only Linux can intercept connections.
func (*Fence) startIntercepted(_ Subject, command []string, start StartFunc) (_ *guard.Family, isIntercepted bool, err error) {
	family, err := start(command)
	return family, false, err
}
