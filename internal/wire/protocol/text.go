package protocol

import (
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

const (
	maxName  = 60 // runes
	ellipsis = "…"
)

func isDigit(c byte) bool  { return '0' <= c && c <= '9' }
func isUpper(c byte) bool  { return 'A' <= c && c <= 'Z' }
func isLower(c byte) bool  { return 'a' <= c && c <= 'z' }
func isLetter(c byte) bool { return 'a' <= c|0x20 && c|0x20 <= 'z' }
func isAlnum(c byte) bool  { return isDigit(c) || isLetter(c) }
func isHex(c byte) bool    { return isDigit(c) || 'a' <= c|0x20 && c|0x20 <= 'f' }

// span returns how many leading bytes of b are ok.
func span(b []byte, ok func(byte) bool) int {
	for i, c := range b {
		if !ok(c) {
			return i
		}
	}
	return len(b)
}

// all reports whether b has bytes, and all of them are ok.
func all(b []byte, ok func(byte) bool) bool { return len(b) > 0 && span(b, ok) == len(b) }

// count returns "1 row" or "2 rows".
func count(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return strconv.Itoa(n) + " " + noun + "s"
}

// appendPrintable appends at most limit runes of b, with ? for those that cannot be printed.
func appendPrintable(dst, b []byte, limit int) []byte {
	for n := 1; len(b) > 0; n++ {
		r, size := utf8.DecodeRune(b)
		if b = b[size:]; n == limit && len(b) > 0 {
			return append(dst, ellipsis...)
		}
		if (r < ' ' || r > '~') && (r == utf8.RuneError || !unicode.IsPrint(r)) {
			r = '?'
		}
		dst = utf8.AppendRune(dst, r)
	}
	return dst
}

// nameOf makes text fit for Message.Name.
func nameOf(text []byte) string { return string(appendPrintable(make([]byte, 0, 64), text, maxName)) }

// shapeOf makes text fit for Message.Shape. A hash stands for the end of a long text.
func shapeOf(text []byte) string {
	shape := appendPrintable(make([]byte, 0, 96), text, maxName)
	if len(text) > maxName {
		shape = appendHash(shape, hash(0).add(text))
	}
	return string(shape)
}

func appendHash(dst []byte, h hash) []byte {
	return strconv.AppendUint(append(dst, " #"...), uint64(h), 36)
}

// vocabulary is an allow-list of words in upper case.
type vocabulary map[string]string

func words(list string) vocabulary {
	v := vocabulary{}
	for w := range strings.FieldsSeq(list) {
		v[w] = w
	}
	return v
}

// find returns word in upper case if it is listed, or else "".
func (v vocabulary) find(word []byte) string { return lookUp(v, word) }

// lookUp returns the entry for word in upper case.
func lookUp[T any](table map[string]T, word []byte) T {
	var upper [32]byte
	n := copy(upper[:], word)
	for i, c := range upper[:n] {
		if isLetter(c) {
			upper[i] &^= 0x20
		}
	}
	return table[string(upper[:n])]
}
