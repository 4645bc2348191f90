package stream

import (
	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/label"
)

// Message is a request, a reply, or a push from the server.
type Message struct {
	// Request is true from client to server.
	Request bool
	// RetryAfter is true for a response of HTTP/1 with the header Retry-After.
	RetryAfter bool
	// Kind of a reply is that of its request.
	Kind label.Kind
	// Name has at most 60 printable runes of valid UTF-8.
	Name string
	// Text is a request in full, without its values: a statement with its conditions, or a script
	// with its commands. It is "" if Name says as much.
	Text string
	// Lock is a hash of the name or number that a request passes to a database's locking function.
	// It is 0 if there is no such name, or several, or if it is not known.
	Lock uint64
	// Facts of a request say what it does, and Reply what a reply says. Programs should read these, and not the names.
	Facts fact.Request
	Reply fact.Reply
	// Shape identifies the request without the values that vary between attempts. A reply
	// has the Shape of its request, or "" if it answers none.
	Shape string
	// Answers is the Name of a reply's request, or "" if there is none.
	Answers string
	// Sum is a hash of a reply's content without framing. In a handshake, whose content
	// may be secret, it covers only the Name.
	Sum uint64
	// Columns has a digest of DigestSize bytes for each column of a reply. It is "" unless the decoder was asked for
	// digests, and can read the reply. A short value can be guessed from its digest, so Columns must reach no output.
	Columns string
	// Start is an offset in the data of Feed. While data[Start:] is held back, the peer has
	// the earlier messages in full, but not this one.
	Start int
	// Context is set for requests.
	Context Context
}

// Context is what a proxy must know about a connection to write frames in place of a request or its reply.
type Context struct {
	Stream          uint32 // of HTTP/2
	Responding      bool   // the server has sent headers on that stream
	QueryAttributes bool   // MySQL's queries begin with a list of attributes
}
