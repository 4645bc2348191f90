package settings

import (
	"errors"
	"fmt"

	"go.yaml.in/yaml/v3"
)

// Sections is a field with a list whose entries have fields of their own. The list may be empty.
type Sections struct {
	Fields   []Field  // of an entry, for the schema
	Required []string // the fields that each entry needs, for the schema
	Example  string   // of an entry, for errors
	// Read takes an entry, and its place as "file:line: name". Its errors must begin with their places.
	Read func(entry Mapping, place string) error
}

// read passes each entry of the field with this name to Read.
func (s Sections) read(n *yaml.Node, in Mapping, name string) error {
	placeOf := func(n *yaml.Node) string { return fmt.Sprintf("%s:%d: %s", in.Path, n.Line, name) }
	if n.Kind != yaml.SequenceNode {
		return fmt.Errorf("%s: expected a list, such as [%s], or [] for none", placeOf(n), s.Example)
	}
	var errs []error
	for _, entry := range n.Content {
		if entry.Kind != yaml.MappingNode {
			errs = append(errs, fmt.Errorf("%s: expected an entry with fields, such as %s", placeOf(entry), s.Example))
			continue
		}
		fields, err := entries(entry)
		if err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", placeOf(entry), err))
			continue
		}
		if err := s.Read(Mapping{Path: in.Path, entries: fields, slips: in.slips}, placeOf(entry)); err != nil {
			errs = append(errs, err)
		}
	}
	return errors.Join(errs[:min(len(errs), maxErrors)]...)
}
