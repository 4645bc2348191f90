package scenarios

import (
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/lockcheck/lockcheck/internal/config/document"
	"github.com/lockcheck/lockcheck/internal/sys/registry"
)

//go:embed *.yaml ci claims bugs libraries
var files embed.FS

// ErrNotFound means that neither a scenario or suite nor a file has that
// name.
var ErrNotFound = errors.New("not found")

// source is the text of a scenario or suite file.
type source struct {
	file     string
	text     []byte
	embedded bool
}

// Load returns the scenario with the given name that comes with lockcheck, or
// else the one in the given file. A name that contains a slash or ends in
// .yaml, .yml or .json is always a file.
func Load(nameOrFile string) (*Scenario, error) {
	src, err := read(nameOrFile)
	if err != nil {
		return nil, err
	}
	return src.scenario()
}

func (s source) scenario() (*Scenario, error) {
	if isSuite(s.text) {
		return nil, Error{File: s.file, Msg: "is a suite (a list of scenarios), not a scenario: name one scenario"}
	}
	sc, err := Parse(s.file, s.text)
	if err != nil {
		return nil, err
	}
	sc.Embedded = s.embedded
	return sc, nil
}

func (s source) suite() (*Suite, error) {
	if !isSuite(s.text) {
		return nil, Error{File: s.file, Msg: "is not a suite: it has no field \"scenarios\""}
	}
	return ParseSuite(s.file, s.text)
}

// LoadAll returns the scenarios with the given names or files. For a suite, it returns
// the scenarios of the suite in their order. A scenario that is named more than once is
// returned once. The error, if any, lists everything that is wrong.
func LoadAll(namesOrFiles ...string) ([]*Scenario, error) {
	type id struct {
		file     string
		embedded bool
	}
	var all []*Scenario
	var errs []error
	seen := map[id]bool{}
	add := func(src source) {
		s, err := src.scenario()
		if err != nil {
			errs = append(errs, err)
		} else if !seen[id{src.file, src.embedded}] {
			seen[id{src.file, src.embedded}] = true
			all = append(all, s)
		}
	}
	for _, name := range namesOrFiles {
		src, err := read(name)
		if err != nil {
			errs = append(errs, err)
			continue
		}
		if !isSuite(src.text) {
			add(src)
			continue
		}
		members, err := src.members()
		errs = append(errs, err)
		for _, m := range members {
			add(m)
		}
	}
	if err := errors.Join(errs...); err != nil {
		return nil, err
	}
	return all, nil
}

// Generates reports whether a name or a file is that of a suite with [Suite.Generate].
func Generates(nameOrFile string) bool {
	src, err := read(nameOrFile)
	if err != nil {
		return false
	}
	suite, err := src.suite()
	return err == nil && suite.Generate
}

// members returns the files of a suite's scenarios and skips missing ones.
func (s source) members() ([]source, error) {
	suite, err := s.suite()
	if err != nil {
		return nil, err
	}
	var all []source
	var errs []error
	for i, name := range suite.Scenarios {
		find := read
		if isFile(name) {
			find = readFile
			if !filepath.IsAbs(name) {
				name = filepath.Join(filepath.Dir(s.file), name)
			}
		}
		src, err := find(name)
		if err != nil {
			errs = append(errs, Error{File: s.file, Line: suite.lines[i], Msg: err.Error()})
			continue
		}
		all = append(all, src)
	}
	return all, errors.Join(errs...)
}

// List returns the scenarios that come with lockcheck, by name.
func List() ([]*Scenario, error) {
	return each(func(s source) bool { return !isSuite(s.text) }, source.scenario)
}

// ListSuites returns the suites that come with lockcheck, by name.
func ListSuites() ([]*Suite, error) {
	return each(func(s source) bool { return isSuite(s.text) }, source.suite)
}

// each parses the embedded files for which want returns true, sorted by name.
func each[T any](want func(source) bool, parse func(source) (T, error)) ([]T, error) {
	var all []T
	for _, name := range slices.Sorted(maps.Keys(embedded())) {
		src, err := read(name)
		if err != nil {
			return nil, err
		}
		if !want(src) {
			continue
		}
		one, err := parse(src)
		if err != nil {
			return nil, err
		}
		all = append(all, one)
	}
	return all, nil
}

func isFile(name string) bool {
	ext := strings.ToLower(filepath.Ext(name))
	return strings.ContainsAny(name, `/\`) || ext == ".yaml" || ext == ".yml" || ext == ".json"
}

// read finds an embedded file by its name without extension, or a file on disk.
func read(nameOrFile string) (source, error) {
	if isFile(nameOrFile) {
		return readFile(nameOrFile)
	}
	all := embedded()
	file, ok := all[CurrentName(nameOrFile)]
	if !ok {
		return source{}, fmt.Errorf("scenario or suite %s %w%s", quote(nameOrFile), ErrNotFound, registry.Hint(nameOrFile, slices.Sorted(maps.Keys(all))))
	}
	text, err := files.ReadFile(file)
	return source{file, text, true}, err
}

func readFile(name string) (source, error) {
	text, err := document.ReadFile(name)
	if errors.Is(err, fs.ErrNotExist) {
		return source{}, fmt.Errorf("scenario file %s %w", name, ErrNotFound)
	}
	if err != nil {
		return source{}, fmt.Errorf("scenario file: %w", err)
	}
	return source{file: name, text: text}, nil
}

// embedded maps the name of each built-in scenario and suite to its file.
// Callers share the map, and must not change it.
var embedded = sync.OnceValue(func() map[string]string {
	all := map[string]string{}
	for _, pattern := range []string{"*.yaml", "*/*.yaml"} {
		matches, _ := fs.Glob(files, pattern) // only a malformed pattern fails
		for _, file := range matches {
			all[strings.TrimSuffix(path.Base(file), ".yaml")] = file
		}
	}
	return all
})
