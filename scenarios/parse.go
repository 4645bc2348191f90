package scenarios

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/google/jsonschema-go/jsonschema"
	"go.yaml.in/yaml/v3"

	"github.com/lockcheck/lockcheck/internal/config/document"
	"github.com/lockcheck/lockcheck/internal/sys/registry"
)

// Parse reads a scenario from text. file is only the name that errors show; Parse does
// not open it. The error, if any, is of type Errors and lists everything that is wrong
// with the file.
func Parse(file string, text []byte) (*Scenario, error) {
	p := &parser{file: file}
	s := &Scenario{File: file}
	if root := p.document(text); root != nil {
		s.Source = p.text
		fields := scenarioFields(s)
		s.lines = p.object(root, "a scenario", fields)
		p.story(root, s.lines, fields)
	}
	if len(p.errs) > 0 {
		// Check only the header: if a step was not understood, the order of the steps
		// cannot be checked.
		v := &validator{scenario: s}
		v.header()
		return nil, p.with(v.errs)
	}
	if errs, wrong := errors.AsType[Errors](s.Validate()); wrong {
		return nil, p.explain(errs)
	}
	return s, nil
}

// story reports the missing fields of a scenario that has neither steps nor a
// workload.
func (p *parser) story(root *yaml.Node, given map[string]int, fields []field) {
	if _, ok := given["workload"]; ok || given == nil {
		return
	}
	_, hasMoves := given["moves"]
	for _, f := range fields {
		if _, ok := given[f.name]; !ok && (f.name == "clients" || f.name == "steps" && !hasMoves) {
			p.errorf(root, "a scenario needs the field %s (%s)", quote(f.name), f.doc)
		}
	}
}

// ParseSuite reads a suite, as Parse reads a scenario.
func ParseSuite(file string, text []byte) (*Suite, error) {
	p := &parser{file: file}
	s := &Suite{File: file}
	if root := p.document(text); root != nil {
		p.object(root, "a suite", suiteFields(s))
	}
	if len(p.errs) > 0 {
		return nil, p.with(nil)
	}
	if err := s.Validate(); err != nil {
		return nil, err
	}
	return s, nil
}

// isSuite reports whether the text is a suite: a mapping with the field
// "scenarios". It returns false for text that is not YAML.
func isSuite(text []byte) bool {
	if plain, _ := document.Text(text); !bytes.Contains(plain, []byte("scenarios")) {
		return false // parsing a large file is slow
	}
	root, err := document.YAML(text)
	if err != nil || root.Kind != yaml.MappingNode {
		return false
	}
	for i := 0; i+1 < len(root.Content); i += 2 {
		if root.Content[i].Value == "scenarios" {
			return true
		}
	}
	return false
}

// parser walks the nodes of a file and collects the errors.
type parser struct {
	file string
	text []byte // in UTF-8; nil unless it is YAML
	errs Errors
}

func (p *parser) errorf(n *yaml.Node, format string, args ...any) {
	if !p.errs.full() {
		p.errs = append(p.errs, Error{File: p.file, Line: n.Line, Msg: fmt.Sprintf(format, args...)})
	}
}

// with adds the errors in more, except those on lines that already have an error. It
// sorts the result by line.
func (p *parser) with(more Errors) Errors {
	all := p.errs
	for _, e := range more {
		if e.Line > 0 && !p.errs.full() && !slices.ContainsFunc(p.errs, func(o Error) bool { return o.Line == e.Line }) {
			all = append(all, e)
		}
	}
	return p.explain(all.tidy())
}

// explain adds the likely cause to errors in lines with a slip that is hard to see.
func (p *parser) explain(errs Errors) Errors {
	slips := document.SlipsOf(p.text)
	for i, e := range errs {
		if advice := slips.In(e.Line); advice != "" {
			errs[i].Msg += " (" + advice + ")"
		}
	}
	return errs
}

// document returns the root of the only document in a file, or nil after an error.
func (p *parser) document(file []byte) *yaml.Node {
	root, err := document.YAML(file)
	if err == nil {
		p.text, _ = document.Text(file) // YAML has checked it
		return root
	}
	msg := err.Error()
	switch {
	case errors.Is(err, document.ErrEmpty):
		msg += ": a scenario needs at least name, clients and steps"
	case errors.Is(err, document.ErrTooLarge), errors.Is(err, document.ErrNoText):
		msg += ": is it a scenario?"
	}
	p.errs = append(p.errs, Error{File: p.file, Line: document.Line(err), Msg: msg})
	return nil
}

// field is one field of an object in a file. The parser and the JSON Schema
// use the same fields, so that they cannot differ.
type field struct {
	name     string
	doc      string
	required bool
	value
}

// value is the type of a field's value.
type value struct {
	schema func() *jsonschema.Schema
	set    func(p *parser, n *yaml.Node, what string)
}

// anchorPrefix begins the names of fields that are ignored, as a place for anchors.
const anchorPrefix = "x-"

