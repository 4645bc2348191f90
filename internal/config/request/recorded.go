package request

import (
	"net/http"
	"strings"
)

// Recorded is a request as a client has sent it. It has no variables, and its body may be binary.
type Recorded struct {
	Method, Target string
	Header         http.Header // with Host
	Body           string
}

// Request returns the request that sends r again. Its title has path in place of the target.
func (r Recorded) Request(path string) Request {
	header := r.Header.Clone()
	header.Del("Accept-Encoding") // the answer must stay readable
	return Request{Method: r.Method, Path: path, recorded: &message{r.Method, r.Target, header, r.Body}}
}

// longestSearch limits the part of a recorded body that is searched, because an upload may be large.
const longestSearch = 64 << 10

// Beginning returns the part of the body that is worth a search for fields.
func (r Recorded) Beginning() string { return r.Body[:min(len(r.Body), longestSearch)] }

// Operation is like [Request.Operation].
func (r Recorded) Operation() string {
	if body := r.Beginning(); strings.Contains(body, `"query"`) || strings.Contains(r.Header.Get("Content-Type"), "graphql") {
		return Request{Body: body}.Operation()
	}
	return ""
}
