package sqllabel

import (
	"slices"

	"github.com/lockcheck/lockcheck/internal/wire/protocol/label"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/scan"
)

var constants = scan.Words("NULL TRUE FALSE")

// form hashes a statement without its literals, and without the numbers and generated parts of its identifiers.
// Lists of values count alike, whatever their lengths, so IN (1, 2) has the form of IN (3).
func form(tokens []token) (h label.Hash) {
	var masked []byte
	for i, t := range tokens {
		touchesLiteral := i+1 < len(tokens) && tokens[i+1].kind == literal && !tokens[i+1].gap
		if t.kind == word && touchesLiteral { // a prefix, as in E'\n'
			continue
		}
		if !isPartOfValues(tokens[max(0, i-1)], t) {
			masked = label.AppendMasked(masked[:0], t.text)
			h = h.Mix(uint64(t.kind)).Add(slices.DeleteFunc(masked, scan.IsDigit))
		}
	}
	return h
}

// isPartOfValues reports whether t is a value, a parameter, a cast, or the punctuation of a list.
func isPartOfValues(before, t token) bool {
	switch t.kind {
	case literal:
		return true
	case symbol:
		return slices.Contains([]byte("$?:,()"), t.text[0])
	}
	isInList := before.is(",") || before.is("(")
	isCast := before.kind == symbol && before.text[0] == ':'
	return isCast || (isInList && constants.Find(t.text) != "")
}
