package request

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"regexp"
	"strings"
	"time"
)

// Client sends HTTP requests. It keeps the cookies and the answers of the preparation, so that all later requests
// begin alike. The zero value is ready. Only requests that do not prepare may be sent concurrently.
type Client struct {
	jar     *cookiejar.Jar
	cookies []*http.Cookie      // all that were ever set, in order
	answers map[string]Response // by the names of their requests
}

// Response is the answer to a request.
type Response struct {
	Status int
	Header http.Header
	Body   string // up to 1 MiB

	// Final is the body after all redirects, and Exported has the variables that the request's script takes from
	// that answer. Only a preparation has them.
	Final    string
	Exported map[string]string

	// Only a [Sequence] has these.
	Stopped  bool      // a step was not accepted as in the recording
	LastStep time.Time // when the step with this answer began
}

// Check returns why a request cannot be sent with some values, or nil.
func (c *Client) Check(r Request, v Values) error {
	_, err := c.build(r, v)
	if err != nil && r.source.file == "" {
		return fmt.Errorf("in the request %s, %w", r.Title(), err)
	}
	return err
}

// Send sends a request to the server at host, and never to another one. A preparation follows redirects for their
// cookies and values. Its response is still the first one, because the page after a login need not exist.
func (c *Client) Send(ctx context.Context, r Request, host string, v Values) (Response, error) {
	if r.steps != nil {
		return c.sendSteps(ctx, r.steps, host)
	}
	m, err := c.build(r, v)
	if err != nil {
		return Response{}, err
	}
	first, err := c.exchange(ctx, r, host, m)
	if err != nil || !r.Prepares {
		return first, err
	}
	const mostRedirects = 10
	last := first
	for n := 0; n < mostRedirects && !r.has("no-redirect") && m.redirect(last, host, r.origin); n++ {
		next, err := c.exchange(ctx, r, host, m)
		if err != nil || next.Status >= http.StatusBadRequest {
			break
		}
		last = next
	}
	if c.answers == nil {
		c.answers = map[string]Response{}
	}
	c.answers[r.directives["name"]] = last
	first.Final, first.Exported = last.Body, map[string]string{}
	for name, path := range r.exports {
		if value, found := last.part(path); found {
			first.Exported[name] = value
		}
	}
	return first, nil
}

// transport uses a new connection each time. So it never sends a request again by itself.
var transport = &http.Transport{DisableKeepAlives: true}

func (c *Client) exchange(ctx context.Context, r Request, host string, m message) (Response, error) {
	built, err := m.to(ctx, host)
	if err != nil {
		return Response{}, err
	}
	if c.jar != nil && !r.has("no-cookie-jar") && r.recorded == nil {
		for _, cookie := range c.jar.Cookies(site(built.URL.Path)) {
			if _, err := built.Cookie(cookie.Name); err != nil {
				built.AddCookie(cookie)
			}
		}
	}
	answer, err := transport.RoundTrip(built)
	if err != nil {
		return Response{}, err
	}
	defer answer.Body.Close()
	if r.Prepares && !r.has("no-cookie-jar") {
		c.keep(answer.Cookies())
	}
	body, err := io.ReadAll(io.LimitReader(answer.Body, 1<<20))
	return Response{Status: answer.StatusCode, Header: answer.Header, Body: string(body)}, err
}

// redirect turns a message into the one that an answer asks for. It reports false unless the answer
// redirects within the service, which is known by its address and by the origin in the request.
func (m *message) redirect(answer Response, host, origin string) bool {
	from, err := url.Parse("http://" + host + m.target)
	if err != nil || answer.Status/100 != 3 || answer.Header.Get("Location") == "" {
		return false
	}
	to, err := from.Parse(answer.Header.Get("Location"))
	if err != nil {
		return false
	}
	isLocal := to.Hostname() == "localhost" || net.ParseIP(to.Hostname()).IsLoopback()
	if to.Host == "" || !isLocal && to.Host != host && to.Host != m.header.Get("Host") && !strings.HasSuffix("/"+origin, "/"+to.Host) {
		return false
	}
	if m.target = to.RequestURI(); answer.Status < http.StatusTemporaryRedirect {
		m.method, m.body = http.MethodGet, ""
		m.header.Del("Content-Type")
	}
	return true
}

// site returns the address under which the jar knows a path of either copy. It has HTTPS, for the sake of secure cookies.
func site(path string) *url.URL { return &url.URL{Scheme: "https", Host: "service", Path: path} }

// keep stores or deletes cookies. A copy does not run under the service's domain, and no cookie may expire during a test.
func (c *Client) keep(cookies []*http.Cookie) {
	if c.jar == nil {
		c.jar, _ = cookiejar.New(nil) // it never fails
	}
	for _, cookie := range cookies {
		if cookie.Domain = ""; cookie.MaxAge > 0 || cookie.MaxAge == 0 && cookie.Expires.After(time.Now()) {
			cookie.MaxAge, cookie.Expires = 0, time.Time{}
		}
		if cookie.MaxAge == 0 && cookie.Expires.IsZero() {
			c.cookies = append(c.cookies, cookie)
		}
	}
	c.jar.SetCookies(site("/"), cookies)
}

var (
	earlierAnswer = regexp.MustCompile(`^([\w-]+)\.response\.(.+)$`)
	pathStep      = regexp.MustCompile(`[^.\[\]"']+`)
)

// value returns a part of an earlier answer, as in "login.response.body.$.token", or the value of a cookie.
func (c *Client) value(name string) (string, error) {
	if m := earlierAnswer.FindStringSubmatch(name); m != nil {
		answer, known := c.answers[m[1]]
		if !known {
			return "", fmt.Errorf(`put the request with "# @name %s" into a file for --prepare`, m[1])
		}
		if value, found := answer.part(m[2]); found {
			return value, nil
		}
		return "", errors.New("that response has no such part, so name a header, or a path into JSON such as body.$.items[0].id")
	}
	for _, set := range c.cookies {
		for _, cookie := range c.jar.Cookies(site(set.Path)) {
			if cookie.Name == name {
				decoded, _ := url.PathUnescape(cookie.Value) // as a page's script reads the cookie; "" if it is not encoded
				return cmp.Or(decoded, cookie.Value), nil
			}
		}
	}
	return "", errUndefined
}

// part returns the part of an answer at "headers.NAME", "body.*" or "body.PATH".
func (r Response) part(path string) (_ string, found bool) {
	if name, ok := strings.CutPrefix(path, "headers."); ok {
		return r.Header.Get(name), r.Header.Values(name) != nil
	}
	path, ok := strings.CutPrefix(path, "body")
	if !ok || path == ".*" {
		return r.Body, ok
	}
	return valueAt([]byte(r.Body), pathStep.FindAllString(strings.TrimPrefix(path, ".$"), -1))
}
