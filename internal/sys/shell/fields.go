package shell

import (
	"regexp"
	"strings"
	"unicode"
)

var (
	// opensQuote matches a quote where people put one for a shell: at the start of a word, after a
	// separator, or after a short option. It matches none in a name such as O'Brien, in JSON or in a call.
	opensQuote = regexp.MustCompile(`^([^\s'"\\{[(]*[=:,/]|-\w)?['"]`)
	// closedWord matches a word whose quotes are all closed.
	closedWord = regexp.MustCompile(`(?s)^('[^']*'|"([^"\\]|\\.)*"|\\.|[^\s'"\\])+(\s|$)`)
)

// Fields returns the words of a command line that no shell runs. It reads a quoted word as [Split]
// does. It refuses nothing: any other word ends at the next space, and keeps all its characters.
func Fields(line string) (words []string) {
	for {
		line = strings.TrimLeftFunc(line, unicode.IsSpace)
		if line == "" {
			return words
		}
		word, rest := firstWord(line)
		words = append(words, word)
		line = rest
	}
}

func firstWord(line string) (word, rest string) {
	if opensQuote.MatchString(line) {
		written := closedWord.FindString(line)
		if words, ok := Split(written); ok && len(words) == 1 {
			return words[0], line[len(written):]
		}
	}
	if end := strings.IndexFunc(line, unicode.IsSpace); end >= 0 {
		return line[:end], line[end:]
	}
	return line, ""
}
