package announce

import (
	"bytes"
	"fmt"
	"strconv"
	"strings"
)

// mostHeld limits the bytes of a reply that a filter keeps back. A longer reply is data, and passes in parts.
const mostHeld = 64 << 10

// First bytes of the values of RESP 2 and 3.
const (
	lineTypes = "+-:_#,("
	bulkTypes = "$!="
	listTypes = "*~>"
	mapTypes  = "%|"
	allTypes  = lineTypes + bulkTypes + listTypes + mapTypes
)

const lineEnd = "\r\n"

// token is a scalar, or the head of a list or a map.
type token struct {
	raw      []byte
	text     []byte // nil for a head
	children int
}

func (t *token) replace(text []byte) {
	switch kind := t.raw[0]; {
	case bytes.Equal(text, t.text):
	case isOneOf(kind, bulkTypes):
		t.raw = fmt.Appendf(nil, "%c%d\r\n%s\r\n", kind, len(text), text)
	default:
		t.raw = fmt.Appendf(nil, "%c%s\r\n", kind, text)
	}
	t.text = text
}

func isOneOf(kind byte, kinds string) bool { return strings.IndexByte(kinds, kind) >= 0 }

// Filter rewrites the replies on one connection. It implements proxy.Filter. The filter stops rewriting
// for good when it meets traffic that is not RESP, such as TLS.
type Filter struct {
	routes *Routes

	unread     []byte
	tokens     []token // of the present reply
	held       int     // their bytes
	missing    int     // values that the reply still needs
	passing    int     // bytes that are left of a long string
	unreadable bool
}

// NewFilter returns the filter for a new connection.
func (r *Routes) NewFilter() *Filter { return &Filter{routes: r} }

// Up leaves requests as they are.
func (f *Filter) Up(data []byte) []byte { return data }

// Down returns the replies that data completes.
func (f *Filter) Down(data []byte) (out []byte) {
	f.unread = append(f.unread, data...)
	for len(f.unread) > 0 && !f.unreadable {
		if f.passing > 0 {
			part := f.take(min(f.passing, len(f.unread)))
			f.passing -= len(part)
			out = append(out, part...)
			continue
		}
		t, ok := f.next()
		if !ok {
			break
		}
		f.tokens = append(f.tokens, t)
		f.held += len(t.raw)
		f.missing = max(f.missing-1, 0) + t.children
		if f.missing == 0 || f.passing > 0 || f.held > mostHeld {
			out = f.flush(out)
		}
	}
	if f.unreadable {
		out = f.flush(out)
		out = append(out, f.take(len(f.unread))...)
	}
	return out
}

// next takes the next token. It reports false if the token is incomplete or unreadable.
func (f *Filter) next() (token, bool) {
	kind := f.unread[0]
	line, _, complete := bytes.Cut(f.unread[1:], []byte(lineEnd))
	f.unreadable = !isOneOf(kind, allTypes) || len(line) > mostHeld
	if f.unreadable || !complete {
		return token{}, false
	}
	head := 1 + len(line) + len(lineEnd)
	if isOneOf(kind, lineTypes) {
		return token{raw: f.take(head), text: line}, true
	}
	number, err := strconv.ParseInt(string(line), 10, 32)
	length := int(number)
	switch {
	case err != nil:
		f.unreadable = true
		return token{}, false
	case length < 0: // nil
		return token{raw: f.take(head)}, true
	case isOneOf(kind, listTypes):
		return token{raw: f.take(head), children: length}, true
	case isOneOf(kind, mapTypes):
		return token{raw: f.take(head), children: 2 * length}, true
	case length > mostHeld:
		f.passing = length + len(lineEnd)
		return token{raw: f.take(head)}, true
	case len(f.unread) < head+length+len(lineEnd):
		return token{}, false
	}
	raw := f.take(head + length + len(lineEnd))
	return token{raw: raw, text: raw[head : head+length]}, true
}

func (f *Filter) take(n int) []byte {
	taken := f.unread[:n]
	f.unread = f.unread[n:]
	return taken
}

// flush rewrites the tokens that are kept back, and appends them to out.
func (f *Filter) flush(out []byte) []byte {
	f.routes.rewrite(f.tokens)
	for _, t := range f.tokens {
		out = append(out, t.raw...)
	}
	f.tokens = nil
	f.held = 0
	return out
}
