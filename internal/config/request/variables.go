package request

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"strings"
)

// Values has the values for the variables in a request.
type Values struct {
	// Variables fill {{name}}, ${name}, $name and {name}.
	Variables map[string]string
	// Placeholders fill {name}. Those of a server fill nothing else, because an editor's {{user}} is not the database's.
	Placeholders map[string]string
}

// ValuesOf takes the variables as NAME=VALUE. Later entries win.
func ValuesOf(environment []string, placeholders map[string]string) Values {
	v := Values{map[string]string{}, placeholders}
	for _, entry := range environment {
		name, value, _ := strings.Cut(entry, "=")
		v.Variables[name] = value
	}
	return v
}

var (
	// reference matches a variable of an editor.
	reference = regexp.MustCompile(`\{\{\s*(?:%?[\pL\w.-][\pL\w.\[\]-]*|\$[^{}\n]+|[\w-]+\.(?:request|response)\.[^{}\n]+)\s*\}\}`)
	// variable also matches ${name}, $name and {name}.
	variable   = regexp.MustCompile(reference.String() + `|\$\{[\w.-]+\}|\$[A-Za-z_]\w*|\{[A-Za-z][\w.-]*\}`)
	ofNoServer = regexp.MustCompile(`^(?:port\d|copy|dir|api)$`)

	errUndefined = errors.New("let --prepare print a line NAME=VALUE, or set it with --env")
)

// expansion puts values into the texts of one request.
type expansion struct {
	Values
	client  *Client
	source  source
	pinned  *[]string // see Request
	drawn   int       // how many values the system variables have got
	lenient bool      // only {{name}} needs a value in data, because a login may have a password such as pa$SWORD
	err     error     // for the first variable without a value
}

// data replaces the variables in a body or a query. There, $name and {name} need a value only if
// they are in capitals, because OData and MongoDB have such names too.
func (e *expansion) data(text string) string { return e.expand(text, false) }

// expand replaces the variables in a text. If strict is true, each must have a value.
func (e *expansion) expand(text string, strict bool) string {
	matches := variable.FindAllStringIndex(text, -1)
	if matches == nil {
		return text
	}
	var b strings.Builder
	done, foreign := 0, ofGraphQL(text)
	for _, at := range matches {
		match := text[at[0]:at[1]]
		switch value, err := e.value(match); {
		case foreign[at[0]]:
		case err == nil:
			b.WriteString(text[done:at[0]] + value)
			done = at[1]
		case strict, strings.HasPrefix(match, "{{"), !e.lenient && (match[1] == '{' || match == strings.ToUpper(match)):
			e.lacks(match, err)
		}
	}
	return b.String() + text[done:]
}

// missingError names a variable without a value, and says what the user can do.
type missingError struct {
	variable string
	advice   error
}

func (e missingError) Error() string { return fmt.Sprintf("%s has no value: %v", e.variable, e.advice) }

func (e *expansion) lacks(match string, advice error) {
	e.err = cmp.Or(e.err, e.source.mistake(match, missingError{match, advice}))
}

// value returns the value for a match of variable. An error says what the user can do.
func (e *expansion) value(match string) (string, error) {
	name, ofEditor := strings.Trim(match, "{} \t"), strings.HasPrefix(match, "{{")
	if plain, encoded := strings.CutPrefix(name, "%"); encoded {
		value, err := e.value("{{" + plain + "}}")
		return escapeComponent(value), err
	}
	if value, known := e.Variables[strings.TrimLeft(name, "${")]; known && !(ofEditor && generators[name] != nil) {
		return value, nil
	}
	if ofEditor && strings.HasPrefix(name, "$") {
		return e.system(name)
	}
	name = strings.TrimLeft(name, "${")
	if value, known := e.Placeholders[name]; known && (match == "{"+name+"}" || ofNoServer.MatchString(name)) {
		return value, nil
	}
	value, err := e.client.value(name)
	if ofEditor && errors.Is(err, errUndefined) {
		return e.source.environmentValue(name)
	}
	return value, err
}

func escapeComponent(text string) string {
	return strings.ReplaceAll(url.QueryEscape(text), "+", "%20")
}
