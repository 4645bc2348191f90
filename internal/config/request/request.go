// Package request reads and sends the requests that users give for a service: a line such as "POST /orders {...}",
// a .http file, or a shell command.
package request

import (
	"errors"
	"regexp"
	"slices"
	"strings"
)

// Request is an HTTP request or a shell command. Its texts may contain variables; see [Values].
type Request struct {
	Method, Path string
	Headers      []Header
	Body         string

	Script string // if it is set, the fields above are not

	// Prepares marks a request that runs once, and hands its cookies and values to the others.
	Prepares bool

	source     source
	origin     string            // what stood before the path
	common     int               // the number of headers that all requests have
	graphQL    bool              // the body is a bare query
	directives map[string]string // of the comments such as "# @name login"
	uploads    map[string]string // the files that are sent unchanged, by their lines in the body
	exports    map[string]string // the parts of the answer that become variables, by their names
	recorded   *message          // is sent as it is; nil unless a client has sent the request
	steps      []Step            // nil unless the request is a [Sequence]
	pinned     *[]string         // the values that system variables have got; nil unless the request is pinned
}

// With returns an HTTP request with the headers of all requests, which its own override.
func (r Request) With(common []Header) Request {
	if r.Script == "" {
		r.Headers, r.common = slices.Concat(common, r.Headers), len(common)
	}
	return r
}

func (r Request) has(directive string) bool {
	_, ok := r.directives[directive]
	return ok
}

func (r Request) header(name string) string {
	if i := slices.IndexFunc(r.Headers, func(h Header) bool { return h.is(name) }); i >= 0 {
		return r.Headers[i].Value
	}
	return ""
}

// Header is a header of an HTTP request.
type Header struct{ Name, Value string }

func (h Header) is(name string) bool { return strings.EqualFold(h.Name, name) }

const methods = `GET|HEAD|POST|PUT|PATCH|DELETE|OPTIONS`

// opening tells an HTTP request from a shell command. head and patch are also names of programs.
var opening = regexp.MustCompile(`^(?:(?:GRAPHQL|` + methods + `)(?:\s|$)|(?i:get|post|put|patch|delete)\s+(?:/|https?://))`)

// Parse returns the requests that a text stands for. A file's name is relative to dir.
func Parse(text, dir string) ([]Request, error) {
	text = strings.TrimSpace(strings.ReplaceAll(text, "\r\n", "\n"))
	switch {
	case text == "":
		return nil, errors.New("it is empty: write a request such as 'POST /orders', a shell command, or the name of a .http file")
	case opening.MatchString(text):
		r := Request{source: source{dir: dir}}
		err := r.readMessage(strings.Split(text, "\n"))
		return []Request{r}, err
	case isFile(text, dir):
		return readFile(text, dir)
	}
	return []Request{{Script: escapeSelections(text)}}, nil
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
