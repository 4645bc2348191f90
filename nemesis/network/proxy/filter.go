package proxy

import (
	"io"
	"slices"
	"sync"
)

// A Filter rewrites the traffic of one connection at the target's end. Taps and faults see the traffic as the source
// does. Each method takes the next bytes of its direction, and returns those to send in their place. A method may
// keep bytes back for a later call, but must neither retain data nor wait. The methods are not called concurrently.
type Filter interface {
	Up(data []byte) []byte
	Down(data []byte) []byte
}

// Filter makes the mesh call open for each connection that opens from now on, except for probes.
// open may return nil, and must not call the mesh.
func (m *Mesh) Filter(open func(Link) Filter) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.filter = open
}

// Filter adds a filter for the rest of the connection's life, on the source's side of all earlier filters. During a
// Stop of a request, the filter's Up begins with the held data.
func (s *Scope) Filter(f Filter) { s.conn.filters.add(f) }

// Flush calls the Up of the filters without data, and sends the result to the target. So a filter can send bytes of
// its own while the source is silent. The methods of a filter must not call Flush on their own goroutine.
func (s *Scope) Flush() { s.conn.target.send(nil) }

// filters are those of one connection. The first is nearest to the target.
type filters struct {
	mu  sync.Mutex
	all []Filter
}

func (fs *filters) add(f Filter) {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	if f != nil {
		fs.all = append(fs.all, f)
	}
}

func (fs *filters) up(data []byte) []byte {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	for _, f := range slices.Backward(fs.all) {
		data = f.Up(data)
	}
	return data
}

func (fs *filters) down(data []byte) []byte {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	for _, f := range fs.all {
		data = f.Down(data)
	}
	return data
}

// filteredReplies passes a target's data through the filters of its connection.
type filteredReplies struct {
	filters *filters
	to      io.Writer
}

// Write implements io.Writer.
func (w filteredReplies) Write(data []byte) (int, error) {
	return len(data), writeChunks(w.to, w.filters.down(data))
}
