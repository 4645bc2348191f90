// Package request reads the requests that users give for a service: a line such as "POST /orders {...}",
// a .http file, or a shell command.
package request

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"strings"
)

// Request is an HTTP request or a shell command. Its texts may contain variables; see [Expand].
type Request struct {
	Method, Path string
	Headers      []Header
	Body         string

	Script string // if it is set, the other fields are not
}

// Header is a header of an HTTP request.
type Header struct{ Name, Value string }

const methods = `GET|HEAD|POST|PUT|PATCH|DELETE|OPTIONS`

var (
	// opening tells an HTTP request from a shell command. head and patch are also names of programs.
	opening = regexp.MustCompile(`^(?:(?:` + methods + `)(?:\s|$)|(?i:get|post|put|patch|delete)\s+(?:/|https?://))`)
	// firstLine has the method, the target, and a body on the same line.
	firstLine = regexp.MustCompile(`^(?:(?i)(` + methods + `)\s+)?((?:\{\{.*?\}\}|\S)+)(?:\s+HTTP/[\d.]+)?(?:\s+(.*))?$`)
	// origin matches what a target has before its path.
	origin     = regexp.MustCompile(`^(?:(?i:https?)://[^/?]*|(?:\{\{.*?\}\}|\$\{?\w+\}?|localhost|127\.0\.0\.1)[^/?]*)`)
	headerLine = regexp.MustCompile(`^([\w-]+):\s*(.*)$`)
)

// Parse returns the requests that a text stands for. A file's name is relative to dir.
func Parse(text, dir string) ([]Request, error) {
	text = strings.TrimSpace(strings.ReplaceAll(text, "\r\n", "\n"))
	switch {
	case text == "":
		return nil, errors.New("it is empty: write a request such as 'POST /orders', a shell command, or the name of a .http file")
	case opening.MatchString(text):
		r, _, err := parseMessage(strings.Split(text, "\n"))
		return []Request{r}, err
	case isFile(text, dir):
		return readFile(text, dir)
	}
	return []Request{{Script: text}}, nil
}

// parseMessage reads an HTTP request. After an error, at is the index of the line with the mistake.
func parseMessage(lines []string) (r Request, at int, err error) {
	m := firstLine.FindStringSubmatch(strings.TrimSpace(lines[0]))
	if m == nil || !origin.MatchString(m[2]) && !strings.HasPrefix(m[2], "/") {
		return r, 0, errors.New("expected a method and a path that begins with a slash, such as POST /orders")
	}
	r.Method, r.Path = cmp.Or(strings.ToUpper(m[1]), http.MethodGet), "/"+strings.TrimPrefix(origin.ReplaceAllString(m[2], ""), "/")
	for at = 1; m[3] == "" && at < len(lines); at++ {
		line := strings.TrimSpace(lines[at])
		if line == "" || line[0] == '{' || line[0] == '[' {
			break
		}
		switch h, err := ParseHeader(line); {
		case isComment(line):
		case line[0] == '?' || line[0] == '&':
			r.Path += line
		case err != nil:
			return r, at, fmt.Errorf("%w, or an empty line before the body", err)
		default:
			r.Headers = append(r.Headers, h)
		}
	}
	r.Body = strings.TrimSpace(m[3] + "\n" + strings.Join(lines[at:], "\n"))
	return r, 0, nil
}

// ParseHeader reads a line such as "Accept: text/plain".
func ParseHeader(line string) (Header, error) {
	m := headerLine.FindStringSubmatch(strings.TrimSpace(line))
	if m == nil {
		return Header{}, errors.New("expected a header, such as Accept: text/plain")
	}
	return Header{m[1], m[2]}, nil
}

// address matches the path of the first URL in a shell command.
var address = regexp.MustCompile(`(?:\{port\d\}|:\$\{?\w+\}?)(/[^\s'"?]*)`)

// Title names the request without its query, headers and body.
func (r Request) Title() string {
	if r.Script == "" {
		path, _, _ := strings.Cut(r.Path, "?")
		return r.Method + " " + path
	}
	words := strings.Fields(r.Script)
	if m := address.FindStringSubmatch(r.Script); m != nil {
		return words[0] + " " + m[1]
	}
	return strings.Join(words[:min(len(words), 2)], " ")
}

// String returns the whole request, secrets included.
func (r Request) String() string {
	lines := []string{r.Method + " " + r.Path}
	for _, h := range r.Headers {
		lines = append(lines, h.Name+": "+h.Value)
	}
	return cmp.Or(r.Script, strings.Join(append(lines, "", r.Body), "\n"))
}

// Build returns the HTTP request for the server at host, with values in place of its variables.
func (r Request) Build(ctx context.Context, host string, values map[string]string) (*http.Request, error) {
	body, header := Expand(r.Body, values), http.Header{}
	if body != "" && (body[0] == '{' || body[0] == '[') {
		header.Set("Content-Type", "application/json")
	} else if body != "" {
		header.Set("Content-Type", "application/x-www-form-urlencoded")
	}
	for _, h := range r.Headers {
		header.Set(h.Name, Expand(h.Value, values))
	}
	header.Del("Accept-Encoding") // the answer must stay readable
	if strings.HasPrefix(header.Get("Content-Type"), "multipart/") && !strings.Contains(body, "\r") {
		body = strings.ReplaceAll(body, "\n", "\r\n")
	}
	built, err := http.NewRequestWithContext(ctx, r.Method, "http://"+host+strings.ReplaceAll(Expand(r.Path, values), " ", "%20"), strings.NewReader(body))
	if err != nil {
		return nil, err
	}
	built.Header, built.Host = header, header.Get("Host")
	return built, nil
}
