package destination

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/textproto"
	"net/url"
	"os"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/lockcheck/lockcheck/internal/sys/home"
)

// Gate is a proxy for plain HTTP that lets a command reach only the addresses of the test. It finds the
// addresses inside programs, which a [Search] cannot read. HTTPS goes around it, because tools such as npx need their registries.
type Gate struct {
	listener net.Listener
	own      map[string]string // the addresses of the test, by their ports
	stopped  atomic.Value      // the first other host
	cancel   context.CancelFunc
	serving  sync.WaitGroup
}

// OpenGate opens a gate for the ports and URLs among the values of some placeholders. The caller must close it.
func OpenGate(placeholders map[string]string) (*Gate, error) {
	listener, err := home.Listen("127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(context.Background())
	g := &Gate{listener: listener, own: map[string]string{}, cancel: cancel}
	for name, list := range placeholders {
		for value := range strings.SplitSeq(list, ",") {
			if u, err := url.Parse(value); err == nil && u.Port() != "" {
				g.own[u.Port()] = u.Host
			} else if strings.HasPrefix(name, "port") {
				g.own[value] = cmp.Or(g.own[value], "localhost:"+value)
			}
		}
	}
	if err := g.learnTunnels(placeholders); err != nil {
		g.Close()
		return nil, err
	}
	g.serving.Go(func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			g.serving.Go(func() { g.serve(ctx, client) })
		}
	})
	return g, nil
}

// learnTunnels adds the ports at which the command knows the addresses, if this process is away from the user's machine.
func (g *Gate) learnTunnels(placeholders map[string]string) error {
	if !home.Away() {
		return nil
	}
	for name, value := range placeholders {
		address := "127.0.0.1:" + value
		if u, err := url.Parse(value); err == nil && u.Port() != "" && !strings.HasPrefix(name, "base.") {
			address = u.Host
		} else if name != "port1" {
			continue
		}
		exposed, err := home.Expose(address)
		if err != nil {
			return err
		}
		g.own[exposed[strings.LastIndex(exposed, ":")+1:]] = address
	}
	return nil
}

// Variables returns the environment variables that lead a script through the gate.
func (g *Gate) Variables(script string) []string {
	if strings.Contains(script, "--http2") { // curl speaks only HTTP/1 to a proxy
		return nil
	}
	proxy, direct := "http://"+g.listener.Addr().String(), []string{strings.TrimPrefix(os.Getenv("DOCKER_HOST"), "tcp://")}
	for host := range strings.SplitSeq(cmp.Or(os.Getenv("no_proxy"), os.Getenv("NO_PROXY")), ",") {
		if host = strings.TrimSpace(host); host != "localhost" && !net.ParseIP(host).IsLoopback() {
			direct = append(direct, host)
		}
	}
	hosts := strings.Trim(strings.Join(direct, ","), ",")
	return []string{"http_proxy=" + proxy, "HTTP_PROXY=" + proxy, "no_proxy=" + hosts, "NO_PROXY=" + hosts, "no_grpc_proxy=127.0.0.1,localhost"}
}

// Close ends all connections. It returns the first host that the gate has kept a request from, or "".
func (g *Gate) Close() (stopped string) {
	g.listener.Close()
	g.cancel()
	g.serving.Wait()
	stopped, _ = g.stopped.Load().(string)
	return stopped
}

// proxyLine matches the first line of a request to a proxy.
var proxyLine = regexp.MustCompile(`^(\S+) (?:\w+://)?(?:[^\s/?]*@)?([^\s/?]+)/?(.*)$`)

// serve passes on one request. After any failure, the client sees a closed connection.
func (g *Gate) serve(ctx context.Context, client net.Conn) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	context.AfterFunc(ctx, func() { client.Close() })
	sent := bufio.NewReader(client)
	head := textproto.NewReader(sent)
	line, _ := head.ReadLine()           // the next read fails too
	header, err := head.ReadMIMEHeader() // http.ReadRequest would drop the header Host
	m := proxyLine.FindStringSubmatch(line)
	if err != nil || m == nil {
		return
	}
	method, host, rest := m[1], m[2], m[3]
	to := g.own[host[strings.LastIndex(host, ":")+1:]]
	if to == "" {
		g.stopped.CompareAndSwap(nil, host)
		fmt.Fprint(client, "HTTP/1.1 403 Forbidden\r\nConnection: close\r\n\r\n")
		return
	}
	server, err := new(net.Dialer).DialContext(ctx, "tcp", to)
	if err != nil {
		return
	}
	context.AfterFunc(ctx, func() { server.Close() })
	if method == http.MethodConnect {
		fmt.Fprint(client, "HTTP/1.1 200 OK\r\n\r\n")
	} else {
		if header.Get("Upgrade") == "" {
			header.Set("Connection", "close") // the next request may be for another host
		}
		var fields strings.Builder
		_ = http.Header(header).Write(&fields) // a builder never fails
		fmt.Fprintf(server, "%s /%s\r\n%s\r\n", method, rest, &fields)
	}
	g.serving.Go(func() { _, _ = io.Copy(server, sent) })
	_, _ = io.Copy(client, server)
}
