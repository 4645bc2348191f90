package request

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/lockcheck/lockcheck/internal/config/document"
)

var (
	definition = regexp.MustCompile(`^@([\w.-]+)\s*=\s*(.*)$`)
	reference  = regexp.MustCompile(`\{\{\s*[\w.-]+\s*\}\}`)
	// trailer matches what editors allow after a body: scripts and files for the response, and comments.
	trailer     = regexp.MustCompile(`(?:^|\n)(?:>>?!?|<>) (?s:.*)|(?:(?:^|\n+)(?:#|//).*)+$`)
	requestLine = regexp.MustCompile(`(?m)^(?:` + methods + `) +(?:/|http|\{\{)`)
	bodyFile    = regexp.MustCompile(`^<@? +(.+)$`)
)

func isComment(line string) bool {
	return strings.HasPrefix(line, "#") || strings.HasPrefix(line, "//")
}

// isFile reports whether a text is the name of a .http file, and no command that ends with one.
func isFile(text, dir string) bool {
	ending := strings.ToLower(filepath.Ext(text))
	_, err := os.Stat(inFolder(dir, text))
	return (ending == ".http" || ending == ".rest") && (err == nil || !strings.Contains(text, " "))
}

func inFolder(dir, name string) string {
	if filepath.IsAbs(name) {
		return name
	}
	return filepath.Join(dir, name)
}

// readFile reads requests in the format of the HTTP clients of VS Code and IntelliJ.
func readFile(name, dir string) (all []Request, err error) {
	path := inFolder(dir, name)
	text, err := document.ReadFile(path)
	if err != nil {
		return nil, err
	}
	if text, err = document.Text(text); err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	lines := define(strings.Split(strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(string(text)), "\n"))
	for first := 0; first < len(lines); first++ {
		if line := strings.TrimSpace(lines[first]); line == "" || isComment(line) {
			continue
		}
		end := first
		for end < len(lines) && !strings.HasPrefix(strings.TrimSpace(lines[end]), "###") {
			end++
		}
		r, at, err := parseMessage(lines[first:end])
		if err == nil {
			r.Body, err = readBody(r.Body, filepath.Dir(path))
		}
		if err != nil {
			return nil, fmt.Errorf("%s:%d: %w", name, first+at+1, err)
		}
		all, first = append(all, r), end
	}
	if all == nil {
		return nil, fmt.Errorf("%s has no request: add one, such as POST /orders", name)
	}
	return all, nil
}

// define empties the lines "@name = value", and puts their values into the lines that follow.
func define(lines []string) []string {
	values := map[string]string{}
	for i, line := range lines {
		lines[i] = reference.ReplaceAllStringFunc(line, func(match string) string { return Expand(match, values) })
		if m := definition.FindStringSubmatch(strings.TrimSpace(lines[i])); m != nil {
			values[m[1]], lines[i] = m[2], ""
		}
	}
	return lines
}

// readBody returns a body without its trailer, or the contents of the file that it names.
func readBody(body, dir string) (string, error) {
	body = strings.TrimSpace(trailer.ReplaceAllString(body, ""))
	if m := bodyFile.FindStringSubmatch(body); m != nil {
		text, err := os.ReadFile(inFolder(dir, m[1]))
		return strings.TrimPrefix(string(text), "\ufeff"), err
	}
	if requestLine.MatchString(body) {
		return "", errors.New("another request follows this one: put a line with ### between them")
	}
	return body, nil
}