// object reads a mapping into its fields. It returns the line of each field.
func (p *parser) object(n *yaml.Node, what string, fields []field) (seen map[string]int) {
	if n.Kind != yaml.MappingNode {
		p.errorf(n, "%s must be a mapping of fields, not %s", what, describe(n))
		return nil
	}
	seen = map[string]int{}
	for i := 0; i+1 < len(n.Content); i += 2 {
		if p.errs.full() {
			return nil
		}
		key, val := n.Content[i], n.Content[i+1]
		name := key.Value
		if line, dup := seen[name]; dup {
			p.errorf(key, "field %s is given twice, first at line %d", quote(name), line)
			continue
		}
		seen[name] = key.Line
		index := slices.IndexFunc(fields, func(f field) bool { return f.name == name })
		if strings.HasPrefix(name, anchorPrefix) {
			continue
		}
		if index < 0 {
			names := make([]string, len(fields))
			for i, f := range fields {
				names[i] = f.name
			}
			p.errorf(key, "unknown field %s of %s%s", quote(name), what, registry.Hint(name, names))
			continue
		}
		if val.Kind == yaml.ScalarNode && val.Tag == "!!null" {
			p.errorf(key, "field %s has no value: give one or leave the field out", quote(name))
			continue
		}
		fields[index].set(p, val, quote(name))
	}
	for _, f := range fields {
		if _, ok := seen[f.name]; f.required && !ok {
			p.errorf(n, "%s needs the field %s (%s)", what, quote(f.name), f.doc)
		}
	}
	return seen
}

// scalar returns the text of a scalar. Numbers and booleans count as text.
func (p *parser) scalar(n *yaml.Node, what string) (string, bool) {
	if n.Kind != yaml.ScalarNode {
		p.errorf(n, "%s must be text, not %s", what, describe(n))
		return "", false
	}
	return n.Value, true
}

// text is a value that is kept as written.
func text(dst *string) value {
	return value{
		schema: func() *jsonschema.Schema { return &jsonschema.Schema{Type: "string"} },
		set: func(p *parser, n *yaml.Node, what string) {
			if s, ok := p.scalar(n, what); ok {
				*dst = strings.TrimRight(s, "\n")
			}
		},
	}
}

// scalarText is text that may also be written as a number or a boolean.
func scalarText(dst *string) value {
	v := text(dst)
	v.schema = func() *jsonschema.Schema {
		return &jsonschema.Schema{Types: []string{"string", "number", "boolean"}}
	}
	return v
}

// word is text that must be one of words.
func word(dst *string, words []string) value {
	return value{
		schema: func() *jsonschema.Schema { return &jsonschema.Schema{Type: "string", Enum: anys(words)} },
		set: func(p *parser, n *yaml.Node, what string) {
			if s, ok := p.scalar(n, what); ok {
				if !slices.Contains(words, s) {
					p.errorf(n, "%s cannot be %s%s", what, quote(s), registry.Hint(s, words))
				}
				*dst = s
			}
		},
	}
}

// names is a list of names. A single name needs no brackets.
func names(dst *[]string, lines *[]int) value {
	return value{
		schema: func() *jsonschema.Schema {
			return &jsonschema.Schema{
				Types: []string{"string", "array"},
				Items: &jsonschema.Schema{Type: "string", MinLength: ptr(1)},
			}
		},
		set: func(p *parser, n *yaml.Node, what string) {
			items := []*yaml.Node{n}
			if n.Kind == yaml.SequenceNode {
				items = n.Content
			}
			*dst = make([]string, 0, len(items))
			seen := map[string]bool{}
			for _, item := range items {
				s, ok := p.scalar(item, "each of "+what)
				switch {
				case !ok:
				case s == "":
					p.errorf(item, "%s has an empty name in it", what)
				case seen[s]:
					p.errorf(item, "%s names %s twice", what, quote(s))
				default:
					*dst, seen[s] = append(*dst, s), true
					if lines != nil {
						*lines = append(*lines, item.Line)
					}
				}
			}
		},
	}
}

// words is a list of names that must be among the allowed ones.
func words(dst *[]string, allowed []string) value {
	v := names(dst, nil)
	return value{v.schema, func(p *parser, n *yaml.Node, what string) {
		v.set(p, n, what)
		for _, name := range *dst {
			if !slices.Contains(allowed, name) {
				p.errorf(n, "%s cannot have %s%s", what, quote(name), registry.Hint(name, allowed))
			}
		}
	}}
}

// boolean is true or false.
func boolean(dst *bool) value {
	return value{
		schema: func() *jsonschema.Schema { return &jsonschema.Schema{Type: "boolean"} },
		set: func(p *parser, n *yaml.Node, what string) {
			if n.Kind != yaml.ScalarNode || n.Decode(dst) != nil {
				p.errorf(n, "%s must be true or false, not %s%s", what, describe(n), document.Unquote(n, "!!bool"))
			}
		},
	}
}

