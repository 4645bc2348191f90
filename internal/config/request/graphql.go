package request

import (
	"cmp"
	"encoding/json"
	"errors"
	"regexp"
	"strings"
)

// gap matches white space and comments in GraphQL, also as JSON and URLs write them.
const gap = `(?:[\s+]|\\+[nrt]|%20|%0A|#.*?(?:\n|\\n))`

var (
	// operation matches the beginning of a definition in GraphQL. Its group is the keyword, or the brace of a bare query.
	operation = regexp.MustCompile(`(?:^|["'=\n])` + gap + `*((?:query|mutation|subscription|fragment)\b|\{)`)
	// outsideArguments matches a token of GraphQL that is no bracket.
	outsideArguments = regexp.MustCompile(`^(?:` + gap + `|\{\{[^{}]+\}\}|\$\{\w+\}|[\w,:.@$\\])`)
	queryField       = regexp.MustCompile(`query\\?"\s*:\s*\\?"$`)
	selection        = regexp.MustCompile(`^\{\w+\}`)
	freePort         = regexp.MustCompile(`^\{port\d\}`)
	dollarName       = regexp.MustCompile(`^\$\w+`)
	declaration      = regexp.MustCompile(`(\$\w+)` + gap + `*:`)
	operationName    = regexp.MustCompile(`(?m)^\s*(?:query|mutation|subscription)\s+(\w+)`)
	variablesObject  = regexp.MustCompile(`\n\s*\{\s*["}]`)
)

// namedOperation matches the beginning of an operation. Its groups are its name, which it need not have, and its first field.
var namedOperation = regexp.MustCompile(`(?:^|["'=\n])` + gap + `*(?:query|mutation|subscription)\b` + gap + `*(\w*)[^{}"]*\{` + gap + `*(?:\w+` + gap + `*:` + gap + `*)?(\w+)`)

// chosenOperation matches the field that chooses among the operations of a document.
var chosenOperation = regexp.MustCompile(`operationName\\?"\s*:\s*\\?"(\w+)`)

// Operation returns the name of the request's GraphQL operation, or else its first field. It returns "" for other requests.
func (r Request) Operation() string {
	text := r.Body + r.Script
	m := namedOperation.FindStringSubmatch(text)
	if m == nil {
		return ""
	} else if chosen := chosenOperation.FindStringSubmatch(text); chosen != nil {
		return chosen[1]
	}
	return cmp.Or(m[1], m[2])
}

// ofGraphQL returns the offsets at which $name is a declared variable of GraphQL, or {name} a selection.
// The text may be a query, JSON, a URL or a shell command.
func ofGraphQL(text string) map[int]bool {
	declared, offsets := map[string]bool{}, map[int]bool{}
	for _, m := range declaration.FindAllStringSubmatch(text, -1) {
		declared[m[1]] = true
	}
	for at := 0; ; {
		m := operation.FindStringSubmatchIndex(text[at:])
		if m == nil {
			return offsets
		}
		start := at + m[2]
		found, length := readDefinition(text[start:], declared)
		if selection.MatchString(text[start:]) && !queryField.MatchString(text[max(0, start-20):start]) {
			found = nil // by itself, {name} is a placeholder
		}
		for _, offset := range found {
			offsets[start+offset] = true
		}
		at = start + max(1, length)
	}
}

// readDefinition returns the offsets for [ofGraphQL] in the definition with which a text begins. length is 0 if there is none.
func readDefinition(text string, declared map[string]bool) (offsets []int, length int) {
	braces, parentheses, inString := 0, 0, false
	for i := 0; i < len(text); i++ {
		switch c, rest := text[i], text[i:]; {
		case c == '"' && parentheses > 0:
			inString = !inString
		case inString:
		case c == '$' && declared[dollarName.FindString(rest)]:
			offsets = append(offsets, i)
		case c == '(':
			parentheses++
		case c == ')':
			parentheses--
		case parentheses > 0:
		case outsideArguments.MatchString(rest):
			i += len(outsideArguments.FindString(rest)) - 1
		case c == '{' && !freePort.MatchString(rest):
			if braces++; selection.MatchString(rest) {
				offsets = append(offsets, i)
			}
		case c == '}' && braces > 0:
			if braces--; braces == 0 {
				return offsets, i + 1
			}
		default:
			return nil, 0
		}
	}
	return nil, 0
}

// escapeSelections puts a backslash before each selection of GraphQL that looks like a placeholder.
func escapeSelections(text string) string {
	var b strings.Builder
	offsets := ofGraphQL(text)
	for i, c := range []byte(text) {
		if offsets[i] && c == '{' && !strings.HasSuffix(text[:i], `\`) {
			b.WriteByte('\\')
		}
		b.WriteByte(c)
	}
	return b.String()
}

// wrapGraphQL returns the JSON for a query, which an object with its variables may follow.
func wrapGraphQL(body string) (string, error) {
	fields := map[string]any{"query": body}
	if at := variablesObject.FindStringIndex(body); at != nil {
		fields["query"], fields["variables"] = strings.TrimSpace(body[:at[0]]), json.RawMessage(body[at[0]:])
	}
	if m := operationName.FindStringSubmatch(body); m != nil {
		fields["operationName"] = m[1]
	}
	text, err := json.Marshal(fields)
	if err != nil {
		return "", errors.New(`the variables after the query are no JSON: write an object such as {"id": 7}`)
	}
	return string(text), nil
}
