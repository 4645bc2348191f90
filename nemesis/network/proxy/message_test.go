package proxy_test

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lockcheck/lockcheck/internal/virtual/memnet"
	"github.com/lockcheck/lockcheck/nemesis/network/proxy"
)

// A client sends three requests, each on a new connection if the last one broke. The
// server answers them and writes down what it did.
func TestMessages(t *testing.T) {
	for _, tc := range []struct {
		name      string
		message   string // the one to be treated
		treatment proxy.Treatment
		server    string // what the server did, with seconds
		client    string // what the client heard
	}{
		{"nothing", "", proxy.Treatment{}, "1@0 2@0 3@0", "1@0 2@0 3@0"},
		{"late request", "up 2", proxy.Treatment{Delay: 20 * time.Second}, "1@0 2@20 3@20", "1@0 2@20 3@20"},
		{"late reply", "down 2", proxy.Treatment{Delay: 20 * time.Second}, "1@0 2@0 3@20", "1@0 2@20 3@20"},
		{"broken before the request", "up 2", proxy.Treatment{Break: true}, "1@0 3@0", "1@0 broken 3@0"},
		{"broken before the reply", "down 2", proxy.Treatment{Break: true}, "1@0 2@0 3@0", "1@0 broken 3@0"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				start := time.Now()
				done := func(all *[]string, text string) {
					*all = append(*all, fmt.Sprintf("%s@%.0f", strings.TrimSpace(text), time.Since(start).Seconds()))
				}
				n := memnet.New()
				l, err := n.Listen("127.0.0.1:0")
				if err != nil {
					t.Fatal(err)
				}
				var server, client []string
				var serving sync.WaitGroup
				serving.Go(func() {
					for {
						c, err := l.Accept()
						if err != nil {
							return
						}
						for in := bufio.NewReader(c); ; {
							line, err := in.ReadString('\n')
							if err != nil {
								break
							}
							done(&server, line)
							io.WriteString(c, line)
						}
						c.Close()
					}
				})
				mesh, err := proxy.NewMeshOn(n)
				if err != nil {
					t.Fatal(err)
				}
				mesh.Examine(func(m proxy.Message) proxy.Treatment {
					way := "down"
					if m.Up {
						way = "up"
					}
					if way+" "+strings.TrimSpace(string(m.Data)) == tc.message {
						return tc.treatment
					}
					return proxy.Treatment{}
				})
				addr, err := mesh.Listen("A", "server", l.Addr().String())
				if err != nil {
					t.Fatal(err)
				}
				var c net.Conn
				for i := 1; i <= 3; i++ {
					if c == nil {
						if c, err = n.Dial(t.Context(), "tcp", addr); err != nil {
							t.Fatal(err)
						}
					}
					fmt.Fprintln(c, i)
					line, err := bufio.NewReader(c).ReadString('\n')
					if err != nil {
						client = append(client, "broken")
						c.Close()
						c = nil
						continue
					}
					done(&client, line)
				}
				c.Close()
				l.Close()
				if err := mesh.Close(); err != nil {
					t.Error(err)
				}
				serving.Wait()
				if got := strings.Join(server, " "); got != tc.server {
					t.Errorf("the server did %s, want %s", got, tc.server)
				}
				if got := strings.Join(client, " "); got != tc.client {
					t.Errorf("the client heard %s, want %s", got, tc.client)
				}
			})
		})
	}
}

func TestContent(t *testing.T) {
	for _, tc := range []struct{ name, data, content string }{
		{"Redis", "*1\r\n$4\r\nPING\r\n", "*1\r\n$4\r\nPING\r\n"},
		{"PostgreSQL", "\x00\x00\x00\x08\x04\xd2\x16\x2f", "\x00\x00\x00\x08\x04\xd2\x16\x2f"},
		{"first frames of an HTTP/2 client", "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\x00\x00\x00\x04\x00\x00\x00\x00\x00", ""},
		{"an HTTP/2 ping", "\x00\x00\x08\x06\x00\x00\x00\x00\x0012345678", ""},
		{"HTTP/2 headers and data", "\x00\x00\x01\x01\x04\x00\x00\x00\x01h\x00\x00\x04\x00\x01\x00\x00\x00\x01data", "data"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			if got := string(proxy.Message{Data: []byte(tc.data)}.Content()); got != tc.content {
				t.Errorf("got %q, want %q", got, tc.content)
			}
		})
	}
}
