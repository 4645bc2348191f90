package proxy

import (
	"bytes"
	"fmt"
	"io"
	"net"
	"testing"
	"time"
)

// The message would take minutes at these paces, so most of it is unsent when they end.
func TestHealingInsideAMessageLosesNothing(t *testing.T) {
	for _, pace := range []Pace{{Rate: 100}, {Rate: 1000}, {Slice: 3, Pause: time.Minute}, {Rate: 1000, Slice: 3, Pause: time.Minute}} {
		t.Run(fmt.Sprintf("%+v", pace), func(t *testing.T) {
			m, _, _, _ := setUp(t)
			addr, err := m.Listen("A", "echo", m.sink.addr)
			if err != nil {
				t.Fatal(err)
			}
			trouble, err := m.Slow(Slowdown{Link: Link{"A", "echo"}, Up: true, Pace: pace})
			if err != nil {
				t.Fatal(err)
			}
			c, err := net.Dial("tcp", addr)
			if err != nil {
				t.Fatal(err)
			}
			defer c.Close()
			c.SetDeadline(time.Now().Add(30 * time.Second))
			sent := bytes.Repeat([]byte("abcdefg"), 20_000)
			go c.Write(sent)
			got := make([]byte, len(sent))
			if _, err := c.Read(got[:1]); err != nil {
				t.Fatal(err)
			}
			heal(t, trouble)
			if n, err := io.ReadFull(c, got[1:]); err != nil || !bytes.Equal(got, sent) {
				t.Errorf("the echo differs: %d of %d bytes, %v", n+1, len(sent), err)
			}
		})
	}
}
