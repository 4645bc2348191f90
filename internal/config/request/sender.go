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

// WithCookies returns r with cookies, each given as NAME=VALUE, in place of its own with those names.
// It leaves out tokens against forgery, because the request has their old values in other places too.
func (r Recorded) WithCookies(cookies []string) Recorded {
	own := r.cookies()
	for _, cookie := range cookies {
		name, _, _ := strings.Cut(cookie, "=")
		if forgeryToken.MatchString(name) {
			continue
		}
		if i := slices.IndexFunc(own, isCookie(name)); i >= 0 {
			own[i] = cookie
		} else {
			own = append(own, cookie)
		}
		r.Header = r.Header.Clone()
		r.Header.Set("Cookie", strings.Join(own, "; "))
	}
	return r
}

// Precedes reports whether next comes from the sender of r, whose answer has set cookies.
// A new cookie makes a new sender, as a login does. A renewed one does not.
func (r Recorded) Precedes(next Recorded, cookies []string) bool {
	own := r.cookies()
	return r.Sender() == next.Sender() || slices.ContainsFunc(cookies, func(cookie string) bool {
		name, _, _ := strings.Cut(cookie, "=")
		isRenewed := slices.ContainsFunc(own, isCookie(name)) && !slices.Contains(own, cookie)
		return isRenewed && !forgeryToken.MatchString(name) && slices.Contains(next.cookies(), cookie)
	})
}

func (r Recorded) cookies() []string {
	return strings.Fields(strings.ReplaceAll(strings.Join(r.Header.Values("Cookie"), ";"), ";", " "))
}

func isCookie(name string) func(cookie string) bool {
	return func(cookie string) bool { return strings.HasPrefix(cookie, name+"=") }
}
