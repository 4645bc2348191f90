// Package stream carries the bytes of a connection to a parser, and its messages back.
package stream

// A Parser follows both directions of a connection in one protocol.
type Parser interface {
	// Protocol returns the name of the protocol, or "" if it is not known yet.
	Protocol() string
	// Step consumes at least one byte of the input, or gives up.
	Step(in *Input)
}

// Reasons to give up, in words that follow "the traffic is ".
const (
	Encrypted  = "encrypted"
	Unknown    = "in an unknown protocol"
	Compressed = "compressed"
	Malformed  = "malformed"
	OverLimit  = "beyond the limits of the decoder"
)

// Limits that keep a connection below protocol.MaxBuffered.
const (
	MaxBody    = 16 << 10 // bytes kept of a statement, a packet or a line
	MaxHeaders = 64 << 10 // bytes in the headers of an HTTP message
	MaxPending = 1024     // entries in a queue or table of requests
)
