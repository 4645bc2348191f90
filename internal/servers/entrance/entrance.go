// Package entrance turns the calls that a program makes to a provider into plain HTTP. It ends TLS, and it sends
// each mail as one request. So the proxies behind it read all such calls, and can hold them back.
package entrance

import (
	"bufio"
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"os"
	"time"
)

// Protocol is what the clients of a port speak.
type Protocol int

const (
	// Web is HTTP or HTTPS.
	Web Protocol = iota
	// Mail is SMTP, perhaps with STARTTLS.
	Mail
	// SecureMail is SMTP inside TLS.
	SecureMail
	// Either is any of the others. A client of SMTP is recognised because it waits for a greeting.
	Either
)

// MailPorts are the usual ports of mail servers, and of the programs that catch mail during development.
var MailPorts = map[int]Protocol{25: Mail, 465: SecureMail, 587: Mail, 1025: Mail, 2525: Mail}

// Entrance serves the connections to a provider. The zero value offers no TLS.
type Entrance struct {
	// Certify returns the certificate for a host name, which is "" if the client has sent none.
	Certify func(host string) (*tls.Certificate, error)
	// Tell gets the first sign of how a client has taken a certificate. It is required with Certify.
	Tell func(host string, r Reaction)
}

// Reaction is what a client has done with a certificate.
type Reaction int

const (
	// HungUp means that the client has sent nothing. Some clients refuse a certificate that way, and others only connect in advance.
	HungUp Reaction = iota + 1
	// Accepted means that the client has sent data.
	Accepted
	// Refused means that the client has ended the handshake with an alert.
	Refused
)

// visit is the connection of a client.
type visit struct {
	Entrance
	client, standIn *net.TCPConn
	host            string
	undecided       bool // the client has got a certificate, and has not reacted yet
}

// Serve passes the calls of a client to the HTTP server at an address. It returns when either has ended its
// connection, or when the context ends. It closes the connection of the client.
func (e Entrance) Serve(ctx context.Context, client *net.TCPConn, p Protocol, standIn string) {
	defer client.Close()
	// This connection comes first, because it shows the proxies that the client is busy with a handshake.
	dialed, err := net.Dial("tcp", standIn)
	if err != nil {
		return
	}
	defer dialed.Close()
	defer context.AfterFunc(ctx, func() { _ = cmp.Or(client.Close(), dialed.Close()) })() // they may be closed
	v := &visit{Entrance: e, client: client, standIn: dialed.(*net.TCPConn)}
	defer v.react(HungUp)
	c := peek(client)
	if p != Mail && v.Certify != nil && c.first(p) == tlsHandshake {
		secure := tls.Server(c, v.config())
		if err := secure.Handshake(); err != nil {
			if remote, ok := errors.AsType[*net.OpError](err); ok && remote.Op == "remote error" {
				v.react(Refused)
			}
			return
		}
		defer secure.Close()
		c = peek(secure)
	}
	if p == Mail || p == SecureMail || c.first(p) == silence {
		v.takeMail(c)
	} else if c.first(p) != end {
		v.react(Accepted)
		v.relay(c)
	}
}

func (v *visit) config() *tls.Config {
	return &tls.Config{NextProtos: []string{"http/1.1", "h2"}, GetCertificate: func(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
		v.host, v.undecided = hello.ServerName, true
		return v.Certify(v.host)
	}}
}

func (v *visit) react(r Reaction) {
	if v.undecided {
		v.undecided = false
		v.Tell(v.host, r)
	}
}

// relay copies in both directions. It passes on a reset as a reset.
func (v *visit) relay(c net.Conn) {
	go func() {
		if _, err := io.Copy(v.standIn, c); err != nil && !errors.Is(err, io.ErrUnexpectedEOF) {
			reset(v.standIn)
		}
		_ = v.standIn.CloseWrite() // it may be closed
	}()
	if _, err := io.Copy(c, v.standIn); err != nil {
		reset(v.client)
	}
}

func reset(c *net.TCPConn) { _ = cmp.Or(c.SetLinger(0), c.Close()) } // it may be closed

// peeker is a connection whose first byte can be seen before it is read.
type peeker struct {
	net.Conn
	buffer   *bufio.Reader
	isSilent bool
}

func peek(c net.Conn) *peeker { return &peeker{Conn: c, buffer: bufio.NewReader(c)} }

func (c *peeker) Read(p []byte) (int, error) { return c.buffer.Read(p) }

// Results of peeker.first.
const tlsHandshake, silence, end = 22, -1, -2

// first waits for the first byte. Only with the protocol Either does that wait have a limit.
func (c *peeker) first(p Protocol) int {
	const patience = 500 * time.Millisecond
	if c.isSilent {
		return silence
	}
	if p == Either {
		_ = c.SetReadDeadline(time.Now().Add(patience)) // the read notices a closed connection
		defer c.SetReadDeadline(time.Time{})
	}
	data, err := c.buffer.Peek(1)
	if c.isSilent = errors.Is(err, os.ErrDeadlineExceeded); c.isSilent {
		return silence
	} else if err != nil {
		return end
	}
	return int(data[0])
}
