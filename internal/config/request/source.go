package request

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/config/document"
)

// source is the place of a request in a file. It also finds the values in the files beside that one.
type source struct {
	file  string // as the user has named it; "" for a request outside a file
	dir   string
	first int      // the number of the request's first line
	lines []string // from there on
}

// mistake adds the file to an error, with the line that has some text or else the first line.
func (s source) mistake(text string, err error) error {
	if s.file == "" || err == nil {
		return err
	}
	at := slices.IndexFunc(s.lines, func(line string) bool { return !isComment(line) && strings.Contains(line, text) })
	return fmt.Errorf("%s:%d: %w", s.file, s.first+max(0, at), err)
}

// readText returns a file in UTF-8, with line feeds at the ends of its lines.
func readText(path string) (string, error) {
	text, err := document.ReadFile(path)
	if err != nil {
		return "", err
	}
	if text, err = document.Text(text); err != nil {
		return "", fmt.Errorf("%s: %w", filepath.Base(path), err)
	}
	return strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(string(text)), nil
}

var dotenvLine = regexp.MustCompile(`(?m)^[ \t]*(?:export +)?([\w.-]+) *= *(?:"([^"]*)"|'([^']*)'|(.*?))[ \t]*(?: #.*)?$`)

func (s source) dotenvValue(name string) (value string, known bool) {
	text, _ := readText(filepath.Join(s.dir, ".env")) // the caller reports the missing value
	for _, m := range dotenvLine.FindAllStringSubmatch(text, -1) {
		if m[1] == name {
			value, known = strings.ReplaceAll(m[2], `\n`, "\n")+m[3]+m[4], true
		}
	}
	return value, known
}

// environmentValues returns the different values that IntelliJ's environments have for a variable.
func (s source) environmentValues(name string) ([]string, error) {
	values := map[string]string{} // by environment
	for _, file := range []string{"http-client.env.json", "http-client.private.env.json"} {
		text, err := readText(filepath.Join(s.dir, file))
		if s.file == "" || errors.Is(err, fs.ErrNotExist) {
			continue
		}
		var environments map[string]json.RawMessage
		if err != nil || json.Unmarshal([]byte(text), &environments) != nil {
			return nil, fmt.Errorf("%s is no JSON, so correct that file, or set the variable with --env", file)
		}
		for environment, object := range environments {
			if value, known := valueAt(object, []string{name}); known {
				values[environment] = value
			}
		}
	}
	return slices.Compact(slices.Sorted(maps.Values(values))), nil
}

var errAmbiguous = errors.New("the environments in http-client.env.json have no single, plain value for it, so set it with --env")

// environmentValue returns the value of a variable if IntelliJ's environments agree on it.
func (s source) environmentValue(name string) (string, error) {
	switch values, err := s.environmentValues(name); {
	case err != nil:
		return "", err
	case len(values) == 0:
		return "", errUndefined
	case len(values) > 1 || reference.MatchString(values[0]):
		return "", errAmbiguous
	default:
		return values[0], nil
	}
}

// valueAt follows names and indexes into JSON. It returns a string without its quotes, and anything else as JSON.
func valueAt(value json.RawMessage, path []string) (text string, found bool) {
	for _, step := range path {
		var items []json.RawMessage
		fields := map[string]json.RawMessage{}
		if json.Unmarshal(value, &items) != nil && json.Unmarshal(value, &fields) != nil {
			return "", false
		}
		for i, item := range items {
			fields[fmt.Sprint(i)] = item
		}
		if value, found = fields[step]; !found {
			return "", false
		}
	}
	if !bytes.HasPrefix(value, []byte(`"`)) || json.Unmarshal(value, &text) != nil {
		text = string(value)
	}
	return text, true
}
