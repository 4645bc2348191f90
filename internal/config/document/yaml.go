package document

import (
	"bytes"
	"errors"
	"io"
	"regexp"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"go.yaml.in/yaml/v3"
)

// ErrEmpty means that a file has nothing but comments and space.
var ErrEmpty = errors.New("file is empty")

// YAML returns the root of the only document in a file.
//
// The tree has no anchors, aliases or merges: their values are in place. The value of an alias has
// the line of the alias, and what is below it keeps its own lines. Nodes may have several parents,
// so callers must copy a node below the root before they change it. A key may occur twice.
func YAML(file []byte) (*yaml.Node, error) {
	text, err := Text(file)
	if err != nil {
		return nil, err
	}
	var root *yaml.Node
	for d := yaml.NewDecoder(bytes.NewReader(text)); ; {
		var doc yaml.Node
		switch err := d.Decode(&doc); {
		case errors.Is(err, io.EOF) && root == nil:
			return nil, ErrEmpty
		case errors.Is(err, io.EOF):
			return expand(root)
		case err != nil:
			return nil, syntaxError(text, err)
		case doc.Content[0].Tag == "!!null": // a line of dashes begins a document, even at the end
		case root != nil:
			return nil, errorf(doc.Line, "a second YAML document begins here: give it a file of its own")
		default:
			root = doc.Content[0]
		}
	}
}

var (
	yamlError = regexp.MustCompile(`(?s)^(?:yaml: )?(?:line (\d+): )?(.*)`)
	// ofParser matches the errors whose lines the yaml package counts from 0.
	ofParser      = regexp.MustCompile(`^did not find expected (',' or|key|'-' indicator|node content|<document start>)`)
	unknownAnchor = regexp.MustCompile(`^unknown anchor '([\w-]*)' referenced`)
	tabIndent     = regexp.MustCompile(`^[ -]*\t`)
)

// syntaxError gives an error of the yaml package its line and its likely cause.
func syntaxError(text []byte, err error) error {
	m := yamlError.FindStringSubmatch(err.Error())
	line, _ := strconv.Atoi(m[1]) // the first line has no number
	problem := m[2]
	if ofParser.MatchString(problem) {
		line++
	}
	line = max(line, 1)
	if err := badCharacter(text); err != nil {
		return err
	}
	if m := unknownAnchor.FindStringSubmatch(problem); m != nil {
		if at := regexp.MustCompile(`(?m)^[^#\n]*?\*` + m[1] + `([^\w-]|$)`).FindIndex(text); at != nil {
			line = LineAt(text, at[0])
		}
		return errorf(line, "*%s has no anchor: write &%[1]s before a value further up, or put text that begins with * in quotes", m[1])
	}
	if strings.HasPrefix(problem, "exceeded max depth") {
		return tooDeep(line)
	}
	// The yaml package notices many slips a line early or late.
	slips := SlipsOf(text)
	for _, near := range []int{line, line + 1, line - 1} {
		if advice := slips.In(near); advice != "" {
			return errorf(near, "not YAML: %s", advice)
		}
		if tabIndent.MatchString(slips.line(near)) && strings.Contains(problem, "character") {
			return errorf(near, "not YAML: this line is indented with a tab: use spaces")
		}
	}
	switch {
	case strings.HasPrefix(problem, "did not find expected"):
		problem += ", in this line or a later one: check the indentation and the brackets, and put text with braces, colons or commas in quotes"
	case strings.HasPrefix(problem, "mapping values are not allowed"):
		problem += ": check the indentation, and put text with a colon in quotes"
	case strings.HasPrefix(problem, "found unknown escape"), strings.Contains(problem, "hexdecimal"):
		problem += ": put text with backslashes in single quotes"
	}
	return errorf(line, "not YAML: %s", problem)
}

// badCharacter returns an error for the first character that YAML forbids. The yaml package reports
// those without a line.
func badCharacter(text []byte) error {
	for at := 0; at < len(text); {
		r, size := utf8.DecodeRune(text[at:])
		switch {
		case r == utf8.RuneError && size == 1:
			return errorf(LineAt(text, at), "the byte %#x is not UTF-8: save the file as UTF-8", text[at])
		case unicode.IsControl(r) && !strings.ContainsRune("\t\n\r\u0085", r):
			return errorf(LineAt(text, at), "this line has the control character %U: remove it", r)
		}
		at += size
	}
	return nil
}
