package secret

import (
	"regexp"
	"strings"
)

var (
	// assigned matches a string in source code, with the name before it if there is one. Its groups are the name and the string.
	assigned = regexp.MustCompile(`(?:(\w+)["'\]]*(?:\s*:\s*\w+)?\s*(?::=|=>|[=:,(]|\|\||\?\?)\s*)?("(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|` + "`[^`]*`)")
	// longWord matches a word that is long enough to be a key.
	longWord = regexp.MustCompile(`[\w+/=-]{20,}`)
	mixed    = regexp.MustCompile(`\d\D*\d\D*\d`)
)

// HideInCode masks the strings in a line of source code that follow the name of a secret, and the words that look like keys.
func HideInCode(line string) string {
	const shortest = 3
	var b strings.Builder
	done, afterName := 0, false
	for _, at := range assigned.FindAllStringSubmatchIndex(line, -1) {
		value := line[at[4]+1 : at[5]-1]
		named := at[2] >= 0 && IsField(line[at[2]:at[3]], value)
		// A string may be the name of the next one, as in a map, or in a look-up with a default.
		if len(value) >= shortest && (named || afterName && !strings.Contains(line[done:at[0]], ";")) {
			b.WriteString(line[done:at[4]+1] + mask(value) + line[at[5]-1:at[5]])
		} else {
			b.WriteString(line[done:at[5]])
		}
		done, afterName = at[5], !strings.Contains(value, " ") && IsField(value, "")
	}
	return longWord.ReplaceAllStringFunc(HideFields(b.String()+line[done:]), func(word string) string {
		if mixed.MatchString(word) {
			return Mask
		}
		return word
	})
}
