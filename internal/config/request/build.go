package request

import (
	"cmp"
	"context"
	"encoding/base64"
	"errors"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
)

const formType = "application/x-www-form-urlencoded"

var (
	// plainLogin matches a user and a password that are not in base64 yet.
	plainLogin = regexp.MustCompile(`(?i)^Basic +([^\s:]+)(?::| +)(.*)$`)
	// unsafeInURL matches an escape, or a character that needs one.
	unsafeInURL = regexp.MustCompile(`%[[:xdigit:]]{2}|[^\w!#$&'()*+,./:;=?@\[\]^|~-]`)
	// formBreak matches a line break between the fields of a form, and spacedField the beginning of "name = value".
	formBreak   = regexp.MustCompile(`\s*\n\s*&\s*|\s*&\s*\n\s*`)
	spacedField = regexp.MustCompile(`(^|&)([^\s=&]+) += +`)
)

// message is a request with its values, as it goes over the wire.
type message struct {
	method, target string
	header         http.Header
	body           string
}

// to addresses the message to the server at host.
func (m message) to(ctx context.Context, host string) (*http.Request, error) {
	built, err := http.NewRequestWithContext(ctx, m.method, "http://"+host+m.target, strings.NewReader(m.body))
	if err == nil {
		built.Header, built.Host = m.header.Clone(), m.header.Get("Host")
	}
	return built, err
}

// build puts the values into a request, and encodes it as an editor does. It returns a message even with an error.
func (c *Client) build(r Request, v Values) (message, error) {
	if r.recorded != nil {
		return *r.recorded, nil
	}
	e := &expansion{Values: v, client: c, source: r.source, pinned: r.pinned, lenient: r.Prepares}
	path, _, _ := strings.Cut(r.Path, "?")
	m := message{method: r.Method, target: escapeURL(e.basePath(r.origin, path) + e.data(r.Path[len(path):])), header: http.Header{}}
	if _, host, ok := strings.Cut(r.origin, "://"); ok && strings.Contains(host, "@") {
		login := e.data(host[:strings.LastIndex(host, "@")])
		decoded, _ := url.PathUnescape(login) // "" if the login is not encoded
		m.header.Set("Authorization", "Basic "+cmp.Or(decoded, login))
	}
	for i, h := range r.Headers {
		if slices.ContainsFunc(r.Headers[i+1:], func(later Header) bool { return later.is(h.Name) }) {
			continue
		}
		before := e.err
		if m.header.Set(h.Name, e.expand(h.Value, !r.Prepares || i < r.common)); e.err != before && r.Prepares && i < r.common {
			m.header.Del(h.Name) // the preparation has yet to fetch the value
			e.err = before
		}
	}
	if login := plainLogin.FindStringSubmatch(m.header.Get("Authorization")); login != nil {
		m.header.Set("Authorization", "Basic "+base64.StdEncoding.EncodeToString([]byte(login[1]+":"+login[2])))
	}
	m.header.Del("Accept-Encoding") // the answer must stay readable
	err := m.setBody(r, e.data(r.Body))
	return m, cmp.Or(e.err, r.source.mistake("", err))
}

// basePath returns a path with its values. If the origin is a variable such as {{base}}, the path in its value
// comes first. That variable needs no value, because a copy takes the place of the host.
func (e *expansion) basePath(written, path string) string {
	base := variable.ReplaceAllStringFunc(written, func(match string) string {
		value, err := e.value(match)
		if errors.Is(err, errAmbiguous) {
			values, _ := e.source.environmentValues(strings.Trim(match, "{} \t")) // value has read the files
			if value = values[0]; !slices.ContainsFunc(values, func(other string) bool { return pathOf(other) != pathOf(value) }) {
				return value
			}
		}
		if errors.Is(err, errAmbiguous) || err != nil && earlierAnswer.MatchString(strings.Trim(match, "{} \t")) {
			e.lacks(match, err)
		}
		return cmp.Or(value, "http") // a word that suits a scheme and a host
	})
	if base = pathOf(base); base != "" && path == "/" {
		return base
	}
	return strings.TrimSuffix(base, "/") + e.expand(path, !e.lenient)
}

var beforePath = regexp.MustCompile(`^(?:(?i:https?)://[^/]*|[\w+]+://.*|[^/]*)`)

// pathOf returns the path of an address for HTTP, and "" for an address with another scheme.
func pathOf(address string) string { return beforePath.ReplaceAllString(address, "") }

func (m *message) setBody(r Request, body string) (err error) {
	kind := strings.ToLower(m.header.Get("Content-Type"))
	if r.graphQL {
		body, err = wrapGraphQL(body)
	}
	lineEnd, isJSON := "\n", strings.IndexAny(body, "{[") == 0
	switch {
	case body == "":
	case kind == "" && isJSON, r.graphQL:
		m.header.Set("Content-Type", "application/json")
	case kind == "":
		m.header.Set("Content-Type", formType)
		body = formBreak.ReplaceAllString(body, "&")
	case strings.HasPrefix(kind, formType) && !isJSON && len(r.uploads) == 0:
		body = escapeURL(spacedField.ReplaceAllString(formBreak.ReplaceAllString(strings.TrimSpace(body), "&"), "$1$2="))
	case strings.HasPrefix(kind, "multipart/") && !strings.HasSuffix(strings.SplitN(body, "\n", 2)[0], "\r"):
		lineEnd, body = "\r\n", strings.ReplaceAll(body, "\r\n", "\n")
	case strings.Contains(kind, "ndjson"):
		body = strings.TrimSuffix(body, "\n") + "\n"
	}
	lines := strings.Split(body, "\n")
	for i, line := range lines {
		if file, ok := r.uploads[line]; ok {
			lines[i] = file
		}
	}
	m.body = strings.Join(lines, lineEnd)
	return err
}

// escapeURL escapes what a URL or a form cannot contain, and keeps the escapes that are there.
func escapeURL(text string) string {
	return unsafeInURL.ReplaceAllStringFunc(text, func(match string) string {
		if match[0] == '%' && len(match) > 1 {
			return match
		}
		return escapeComponent(match)
	})
}
