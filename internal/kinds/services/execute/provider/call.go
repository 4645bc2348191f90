package provider

import (
	"fmt"
	"io"
	"maps"
	"mime"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/normalize"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

// The limits of what is compared of a call, and of what is exchanged with a mock.
const longestBody, longestUpload = 1 << 20, 64 << 20

// call is what an HTTP request asks for.
type call struct {
	method string
	route  string       // the method, and the path with * for its ids
	fields contents.Row // of the query and the body, without the key
	key    string       // the idempotency key, or ""
	body   []byte       // only until it is answered
	policy
}

func readCall(r *http.Request) (call, error) {
	data, err := io.ReadAll(io.LimitReader(r.Body, longestUpload))
	body := string(data[:min(len(data), longestBody)])
	if _, options, _ := mime.ParseMediaType(r.Header.Get("Content-Type")); options["boundary"] != "" { // each attempt draws a new one
		body = strings.ReplaceAll(body, "--"+options["boundary"], "--")
	}
	c := call{body: data, method: r.Method, route: r.Method + " " + contents.Pattern(r.URL.Path), fields: normalize.Fields(body)}
	form := r.URL.Query()
	if fields, err := url.ParseQuery(body); err == nil && len(c.fields) == 0 && strings.Contains(body, "=") && !strings.ContainsAny(body, " \n") {
		maps.Copy(form, fields)
	} else if len(c.fields) == 0 {
		c.fields["body"] = body
	}
	for name, values := range form {
		c.fields[name] = strings.Join(values, ",")
	}
	if strings.Contains(c.route, "*") {
		c.fields["path"] = r.URL.Path
	}
	c.takeKey(r.Header)
	return c, err
}

// identity returns what the calls of a route have in common that count once, or "" if each counts.
func (c call) identity() string {
	if c.byContent || c.key == "" && (c.method == http.MethodPut || c.method == http.MethodDelete) { // HTTP defines these as idempotent
		return fmt.Sprint(c.fields)
	}
	return c.key
}

// hasEffect reports whether the call changes something if it succeeds.
func (c call) hasEffect() bool {
	return c.method != http.MethodGet && c.method != http.MethodHead && (!c.asksForToken() || c.usesUpGrant())
}

// asksForToken reports whether the call has a grant type of RFC 6749. Those of extensions are URIs.
func (c call) asksForToken() bool {
	grant := c.fields["grant_type"]
	return slices.Contains([]string{"client_credentials", "password", "authorization_code", "refresh_token"}, grant) || strings.Contains(grant, ":")
}

// usesUpGrant reports whether a request for a token hands in something that may be valid only once.
func (c call) usesUpGrant() bool {
	return c.fields["code"]+c.fields["device_code"]+c.fields["refresh_token"] != ""
}

func (c call) defaultAnswer() string {
	const token = `{"id": "{id}", "access_token": "access-{id}", "token_type": "Bearer", "expires_in": 3600`
	switch {
	case !c.asksForToken():
		return `{"id": "{id}"}`
	case c.usesUpGrant():
		return token + `, "refresh_token": "refresh-{id}"}`
	}
	return token + "}"
}
