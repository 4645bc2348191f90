// Package safename spells the names of clients, scenarios and locks for places that restrict
// names: files, containers, and the keys and sessions of some servers. A name that a place allows
// stays as it is. Any other name ends with its hash, so that different names stay different.
package safename

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"
)

// Fit returns name if it has at most longest bytes and only allowed characters, and else
// [Hashed] of it.
func Fit(name string, longest int, allowed func(rune) bool) string {
	if len(name) <= longest && utf8.ValidString(name) && !strings.ContainsFunc(name, func(r rune) bool { return !allowed(r) }) {
		return name
	}
	return Hashed(name)
}

// Hashed returns the beginning of a name and its hash. The result has at most 53 bytes, all of them
// ASCII letters, digits, dashes or underscores, and it begins with a letter or a digit.
func Hashed(name string) string {
	const longest = 40
	words := strings.FieldsFunc(name, func(r rune) bool { return r == '.' || !Portable(r) })
	start := strings.TrimLeft(strings.Join(words, "_"), "-_")
	return strings.TrimPrefix(fmt.Sprintf("%.*s-%.6x", longest, start, sha256.Sum256([]byte(name))), "-")
}

// Portable reports whether a character needs no escape in a path, a URL or a shell.
func Portable(r rune) bool {
	return 'a' <= r && r <= 'z' || 'A' <= r && r <= 'Z' || '0' <= r && r <= '9' || r == '-' || r == '_' || r == '.'
}

// LongestFile is the length of the longest name of a file, in bytes.
const LongestFile = 255

// File returns the name of the file for one of all names, between a prefix and a suffix. The prefix
// must not be empty. No two of the names get the same file, even on a file system that ignores case
// and the encoding of accents: there, the first of them keeps its spelling.
func File(prefix, name, suffix string, all []string) string {
	composed := func(s string) string { return norm.NFC.String(s) }
	among := func(names []string, s string) bool {
		return slices.ContainsFunc(names, func(other string) bool { return strings.EqualFold(composed(other), composed(s)) })
	}
	fitted := Fit(name, LongestFile-len(prefix+suffix), func(r rune) bool { return r != '/' && r != 0 })
	if among(all[:max(0, slices.Index(all, name))], name) {
		fitted = Hashed(name)
	}
	for fitted != name && among(all, fitted) {
		fitted = Hashed(fitted)
	}
	return prefix + fitted + suffix
}
