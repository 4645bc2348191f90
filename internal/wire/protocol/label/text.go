package label

import (
	"strconv"
	"unicode"
	"unicode/utf8"

	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
)

const (
	maxName = 60   // runes
	maxText = 1000 // bytes
)

// Ellipsis stands for what a name leaves out.
const Ellipsis = "…"

// Count returns "1 row" or "2 rows".
func Count(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return strconv.Itoa(n) + " " + noun + "s"
}

// AppendPrintable appends at most limit runes of b, with ? for those that cannot be printed.
func AppendPrintable(dst, b []byte, limit int) []byte {
	for n := 1; len(b) > 0; n++ {
		r, size := utf8.DecodeRune(b)
		if b = b[size:]; n == limit && len(b) > 0 {
			return append(dst, Ellipsis...)
		}
		if (r < ' ' || r > '~') && (r == utf8.RuneError || !unicode.IsPrint(r)) {
			r = '?'
		}
		dst = utf8.AppendRune(dst, r)
	}
	return dst
}

// NameOf makes text fit for a name.
func NameOf(text []byte) string { return string(AppendPrintable(make([]byte, 0, 64), text, maxName)) }

// TextOf makes text fit for the longer form of a name. It returns "" if the text is too long,
// because a part of a statement could hide a condition.
func TextOf(text string) string {
	if len(text) > maxText {
		return ""
	}
	return string(AppendPrintable(nil, []byte(text), maxText))
}

// ShapeOf makes text fit for a shape. A hash stands for the end of a long text.
func ShapeOf(text []byte) string {
	shape := AppendPrintable(make([]byte, 0, 96), text, maxName)
	if len(text) > maxName {
		shape = AppendHash(shape, Hash(0).Add(text))
	}
	return string(shape)
}

// AppendHash appends h to a shape.
func AppendHash(dst []byte, h Hash) []byte {
	return strconv.AppendUint(append(dst, " #"...), uint64(h), 36)
}

// RowsName names the result of a query. The value of a single row is shown unless it is "".
func RowsName(rows int, value string) string {
	if rows == 1 && value != "" {
		return "1 row: " + value
	}
	return Count(rows, "row")
}

// rowValues has what a single row says with one of the values in which locking functions answer.
var rowValues = map[string]fact.Says{"true": fact.Positive, "1": fact.Positive, "false": fact.Zero, "0": fact.Zero, "NULL": fact.Nil}

// RowsSay returns the facts of the result that RowsName names.
func RowsSay(rows int, value string) fact.Says {
	if rows == 0 {
		return fact.Rows | fact.Empty
	} else if rows == 1 && value != "" {
		return rowValues[value]
	}
	return fact.Rows
}
