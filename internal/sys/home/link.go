// Package home reaches the user's machine from a lockcheck that runs elsewhere, as on the machine of a container engine.
// There the process is away: it calls [Join], and the lockcheck on the user's machine calls [Serve]. In any other
// process, the functions of this package work on this machine.
//
// The process that is away can read files and run commands as the user, so its machine must be a trusted one.
package home

import (
	"context"
	"encoding/gob"
	"fmt"
	"io"
	"net"
	"reflect"
	"runtime"
	"time"

	"github.com/hashicorp/yamux"
)

// link leads to the user's machine. It is nil unless this process is away. Join sets it before anything else runs.
var link *yamux.Session

// Away reports whether this process runs on another machine than the user's.
func Away() bool { return link != nil }

// multiplex returns one end of a connection with many streams. Exactly one end must be the server.
func multiplex(c io.ReadWriteCloser, server bool) *yamux.Session {
	config := yamux.DefaultConfig()
	config.LogOutput, config.StreamOpenTimeout, config.StreamCloseTimeout = io.Discard, 0, 0
	config.ConnectionWriteTimeout = 2 * time.Minute // it also limits the answer to a ping, which waits behind a large folder
	config.MaxStreamWindowSize = 4 << 20
	open := yamux.Client
	if server {
		open = yamux.Server
	}
	s, _ := open(c, config) // it fails only for an invalid configuration
	return s
}

// Stream is a connection between the two processes. It carries values, and plain bytes between them.
type Stream struct {
	net.Conn
	encoder *gob.Encoder
	decoder *gob.Decoder
}

func newStream(c net.Conn) *Stream {
	s := &Stream{Conn: c, encoder: gob.NewEncoder(c)}
	s.decoder = gob.NewDecoder(s)
	return s
}

// Send sends a value. It may be called concurrently.
func (s *Stream) Send(value any) error { return s.encoder.Encode(value) }

// Receive waits for the next value.
func (s *Stream) Receive(value any) error { return s.decoder.Decode(value) }

// ReadByte keeps the decoder from reading ahead into the bytes that follow a value.
func (s *Stream) ReadByte() (byte, error) {
	var b [1]byte
	_, err := io.ReadFull(s, b[:])
	return b[0], err
}

// CloseWrite lets the other end read the end of the stream. This end can still read.
func (s *Stream) CloseWrite() error { return s.Conn.Close() }

// Close also ends a read that waits.
func (s *Stream) Close() error {
	_ = s.SetReadDeadline(time.Now()) // it never fails
	return s.CloseWrite()
}

// services has what the user's machine offers, by name. Both processes are builds of one source, so they have the same.
var services = map[string]func(context.Context, *Stream){}

// Service offers a function of the user's machine that talks over a stream. It must be called while the packages are
// initialised. The result connects a process that is away to that function, and its caller must close the stream.
// The context of serve ends with the link.
func Service[A any](serve func(context.Context, A, *Stream)) (connect func(A) (*Stream, error)) {
	return offer(nameOf(serve), serve)
}

func nameOf(function any) string {
	return runtime.FuncForPC(reflect.ValueOf(function).Pointer()).Name()
}

// box lets gob send any value, even an empty struct.
type box[T any] struct {
	Value T
	Full  bool
}

func offer[A any](name string, serve func(context.Context, A, *Stream)) func(A) (*Stream, error) {
	if services[name] != nil {
		panic(name + " is offered twice")
	}
	services[name] = func(ctx context.Context, s *Stream) {
		if argument := new(box[A]); s.Receive(argument) == nil {
			serve(ctx, argument.Value, s)
		}
	}
	return func(argument A) (*Stream, error) {
		c, err := link.Open()
		if err != nil {
			return nil, broken(err)
		}
		s := newStream(c)
		if err = s.Send(name); err == nil {
			err = s.Send(box[A]{Value: argument})
		}
		if err != nil {
			s.Close()
			return nil, broken(err)
		}
		return s, nil
	}
}

func broken(err error) error {
	return fmt.Errorf("the connection between lockcheck and its part on the engine has failed: %w", err)
}
