// Package protocol cuts the traffic of one TCP connection into named messages.
//
// A Decoder is passive: it never changes, retains or delays the caller's bytes, and has
// no goroutines or timers. It recognises the protocol by the first bytes. Traffic that it
// cannot read falls back to chunks, one message for each call of Feed.
//
// Names consist of commands, keys, identifiers, paths and status codes. Values, literals,
// headers and error texts are left out, and so credentials never reach a Message.
package protocol

// MaxBuffered bounds the bytes that one Decoder holds, whatever the traffic. It does not
// count the result of the latest Feed, which grows with the data of that call.
const MaxBuffered = 4 << 20

// Limits that add up to less than MaxBuffered.
const (
	maxOpening = 24       // bytes that recognise a protocol
	maxBody    = 16 << 10 // bytes kept of a statement, a packet or a line
	maxHeaders = 64 << 10 // bytes in the headers of an HTTP message
	maxPending = 1024     // entries in a queue or table of requests
)

// Kind says what a message is for.
type Kind int

// Kinds of messages.
const (
	Work      Kind = iota // everything else
	Handshake             // sets up, authenticates or closes the connection
	Ping                  // checks that the connection is alive
)

// Message is a request, a reply, or a push from the server.
type Message struct {
	// Request is true from client to server.
	Request bool
	// Kind of a reply is that of its request.
	Kind Kind
	// Name has at most 60 printable runes of valid UTF-8.
	Name string
	// Shape identifies the request without the values that vary between attempts. A reply
	// has the Shape of its request, or "" if it answers none.
	Shape string
	// Answers is the Name of a reply's request, or "" if there is none.
	Answers string
	// Sum is a hash of a reply's content without framing. In a handshake, whose content
	// may be secret, it covers only the Name.
	Sum uint64
	// Start is an offset in the data of Feed. While data[Start:] is held back, the peer has
	// the earlier messages in full, but not this one.
	Start int
}

// Results of Decoder.Unreadable.
const (
	encrypted  = "encrypted"
	unknown    = "in an unknown protocol"
	compressed = "compressed"
	malformed  = "malformed"
	overLimit  = "beyond the limits of the decoder"
)

// A parser follows both directions of a connection in one protocol.
type parser interface {
	// protocol is the result of Decoder.Protocol.
	protocol() string
	// step consumes at least one byte of the input, or gives up.
	step(in *input)
}

// protocols are tried in order. Each must recognise itself within maxOpening bytes, and
// no later than at the last byte of the first message.
var protocols = []struct {
	opens func(request bool, first []byte) match
	start func() parser
}{
	{opensTLS, func() parser { return opaque(encrypted) }},
	{opensPostgres, func() parser { return new(postgres) }},
	{opensMySQL, func() parser { return new(mysql) }},
	{opensHTTP2, func() parser { return new(h2) }},
	{opensHTTP1, func() parser { return new(http1) }},
	{opensRESP, func() parser { return new(resp) }},
}

// Decoder follows both directions of one connection. The zero value is ready for use.
// It is not safe for concurrent use.
type Decoder struct {
	parser  parser // nil while undecided and after a fallback
	in      input
	opening sides[buffer] // the first bytes, while undecided
}

// NewDecoder returns a decoder for a connection on which nothing has been sent yet.
func NewDecoder() *Decoder { return new(Decoder) }

// Protocol returns "RESP", "PostgreSQL", "MySQL", "gRPC" or "HTTP". It returns "" after a
// fallback and while undecided, which HTTP/2 is until its first request.
func (d *Decoder) Protocol() string {
	if d.parser == nil {
		return ""
	}
	return d.parser.protocol()
}

// Unreadable returns why the decoder fell back to chunks, in words that follow "the
// traffic is ", or "" if it did not. A fallback is final.
func (d *Decoder) Unreadable() string { return d.in.unreadable }

// Feed takes the next bytes in one direction, and returns the messages whose last byte is
// among them, in the order in which they end. The result is valid until the next call.
// A request must be fed before its reply.
//
// The call that falls back returns the messages that it could read, and one chunk for the rest.
func (d *Decoder) Feed(request bool, data []byte) []Message {
	in := &d.in
	in.dropMessages()
	if d.parser == nil && in.unreadable == "" && len(data) > 0 {
		d.recognise(request, data)
	}
	d.parse(request, data)
	if in.unreadable != "" {
		d.parser = nil
		in.chunk(data)
	}
	return in.messages
}

// recognise chooses the parser if data settles it, and gives it the bytes of earlier calls.
func (d *Decoder) recognise(request bool, data []byte) {
	first := d.opening.of(request)
	earlier := len(*first)
	first.add(data, maxOpening)
	if d.parser = choose(request, *first); d.parser == nil {
		return
	}
	d.parse(!request, *d.opening.of(!request))
	d.parse(request, (*first)[:earlier])
	d.in.dropMessages()
	d.opening = sides[buffer]{}
}

// choose returns the parser for a connection's first bytes, or nil if it needs more of them.
func choose(request bool, first []byte) parser {
	best := no
	for _, p := range protocols {
		if best = max(best, p.opens(request, first)); best == yes {
			return p.start()
		}
	}
	if best == maybe && len(first) < maxOpening {
		return nil
	}
	return opaque(unknown)
}

// parse runs the parser over data, if there is one.
func (d *Decoder) parse(request bool, data []byte) {
	in := &d.in
	in.request, in.data, in.read, in.reported = request, data, 0, 0
	for d.parser != nil && in.unreadable == "" && in.read < len(data) {
		d.parser.step(in)
	}
	in.data = nil
}

// match says whether the first bytes of a connection belong to a protocol.
type match int

const (
	no    match = iota
	maybe       // more bytes are needed
	yes
)

// startsWith matches the beginning of b with any of the patterns, in which ? stands for
// any byte, # for a digit and @ for a letter or an underscore.
func startsWith(b []byte, patterns ...string) match {
	best := no
	for _, p := range patterns {
		i := 0
		for i < min(len(b), len(p)) && fits(b[i], p[i]) {
			i++
		}
		switch i {
		case len(p):
			return yes
		case len(b):
			best = maybe
		}
	}
	return best
}

func fits(c, pattern byte) bool {
	switch pattern {
	case '#':
		return isDigit(c)
	case '@':
		return isLetter(c) || c == '_'
	}
	return pattern == '?' || pattern == c
}
