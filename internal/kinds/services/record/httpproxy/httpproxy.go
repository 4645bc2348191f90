// Package httpproxy is the HTTP proxy on loopback through which tests and browsers reach a service.
// It passes everything on unchanged, and shows each request to an observer first.
package httpproxy

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httputil"
	"strconv"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/internal/config/request"
	"github.com/lockcheck/lockcheck/internal/sys/home"
)

// LongestBody limits the body of a request that is recorded. A longer one is only passed on.
const LongestBody = 8 << 20

// longestAnswer limits what an observer sees of the body of an answer.
const longestAnswer = 16 << 10

// Answer is the beginning of an answer. Status is 0 if the service gave none.
type Answer struct {
	Status int
	Header http.Header
	Body   string
}

// Observer is called with each request, which waits until the observer returns the address of its server. whole
// is false if the body is too long. ended is called once: after the answer, or when a WebSocket has been accepted.
type Observer func(r request.Recorded, whole bool) (address string, ended func(Answer))

// Proxy passes the requests that arrive at one loopback port to a service.
type Proxy struct {
	Port      string
	listeners []net.Listener
	server    http.Server
	transport http.Transport
}

// Listen opens a port of the user's machine, or a free one for 0. Requests wait until Serve is called. The caller must close the proxy.
func Listen(port int) (*Proxy, error) {
	l, err := home.Listen(fmt.Sprint("127.0.0.1:", port))
	if err != nil {
		return nil, err
	}
	p := &Proxy{Port: strconv.Itoa(l.Addr().(*net.TCPAddr).Port), listeners: []net.Listener{l}}
	if l, err := home.Listen("[::1]:" + p.Port); err == nil { // some clients take this address for "localhost"
		p.listeners = append(p.listeners, l)
	}
	// An idle connection must end here first, or a request would meet one that the service is just closing.
	p.transport.DisableCompression, p.transport.IdleConnTimeout = true, time.Second/2
	p.server.ErrorLog = log.New(io.Discard, "", 0)
	return p, nil
}

// URL returns the address of the proxy, without a slash at its end.
func (p *Proxy) URL() string { return "http://127.0.0.1:" + p.Port }

// Serve begins to pass on requests. It calls the observer concurrently.
func (p *Proxy) Serve(observe Observer) {
	p.server.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { p.pass(w, r, observe) })
	for _, l := range p.listeners {
		go func() { _ = p.server.Serve(l) }() // it ends when the proxy is closed
	}
}

// Close ends the proxy and its connections. It may be called again.
func (p *Proxy) Close() error {
	err := p.server.Close()
	for _, l := range p.listeners {
		if failure := l.Close(); !errors.Is(failure, net.ErrClosed) {
			err = errors.Join(err, failure)
		}
	}
	p.transport.CloseIdleConnections()
	return err
}

func (p *Proxy) pass(w http.ResponseWriter, r *http.Request, observe Observer) {
	var body strings.Builder
	if _, err := io.Copy(&body, io.LimitReader(r.Body, LongestBody+1)); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	r.Body = io.NopCloser(io.MultiReader(strings.NewReader(body.String()), r.Body))
	r.Header.Del("Expect") // reading the body has answered it
	recorded := request.Recorded{Method: r.Method, Target: r.URL.RequestURI(), Header: r.Header.Clone(), Body: body.String()}
	recorded.Header.Set("Host", r.Host)
	address, ended := observe(recorded, body.Len() <= LongestBody)

	var answer Answer
	var beginning head
	defer func() {
		if answer.Body = beginning.String(); answer.Status != http.StatusSwitchingProtocols {
			ended(answer)
		}
	}()
	(&httputil.ReverseProxy{
		Transport: &p.transport, ErrorLog: p.server.ErrorLog,
		Rewrite: func(x *httputil.ProxyRequest) {
			x.Out.URL.Scheme, x.Out.URL.Host, x.Out.URL.RawQuery = "http", address, r.URL.RawQuery
			for name, values := range r.Header {
				if strings.Contains(name, "Forwarded") { // the library removes these, and tests may set them
					x.Out.Header[name] = values
				}
			}
		},
		ModifyResponse: func(x *http.Response) error {
			if answer = (Answer{Status: x.StatusCode, Header: x.Header}); answer.Status == http.StatusSwitchingProtocols {
				ended(answer)
				return nil
			}
			x.Body = struct {
				io.Reader
				io.Closer
			}{io.TeeReader(x.Body, &beginning), x.Body}
			return nil
		},
	}).ServeHTTP(w, r)
}

// head keeps the first longestAnswer bytes that are written to it.
type head struct{ bytes.Buffer }

func (h *head) Write(data []byte) (int, error) {
	h.Buffer.Write(data[:min(len(data), longestAnswer-h.Len())])
	return len(data), nil
}
