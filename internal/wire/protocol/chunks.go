package protocol

import (
	"github.com/lockcheck/lockcheck/internal/wire/protocol/scan"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/stream"
)

// opaque is the parser of traffic that cannot be read. Its value is the reason.
type opaque string

func (opaque) Protocol() string        { return "" }
func (o opaque) Step(in *stream.Input) { in.GiveUp(string(o)) }

// opensTLS recognises a ClientHello.
func opensTLS(_ bool, first []byte) scan.Match { return scan.StartsWith(first, "\x16\x03???\x01") }
