package traffic

import (
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

// background describes the calls that idle copies send, such as polls and heartbeats.
// It maps the shape of each such call to the replies that idle copies get.
type background map[string]map[servicelog.Gist]bool

func (b background) has(shape string) bool { return b[shape] != nil }

func (b background) addShape(shape string) {
	if !b.has(shape) {
		b[shape] = map[servicelog.Gist]bool{}
	}
}

// hasReply reports whether idle copies get the same kind of reply as c has got.
func (b background) hasReply(c *Call) bool { return b[c.Shape][c.Gist()] }

// MarkBackground learns the shapes and replies of the logged calls for which chosen returns true.
// Future calls with these shapes count as background.
func (t *Traffic) MarkBackground(chosen func(*servicelog.Call) bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, c := range t.log.calls {
		if chosen(&c.Call) {
			t.background.addShape(c.Shape)
			t.background[c.Shape][c.Gist()] = true
		}
	}
}

// IsBackground reports whether idle copies send calls with the shape of c.
func (t *Traffic) IsBackground(c *servicelog.Call) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.background.has(c.Shape)
}
