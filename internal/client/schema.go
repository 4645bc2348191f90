package client

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"

	"github.com/google/jsonschema-go/jsonschema"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/record"
)

// Names of the messages in the schema. A request is named after its f. An answer is named
// after f and type if it has fields of its own.
const (
	OpenOK    = "open-ok"
	GrantedOK = "granted-ok" // answers acquire and renew
	CheckOK   = "check-ok"
	ReadOK    = "read-ok"
	WriteOK   = "write-ok"
	MeasureOK = "measure-ok"
	CrashNote = record.CrashEvent
	PlainOK   = "ok" // answers release, end and close
	NotOK     = "not-ok"
	LostNote  = "lost"
)

// AnswerTo returns the name of the message that answers a request.
func AnswerTo(f string, t history.Type) string {
	if t != history.OK {
		return NotOK
	}
	switch f {
	case "open":
		return OpenOK
	case history.Acquire, history.Renew:
		return GrantedOK
	case history.Check:
		return CheckOK
	case history.Read:
		return ReadOK
	case history.Write:
		return WriteOK
	case Measure:
		return MeasureOK
	}
	return PlainOK
}

// Schema returns the JSON Schema (draft 2020-12) of all messages of the
// protocol, indented. It has a definition for each kind of message, and every
// line of a session is valid against the whole. It allows additional fields, as
// the protocol does.
func Schema() []byte {
	b, err := json.MarshalIndent(protocolSchema(), "", "  ")
	if err != nil {
		panic(err) // only a contradictory schema fails, and a test would find that
	}
	return append(b, '\n')
}

// Validate checks a line against the definition of a message. A null field
// counts as missing, and numbers count as [Parse] reads them.
func Validate(message string, line []byte) error {
	root := protocolSchema()
	if root.Defs[message] == nil {
		return fmt.Errorf("the protocol has no message %q", message)
	}
	root.AnyOf = []*jsonschema.Schema{ref(message)}
	resolved, err := root.Resolve(nil)
	if err != nil {
		return err
	}
	if line, err = plainNumbers(line); err != nil {
		return err
	}
	var v map[string]any
	if json.Unmarshal(line, &v) != nil {
		return errors.New("it has a number that is too large")
	}
	maps.DeleteFunc(v, func(_ string, field any) bool { return field == nil })
	return resolved.Validate(v)
}

func ref(message string) *jsonschema.Schema {
	return &jsonschema.Schema{Ref: "#/$defs/" + message}
}

