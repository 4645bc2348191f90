package callsite

import (
	_ "embed"
	"encoding/base64"
)

//go:embed tracer.mjs
var tracer []byte

// NodeTracer returns an option for NODE_OPTIONS. With it, Node prints the stack that has sent a statement when the server
// rejects the statement as garbled. The option has the whole script, so it also works in a container. It needs Node 18.18.
func NodeTracer() string {
	return "--import=data:text/javascript;base64," + base64.StdEncoding.EncodeToString(tracer)
}
