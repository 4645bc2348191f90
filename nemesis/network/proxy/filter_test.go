package proxy

import (
	"bytes"
	"testing"
)

// renaming replaces a word on the way up, and restores it on the way down.
type renaming struct{ source, target string }

func (r renaming) Up(data []byte) []byte {
	return bytes.ReplaceAll(data, []byte(r.source), []byte(r.target))
}

func (r renaming) Down(data []byte) []byte {
	return bytes.ReplaceAll(data, []byte(r.target), []byte(r.source))
}

func TestALaterFilterBeginsAtItsStopAndIsNearerToTheSource(t *testing.T) {
	s, m := newLines(t), newTestMesh(t)
	m.Filter(func(Link) Filter { return renaming{"middle", "far"} })
	stopAt(m, "stop", func(scope *Scope) { scope.Filter(renaming{"near", "middle"}) })
	addr := listen(t, m, "A", "b", s.ln.Addr().String())
	first := dial(t, addr)
	first.say(t, "near\nstop near")
	first.hear(t, "re near")
	first.hear(t, "re stop near")
	dial(t, addr).say(t, "near middle")
	s.await(t, "<open>", "near", "stop far", "<open>", "near far")
}
