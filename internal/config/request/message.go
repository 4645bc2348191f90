package request

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
)

var (
	// firstLine has the method, the target up to its first space, and the rest.
	firstLine = regexp.MustCompile(`^(?:(?i)(GRAPHQL|` + methods + `)\s+)?((?:\{\{.*?\}\}|\S)+)(?:\s+HTTP/[\d.]+)?(?:\s+(.*))?$`)
	version   = regexp.MustCompile(`\s+HTTP/[\d.]+(?: \(Prior Knowledge\))?$`)
	// origin matches what a target has before its path.
	origin = regexp.MustCompile(`^(?:(?:(?i:https?)|\{\{\w+\}\})://|\{\{.*?\}\}|\$\{?\w+\}?|localhost|[\w-]+[.:][\w{]|\[::)[^/?]*`)
	// bodyStart matches the beginning of JSON, XML or a form.
	bodyStart  = regexp.MustCompile(`^(?:\{(?:[^{]|$)|[\[<"]|[\w.%\[\]-]+=)`)
	headerLine = regexp.MustCompile(`^([\w.-]+)\s*:\s*(.*)$`)
	// signedLogin matches the logins from which editors compute a header.
	signedLogin = regexp.MustCompile(`(?i)^(Digest|AWS|COGNITO) +[^\s=]+ +\S`)
)

// readMessage reads the first line, the headers and the body of an HTTP request.
func (r *Request) readMessage(lines []string) error {
	first := strings.TrimSpace(strings.Join(lines[:min(1, len(lines))], ""))
	m := firstLine.FindStringSubmatch(version.ReplaceAllString(first, ""))
	if m == nil || !origin.MatchString(m[2]) && !strings.HasPrefix(m[2], "/") {
		return r.source.mistake("", errors.New("expected a method and a path that begins with a slash, such as POST /orders"))
	}
	target, body, lines := m[2], m[3], lines[1:]
	headerFollows := len(lines) > 0 && headerLine.MatchString(lines[0])
	if body != "" && (version.MatchString(first) || r.source.file != "" && !bodyStart.MatchString(body) || headerFollows && strings.Contains(target, "?")) {
		target, body = target+" "+body, ""
	} else if body != "" && headerFollows && (r.source.file != "" || strings.HasSuffix(body, "}")) {
		return r.source.mistake("", errors.New("headers follow the body: put the body last, after an empty line"))
	}
	for ; body == "" && len(lines) > 0; lines = lines[1:] {
		line := strings.TrimSpace(lines[0])
		if line == "" || line[0] == '[' || line[0] == '{' && !strings.Contains(line, "}}:") {
			break
		}
		switch h, err := ParseHeader(line); {
		case isComment(line):
		case strings.IndexAny(line, "/?&") == 0, err != nil && r.Headers == nil && strings.TrimRight(target, "/?&") != target && lines[0][0] <= ' ':
			target += version.ReplaceAllString(line, "")
		case err != nil:
			return r.source.mistake(line, fmt.Errorf("%w, or an empty line before the body", err))
		default:
			if err := r.addHeader(h); err != nil {
				return r.source.mistake(line, err)
			}
		}
	}
	if r.Method = cmp.Or(strings.ToUpper(m[1]), http.MethodGet); r.Method == "GRAPHQL" {
		r.Method, r.graphQL = http.MethodPost, true
	}
	r.origin = origin.FindString(target)
	r.Path = "/" + strings.TrimPrefix(target[len(r.origin):], "/")
	r.Body = strings.TrimSpace(body + "\n" + strings.Join(lines, "\n"))
	return nil
}

// addHeader joins the values of a repeated header.
func (r *Request) addHeader(h Header) error {
	switch i := slices.IndexFunc(r.Headers, func(other Header) bool { return other.is(h.Name) }); {
	case h.is("Authorization") && signedLogin.MatchString(h.Value):
		return fmt.Errorf("lockcheck cannot compute a login of the kind %s: send this request with a command such as curl", strings.Fields(h.Value)[0])
	case h.is("X-Request-Type") && strings.EqualFold(h.Value, "GraphQL"):
		r.graphQL = true
	case i < 0:
		r.Headers = append(r.Headers, h)
	case h.is("Cookie"):
		r.Headers[i].Value += "; " + h.Value
	case h.is("Authorization"), h.is("Content-Type"), h.is("Host"):
		r.Headers[i] = h
	default:
		r.Headers[i].Value += ", " + h.Value
	}
	return nil
}

// ParseHeader reads a line such as "Accept: text/plain".
func ParseHeader(line string) (Header, error) {
	m := headerLine.FindStringSubmatch(strings.TrimSpace(line))
	if m == nil {
		return Header{}, errors.New("expected a header, such as Accept: text/plain")
	}
	return Header{m[1], m[2]}, nil
}
