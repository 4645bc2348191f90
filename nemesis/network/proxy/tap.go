package proxy

// A Tap reads the traffic of one connection before the mesh forwards it. It is called with each
// chunk, concurrently for the two directions, and must neither change data nor wait. It returns
// the places in the chunk at which the stream stops, in order. handshake means that a chunk from
// the source only sets up the connection; see Cut.Established.
type Tap func(up bool, data []byte) (stops []Stop, handshake bool)

// A Stop holds back a stream while a function runs.
type Stop struct {
	Offset int // of the first byte to hold back
	// During is called in its own goroutine when all earlier data has been forwarded. It may inject
	// faults, which then affect the held data, and it may overwrite that data. It is not called if the data is lost before.
	During func(*Scope)
}

// Tap makes the mesh call open for each connection that opens from now on, except for probes.
// open may return nil, and must not call the mesh.
func (m *Mesh) Tap(open func(Link) Tap) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.tap = open
}

// splitter splits a chunk into the items that a gate queues.
type splitter func(chunk item) []item

// splitterOf returns the splitter for one direction of a tapped connection.
func (m *Mesh) splitterOf(c *conn, tap Tap, up bool) splitter {
	var pieces []item
	return func(rest item) []item {
		pieces = pieces[:0]
		offset := 0
		stops, handshake := tap(up, rest.data)
		if up {
			c.greeting.handshake.Store(handshake)
		}
		for _, stop := range stops {
			if n := stop.Offset - offset; n > 0 || rest.stop != nil {
				before := rest
				before.data, rest.data, rest.delay = rest.data[:n], rest.data[n:], 0
				// toxiproxy takes the empty item only when it has written the one before.
				pieces = append(pieces, before, item{data: []byte{}, at: rest.at})
			}
			offset = stop.Offset
			rest.stop = func() { stop.During(&Scope{m, c}) }
		}
		pieces = append(pieces, rest)
		return pieces
	}
}
