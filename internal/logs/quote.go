package logs

import (
	"fmt"
	"regexp"
	"strconv"
	"unicode/utf8"

	"github.com/lockcheck/lockcheck/internal/sys/secret"
)

const longestQuote = 60

// quote returns the beginning of a value for a message.
func quote[T string | []byte](value T) string {
	text := masked(value)
	if utf8.RuneCountInString(text) > longestQuote {
		return fmt.Sprintf("%.*q...", longestQuote, text)
	}
	return strconv.Quote(text)
}

// masked returns the beginning of a value without its secrets.
func masked[T string | []byte](value T) string {
	text := secret.Set{}.Hide(secret.Args([]string{string(value[:min(len(value), 1<<10)])})[0])
	return secretInWords.ReplaceAllString(text, "${1}${2}"+secret.Mask)
}

// secretInWords matches a secret as programs print it, in "Password:abc" or "token abc1".
var secretInWords = regexp.MustCompile(`(?i)((?:password|secret|token|sig|signature)[:=] ?)\S+|((?:password|secret|token|bearer) )\S*[\d.]\S*`)
