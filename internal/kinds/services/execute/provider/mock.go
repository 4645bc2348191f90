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

// Mocks returns the address of the team's mock for the host that a client has called, or nil if that has none.
type Mocks = func(ctx context.Context, host string) (*url.URL, error)

// UseMocks passes further calls on to mocks, unless one of Answers matches. Mails stay with the stand-in.
func (a *API) UseMocks(m Mocks) { a.update(func() { a.mocks = m }) }

// Trouble returns the first failure to reach a mock, or nil.
func (a *API) Trouble() (err error) {
	a.update(func() { err = a.trouble })
	return err
}

// consult returns the answer of a call's mock, or nil if there is no mock. A call that repeats a key gets the first
// answer, and does not reach the mock, because few mocks know keys. The caller must hold the lock, which is free meanwhile.
func (a *API) consult(r *http.Request, c call) *reply {
	if a.mocks == nil || r.URL.Path == entrance.MailPath {
		return nil
	}
	if c.key != "" && c.hasEffect() {
		turn := c.route + "\n" + c.identity()
		for other := a.consulting[turn]; other != nil; other = a.consulting[turn] {
			a.unlocked(func() { <-other })
		}
		if first := a.firstOf(c); first != nil {
			return first.mocked
		}
		if a.consulting == nil {
			a.consulting = map[string]chan struct{}{}
		}
		a.consulting[turn] = make(chan struct{})
		defer func() { close(a.consulting[turn]); delete(a.consulting, turn) }()
	}
	var answer *reply
	var err error
	mocks := a.mocks
	if a.unlocked(func() { answer, err = ask(mocks, r, c.body) }); err == nil {
		return answer
	}
	if a.trouble == nil {
		a.trouble = fmt.Errorf("the mock of {api} has not answered %s: %w. Start the mock, or correct --api-mock", c.route, err)
	}
	return &reply{status: http.StatusBadGateway, body: `{"error": {"message": "lockcheck cannot reach the mock"}}`}
}

func (a *API) unlocked(wait func()) {
	a.mu.Unlock()
	defer a.mu.Lock()
	wait()
}

// ask sends a call to its mock. It goes on if the client hangs up, as a provider does.
func ask(mocks Mocks, r *http.Request, body []byte) (*reply, error) {
	const patience = 30 * time.Second
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	mock, err := mocks(ctx, (&url.URL{Host: r.Host}).Hostname())
	if mock == nil {
		return nil, err
	}
	// A mock on this machine or in a container has no certificate that an authority has signed.
	_, notIP := netip.ParseAddr(mock.Hostname())
	isNear := notIP == nil || mock.Hostname() == "localhost"
	proxy := httputil.ReverseProxy{
		Transport: &http.Transport{DisableKeepAlives: true, DisableCompression: true, TLSClientConfig: &tls.Config{InsecureSkipVerify: isNear}},
		Rewrite: func(p *httputil.ProxyRequest) {
			if p.SetURL(mock); isNear {
				p.Out.Host = r.Host // so the links in its answers lead through the stand-in
			}
			p.Out.Header.Del("Expect")
		},
		ErrorHandler: func(_ http.ResponseWriter, _ *http.Request, failure error) { err = failure },
		ModifyResponse: func(answer *http.Response) error { // the proxy would only log an answer that is cut off
			defer answer.Body.Close()
			text, err := io.ReadAll(io.LimitReader(answer.Body, longestUpload))
			answer.Body = io.NopCloser(bytes.NewReader(text))
			return err
		},
	}
	out, answer := r.Clone(ctx), httptest.NewRecorder()
	out.Body, out.ContentLength, out.TransferEncoding = io.NopCloser(bytes.NewReader(body)), int64(len(body)), nil
	proxy.ServeHTTP(answer, out)
	return &reply{answer.Code, answer.Header(), answer.Body.String()}, err
}
