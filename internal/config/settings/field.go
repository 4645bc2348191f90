package settings

import (
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/google/jsonschema-go/jsonschema"
	"go.yaml.in/yaml/v3"

	"github.com/lockcheck/lockcheck/internal/config/document"
)

// Field is one setting in lockcheck.yaml.
type Field struct {
	Name, Doc string
	// Value is where the setting goes: a pointer to a string, a bool, an int or a time.Duration,
	// or a [List], [Variables], a [Section] or [Sections].
	Value any
	// Command means that a single text is a command line.
	Command bool
}

// List is a field with several entries.
type List struct {
	To *[]string
	// Split returns the entries if the file has a single text instead of a list. nil means that each
	// text is one entry, in a flag too.
	Split func(string) ([]string, error)
}

// Variables is a field with environment variables, as a mapping or as a list of NAME=VALUE. Those
// of a file come before those that are there already.
type Variables struct{ To *[]string }

// Section is a field with fields of its own, or with a text or a list that stands for them.
type Section struct {
	Fields []Field // for the schema
	// Read takes the value. Its errors must begin with their places.
	Read func(SectionValue) error
}

// SectionValue is the value of a [Section]: a mapping, a text or a list.
type SectionValue struct {
	Path, Place string // the file, and "file:line: name"
	Mapping     *Mapping
	Text        string
	List        []string
}

// IsSet reports whether a field has another value than the zero one.
func (f Field) IsSet() bool {
	if l, ok := f.Value.(List); ok {
		return len(*l.To) > 0
	}
	return !reflect.Indirect(reflect.ValueOf(f.Value)).IsZero()
}

// set sets the field from its value in a mapping. Errors begin with their place.
func (f Field) set(n *yaml.Node, in Mapping, place string) (err error) {
	if sections, ok := f.Value.(Sections); ok {
		return sections.read(n, in, f.Name)
	}
	v := SectionValue{Path: in.Path, Place: place}
	section, isSection := f.Value.(Section)
	switch {
	case n.Tag == "!!null":
		err = errors.New("it is empty: give it a value, or leave it out")
	case f.Command && pasted(n.Value) != nil:
		err = pasted(n.Value)
	case !isSection:
		err = f.setValue(n)
	case n.Kind == yaml.MappingNode:
		v.Mapping = &Mapping{Path: in.Path, slips: in.slips}
		v.Mapping.entries, err = entries(n)
	case n.Kind == yaml.SequenceNode:
		v.List, err = list(n, nil)
	default:
		v.Text, err = scalar(n)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", place, err)
	}
	if isSection {
		return section.Read(v)
	}
	return nil
}

func (f Field) setValue(n *yaml.Node) (err error) {
	switch to := f.Value.(type) {
	case *string:
		*to, err = scalar(n)
	case *bool:
		if n.Decode(to) != nil {
			err = errors.New("expected true or false" + document.Unquote(n, "!!bool"))
		}
	case *int:
		var exact float64 // decoding into an int drops a fraction
		if n.Decode(to) != nil || n.Decode(&exact) != nil || exact != float64(*to) {
			err = errors.New("expected a whole number" + document.Unquote(n, "!!int"))
		}
	case *time.Duration:
		if *to, err = time.ParseDuration(strings.ReplaceAll(n.Value, " ", "")); err != nil {
			err = errors.New("expected a time with its unit, such as 5s")
		}
	case List:
		if *to.To, err = list(n, to.Split); err == nil && *to.To == nil {
			err = errors.New("the list is empty: fill it, or leave it out")
		}
	case Variables:
		var all []string
		all, err = variables(n)
		*to.To = append(all, *to.To...)
	}
	return err
}

// scalar returns the text of a single YAML value. It also accepts a placeholder without quotes, such
// as {url}, which YAML parses as a mapping.
func scalar(n *yaml.Node) (string, error) {
	switch {
	case n.Kind == yaml.ScalarNode && n.Style == 0 && inCurlyQuotes.MatchString(n.Value):
		return "", fmt.Errorf("the text in line %d is in curly quotes: type straight ones", n.Line)
	case n.Kind == yaml.ScalarNode:
		return n.Value, nil
	case n.Kind == yaml.MappingNode && n.Style == yaml.FlowStyle && len(n.Content) == 2 && n.Content[1].Tag == "!!null":
		return "{" + n.Content[0].Value + "}", nil
	}
	return "", fmt.Errorf("expected one text in line %d: put it in quotes", n.Line)
}

// list returns the entries of a list, or those that split finds in a single text.
func list(n *yaml.Node, split func(string) ([]string, error)) (all []string, err error) {
	if n.Kind != yaml.SequenceNode {
		text, err := scalar(n)
		if err != nil || split == nil {
			return []string{text}, err
		}
		return split(text)
	}
	for _, entry := range n.Content {
		text, err := scalar(entry)
		if err != nil {
			return nil, err
		}
		all = append(all, text)
	}
	return all, nil
}

// variables returns the entries of a [Variables] field.
func variables(n *yaml.Node) (all []string, err error) {
	if n.Kind != yaml.MappingNode {
		return list(n, nil)
	}
	byName, err := entries(n)
	if err != nil {
		return nil, err
	}
	for _, name := range slices.Sorted(maps.Keys(byName)) {
		value, err := scalar(new(byName[name]))
		if err != nil {
			return nil, err
		}
		all = append(all, name+"="+value)
	}
	return all, nil
}

// Check returns an error unless each variable has the form NAME=VALUE.
func (v Variables) Check() error {
	for _, variable := range *v.To {
		if name, _, ok := strings.Cut(variable, "="); !ok || name == "" {
			return errors.New("write each variable as NAME=VALUE")
		}
	}
	return nil
}

// Schema returns the JSON Schema of a mapping with these fields.
func Schema(fields []Field) *jsonschema.Schema {
	s := &jsonschema.Schema{
		Type: "object", Properties: map[string]*jsonschema.Schema{}, PatternProperties: map[string]*jsonschema.Schema{"^x-": {}},
		AdditionalProperties: &jsonschema.Schema{Not: &jsonschema.Schema{}},
	}
	scalars := func() *jsonschema.Schema { return &jsonschema.Schema{Types: []string{"string", "number", "boolean"}} }
	for _, f := range fields {
		p := &jsonschema.Schema{Type: "string"}
		switch v := f.Value.(type) {
		case *bool:
			p.Type = "boolean"
		case *int:
			p.Type = "integer"
		case *time.Duration:
			p.Pattern = `^([0-9.]+ ?(ms|s|m|h) ?)+$`
		case List:
			p = &jsonschema.Schema{Types: []string{"array", "string"}, Items: scalars()}
		case Variables:
			p = &jsonschema.Schema{Types: []string{"array", "string", "object"}, Items: scalars(), AdditionalProperties: scalars()}
		case Section:
			p = Schema(v.Fields)
			p.Type, p.Types, p.Items = "", []string{"array", "string", "object"}, scalars()
		case Sections:
			p = &jsonschema.Schema{Type: "array", Items: Schema(v.Fields)}
			p.Items.Required = v.Required
		}
		p.Description = f.Doc
		s.Properties[f.Name] = p
	}
	return s
}
