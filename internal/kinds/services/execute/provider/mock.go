package provider

import (
	"bytes"
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/netip"
	"net/url"
	"time"

	"github.com/lockcheck/lockcheck/internal/servers/entrance"
)

// Mocks returns the address of the team's mock for the host that a client has called, or nil if that host has no mock.
type Mocks = func(ctx context.Context, host string) (*url.URL, error)

// UseMocks forwards future calls to mocks. The stand-in still answers mails, and calls that match one of Answers.
func (a *API) UseMocks(mocks Mocks) {
	a.locked(func() { a.mocks = mocks })
}

// Trouble returns the first failure to reach a mock, or nil.
func (a *API) Trouble() error {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.trouble
}

// consult returns the mock's answer to c, or nil if there is no mock. Few mocks implement idempotency keys,
// so a repeat gets the first answer without reaching the mock. The caller must hold a.mu, which is released during waits.
func (a *API) consult(r *http.Request, c call) *reply {
	if a.mocks == nil || r.URL.Path == entrance.MailPath {
		return nil
	}
	if c.key != "" && c.hasEffect() {
		endTurn := a.awaitTurn(c)
		defer endTurn()
		if original := a.ledger.originalOf(c); original != nil {
			return original.mocked
		}
	}
	var answer *reply
	var err error
	mocks := a.mocks
	a.unlocked(func() { answer, err = ask(mocks, r, c.body) })
	if err == nil {
		return answer
	}
	if a.trouble == nil {
		a.trouble = fmt.Errorf("the mock of {api} has not answered %s: %w. Start the mock, or correct --api-mock", c.route, err)
	}
	return &reply{status: http.StatusBadGateway, body: `{"error": {"message": "lockcheck cannot reach the mock"}}`}
}

// awaitTurn waits until no other call with the route and key of c is at the mock, and keeps such calls out until endTurn.
// The caller must hold a.mu for both functions.
func (a *API) awaitTurn(c call) (endTurn func()) {
	key := c.route + "\n" + c.identity()
	for a.consulting[key] != nil {
		otherDone := a.consulting[key]
		a.unlocked(func() { <-otherDone })
	}
	if a.consulting == nil {
		a.consulting = map[string]chan struct{}{}
	}
	done := make(chan struct{})
	a.consulting[key] = done
	return func() {
		close(done)
		delete(a.consulting, key)
	}
}

// unlocked releases a.mu while wait runs.
func (a *API) unlocked(wait func()) {
	a.mu.Unlock()
	defer a.mu.Lock()
	wait()
}

// ask sends r with body to the mock for its host, and returns nil if there is no mock.
// The call goes on if the client hangs up, as it would at a real provider.
func ask(mocks Mocks, r *http.Request, body []byte) (*reply, error) {
	const timeout = 30 * time.Second
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	called := url.URL{Host: r.Host}
	mock, err := mocks(ctx, called.Hostname())
	if mock == nil {
		return nil, err
	}
	out := r.Clone(ctx)
	out.Body = io.NopCloser(bytes.NewReader(body))
	out.ContentLength = int64(len(body))
	out.TransferEncoding = nil

	proxy := proxyTo(mock)
	proxy.ErrorHandler = func(_ http.ResponseWriter, _ *http.Request, failure error) { err = failure }
	answer := httptest.NewRecorder()
	proxy.ServeHTTP(answer, out)
	return &reply{status: answer.Code, header: answer.Header(), body: answer.Body.String()}, err
}

func proxyTo(mock *url.URL) *httputil.ReverseProxy {
	local := looksLocal(mock.Hostname())
	return &httputil.ReverseProxy{
		Transport: &http.Transport{
			DisableKeepAlives:  true,
			DisableCompression: true,
			TLSClientConfig:    &tls.Config{InsecureSkipVerify: local}, // no authority signs a local mock's certificate
		},
		Rewrite: func(p *httputil.ProxyRequest) {
			p.SetURL(mock)
			if local {
				p.Out.Host = p.In.Host // links in the mock's answers must lead back through the stand-in
			}
			p.Out.Header.Del("Expect")
		},
		ModifyResponse: bufferBody,
	}
}

// looksLocal reports whether host is "localhost" or an IP address, as for a mock on this machine or in a container.
func looksLocal(host string) bool {
	_, err := netip.ParseAddr(host)
	return err == nil || host == "localhost"
}

// bufferBody reads the body of answer into memory, so that a truncated body is an error. The reverse proxy would only log it.
func bufferBody(answer *http.Response) error {
	original := answer.Body
	defer original.Close()
	body, err := io.ReadAll(io.LimitReader(original, longestUpload))
	answer.Body = io.NopCloser(bytes.NewReader(body))
	return err
}
