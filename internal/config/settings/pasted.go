package settings

import (
	"errors"
	"regexp"
)

// Web pages and word processors replace spaces and quotes by characters that look the same. These
// patterns match them only where a file hardly means them.
var (
	inCurlyQuotes = regexp.MustCompile(`^[“„‘][^“”„‘’]*[”“’]$`)
	literal       = regexp.MustCompile(`'[^']*'|"[^"]*"|(^|\s)#.*`)
	noBreakSpace  = regexp.MustCompile(`^\S*\x{a0}|\x{a0}[-{]`)  // in the program's name, or before an option or a placeholder
	curlyQuote    = regexp.MustCompile(`(^|\s-\S*[\s=])[“”„‘’]`) // before the program's name, or an option's value
)

// pasted returns an error if such a character would change the words of a command line.
func pasted(command string) error {
	switch bare := literal.ReplaceAllString(command, "''"); {
	case noBreakSpace.MatchString(bare):
		return errors.New("the command has a no-break space: type an ordinary space, or put the word in quotes")
	case curlyQuote.MatchString(bare):
		return errors.New("the command has curly quotes: type straight ones")
	}
	return nil
}
