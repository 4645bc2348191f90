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
		"This page lists the fields of scenario files and story files, and the [faults](#faults), [traits](#traits), [figures](#figures) and [notes](#codes-of-notes) that they name. "+
			"[Write a scenario](../writing-a-scenario.md) has examples. `lockcheck schema` prints the fields as a JSON Schema for your editor.",
		"A *duration* is either a time, such as `200ms`, or a multiple of the lease, such as `1.2 ttl`.")
	d.heading(2, "A scenario")
	if err := d.fields("", root.Else); err != nil {
		return nil, err
	}
	d.targets()
	d.events()
	d.heading(2, "A suite")
	d.paragraph("lockcheck reads a file as a suite if the file has the field `scenarios`.")
	if err := d.fields("", root.Then); err != nil {
		return nil, err
	}
	d.faults()
	d.traits()
	d.figures()
	d.notes()
	return d.Bytes(), nil
}

// introductions has the paragraph above the table of each nested object, by the object's path.
var introductions = map[string]string{
	"steps":         "Each step does one of four things: it makes a client perform an operation (`do`), injects a [fault](#faults) (`fault`), ends a fault (`heal`), or waits (`await`).",
	"moves":         "Each entry is one of the moves that `lockcheck list moves` explains. The fields `to`, `from`, `command` and `message` choose the message at which the move gets [a fault](stories.md#faults-inside-an-operation).",
	"moves.program": "These fields describe a [random program](stories.md#random-programs).",
	"moves.pause":   "These fields describe [the pause of one thread](stories.md#races-between-threads).",
	"workload":      "In a *workload*, each client repeatedly acquires the lock, holds it for a while, and releases it.",
	"nemesis":       "Each entry injects one [fault](#faults), either at a time (`at`) or at an [event](#events-that-begin-a-fault) (`when`).",
	"messages":      "Each entry injects a fault [at one message](../writing-a-scenario.md#a-fault-inside-an-operation).",
	"expect":        "Each entry states results that `lockcheck verify` expects. An entry applies to every run, unless you restrict it.",
	"excuse":        "Each entry [excuses](properties.md#excuses) violations that even a correct lock shows in this scenario.",
}

// fields writes the table of an object's fields, then those of nested objects.
func (d *document) fields(path string, s *jsonschema.Schema) error {
	var rows [][]string
	for _, name := range s.PropertyOrder {
		f := s.Properties[name]
		if f == nil || f.Description == "" {
			return fmt.Errorf("field %s%s has no description", path, name)
		}
		needed := ""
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
		"A single server is named after its software, and the servers of a cluster are numbered. " +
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
