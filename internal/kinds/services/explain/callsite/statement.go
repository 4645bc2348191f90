package callsite

import (
	"regexp"
	"strings"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

// sqlToken matches one token of a recorded statement. Its group captures the token if it is a literal or a parameter.
var sqlToken = regexp.MustCompile(`((?:\b[EN])?…|\$\d+|\?|\b(?:true|false|NULL)\b)|[\pL\pN_]+|\S`)

// patternOf returns a pattern for a string literal in source code that consists of statement. The literal may be
// concatenated over several lines, and may spell values differently: "id = $1" also matches "id = %s" and "id = ${id}".
// The pattern's group captures the statement without its quotes.
func patternOf(statement string) (*regexp.Regexp, error) {
	const (
		quote = "[\"'`]"
		gap   = `(?:\s|\+|\s\.\s|\\[nt\n]|\\?` + quote + `)*`
		value = `(?:'[^'\n]*'|[$#]?\{[^}\n]*\}|%\(\w+\)s|\?|[-%:$@]?[\w.]+)`
	)
	var parts []string
	for _, m := range sqlToken.FindAllStringSubmatch(statement, -1) {
		if m[1] != "" {
			parts = append(parts, value)
		} else {
			parts = append(parts, regexp.QuoteMeta(m[0]))
		}
	}
	return regexp.Compile(`(?i)` + quote + `\s*(` + strings.Join(parts, gap) + `)[\s;]*` + quote)
}

// findStatement searches c.Folders for the SQL text of call. It returns the zero frame unless the text occurs exactly once.
func (c *Checkout) findStatement(call *servicelog.Call) (found frame) {
	if !call.IsSQL() || call.Objects == nil {
		return frame{}
	}
	pattern, err := patternOf(call.Text)
	if err != nil {
		return frame{}
	}
	for _, file := range c.sources() {
		if !c.isInFolders(file) {
			continue
		}
		text := ReadFile(file)
		if !strings.Contains(text, call.Objects[0]) { // looking for the table's name is much faster than the pattern
			continue
		}
		for _, at := range pattern.FindAllStringSubmatchIndex(text, 2) {
			if found != (frame{}) {
				return frame{}
			}
			before := text[:at[2]]
			found = frame{path: file, line: 1 + strings.Count(before, "\n"), owner: searched}
		}
	}
	return found
}
