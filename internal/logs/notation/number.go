// Package notation reads numbers and dates as programs and spreadsheets write them.
package notation

import (
	"math"
	"math/big"
	"regexp"
	"strings"
	"time"
	"unicode"
)

// Decimal is a number with nine exact decimal places. A float64 would round nanoseconds since 1970.
type Decimal struct {
	Whole      int64
	Billionths int64 // has the sign of Whole
}

var (
	// thousands matches a number with several separators of thousands. With one, 1,234 may be a fraction.
	thousands    = regexp.MustCompile(`^\d{1,3}(?:(?:,\d{3}){2,}(\.\d+)?|(?:[. '\x{a0}\x{202f}]\d{3}){2,}(,\d+)?)$`)
	decimalComma = regexp.MustCompile(`^(?:\d{4,},\d+|\d+,(?:\d{1,2}|\d{4,}|\d+[eE][+-]?\d+))$`)
	scientific   = regexp.MustCompile(`^[+-]?\d{1,30}(?:\.\d{0,30})?(?:[eE][+-]?\d{1,2})?$`)
)

// ParseDecimal reads a number as programs and spreadsheets write it.
func ParseDecimal(text []byte) (d Decimal, ok bool) {
	if d, ok = parsePlain(text); ok {
		return d, true
	}
	number := string(text)
	if m := thousands.FindStringSubmatch(number); m != nil {
		fraction := m[1] + m[2]
		number = strings.Join(Words(strings.TrimSuffix(number, fraction)), "") + strings.Replace(fraction, ",", ".", 1)
	} else if decimalComma.MatchString(number) {
		number = strings.Replace(number, ",", ".", 1)
	}
	if !scientific.MatchString(number) {
		return d, false
	}
	exact, _ := new(big.Rat).SetString(number)
	whole, rest := new(big.Int).QuoRem(exact.Num(), exact.Denom(), new(big.Int))
	rest.Quo(rest.Mul(rest, big.NewInt(1e9)), exact.Denom())
	return Decimal{whole.Int64(), rest.Int64()}, whole.IsInt64()
}

// parsePlain reads digits with an optional point, without allocating.
func parsePlain(text []byte) (d Decimal, ok bool) {
	var digit int64 // value of the next digit after the point
	point := false
	for i, c := range text {
		switch n := int64(c - '0'); {
		case c == '.' && !point && i > 0:
			point, digit = true, 1e8
		case n > 9, !point && d.Whole > (math.MaxInt64-n)/10:
			return d, false
		case point:
			d.Billionths += n * digit
			digit /= 10
		default:
			d.Whole = 10*d.Whole + n
		}
	}
	return d, len(text) > 0
}

// Times returns d units in nanoseconds, or false if that is more than 126 years. The unit is at most a second.
func (d Decimal) Times(unit time.Duration) (int64, bool) {
	const longest = 4e9 // seconds
	if limit := longest * int64(time.Second/unit); d.Whole > limit || d.Whole < -limit {
		return 0, false
	}
	return d.Whole*int64(unit) + d.Billionths*int64(unit)/1e9, true
}

// Units are the units of times and leases, by name.
var Units = map[string]time.Duration{"s": time.Second, "ms": time.Millisecond, "us": time.Microsecond, "ns": time.Nanosecond}

var unitWords = map[string]string{"sec": "s", "secs": "s", "seconds": "s", "millis": "ms", "milliseconds": "ms", "µs": "us", "micros": "us", "nanos": "ns"}

// UnitOfName returns the unit at the end of a name such as "lease_ms" or "time (s)", or 0.
func UnitOfName(name []byte) time.Duration {
	words := Words(strings.ToLower(string(name)))
	if len(words) < 2 {
		return 0
	}
	last := words[len(words)-1]
	return max(Units[last], Units[unitWords[last]])
}

// Words returns the runs of letters and digits in a text.
func Words(text string) []string {
	return strings.FieldsFunc(text, func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) })
}