func protocolSchema() *jsonschema.Schema {
	id := property{"id", integer(1, "number of the request; its response has the same id"), true}
	key := property{"key", nonEmptyText("name of the lock"), true}
	op := property{"op", integer(0, "index of the invocation in the history"), false}
	actor := property{"actor", nonEmptyText("whose operation or loss it is, if the client declared actors"), false}
	mode := property{"mode", &jsonschema.Schema{Type: "string", Enum: []any{Shared}, Description: "take the lock as a reader; only if the client declared shared"}, false}
	url := property{"url", nonEmptyText("URL of the resource, to be used as it is"), true}
	token := property{"token", &jsonschema.Schema{Type: "integer", Description: "fencing token"}, false}
	request := func(f, doc string, more ...property) *jsonschema.Schema {
		return object(doc, append([]property{id, {"f", constant(f), true}}, more...)...)
	}
	ok := func(doc string, more ...property) *jsonschema.Schema {
		return object(doc, append([]property{id, {"type", constant(string(history.OK)), true}}, more...)...)
	}
	wait := property{"wait_ms", integer(0, "how long to wait for the lock; if it is missing, the client tries once"), false}
	timeout := property{"timeout_ms", integer(1, "replaces a shorter limit that the adapter sets for the operation; the library keeps its own timeouts"), false}
	block := property{"block", boolean("wait without a limit; only if the client declared block"), false}
	cancelled := property{"cancelled", boolean("cancel the caller, and then call the library; only if the client declared cancel"), false}

	thrown := property{"thrown", object("the exception, if the client knows it",
		property{"type", nonEmptyText("its type, such as redis.exceptions.LockError"), true},
		property{"at", &jsonschema.Schema{Type: "string", Description: "its place in the library, such as redis/lock.py:253"}, false}), false}
	swallowed := property{"swallowed", boolean("the caller was cancelled, and the library has neither thrown the cancellation nor left it pending"), false}
	footprint := object("what the process uses",
		property{"threads", integer(0, "threads, goroutines, or the timers and handles of an event loop"), true},
		property{"memory", integer(0, "bytes in use after a collection of garbage, counted from any zero"), true})

	server := object("a server of the lock",
		property{"name", nonEmptyText("name, which is unique in the run"), true},
		property{"software", nonEmptyText("server program, such as redis, etcd or postgres; server for your own"), true},
		property{"url", nonEmptyText("address for clients"), true},
		property{"origin", nonEmptyText("with --endpoints: the hosts of the user's URL, as HOST:PORT; check certificates against these"), false},
		property{"group", nonEmptyText("of a Sentinel: the name under which it knows the primary"), false})
	capability := &jsonschema.Schema{Type: "string"}
	for _, c := range Capabilities() {
		capability.Enum = append(capability.Enum, c)
	}
	capabilities := &jsonschema.Schema{Type: "array", Items: capability, UniqueItems: true, Description: "what the client can do"}

	messages := []struct {
		name   string
		schema *jsonschema.Schema
	}{
		{"open", request("open", "Request: connect. It comes first, and only once.",
			property{"protocol", constant(Version), true},
			property{"process", nonEmptyText("name of the client in the history"), true},
			property{"servers", &jsonschema.Schema{Type: "array", Items: server}, false},
			property{"ttl_ms", integer(1, "lease to request"), false},
			property{"resource_dsn", nonEmptyText("database of the protected object, if it is in PostgreSQL"), false})},
		{history.Acquire, request(history.Acquire, "Request: take the lock.", key, actor, wait, block, mode, timeout, cancelled, op)},
		{history.Renew, request(history.Renew, "Request: extend the lease of the current grant.", key, actor, timeout, cancelled, op)},
		{history.Release, request(history.Release, "Request: give the lock up.", key, actor, timeout, cancelled, op)},
		{history.Check, request(history.Check, "Request: say whether the client believes that it holds the lock.", key, actor, timeout, op)},
		{history.Write, request(history.Write, "Request: POST to url.", key, actor, url, op,
			property{"value", &jsonschema.Schema{Type: "string", Description: "what is written; it is part of url"}, false})},
		{history.Read, request(history.Read, "Request: GET url.", key, actor, url, op)},
		{Measure, request(Measure, "Request: say what the process uses. It comes only if the response to open has measures.", actor,
			property{"last", boolean("the experiment ends, so the client may stop tracing its memory"), false})},
		{End, request(End, "Request: answer, then let the main thread and the actors' threads end, without a call of the library. It comes only if the response to open has ends.")},
		{"close", request("close", "Request: answer, then exit.", cancelled)},
		{Cancel, request(Cancel, "Notice: cancel the caller of the request with this id, unless that is answered. It may come at any time if the client declared cancel, and gets no response.", actor)},

		{OpenOK, ok("Response to open: connected.",
			property{"protocol", constant(Version), true},
			property{"name", nonEmptyText("name of the client"), true},
			property{"version", &jsonschema.Schema{Type: "string", Description: "version of the client"}, false},
			property{"capabilities", capabilities, false},
			property{"production_ttl_ms", integer(1, "lease that the lock has in production"), false},
			property{"measures", boolean("the client answers measure"), false},
			property{"ends", boolean("the client answers end"), false},
			property{"permits", integer(1, "how many may hold the lock at a time; required with semaphore, and only then"), false})},
		{GrantedOK, ok("Response to acquire or renew: granted.", token, swallowed,
			property{"lease_ms", integer(1, "lease that the service promises, from the moment at which the request was read"), false},
			property{"valid_ms", integer(1, "how long the client acts as a holder, from the moment at which the request was read"), false})},
		{CheckOK, ok("Response to check.", property{"value", boolean("whether the client believes that it holds the lock"), true}, swallowed)},
		{ReadOK, ok("Response to read.", property{"value", &jsonschema.Schema{Type: "string", Description: "body of the resource's response"}, true})},
		{WriteOK, ok("Response to write: the resource accepted it.", token)},
		{MeasureOK, ok("Response to measure.", property{"value", footprint, true})},
		{PlainOK, ok("Response to release, end or close: done.", swallowed)},
		{NotOK, object("Response to any request: the operation certainly had no effect (fail), or its outcome is unknown (info).", id,
			property{"type", &jsonschema.Schema{Type: "string", Enum: []any{string(history.Fail), string(history.Info)}}, true},
			property{"error", &jsonschema.Schema{Type: "string", Description: "why"}, false},
			property{"sent", boolean("with fail: false if the request was never sent, and true if it was refused"), false}, thrown, token, swallowed)},
		{CrashNote, object("Crash notice: an exception has ended a thread in the background. It may come at any time.",
			property{"f", constant(record.CrashEvent), true}, thrown,
			property{"error", &jsonschema.Schema{Type: "string", Description: "the exception's message"}, false})},
		{LostNote, object("Loss notice: it may come at any time, at most once per grant.",
			property{"f", constant(history.Lost), true}, key, actor,
			property{"error", &jsonschema.Schema{Type: "string", Description: "why"}, false})},
	}
	root := &jsonschema.Schema{
		Schema:      "https://json-schema.org/draft/2020-12/schema",
		Title:       "lockcheck client protocol, version 1",
		Description: "One message: a line that the harness writes to a client, or a client to the harness. See https://github.com/lockcheck/lockcheck/blob/main/docs/client-protocol.md.",
		Defs:        map[string]*jsonschema.Schema{},
	}
	for _, m := range messages {
		root.Defs[m.name] = m.schema
		root.AnyOf = append(root.AnyOf, ref(m.name))
	}
	return root
}

// property is a field of a message.
type property struct {
	name     string
	schema   *jsonschema.Schema
	required bool
}

func object(doc string, fields ...property) *jsonschema.Schema {
	s := &jsonschema.Schema{Type: "object", Description: doc, Properties: map[string]*jsonschema.Schema{}}
	for _, f := range fields {
		s.Properties[f.name] = f.schema.CloneSchemas() // a schema may only occur in one place
		s.PropertyOrder = append(s.PropertyOrder, f.name)
		if f.required {
			s.Required = append(s.Required, f.name)
		}
	}
	return s
}

func constant(v any) *jsonschema.Schema { return &jsonschema.Schema{Const: &v} }

func nonEmptyText(doc string) *jsonschema.Schema {
	one := 1
	return &jsonschema.Schema{Type: "string", MinLength: &one, Description: doc}
}

func boolean(doc string) *jsonschema.Schema {
	return &jsonschema.Schema{Type: "boolean", Description: doc}
}

func integer(least float64, doc string) *jsonschema.Schema {
	return &jsonschema.Schema{Type: "integer", Minimum: &least, Description: doc}
}
