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

const (
	longestBody   = 1 << 20  // the bytes of a call's body that are compared
	longestUpload = 64 << 20 // the bytes of a body that are passed to or from a mock
)

// call is a parsed request to the API.
type call struct {
	method string
	route  string       // the method, and the path with * for its ids
	fields contents.Row // the fields of the query and the body, without the idempotency key
	key    string       // the idempotency key, or ""
	body   []byte       // the raw body, for a mock
	policy

	assumedKey string // the header or field of the key, unless the provider is known to honour it
	ignoredKey string // a header that looks like a key, and that the provider is known to ignore
}

func readCall(r *http.Request) (call, error) {
	body, err := io.ReadAll(io.LimitReader(r.Body, longestUpload))
	if err != nil {
		return call{}, err
	}
	c := call{
		method: r.Method,
		route:  r.Method + " " + contents.Pattern(r.URL.Path),
		fields: fieldsOf(r.URL, comparableText(r.Header, body)),
		body:   body,
	}
	if strings.Contains(c.route, "*") {
		c.fields[unusedName(c.fields, "path")] = r.URL.Path
	}
	if goesToStripe(r, body) {
		c.takeStripeKey(r)
	} else {
		c.takeKey(r.Header)
	}
	return c, nil
}

// unusedName returns name, or a longer one if the query or the body has a field of that name.
func unusedName(fields contents.Row, name string) string {
	if _, isTaken := fields[name]; isTaken {
		return unusedName(fields, "url_"+name)
	}
	return name
}

// comparableText returns the beginning of body without its multipart boundary, which differs in each attempt.
func comparableText(header http.Header, body []byte) string {
	text := string(body[:min(len(body), longestBody)])
	_, options, _ := mime.ParseMediaType(header.Get("Content-Type")) // a malformed type has no boundary
	if boundary := options["boundary"]; boundary != "" {
		return strings.ReplaceAll(text, "--"+boundary, "--")
	}
	return text
}

// fieldsOf returns the fields in the query of target and in body. A body without fields becomes the single field "body".
func fieldsOf(target *url.URL, body string) contents.Row {
	fields := normalize.Fields(body)
	parameters := target.Query()
	if len(fields) == 0 {
		if form, ok := parseForm(body); ok {
			maps.Copy(parameters, form)
		} else {
			fields["body"] = body
		}
	}
	for name, values := range parameters {
		fields[name] = strings.Join(values, ",")
	}
	return fields
}

// parseForm parses body if it looks like a URL-encoded form.
func parseForm(body string) (form url.Values, ok bool) {
	if !strings.Contains(body, "=") || strings.ContainsAny(body, " \n") {
		return nil, false
	}
	form, err := url.ParseQuery(body)
	return form, err == nil
}

// identity returns the text by which a repeat of the call is recognized: the idempotency key, or all fields.
// It returns "" if each repeat takes effect again, as for a POST without a key.
func (c call) identity() string {
	idempotentMethod := c.method == http.MethodPut || c.method == http.MethodDelete
	if c.byContent || (c.key == "" && idempotentMethod) {
		return fmt.Sprint(c.fields)
	}
	return c.key
}

// hasEffect reports whether the call changes something if it succeeds.
func (c call) hasEffect() bool {
	if c.method == http.MethodGet || c.method == http.MethodHead {
		return false
	}
	return !c.asksForToken() || c.usesUpGrant()
}

// asksForToken reports whether the call is an OAuth 2 token request (RFC 6749).
func (c call) asksForToken() bool {
	grant := c.fields["grant_type"]
	isStandard := slices.Contains([]string{"client_credentials", "password", "authorization_code", "refresh_token"}, grant)
	isExtension := strings.Contains(grant, ":") // the grant type of an extension is a URI
	return isStandard || isExtension
}

// usesUpGrant reports whether a token request redeems a code or a refresh token, which may be valid only once.
func (c call) usesUpGrant() bool {
	return c.fields["code"] != "" || c.fields["device_code"] != "" || c.fields["refresh_token"] != ""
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
