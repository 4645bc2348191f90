package proxy

// Strangers returns how many connections were reset because their source was unknown.
//
// Deprecated: Count them in your [Identify] function.
func (m *Mesh) Strangers() int64 { return m.strangers.Load() }
