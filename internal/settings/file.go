// Package settings reads lockcheck.yaml: its fields, and the placeholders in their texts.
package settings

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/lockcheck/lockcheck/internal/registry"
)

// FileName is the usual name of the file that describes a test.
const FileName = "lockcheck.yaml"

// A file has one of these fields, which says what it tests. With neither, it describes only a server.
const (
	ProgramField = "program" // a whole program
	ClientField  = "client"  // a lock, through its client
)

// ErrNoDescription means that a file is something else than the description of a test.
var ErrNoDescription = errors.New("it does not describe a test")

// largestFile keeps a wrong path from filling the memory.
const largestFile = 1 << 20

// Mapping holds the fields of a file, or of one field in it.
type Mapping struct {
	Path    string // of the file
	entries map[string]yaml.Node
}

// Has reports whether the mapping has a field.
func (m Mapping) Has(name string) bool {
	_, ok := m.entries[name]
	return ok
}

// Place returns the place of a field, as "file:line: name".
func (m Mapping) Place(name string) string {
	return fmt.Sprintf("%s:%d: %s", m.Path, m.entries[name].Line, name)
}

// Only returns the mapping without its other fields.
func (m Mapping) Only(name string) Mapping {
	return Mapping{m.Path, map[string]yaml.Node{name: m.entries[name]}}
}

// Set sets fields from the mapping, except those for which skip returns true. It returns the
// place of each field that it has set, as "file:line: name", and all mistakes.
func (m Mapping) Set(fields []Field, skip func(name string) bool) (places map[string]string, err error) {
	places = map[string]string{}
	var names []string
	for _, f := range fields {
		names = append(names, f.Name)
	}
	var errs []error
	for _, name := range slices.SortedFunc(maps.Keys(m.entries), func(a, b string) int { return m.entries[a].Line - m.entries[b].Line }) {
		n := m.entries[name]
		if n.Kind == yaml.AliasNode {
			n = *n.Alias
		}
		switch i := slices.Index(names, name); {
		case strings.HasPrefix(name, "x-"): // a place for anchors
		case i < 0:
			errs = append(errs, fmt.Errorf("%s:%d: %w", m.Path, m.entries[name].Line, registry.OneOf("field", name, names)))
		case skip != nil && skip(name):
		default:
			places[name] = m.Place(name)
			errs = append(errs, fields[i].set(&n, m.Path, places[name]))
		}
	}
	return places, errors.Join(errs...)
}

// Read reads a file, or the file FileName in a folder.
func Read(path string) (Mapping, error) {
	if info, err := os.Stat(path); err == nil && info.IsDir() {
		path = filepath.Join(path, FileName)
	}
	f, err := os.Open(path)
	if err != nil {
		return Mapping{}, err
	}
	defer f.Close()
	text, err := io.ReadAll(io.LimitReader(f, largestFile+1))
	if err != nil {
		return Mapping{}, err
	}
	return Parse(path, text)
}

// Parse is Read for the text of a file. Messages call the file path.
func Parse(path string, text []byte) (Mapping, error) {
	entries, err := parse(path, text)
	return Mapping{path, entries}, err
}

func parse(path string, text []byte) (entries map[string]yaml.Node, err error) {
	if len(text) > largestFile || bytes.HasPrefix(text, []byte("#!")) {
		return nil, fmt.Errorf("%s: %w, but is a script or larger than 1 MB", path, ErrNoDescription)
	}
	var document, more yaml.Node
	d := yaml.NewDecoder(bytes.NewReader(text))
	switch err = d.Decode(&document); {
	case errors.Is(err, io.EOF):
		return nil, fmt.Errorf("%s is empty: it needs at least the fields backend and client, the fields program and backend, or the field server", path)
	case err == nil && document.Content[0].Kind != yaml.MappingNode:
		return nil, fmt.Errorf(`%s:%d: expected fields, such as "backend: redis"`, path, document.Content[0].Line)
	case err == nil && d.Decode(&more) == nil && more.Content[0].Tag != "!!null":
		return nil, fmt.Errorf("%s:%d: a second YAML document begins here: a file describes one test", path, more.Line)
	case err == nil:
		err = document.Decode(&entries)
	}
	if err != nil {
		text := strings.TrimSpace(strings.TrimPrefix(strings.TrimPrefix(err.Error(), "yaml: "), "unmarshal errors:"))
		if strings.Contains(text, "did not find expected") {
			text += ", in this line or a later one: put text with placeholders, colons or commas in quotes"
		}
		if rest, ok := strings.CutPrefix(text, "line "); ok {
			return nil, fmt.Errorf("%s:%s", path, rest)
		}
		return nil, fmt.Errorf("%s: %s", path, text)
	}
	return entries, nil
}
