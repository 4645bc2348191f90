package client

import "net"

// Converse begins a conversation with a client at the other end of conn. Writing to conn
// must not wait until the client reads. A client that closes the connection has ended.
// Converse uses only Name, Space and Recorder of the options.
func Converse(o Options, conn net.Conn) *Conversation {
	c, read := converse(o, connection{conn})
	go func() {
		<-read
		conn.Close()
		c.end("it closed its connection", "")
	}()
	return c
}

// connection is a program that is reached over a connection.
type connection struct{ net.Conn }

// writeNow implements program.
func (c connection) writeNow(b []byte) int {
	_, _ = c.Write(b) // read notices that the program ended
	return len(b)
}

// kill implements program.
func (c connection) kill() { c.Close() }
