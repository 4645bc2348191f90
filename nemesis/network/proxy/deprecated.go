package proxy

import "fmt"

// Move sends new connections for target's service at targetAddr to addr. Open connections stay.
//
// Deprecated: Restart the server at its old address, or call [Mesh.Listen] with the new one.
func (m *Mesh) Move(target, targetAddr, addr string) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	up, ok := m.upstreams[upstreamKey{target, targetAddr}]
	if !ok {
		return fmt.Errorf("no link leads to %s at %s", target, targetAddr)
	}
	up.addr = addr
	return nil
}

// Strangers returns how many connections were reset because their source was unknown.
//
// Deprecated: Count them in your [Identify] function.
func (m *Mesh) Strangers() int64 { return m.strangers.Load() }
