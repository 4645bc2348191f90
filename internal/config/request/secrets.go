package request

import (
	"compress/flate"
	"compress/gzip"
	"compress/zlib"
	"encoding/base64"
	"io"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/lockcheck/lockcheck/internal/sys/secret"
	"github.com/lockcheck/lockcheck/internal/sys/shell"
)

var (
	// anyHeader matches a header or curl's option for cookies. Its last group is the value.
	anyHeader = regexp.MustCompile(`(?m)(?:(?:^|['"\s])([\w-]+): *|\s(?:-b|--cookie) +['"])([^'"\n]+)`)
	// secretHeader matches the names that only a header gives to a secret.
	secretHeader = regexp.MustCompile(`(?i)^$|key$|signature|hmac`)
	// lastVariable matches $name at the end of a header.
	lastVariable = regexp.MustCompile(`(?m)^([\w-]+:(?:.*[ =])?)\$([A-Za-z_]\w*)$`)
)

// Credentials returns the secrets in the headers, queries and bodies of some requests, as arguments for secret.Find.
func Credentials(texts ...string) (args []string) {
	for _, text := range texts {
		text = shell.Portable(text)
		for _, value := range slices.Concat(inHeaders(text), secret.InFields(text), secret.WebTokens(text)) {
			if variable.FindString(value) != value && !strings.Contains(value, "{{") {
				args = append(args, "password="+value)
			}
		}
	}
	return slices.Compact(args)
}

func inHeaders(text string) (values []string) {
	for _, m := range anyHeader.FindAllStringSubmatch(text, -1) {
		if !secretHeader.MatchString(m[1]) && !secret.IsField(m[1], m[2]) || strings.Contains(strings.ToLower(m[1]), "idempoten") {
			continue
		}
		if login, err := base64.StdEncoding.DecodeString(strings.TrimPrefix(m[2], "Basic ")); err == nil && strings.HasPrefix(m[2], "Basic ") {
			m[2] += "; " + strings.Replace(string(login), ":", " ", 1)
		} else if login := plainLogin.FindStringSubmatch(m[2]); login != nil {
			m[2] = login[2]
		}
		for part := range strings.SplitSeq(m[2], ";") {
			part = strings.TrimRight(part, "= ")
			const shortest = 6 // shorter values are settings, such as lang=en
			if value := part[strings.LastIndexAny(part, "= ")+1:]; len(value) >= shortest {
				values = append(values, value)
			}
		}
	}
	return values
}

// Unambiguous returns the text of a request or a header for a search for placeholders or secrets. In the
// result, no selection of GraphQL looks like a placeholder, and no variable in a header like a password.
func Unambiguous(text string) string {
	return lastVariable.ReplaceAllString(escapeSelections(text), "$1$${$2}")
}

// Secrets returns arguments for secret.Find: the cookies, and some requests with the values that are known so far.
func (c *Client) Secrets(requests []Request, v Values) (args []string) {
	for _, r := range requests {
		text := (&expansion{Values: v, client: c, source: r.source}).data(r.Script)
		if r.Script == "" {
			r.uploads = nil       // they may be large, and have no fields
			m, _ := c.build(r, v) // Check reports the error
			text = m.method + " " + m.target + "\n"
			for name := range m.header {
				text += name + ": " + m.header.Get(name) + "\n"
			}
			text += "\n" + m.body
		}
		args = slices.Concat(args, shell.Script(Unambiguous(text)), Credentials(text))
	}
	for _, cookie := range c.cookies {
		args = append(args, Credentials("Cookie: "+cookie.Value)...)
	}
	return args
}

// Texts returns the target, each header and the parts of the body that may have secrets, for [Credentials].
func (r Recorded) Texts() []string {
	body := Decompress(r.Header, r.Body)
	texts := append(HeaderLines(r.Header), r.Target, body[:min(len(body), longestSearch)])
	if len(body) > longestSearch {
		texts = append(texts, secret.Passages(body)...)
	}
	for _, argument := range secret.InArguments(body) {
		texts = append(texts, "password="+strconv.Quote(argument))
	}
	return texts
}

// Decompress returns up to 8 MiB of a body with the encoding gzip or deflate, which may be cut short.
// It returns any other body as it is.
func Decompress(header http.Header, body string) string {
	const longest = 8 << 20
	var reader io.Reader
	var err error
	switch strings.ToLower(header.Get("Content-Encoding")) {
	case "gzip", "x-gzip":
		if reader, err = gzip.NewReader(strings.NewReader(body)); err != nil {
			return body
		}
	case "deflate":
		if reader, err = zlib.NewReader(strings.NewReader(body)); err != nil {
			reader = flate.NewReader(strings.NewReader(body)) // some servers leave out zlib's header
		}
	default:
		return body
	}
	plain, _ := io.ReadAll(io.LimitReader(reader, longest)) // the text before an error is still of use
	return string(plain)
}

// HeaderLines returns a line for each header. Of a cookie that is set, it keeps only the name and the value.
func HeaderLines(header http.Header) (lines []string) {
	for name, values := range header {
		for _, value := range values {
			if name == "Set-Cookie" {
				value, _, _ = strings.Cut(value, ";")
			}
			if strings.HasSuffix(name, "Cookie") { // Credentials ends a value at a quote
				value = strings.ReplaceAll(value, `"`, "")
			}
			lines = append(lines, name+": "+value)
		}
	}
	slices.Sort(lines)
	return lines
}
