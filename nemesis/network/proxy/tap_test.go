package proxy

import (
	"bytes"
	"io"
	"math/rand/v2"
	"net"
	"testing"
	"time"
)

// stopAt makes the mesh stop requests before a word.
func stopAt(m *Mesh, word string, during func(*Scope)) {
	m.Tap(func(Link) Tap {
		return func(up bool, data []byte) ([]Stop, bool) {
			if i := bytes.Index(data, []byte(word)); up && i >= 0 {
				return []Stop{{Offset: i, During: during}}, false
			}
			return nil, false
		}
	})
}

func TestAStopHoldsBackOnlyTheRestOfItsStream(t *testing.T) {
	s, m := newLines(t), newTestMesh(t)
	stopped, resume := make(chan struct{}), make(chan struct{})
	stopAt(m, "two", func(*Scope) { close(stopped); <-resume })
	addr := listen(t, m, "A", "b", s.ln.Addr().String())
	first := dial(t, addr)
	first.say(t, "one\ntwo\nthree")
	first.hear(t, "re one")
	<-stopped
	second := dial(t, addr)
	second.say(t, "other")
	s.await(t, "<open>", "one", "<open>", "other")
	close(resume)
	s.await(t, "<open>", "one", "<open>", "other", "two", "three")
}

func TestAScopeConfinesFaultsToItsConnection(t *testing.T) {
	link := Link{"A", "b"}
	for name, c := range map[string]struct {
		inject func(*Scope) (*Trouble, error)
		last   string // what the server gets of the connection in the end
	}{
		"slow": {func(s *Scope) (*Trouble, error) {
			return s.Slow(Slowdown{Link: link, Up: true, Pace: Pace{Delay: time.Hour}})
		}, "two"},
		"reset": {func(s *Scope) (*Trouble, error) { _, err := s.Reset(link); return nil, err }, "<reset>"},
	} {
		t.Run(name, func(t *testing.T) {
			s, m := newLines(t), newTestMesh(t)
			injected := make(chan *Trouble)
			stopAt(m, "two", func(scope *Scope) {
				trouble, err := c.inject(scope)
				if err != nil {
					t.Error(err)
				}
				injected <- trouble
			})
			addr := listen(t, m, "A", "b", s.ln.Addr().String())
			other, hit := dial(t, addr), dial(t, addr)
			s.await(t, "<open>", "<open>")
			hit.say(t, "two")
			trouble, want := <-injected, []string{"<open>", "<open>", c.last, "other"}
			if trouble == nil {
				s.await(t, want[:3]...)
			}
			other.say(t, "other")
			other.hear(t, "re other")
			if trouble != nil {
				heal(t, trouble)
				want[2], want[3] = want[3], want[2]
			}
			s.await(t, want...)
		})
	}
}

// Without the tap, a source's first connection has no greeting, because there is none to compare.
func TestAHandshakePassesACutOfReplies(t *testing.T) {
	s, m := newLines(t), newTestMesh(t)
	m.Tap(func(Link) Tap {
		return func(_ bool, data []byte) ([]Stop, bool) { return nil, string(data) == "hello\n" }
	})
	addr := listen(t, m, "A", "b", s.ln.Addr().String())
	trouble := cut(t, m, Cut{Link: Link{"A", "b"}, Down: true, Mode: Hold, Established: true})
	c := dial(t, addr)
	c.say(t, "hello")
	c.hear(t, "re hello")
	c.say(t, "work")
	eventually(t, "the reply is held", trouble.Hit)
	heal(t, trouble)
	c.hear(t, "re work")
}

func TestBytesPassATapUnchanged(t *testing.T) {
	m := newTestMesh(t)
	m.Tap(func(Link) Tap {
		return func(_ bool, data []byte) (stops []Stop, handshake bool) {
			for i, c := range data {
				if c == 0 && (i == 0 || data[i-1] < 16) {
					stop := Stop{Offset: i, During: func(*Scope) {}}
					stops = append(stops, stop, stop) // two faults may wait for one message
				}
			}
			return stops, false
		}
	})
	c := dial(t, listen(t, m, "A", "echo", m.sink.addr))
	sent := make([]byte, 1<<20)
	rand.NewChaCha8([32]byte{1}).Read(sent)
	go func() {
		c.Write(sent)
		c.Conn.(*net.TCPConn).CloseWrite()
	}()
	if got, err := io.ReadAll(c.in); err != nil || !bytes.Equal(got, sent) {
		t.Errorf("%d of %d bytes came back, or other ones: %v", len(got), len(sent), err)
	}
}