// duration is a Duration.
func duration(dst *Duration) value {
	return value{
		schema: func() *jsonschema.Schema {
			return &jsonschema.Schema{
				Type:     "string",
				Pattern:  `^([0-9.]+ *ttl|0|([0-9.]+(ns|us|µs|ms|s|m|h))+)$`,
				Examples: []any{"200ms", "1.2 ttl"},
			}
		},
		set: func(p *parser, n *yaml.Node, what string) {
			if s, ok := p.scalar(n, what); ok {
				d, err := ParseDuration(s)
				if err != nil {
					p.errorf(n, "%s: %v", what, err)
				}
				*dst = d
			}
		},
	}
}

// table maps names to words. Only the names in known are allowed (nil: any),
// and only the given words (nil: any text).
func table(dst *map[string]string, known, words []string) value {
	return value{
		schema: func() *jsonschema.Schema {
			entry := &jsonschema.Schema{Types: []string{"string", "number", "boolean"}}
			if words != nil {
				entry = &jsonschema.Schema{Type: "string", Enum: anys(words)}
			}
			s := &jsonschema.Schema{Type: "object", AdditionalProperties: entry}
			if known != nil {
				s.PropertyNames = &jsonschema.Schema{Enum: anys(known)}
			}
			return s
		},
		set: func(p *parser, n *yaml.Node, what string) {
			if n.Kind != yaml.MappingNode {
				p.errorf(n, "%s must be a mapping of names to values, not %s", what, describe(n))
				return
			}
			*dst = make(map[string]string, len(n.Content)/2)
			for i := 0; i+1 < len(n.Content); i += 2 {
				key := n.Content[i]
				v, ok := p.scalar(n.Content[i+1], what+" of "+quote(key.Value))
				if !ok {
					continue
				}
				if _, dup := (*dst)[key.Value]; dup {
					p.errorf(key, "%s names %s twice", what, quote(key.Value))
				}
				if known != nil && !slices.Contains(known, key.Value) {
					p.errorf(key, "%s: unknown name %s%s", what, quote(key.Value), registry.Hint(key.Value, known))
				}
				if words != nil && !slices.Contains(words, v) {
					p.errorf(n.Content[i+1], "%s of %s cannot be %s%s", what, quote(key.Value), quote(v), registry.Hint(v, words))
				}
				(*dst)[key.Value] = v
			}
		},
	}
}

// number is a non-negative integer.
func number(dst *int) value {
	return value{
		schema: func() *jsonschema.Schema { return &jsonschema.Schema{Type: "integer", Minimum: new(float64)} },
		set: func(p *parser, n *yaml.Node, what string) {
			if n.Kind != yaml.ScalarNode || n.Tag != "!!int" || n.Decode(dst) != nil || *dst < 0 {
				*dst = 0
				p.errorf(n, "%s must be a whole number that is not negative, not %s%s", what, describe(n), document.Unquote(n, "!!int"))
			}
		},
	}
}

// mapping is a mapping whose fields are read into a new T.
func mapping[T any](dst **T, what string, fields func(*T) []field, line func(*T, int)) value {
	return value{
		schema: func() *jsonschema.Schema { return objectSchema(fields(new(T))) },
		set: func(p *parser, n *yaml.Node, name string) {
			*dst = new(T)
			line(*dst, n.Line)
			p.object(n, what, fields(*dst))
		},
	}
}

// objects is a list of mappings, each read into a new T.
func objects[T any](dst *[]T, what string, fields func(*T) []field, line func(*T, int)) value {
	return value{
		schema: func() *jsonschema.Schema {
			return &jsonschema.Schema{Type: "array", Items: objectSchema(fields(new(T)))}
		},
		set: func(p *parser, n *yaml.Node, name string) {
			if n.Kind != yaml.SequenceNode {
				p.errorf(n, "%s must be a list, not %s", name, describe(n))
				return
			}
			if len(n.Content) > MaxSteps {
				p.errorf(n.Content[MaxSteps], "%s has %d entries, and the limit is %d: split the scenario, or use a workload", name, len(n.Content), MaxSteps)
			}
			*dst = make([]T, min(len(n.Content), MaxSteps))
			for i, item := range n.Content[:len(*dst)] {
				line(&(*dst)[i], item.Line)
				p.object(item, what, fields(&(*dst)[i]))
			}
		},
	}
}

func describe(n *yaml.Node) string {
	switch n.Kind {
	case yaml.MappingNode:
		return "a mapping"
	case yaml.SequenceNode:
		return "a list"
	}
	if n.Tag == "!!null" {
		return "nothing"
	}
	return quote(n.Value)
}

// quote quotes text from a file, escaped and cut to a readable length.
func quote(s string) string {
	const most = 40
	if r := []rune(s); len(r) > most {
		s = string(r[:most]) + "…"
	}
	return strconv.Quote(s)
}
