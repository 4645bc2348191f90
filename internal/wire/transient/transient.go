// Package transient lets a real server answer one request with a transient error, such as a deadlock.
//
// A Filter replaces the request with one that the server rejects, and rewrites that rejection into the error.
// So the request has no effect, and the server itself keeps the order of replies and the state of the transaction.
package transient

import (
	"bytes"
	"slices"

	"github.com/lockcheck/lockcheck/internal/wire/protocol"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
)

// marker is a name that no server knows. It identifies the rejection, also in the server's log.
const marker = "lockcheck_lets_this_fail"

// kind is an error of one protocol.
type kind struct {
	name string
	// at returns how to give the error at a request, or nil if the server never gives it there.
	at func(Request) *swap
}

// kinds has the errors by the result of [protocol.Decoder.Protocol].
var kinds = map[string][]kind{
	"RESP": redisErrors, "PostgreSQL": postgresErrors, "MySQL": mysqlErrors, "gRPC": etcdErrors, "HTTP": gatewayErrors,
}

// Names returns the sorted names of all errors.
func Names() (all []string) {
	for _, some := range kinds {
		for _, k := range some {
			all = append(all, k.name)
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// Request is a request with all that decides which errors it can get. The zero value can get none.
type Request struct {
	protocol.Message
	Connection // before the request

	protocol string
	data     []byte // the rest of the chunk in which the request ends, from Message.Start on
}

// Errors returns the names of the errors that the request can get.
func (r Request) Errors() (names []string) {
	for _, k := range kinds[r.protocol] {
		if k.at(r) != nil {
			names = append(names, k.name)
		}
	}
	return names
}

// Clone returns a copy with its own bytes, so that the caller may keep it after the proxy has reused its buffer.
func (r Request) Clone() Request {
	r.data = bytes.Clone(r.data)
	return r
}

// Fail returns the filter that answers the request with an error, or nil if that is none of its Errors.
func (r Request) Fail(name string) *Filter {
	for _, k := range kinds[r.protocol] {
		if s := k.at(r); s != nil && k.name == name {
			return &Filter{swap: *s, given: make(chan struct{})}
		}
	}
	return nil
}

// Connection follows the transactions of one connection.
type Connection struct {
	Software string // of the server, as in backends.Endpoint

	begun   bool      // the client has begun a transaction, and has not asked to end it
	did     fact.Does // in that transaction
	spoiled bool      // the last reply was an error that has left a transaction open
}

// Read takes each chunk of the connection with the messages that end in it, and returns the requests that do work.
// name is the result of [protocol.Decoder.Protocol]. The requests refer to data.
func (c *Connection) Read(name string, data []byte, decoded []protocol.Message) (requests []Request) {
	for _, m := range decoded {
		switch {
		case m.Kind != protocol.Work:
		case m.Request:
			r := Request{m, *c, name, data[m.Start:]}
			requests = append(requests, r)
			c.note(r.does())
		case m.Answers != "":
			c.spoiled = m.Reply.InTransaction && m.Reply.Says.Any(fact.Failed)
		}
	}
	return requests
}

func (r Request) does() fact.Does {
	if r.protocol == "RESP" {
		return redisDoes(r)
	}
	return r.Facts.Does
}

func (c *Connection) note(does fact.Does) {
	switch {
	case does.Any(fact.Commits | fact.Aborts):
		c.begun = false
		c.did = 0
	case c.begun || does.Any(fact.Begins):
		c.begun = true
		c.did |= does
	}
}
