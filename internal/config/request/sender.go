package request

import (
	"net/http"
	"regexp"
	"slices"
	"strings"
)

// This file tells the senders of recorded requests apart, and lets one of them send another's request.
// The names below only propose a change: the service decides whether it accepts the changed request.

var (
	identityHeader = regexp.MustCompile(`(?i)^cookie$|auth|token|api-?key|session|user|tenant|customer|account|actor|member|role`)
	// forgeryToken matches the headers and fields that must fit the sender's cookie.
	forgeryToken = regexp.MustCompile(`(?i)[cx]srf|authenticity_token|^_token$|verificationtoken`)
)

func identifies(header string) bool {
	return identityHeader.MatchString(header) && !forgeryToken.MatchString(header) && header != "User-Agent"
}

// Sender returns a text that is equal for requests with the same credentials, and "" for a request without any.
// The text contains the credentials.
func (r Recorded) Sender() string {
	var lines []string
	for name, values := range r.Header {
		if identifies(name) {
			lines = append(lines, name+": "+strings.Join(values, ", "))
		}
	}
	slices.Sort(lines)
	return strings.Join(lines, "\n")
}

// SentBy returns r with the credentials of another sender. others has requests of that sender, and must not be empty.
// A token against forgery comes from the first of them that has one.
func (r Recorded) SentBy(others ...Recorded) Recorded {
	header := http.Header{}
	for name, values := range r.Header {
		if !identifies(name) {
			header[name] = values
		}
	}
	for name, values := range others[0].Header {
		if identifies(name) {
			header[name] = values
		}
	}
	r.Header = header
	for _, other := range others {
		if token := other.forgeryToken(); token != "" {
			return r.withForgeryToken(token)
		}
	}
	return r
}

// forgeryToken returns the request's token against cross-site forgery, or "".
func (r Recorded) forgeryToken() string {
	for name := range r.Header {
		if forgeryToken.MatchString(name) {
			return r.Header.Get(name)
		}
	}
	for _, f := range r.Fields() {
		if f.isForgeryToken() {
			return f.Value
		}
	}
	return ""
}

// withForgeryToken modifies r.Header.
func (r Recorded) withForgeryToken(token string) Recorded {
	for name := range r.Header {
		if forgeryToken.MatchString(name) {
			r.Header[name] = []string{token}
		}
	}
	var edits []Edit
	for _, f := range r.Fields() {
		if f.isForgeryToken() {
			edits = append(edits, Edit{Field: f, Value: token})
		}
	}
	return r.With(edits...)
}

func (f Field) isForgeryToken() bool {
	return f.Place != InPath && !f.IsKey && forgeryToken.MatchString(f.Name)
}
