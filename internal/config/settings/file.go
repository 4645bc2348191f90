// Package settings reads lockcheck.yaml: its fields, and the placeholders in their texts.
package settings

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/lockcheck/lockcheck/internal/config/document"
	"github.com/lockcheck/lockcheck/internal/sys/registry"
)

// FileName is the usual name of the file that describes a test.
const FileName = "lockcheck.yaml"

// A file has one of these fields, which says what it tests. With neither, it describes only a server.
const (
	ProgramField = "program" // a whole program
	ClientField  = "client"  // a lock, through its client
	LibraryField = "library" // a lock of the catalogue
)

// BuildField has the command that builds a client or a program.
const BuildField = "build"

// HooksField is the field, and the flag, that names the code of a lock.
const HooksField = "hooks"

// HooksDoc explains HooksField.
const HooksDoc = "packages, classes, modules or files of the lock, such as com.example.lock. lockcheck counts which of their lines run, and in the JVM and in Python it pauses threads there"

// VariantsField lists the other options of a lock.
const VariantsField = "variants"

// ProductionTTLField is the field, and the flag, with the lease that a lock has in production.
const ProductionTTLField = "production-ttl"

// ProductionTTLDoc describes ProductionTTLField, in the help of the flag and in the schema of the file.
const ProductionTTLDoc = "lease that your lock has in production. If a failure depends on timing, lockcheck repeats the test case with this lease to confirm the failure (default: the lease that the adapter reports)"

// ErrNoDescription means that a file is something else than the description of a test.
var ErrNoDescription = errors.New("it does not describe a test")

// maxErrors keeps the message short if a file is of another kind.
const maxErrors = 100

// Mapping holds the fields of a file, or of one field in it.
type Mapping struct {
	Path    string // of the file
	entries map[string]yaml.Node
	slips   document.Slips // of the file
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
	return Mapping{m.Path, map[string]yaml.Node{name: m.entries[name]}, m.slips}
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
	type entry struct {
		name string
		line int
	}
	var given []entry
	for name, n := range m.entries {
		given = append(given, entry{name, n.Line})
	}
	slices.SortFunc(given, func(a, b entry) int { return a.line - b.line })
	for _, e := range given {
		name, n := e.name, m.entries[e.name]
		switch i := slices.Index(names, name); {
		case strings.HasPrefix(name, "x-"): // a place for anchors
		case i < 0 && len(errs) >= maxErrors:
		case i < 0:
			errs = append(errs, m.explain(n.Line, fmt.Errorf("%s:%d: %w", m.Path, n.Line, registry.OneOf("field", name, names))))
		case skip != nil && skip(name):
		default:
			places[name] = m.Place(name)
			errs = append(errs, fields[i].set(&n, m, places[name]))
		}
	}
	return places, errors.Join(errs...)
}

// explain adds the likely cause to an error in a line with a slip that is hard to see.
func (m Mapping) explain(line int, err error) error {
	if advice := m.slips.In(line); advice != "" {
		return fmt.Errorf("%w (%s)", err, advice)
	}
	return err
}

// In returns the path of the file that describes the test of a folder: FileName, or else that name
// with the ending .yml. If the folder has neither, it returns the first and false.
func In(dir string) (path string, found bool) {
	path = filepath.Join(dir, FileName)
	for _, p := range []string{path, strings.TrimSuffix(path, ".yaml") + ".yml"} {
		if _, err := os.Lstat(p); err == nil {
			return p, true
		}
	}
	return path, false
}

// Read reads a file, or the one that [In] finds in a folder.
func Read(path string) (Mapping, error) {
	if info, err := os.Stat(path); err == nil && info.IsDir() {
		path, _ = In(path)
	}
	text, err := document.ReadFile(path)
	if err != nil {
		return Mapping{}, err
	}
	return Parse(path, text)
}

// Parse is Read for the text of a file. Messages call the file path.
func Parse(path string, file []byte) (Mapping, error) {
	m := Mapping{Path: path}
	text, err := document.Text(file)
	if err == nil && bytes.HasPrefix(text, []byte("#!")) {
		err = errors.New("file is a script")
	}
	if err != nil {
		return m, fmt.Errorf("%s: %w: the %w", path, ErrNoDescription, err)
	}
	m.slips = document.SlipsOf(text)
	root, err := document.YAML(text)
	switch {
	case errors.Is(err, document.ErrEmpty):
		return m, fmt.Errorf("%s is empty: it needs at least the fields backend and client, the fields program and backend, or the field server", path)
	case err != nil:
		return m, fmt.Errorf("%s: %w", document.Place(path, err), err)
	case root.Kind != yaml.MappingNode:
		return m, m.explain(root.Line, fmt.Errorf(`%s:%d: expected fields, such as "backend: redis"`, path, root.Line))
	}
	if m.entries, err = entries(root); err != nil {
		return m, fmt.Errorf("%s: %w", document.Place(path, err), err)
	}
	return m, nil
}

// entries returns the values of a mapping by their names. The error is a [document.Error].
func entries(mapping *yaml.Node) (map[string]yaml.Node, error) {
	all, lines := map[string]yaml.Node{}, map[string]int{}
	for entry := range slices.Chunk(mapping.Content, 2) {
		key := entry[0]
		if key.Kind != yaml.ScalarNode {
			return nil, &document.Error{Line: key.Line, Err: errors.New("expected a name before the colon: put it in quotes")}
		}
		if first, twice := lines[key.Value]; twice {
			return nil, &document.Error{Line: key.Line, Err: fmt.Errorf("mapping key %q already defined at line %d", key.Value, first)}
		}
		all[key.Value], lines[key.Value] = *entry[1], key.Line
	}
	return all, nil
}
