package protocolcheck

import (
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"sync"
	"time"
)

// stub is a resource with preset answers.
type stub struct {
	server *http.Server
	addr   string

	mu       sync.Mutex
	status   int
	body     string
	received []webRequest
	open     chan struct{} // answers wait until it is closed; nil if they do not
}

type webRequest struct {
	method string
	query  url.Values
}

func newStub() (*stub, error) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	s := &stub{addr: l.Addr().String()}
	s.server = &http.Server{Handler: s, ReadHeaderTimeout: 10 * time.Second}
	go s.server.Serve(l) // ends with close
	return s, nil
}

func (s *stub) close() { s.server.Close() }

func (s *stub) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	open := s.open
	s.mu.Unlock()
	if open != nil {
		<-open
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.received = append(s.received, webRequest{r.Method, r.URL.Query()})
	w.WriteHeader(s.status)
	fmt.Fprint(w, s.body)
}

// hold holds all answers back until the returned function is called.
func (s *stub) hold() (release func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	open := make(chan struct{})
	s.open = open
	return func() { close(open) }
}

// setAnswer sets the answer to further requests, and returns the URL for them.
func (s *stub) setAnswer(status int, body string) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.status, s.body, s.received = status, body, nil
	return "http://" + s.addr + "/object?key=k"
}

// requests returns the requests since the last call of setAnswer.
func (s *stub) requests() []webRequest {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.received
}

// unusedURL returns a URL on which no server listens.
func (s *stub) unusedURL() string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return "http://127.0.0.1:1/object?key=k"
	}
	defer l.Close()
	return "http://" + l.Addr().String() + "/object?key=k"
}

// decoded returns the value of a JSON string, or any other JSON as it is.
func decoded(value json.RawMessage) string {
	var s string
	if json.Unmarshal(value, &s) != nil {
		return string(value)
	}
	return s
}
