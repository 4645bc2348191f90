package dependencies

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/pelletier/go-toml/v2"
	"golang.org/x/text/encoding/charmap"

	"github.com/lockcheck/lockcheck/internal/config/document"
)

// maxSize is in bytes. Lock files grow far beyond the files that people type.
const maxSize = 64 << 20

var hashComment = regexp.MustCompile(`(?:^|\s)#.*`)

// project collects what the files in a folder say. Its methods take and return paths from that folder.
type project struct {
	dir      string
	found    []Dependency
	problems []error
	visited  map[string]bool
	poms     map[string]*pom
}

func newProject(dir string) *project {
	if absolute, err := filepath.Abs(dir); err == nil {
		dir = absolute
	}
	return &project{dir: dir, visited: map[string]bool{}, poms: map[string]*pom{}}
}

func (p *project) path(file string) string { return filepath.Join(p.dir, file) }

// has reports whether a regular file exists.
func (p *project) has(file string) bool {
	info, err := os.Stat(p.path(file))
	return err == nil && info.Mode().IsRegular()
}

// firstVisit is true once for each file, so that files may include each other.
func (p *project) firstVisit(file string) bool {
	seen := p.visited[p.path(file)]
	p.visited[p.path(file)] = true
	return !seen
}

// glob returns the matching files. A malformed pattern matches none.
func (p *project) glob(patterns ...string) (files []string) {
	for _, pattern := range patterns {
		if above, below, isDeep := strings.Cut(pattern, "**/"); isDeep {
			files = append(files, p.globBelow(above, below)...)
			continue
		}
		matches, _ := fs.Glob(os.DirFS(p.dir), pattern)
		files = append(files, matches...)
	}
	return files
}

// globBelow returns the matches of a pattern at any depth below the folders that match above. Like npm, it enters no
// link, no hidden folder and no node_modules.
func (p *project) globBelow(above, pattern string) []string {
	files := p.glob(above + pattern)
	for _, folder := range p.glob(above + "*") {
		name := filepath.Base(folder)
		isForeign := name == "node_modules" || strings.HasPrefix(name, ".")
		if info, err := os.Lstat(p.path(folder)); err == nil && info.IsDir() && !isForeign {
			files = append(files, p.globBelow(folder+"/", pattern)...)
		}
	}
	return files
}

// nearest returns the first file with one of the names in a folder or above it, or "". It does not leave a repository.
func (p *project) nearest(folder string, names ...string) string {
	for {
		for _, name := range names {
			if file := filepath.Join(folder, name); p.has(file) {
				return file
			}
		}
		_, err := os.Stat(p.path(filepath.Join(folder, ".git")))
		isRepository := err == nil
		above := filepath.Join(folder, "..")
		if isRepository || p.path(above) == p.path(folder) {
			return ""
		}
		folder = above
	}
}

// relative returns the path from one folder to another.
func (p *project) relative(from, to string) string {
	path, _ := filepath.Rel(p.path(from), p.path(to)) // both are absolute
	return path
}

func (p *project) fail(file string, err error) {
	p.problems = append(p.problems, fmt.Errorf("%s: %w", document.Place(file, err), err))
}

// text returns a file in UTF-8 with Unix line ends. It returns "" for a missing file and after a problem.
func (p *project) text(file string) string {
	if !p.has(file) {
		return ""
	}
	text, err := readText(p.path(file))
	if err != nil {
		p.fail(file, err)
		return ""
	}
	return strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(string(text))
}

func readText(path string) ([]byte, error) {
	if info, err := os.Stat(path); err == nil && info.Size() > maxSize {
		return nil, fmt.Errorf("file is larger than %d MiB", maxSize>>20)
	}
	file, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	text, err := document.Text(file)
	switch {
	case errors.Is(err, document.ErrTooLarge): // only tools write that much, and in UTF-8
		return bytes.TrimPrefix(file, []byte("\ufeff")), nil
	case err != nil, utf8.Valid(text):
		return text, err
	}
	// Names and versions are in ASCII, so this also serves for other code pages.
	return charmap.ISO8859_1.NewDecoder().Bytes(text)
}

// decode reports whether a file exists, is not empty and was decoded.
func (p *project) decode(file string, format func([]byte, any) error, to any) bool {
	text := p.text(file)
	if strings.TrimSpace(text) == "" {
		return false
	}
	err := format([]byte(text), to)
	if err != nil {
		p.fail(file, err)
	}
	return err == nil
}

func fromTOML(text []byte, to any) error {
	err := toml.Unmarshal(text, to)
	if e, ok := errors.AsType[*toml.DecodeError](err); ok {
		line, _ := e.Position()
		return &document.Error{Line: line, Err: err}
	}
	return err
}

func fromJSON(text []byte, to any) error {
	err := json.Unmarshal(text, to)
	if e, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		return &document.Error{Line: document.LineAt(text, int(e.Offset)), Err: fmt.Errorf("a JSON %s does not belong here", e.Value)}
	}
	if err != nil {
		return document.JSON(text, new(any)) // it knows the line and the likely cause
	}
	return nil
}

// textIn returns a value that is a string. Of a table, it returns the text under the first of the keys that has one.
func textIn(value any, keys ...string) string {
	if table, ok := value.(map[string]any); ok {
		for _, key := range keys {
			if text := textIn(table[key]); text != "" {
				return text
			}
		}
	}
	text, _ := value.(string)
	return text
}

func sortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }

// expand replaces the references to variables for which value returns something.
func expand(text string, reference *regexp.Regexp, value func(name string) string) string {
	const mostRounds, longest = 10, 1000 // variables may refer to themselves
	for round := 0; round < mostRounds && len(text) < longest; round++ {
		text = reference.ReplaceAllStringFunc(text, func(found string) string {
			if known := value(strings.Trim(found, "${}")); known != "" {
				return known
			}
			return found
		})
	}
	return strings.TrimSpace(text)
}
