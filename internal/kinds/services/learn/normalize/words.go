package normalize

import (
	"regexp"
	"strings"
)

// This file cuts a value into words and a shape. The shape is the text between the words, with a hole for each word:
// "order/7" has the words "order" and "7", and the shape hole + "/" + hole.

// hole stands for a word in the shape of a text.
const hole = "\x00"

// grains are the patterns for a word, from the finest to one that matches the whole text.
// A column uses the finest grain that gives its values the same shapes in equal runs.
var grains = []*regexp.Regexp{
	finest(`[a-z\d][A-Z]`),
	regexp.MustCompile(`[\pL\pN_+/=.-]+`),
	regexp.MustCompile(`(?s).+`),
}

// capitals is the fine pattern that also takes eight capitals in a row for a random id. Shorter ids need no such rule:
// they lack a digit so often that their column gets a coarser grain.
var capitals = finest(`(?:[a-z\d][A-Z]|[A-Z]{8})`)

// finest returns a pattern that matches one word: a time, a UUID, a random id, a number, or a plain word.
// A random id, such as "payouts/W3MC", contains a match of the expression sign, and may contain slashes and dashes.
func finest(sign string) *regexp.Regexp {
	const (
		isoTime  = `\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(?:\.\d+)?(?:Z|[+-]\d\d(?::?\d\d)?)?`
		httpTime = `\w{3}, \d\d \w{3} \d{4} [\d:]{8} GMT`
		uuid     = `[[:xdigit:]]{8}(?:-[[:xdigit:]]{4}){3}-[[:xdigit:]]{12}`
		decimal  = `\d+\.\d+[\pL\pN]*`
		plain    = `[\pL\pN]+`
	)
	randomID := `[\w+/-]*` + sign + `[\w+/-]*=*`
	return regexp.MustCompile(strings.Join([]string{isoTime, httpTime, uuid, randomID, decimal, plain}, "|"))
}

// cut returns the shape and the words of text. grain is an index into grains.
func cut(text string, grain int) (shape string, words []string) {
	if isUUID(text) || isPlainWord(text) { // most values need no regular expression
		return hole, []string{text}
	}
	return cutAt(text, grains[grain])
}

func isUUID(text string) bool {
	if len(text) != 36 {
		return false
	}
	hasDashes := strings.Count(text, "-") == 4 && text[8] == '-' && text[23] == '-'
	return hasDashes && strings.Trim(text, "0123456789abcdef-") == ""
}

func isPlainWord(text string) bool {
	return text != "" && strings.Trim(text, "0123456789abcdefghijklmnopqrstuvwxyz") == ""
}

// cutAt returns the shape and the words of text, where each match of pattern is a word.
func cutAt(text string, pattern *regexp.Regexp) (shape string, words []string) {
	shape = pattern.ReplaceAllStringFunc(strings.ReplaceAll(text, hole, "\x01"), func(word string) string {
		words = append(words, word)
		return hole
	})
	return shape, words
}
