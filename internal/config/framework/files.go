package framework

import (
	"bytes"
	"encoding/json"
	"io/fs"
	"path"
	"slices"
	"strings"
	"text/template"

	"go.yaml.in/yaml/v3"

	"github.com/lockcheck/lockcheck/internal/config/document"
	"github.com/lockcheck/lockcheck/internal/sys/sourcetree"
)

// text returns a file of the project in UTF-8 with Unix line ends, or "" if it cannot be read.
func (p Project) text(file string) string {
	content, err := fs.ReadFile(p.Files, file)
	if err != nil {
		return ""
	}
	text, err := document.Text(content)
	if err != nil {
		return ""
	}
	return strings.ReplaceAll(string(text), "\r\n", "\n")
}

// has reports whether the project has a file or a folder.
func (p Project) has(file string) bool {
	_, err := fs.Stat(p.Files, file)
	return err == nil
}

// sources returns the project's own files whose names match one of the patterns, those nearest to the top first.
func (p Project) sources(patterns ...string) (files []string) {
	for file := range sourcetree.Files(p.Files) {
		if matchesAny(patterns, path.Base(file)) {
			files = append(files, file)
		}
	}
	return files
}

func matchesAny(patterns []string, name string) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool {
		matches, _ := path.Match(pattern, name) // the patterns are ours, and valid
		return matches
	})
}

// render fills a template. In it, "quote" makes a text of the project a string of YAML, Python or JavaScript.
func render(text string, data any) ([]byte, error) {
	t, err := template.New("").Funcs(template.FuncMap{"quote": quote}).Parse(text)
	if err != nil {
		return nil, err
	}
	var filled bytes.Buffer
	err = t.Execute(&filled, data)
	return filled.Bytes(), err
}

func quote(text string) string {
	var quoted strings.Builder
	encoder := json.NewEncoder(&quoted)
	encoder.SetEscapeHTML(false)
	_ = encoder.Encode(text) // a string can always be encoded
	return strings.TrimSuffix(quoted.String(), "\n")
}

// yamlScalar returns a command as a YAML value on one line, with quotes only if it needs them. "" stays empty.
func yamlScalar(command string) string {
	plain, err := yaml.Marshal(command)
	isPlain := err == nil && string(plain) == command+"\n"
	if isPlain || command == "" {
		return command
	}
	return quote(command)
}
