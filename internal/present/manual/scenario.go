package manual

import (
	"fmt"
	"slices"
	"strings"

	"github.com/google/jsonschema-go/jsonschema"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/scenarios"
)

// scenario returns the page of the fields of scenario files.
func scenario() ([]byte, error) {
	root := scenarios.Tree(checker.PropertyNames())
	d := newDocument("Scenario files",
		"A *scenario* is a test case for a lock, written in YAML. This page lists every field of a scenario file. `lockcheck schema` prints the same fields as a JSON Schema for your editor. "+
			"[Writing a scenario](../writing-a-scenario.md) has examples.",
		"A *duration* is either a time, such as `200ms`, or a multiple of the lease, such as `1.2 ttl`.")
	d.heading(2, "A scenario")
	d.paragraph("These fields are at the top level of the file. Other pages list the [backends](backends.md#backends), [traits](backends.md#traits), " +
		"[resources](backends.md#resources), [capabilities](../client-protocol.md#capabilities), [properties](verdicts.md#properties) and [figures](figures.md) that the fields refer to.")
	if err := d.fields("", root.Else); err != nil {
		return nil, err
	}
	d.targets()
	d.events()
	d.heading(2, "A suite")
	d.paragraph("A *suite* is a named list of scenarios. lockcheck reads a file as a suite if the file has the field `scenarios`.")
	err := d.fields("", root.Then)
	return d.Bytes(), err
}

// introductions has the paragraph above the table of each nested object, by the object's path.
var introductions = map[string]string{
	"steps": "Each step does one of four things: it makes a client perform an operation (`do`), injects a [fault](faults.md) (`fault`), ends a fault (`heal`), or waits (`await`). " +
		"For example, `{client: A, do: acquire}` makes client A acquire the lock, and `{fault: pause, on: A}` freezes A. See also [Targets of a fault](#targets-of-a-fault).",
	"moves.program": "In a [random program](stories.md#random-programs), each of the scenario's `clients` is a thread that makes random calls. That page lists the operations, the faults and the kinds of name.",
	"moves.pause":   "The move `pause-thread` pauses one thread of the first client's process before one line of its library. [Races between threads](threads.md#a-pause) lists what the two threads can do.",
	"moves": "A *story* is a test case that lockcheck generates, and a [move](moves.md) is one of its steps. Each entry of `moves` is one move, such as `{client: A, move: try}`. A move can have a fault at one of its [messages](messages.md), " +
		"which are the requests and replies between the client and the servers. The fields `to`, `from`, `command` and `message` say which message gets the fault. " +
		"For example, `{client: A, move: release, fault: latency, to: redis, command: DEL}` delays the `DEL` that A's release sends.",
	"workload": "In a *workload*, each client repeatedly acquires the lock, holds it for a while, and releases it. " +
		"For example, with `{clients: 5, work: 100ms, for: 5s}`, five clients compete for 5 s, and each holds the lock for about 100 ms at a time.",
	"nemesis": "Each entry of `nemesis` injects one [fault](faults.md), either at a time (`at`) or at an [event](#events-that-begin-a-fault) (`when`). " +
		"For example, `{fault: pause, on: holder, when: grant, for: 2 ttl}` freezes the first client that gets the lock, for two leases. See also [Targets of a fault](#targets-of-a-fault).",
	"messages": "Each entry injects a fault at one [message](messages.md#faults-at-a-message), which is one request to a server or one reply. " +
		"For example, `{fault: reset, client: A, do: release, from: redis, command: EVALSHA}` resets A's connection before Redis' reply to A's release arrives.",
	"expect": "Each entry states results that `lockcheck verify` expects. An entry applies to every run, unless you restrict it. " +
		"For example, `{traits: token, resources: fenced, properties: {fence: held}}` applies only if the lock has fencing tokens and the resource checks them. In those runs, the property `fence` must hold. " +
		"[Verdicts](verdicts.md) explains the properties, verdicts and notes.",
	"excuse": "An *excuse* keeps a violation from failing the test. For example, a frozen holder cannot learn that its lease has expired, whatever lock it uses. A scenario that freezes the holder can therefore excuse violations of `mutex` (mutual exclusion).",
}

