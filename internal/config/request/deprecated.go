package request

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"strings"
)

// String returns the whole request, secrets included.
//
// Deprecated: Use Title.
func (r Request) String() string {
	lines := []string{r.Method + " " + r.Path}
	for _, h := range r.Headers {
		lines = append(lines, h.Name+": "+h.Value)
	}
	return cmp.Or(r.Script, strings.Join(append(lines, "", r.Body), "\n"))
}

// Build returns the HTTP request for the server at host. A variable without a value stays as it is.
//
// Deprecated: Use Client.Send.
func (r Request) Build(ctx context.Context, host string, values map[string]string) (*http.Request, error) {
	m, _ := new(Client).build(r, Values{Variables: values}) // Unknown reports the error
	return m.to(ctx, host)
}

// Unknown returns the first variable without a value in an HTTP request, or "".
//
// Deprecated: Use Client.Check.
func (r Request) Unknown(values map[string]string) string {
	missing, _ := errors.AsType[missingError](new(Client).Check(r, Values{Variables: values}))
	return missing.variable
}
