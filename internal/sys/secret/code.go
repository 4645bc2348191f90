package secret

import (
	"regexp"
	"slices"
	"strings"
)

var (
	// assigned matches a string in source code, with the name before it if there is one. Its groups are the name and the string.
	assigned = regexp.MustCompile(`(?:(\w+)["'\]]*(?:\s*:\s*\w+)?\s*(?::=|=>|[=:,(]|\|\||\?\?)\s*)?("(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|` + "`[^`]*`)")
	// longWord matches a word that is long enough to be a key.
	longWord = regexp.MustCompile(`[\w+/=-]{20,}`)
	mixed    = regexp.MustCompile(`\d\D*\d\D*\d`)
	// wordInString matches a word that is long enough to be a password. Only in a string is it no name of the code.
	wordInString = regexp.MustCompile(`[\w+-]{10,}`)
)

// HideInCode masks the strings in a line of source code that follow the name of a secret, the passwords in addresses,
// and the words that look like keys.
func HideInCode(line string) string {
	const shortest = 3
	var b strings.Builder
	done, afterName, afterMention := 0, false, false
	for _, at := range assigned.FindAllStringSubmatchIndex(line, -1) {
		value := line[at[4]+1 : at[5]-1]
		named, isWord := at[2] >= 0 && IsField(line[at[2]:at[3]], value), !strings.Contains(value, " ")
		// A string may be the name of the next one, as in a map. A statement may name any of the parameters that follow it.
		follows := (afterName || afterMention && isWord) && !strings.Contains(line[done:at[0]], ";")
		shown := wordInString.ReplaceAllStringFunc(replaceInText(value, mask), hideGenerated)
		if len(value) >= shortest && (named || follows) {
			shown = mask(value)
		}
		b.WriteString(line[done:at[4]+1] + shown + line[at[5]-1:at[5]])
		done, afterName = at[5], isWord && IsField(value, "")
		afterMention = afterMention || !isWord && slices.ContainsFunc(strings.Fields(value), func(word string) bool { return IsField(word, "") })
	}
	return longWord.ReplaceAllStringFunc(HideFields(b.String()+line[done:]), func(word string) string {
		if mixed.MatchString(word) {
			return Mask
		}
		return word
	})
}

// hideGenerated masks a word that has digits, and letters in both cases.
func hideGenerated(word string) string {
	if strings.ContainsAny(word, "0123456789") && word != strings.ToLower(word) && word != strings.ToUpper(word) {
		return Mask
	}
	return word
}