// fields writes the table of an object's fields, then those of nested objects.
func (d *document) fields(path string, s *jsonschema.Schema) error {
	var rows [][]string
	for _, name := range s.PropertyOrder {
		f := s.Properties[name]
		if f == nil || f.Description == "" {
			return fmt.Errorf("field %s%s has no description", path, name)
		}
		needed := "no"
		if slices.Contains(s.Required, name) {
			needed = "yes"
		}
		rows = append(rows, []string{code(name), kindOf(path+name, f), needed, f.Description + entries(f)})
	}
	d.table([]string{"field", "value", "required", "meaning"}, rows)
	for _, name := range s.PropertyOrder {
		inner := s.Properties[name]
		if inner.Items != nil {
			inner = inner.Items
		}
		if len(inner.Properties) == 0 {
			continue
		}
		introduction, ok := introductions[path+name]
		if !ok {
			return fmt.Errorf("field %s%s has no introduction", path, name)
		}
		d.heading(3, "Fields of "+code(path+name))
		d.paragraph(introduction)
		if err := d.fields(path+name+".", inner); err != nil {
			return err
		}
	}
	return nil
}

// kindOf describes the values that the field at path accepts.
func kindOf(path string, s *jsonschema.Schema) string {
	section := "(#fields-of-" + strings.ReplaceAll(path, ".", "") + ")"
	switch {
	case len(s.Enum) > 0:
		return "one of " + words(s.Enum)
	case len(s.Properties) > 0:
		return "[object]" + section
	case s.Items != nil && len(s.Items.Properties) > 0:
		return "[list of objects]" + section
	case s.Items != nil && len(s.Items.Enum) > 0:
		return "list of " + words(s.Items.Enum)
	case s.Items != nil:
		return "name, or list of names"
	case isMap(s):
		return "map"
	case strings.Contains(s.Pattern, "ttl"):
		return "duration"
	case s.Type == "boolean":
		return "`true` or `false`"
	case s.Type == "integer":
		return "number"
	case s.Type == "string" || len(s.Types) > 0:
		return "text"
	}
	return s.Type
}

func isMap(s *jsonschema.Schema) bool {
	return s.Type == "object" && len(s.Properties) == 0 && s.AdditionalProperties != nil
}

// entries continues a field's description with the keys and values that the field accepts, if it is a map that restricts them.
func entries(s *jsonschema.Schema) (text string) {
	if !isMap(s) {
		return ""
	}
	if s.PropertyNames != nil && len(s.PropertyNames.Enum) > 0 {
		text += ". Each key is one of " + words(s.PropertyNames.Enum)
	}
	if len(s.AdditionalProperties.Enum) > 0 {
		text += ". Each value is one of " + words(s.AdditionalProperties.Enum)
	}
	return text
}

func words(enum []any) string {
	var all []string
	for _, e := range enum {
		all = append(all, fmt.Sprint(e))
	}
	return codes(all, ", ")
}

// targets writes the section on the values of the field "on".
func (d *document) targets() {
	d.heading(3, "Targets of a fault")
	d.paragraph("The field `on` says what a fault hits. You can name a client such as `A`, a server such as `redis` or `etcd-2`, or the protected data store as `resource`. " +
		"You can also give a *role*, such as `leader`. When the fault begins, lockcheck looks up which clients or servers have that role.")
	d.table([]string{"role", "what the fault hits"}, [][]string{
		{"`holder`", "the client that holds the lock. Only entries of `nemesis` can use this role"},
		{"`waiter`", "a client that is waiting for the lock. Only entries of `nemesis` can use this role"},
		{"`random`", "one client or server, chosen at random"},
		{"`all`", "all clients and all servers"},
		{"`clients`", "all clients"},
		{"`servers`", "all servers"},
		{"`leader` or `primary`", "the server that is the leader or the primary"},
		{"`followers`", "all servers except the leader or the primary"},
		{"`majority`", "just over half of the servers, chosen at random. If the servers have a leader, the leader is among them"},
		{"`minority`", "the servers that are not in `majority`"},
	})
}

// events writes the section on the values of the field "when".
func (d *document) events() {
	d.heading(3, "Events that begin a fault")
	d.paragraph("In an entry of `nemesis`, the field `when` names one of these events.")
	d.table([]string{"event", "the fault begins when"}, [][]string{
		{"`grant`", "a client has got the lock. The client continues only after the fault is in effect"},
		{"`check`", "a client has been told that it still holds the lock. The client continues only after the fault is in effect"},
		{"`acquire`, `renew`, `write`, `release`", "a client has begun the operation of that name"},
		{"`operation`", "a client has begun any operation"},
		{"`before-acquire`, `before-write` and so on", "a client is about to begin that operation. The operation begins only after the fault is in effect"},
		{"`lost`", "a client has been told that it has lost the lock"},
		{"`leader`", "the servers have a new leader"},
	})
}
