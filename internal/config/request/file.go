package request

import (
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/lockcheck/lockcheck/internal/sys/home"
)

var (
	definition = regexp.MustCompile(`^\s*@([\pL\w.-]+)\s*=\s*(.*?)\s*$`)
	directive  = regexp.MustCompile(`^\s*(?:#+|//+)\s*@([\w-]+)[\s=]*(\S*)`)
	// trailer matches a line with which editors end a body: a script or a file for the response.
	trailer     = regexp.MustCompile(`^(?:> *\{%|> +.*\.js\s*$|(?:>>!?|<>) )`)
	requestLine = regexp.MustCompile(`^(?:GRAPHQL|` + methods + `) +(?:/|http|\{\{)`)
	// inclusion matches a line that stands for a file. With @, the file has variables, and perhaps an encoding.
	inclusion = regexp.MustCompile(`^<(@[\w-]*)? +(.*[^\s>])\s*$`)

	// setsConstant and setsFromAnswer match the statements of IntelliJ's scripts that need no JavaScript.
	setsConstant   = regexp.MustCompile(`request\.variables\.set\(\s*["']([\w.-]+)["']\s*,\s*(?:"([^"\\]*)"|'([^'\\]*)'|(-?[\d.]+))\s*\)`)
	setsFromAnswer = regexp.MustCompile(`client\.global\.set\(\s*["']([\w.-]+)["']\s*,\s*response\.(?:(body[\w.\[\]"'-]*)|(headers\.)valueOf\(["']([\w-]+)["']\))\s*\)`)
	emptyScript    = regexp.MustCompile(`^\s*<\s*\{%[\s;]*%\}\s*$`)
)

func isComment(line string) bool {
	line = strings.TrimSpace(line)
	return strings.HasPrefix(line, "#") || strings.HasPrefix(line, "//")
}

func withoutComments(lines []string) []string {
	return slices.DeleteFunc(slices.Clone(lines), isComment)
}

// isFile reports whether a text is the name of a .http file, and no command that ends with one.
func isFile(text, dir string) bool {
	ending := strings.ToLower(filepath.Ext(text))
	_, err := home.Mode(inFolder(dir, text))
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
	text, err := readText(path)
	if err != nil {
		return nil, err
	}
	lines := strings.Split(text, "\n")
	for first, end := 0, 0; first < len(lines); first = end + 1 {
		for end = first; end < len(lines) && !strings.HasPrefix(strings.TrimSpace(lines[end]), "###"); {
			end++
		}
		r := Request{source: source{name, filepath.Dir(path), first + 1, lines[first:end]}}
		own, err := r.readPreamble()
		if err == nil && len(r.source.lines) > 0 {
			// The nearest definition above a request counts, or else the last one below it.
			defined := definedIn(lines[r.source.first:])
			maps.Copy(defined, definedIn(lines[:r.source.first]))
			maps.Copy(defined, own)
			err = r.readBlock(defined)
			all = append(all, r)
		}
		if err != nil {
			return nil, err
		}
	}
	if all == nil {
		return nil, fmt.Errorf("%s has no request: add one, such as POST /orders", name)
	}
	return all, nil
}

// definitions has the values of the lines "@name = value".
type definitions map[string]string

// definedIn returns the last value that some lines give to each name.
func definedIn(lines []string) definitions {
	d := definitions{}
	for _, line := range lines {
		if m := definition.FindStringSubmatch(line); m != nil {
			d[m[1]] = d.fill(m[2])
		}
	}
	return d
}

// fill replaces the defined variables in a text, and those in their values.
func (d definitions) fill(text string) string {
	return reference.ReplaceAllStringFunc(text, func(match string) string {
		name, encoded := strings.CutPrefix(strings.Trim(match, "{} \t"), "%")
		value, known := d[name]
		if !known {
			return match
		}
		others := maps.Clone(d)
		delete(others, name) // a definition may refer to itself
		switch value = others.fill(value); {
		case !encoded:
			return value
		case reference.MatchString(value):
			return match // the request is refused, because the value is not known yet
		}
		return escapeComponent(value)
	})
}

// readPreamble takes the lines before the request off its source. It returns the variables that a script sets there.
func (r *Request) readPreamble() (definitions, error) {
	own := definitions{}
	for s := &r.source; len(s.lines) > 0; {
		line, length := strings.TrimSpace(s.lines[0]), 1
		switch m := directive.FindStringSubmatch(line); {
		case m != nil:
			if r.directives == nil {
				r.directives = map[string]string{}
			}
			r.directives[m[1]] = m[2]
		case strings.HasPrefix(line, "<"):
			length += slices.IndexFunc(s.lines, func(line string) bool { return strings.Contains(line, "%}") })
			script := strings.Join(withoutComments(s.lines[:length]), "\n")
			if !emptyScript.MatchString(setsConstant.ReplaceAllString(script, "")) {
				return nil, s.mistake("", errors.New("lockcheck runs no JavaScript before a request: define the values as @name = value, or let --prepare print them"))
			}
			for _, m := range setsConstant.FindAllStringSubmatch(script, -1) {
				own[m[1]] = m[2] + m[3] + m[4]
			}
		case line != "" && !isComment(line) && !definition.MatchString(line):
			return own, nil
		}
		s.first, s.lines = s.first+length, s.lines[length:]
	}
	return own, nil
}

// readBlock reads the request with which the source begins.
func (r *Request) readBlock(defined definitions) error {
	r.source.lines = slices.Clone(r.source.lines)
	for i, line := range r.source.lines {
		r.source.lines[i] = defined.fill(line)
	}
	lines := slices.DeleteFunc(withoutComments(r.source.lines), definition.MatchString)
	if end := slices.IndexFunc(lines, trailer.MatchString); end > 0 {
		r.exports = map[string]string{}
		for _, m := range setsFromAnswer.FindAllStringSubmatch(strings.Join(lines[end:], "\n"), -1) {
			r.exports[m[1]] = m[2] + m[3] + m[4]
		}
		lines = append(lines[:end:end], slices.DeleteFunc(lines[end:], func(line string) bool { return !requestLine.MatchString(line) })...)
	}
	if err := r.readMessage(lines); err != nil {
		return err
	}
	body := strings.Split(r.Body, "\n")
	if !strings.HasPrefix(r.header("Content-Type"), "multipart/") && slices.ContainsFunc(body, requestLine.MatchString) {
		return r.source.mistake("", errors.New("another request follows this one: put a line with ### between them"))
	}
	return r.include(body, defined)
}

// include sets the body to some lines, with the files that they name.
func (r *Request) include(lines []string, defined definitions) error {
	r.uploads = map[string]string{}
	for i, line := range lines {
		m := inclusion.FindStringSubmatch(line)
		if m == nil {
			continue
		}
		file, err := home.ReadFile(inFolder(r.source.dir, m[2]))
		switch text := string(file); {
		case err != nil:
			return r.source.mistake(line, fmt.Errorf("%w: name a file from the folder of %s", err, filepath.Base(r.source.file)))
		case m[1] != "" && !utf8.Valid(file):
			return r.source.mistake(line, fmt.Errorf("%s has another encoding than UTF-8: save it in UTF-8", m[2]))
		case m[1] != "" || r.graphQL || len(lines) == 1 && utf8.Valid(file):
			lines[i] = defined.fill(strings.TrimPrefix(text, "\ufeff"))
		default:
			r.uploads[line] = text
		}
	}
	r.Body = strings.Join(lines, "\n")
	return nil
}
