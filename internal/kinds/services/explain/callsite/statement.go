package callsite

import (
	"regexp"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

// searched is the owner of a frame that the search of the source has found. Its path is one of this machine.
const searched = "(searched)"

// sqlToken matches a part of a statement. Its group is a value or a parameter.
var sqlToken = regexp.MustCompile(`((?:\b[EN])?…|\$\d+|\?|\b(?:true|false|NULL)\b)|[\pL\pN_]+|\S`)

// patternOf returns the pattern for a string in source code that has a whole statement. The string may
// go on in the next line, and any parameter or literal may stand for a value.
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

// findStatement returns the place of an SQL statement that stands exactly once in the program's folders, or the zero value.
func (c *Checkout) findStatement(call *servicelog.Call) (found frame) {
	if !call.IsSQL() || call.Objects == nil {
		return frame{}
	}
	pattern, err := patternOf(call.Text)
	if err != nil {
		return frame{}
	}
	for _, file := range c.sources() {
		if !slices.ContainsFunc(c.realFolders, func(folder string) bool { return strings.HasPrefix(file, folder+"/") }) {
			continue
		}
		text := ReadFile(file)
		if !strings.Contains(text, call.Objects[0]) { // the pattern is slow
			continue
		}
		for _, at := range pattern.FindAllStringSubmatchIndex(text, 2) {
			if found != (frame{}) {
				return frame{}
			}
			found = frame{file, 1 + strings.Count(text[:at[2]], "\n"), searched}
		}
	}
	return found
}
