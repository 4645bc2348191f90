package secret

import "strings"

// Passages returns the parts of a text in which [InFields] or [WebTokens] may find something. It is much faster than
// InFields, so that a whole upload can be searched.
func Passages(text string) (passages []string) {
	const before, after = len(` name="`), 16 << 10
	isSecret := map[string]bool{}
	var from, to int // the bounds of the current passage
	for end := 0; end < len(text); end++ {
		start := end
		for end < len(text) && isInName(text[end]) {
			end++
		}
		word := text[start:end]
		matters := strings.Contains(word, webTokenStart) && strings.Contains(word, ".")
		if !matters && standsAsName(text, start, end) {
			if _, known := isSecret[word]; !known {
				isSecret[word] = mayNameSecret(word)
			}
			matters = isSecret[word]
		}
		if !matters {
			continue
		}
		start = max(0, start-before)
		if tag := strings.LastIndexByte(text[max(0, start-longestName):start], '<'); tag >= 0 {
			start = max(0, start-longestName) + tag
		}
		if passages == nil || start > to {
			from = start
			passages = append(passages, "")
		}
		to = min(len(text), end+after)
		passages[len(passages)-1] = text[from:to]
	}
	return passages
}

const shortestName, longestName = 3, 200

func isInName(c byte) bool {
	isLower := 'a' <= c && c <= 'z'
	isUpper := 'A' <= c && c <= 'Z'
	isDigit := '0' <= c && c <= '9'
	isLetter := isLower || isUpper
	return isLetter || isDigit || strings.IndexByte("_.%[]-", c) >= 0
}

// standsAsName reports whether text[start:end] has the place of a name in JSON, a form, a multipart body or XML.
func standsAsName(text string, start, end int) bool {
	if end-start < shortestName || end-start > longestName {
		return false
	}
	before := text[:start]
	after := strings.TrimLeft(text[end:], `\"' `)
	hasValue := after != "" && strings.IndexByte(":=>", after[0]) >= 0
	mayBeTag := strings.HasSuffix(before, "<") || strings.HasSuffix(before, ":")
	hasAttributes := mayBeTag && strings.HasPrefix(text[end:], " ")
	namesPart := strings.HasSuffix(strings.TrimSuffix(before, `"`), "name=")
	return hasValue || hasAttributes || namesPart
}

// mayNameSecret reports whether [IsField] is true for a name with some value.
func mayNameSecret(name string) bool {
	name = wordsOf(brackets.Replace(name))
	return name == "number" || secretField.MatchString(name) || doubtfulField.MatchString(name)
}
