package logs

import (
	"math"
	"math/big"
	"regexp"
	"strings"
	"time"
)

// decimal is a number with nine exact decimal places. A float64 would round nanoseconds since 1970.
type decimal struct {
	whole      int64
	billionths int64 // has the sign of whole
}

var (
	// thousands matches a number with several separators of thousands. With one, 1,234 may be a fraction.
	thousands    = regexp.MustCompile(`^\d{1,3}(?:(?:,\d{3}){2,}(\.\d+)?|(?:[. '\x{a0}\x{202f}]\d{3}){2,}(,\d+)?)$`)
	decimalComma = regexp.MustCompile(`^(?:\d{4,},\d+|\d+,(?:\d{1,2}|\d{4,}|\d+[eE][+-]?\d+))$`)
	scientific   = regexp.MustCompile(`^[+-]?\d{1,30}(?:\.\d{0,30})?(?:[eE][+-]?\d{1,2})?$`)
)

// parseDecimal reads a number as programs and spreadsheets write it.
func parseDecimal(text []byte) (d decimal, ok bool) {
	if d, ok = parsePlain(text); ok {
		return d, true
	}
	number := string(text)
	if m := thousands.FindStringSubmatch(number); m != nil {
		fraction := m[1] + m[2]
		number = strings.Join(nameWords(strings.TrimSuffix(number, fraction)), "") + strings.Replace(fraction, ",", ".", 1)
	} else if decimalComma.MatchString(number) {
		number = strings.Replace(number, ",", ".", 1)
	}
	if !scientific.MatchString(number) {
		return d, false
	}
	exact, _ := new(big.Rat).SetString(number)
	whole, rest := new(big.Int).QuoRem(exact.Num(), exact.Denom(), new(big.Int))
	rest.Quo(rest.Mul(rest, big.NewInt(1e9)), exact.Denom())
	return decimal{whole.Int64(), rest.Int64()}, whole.IsInt64()
}

// parsePlain reads digits with an optional point, without allocating.
func parsePlain(text []byte) (d decimal, ok bool) {
	var digit int64 // value of the next digit after the point
	point := false
	for i, c := range text {
		switch n := int64(c - '0'); {
		case c == '.' && !point && i > 0:
			point, digit = true, 1e8
		case n > 9, !point && d.whole > (math.MaxInt64-n)/10:
			return d, false
		case point:
			d.billionths += n * digit
			digit /= 10
		default:
			d.whole = 10*d.whole + n
		}
	}
	return d, len(text) > 0
}

func isNumber(text string) bool {
	_, ok := parseDecimal([]byte(text))
	return ok
}

// times returns d units in nanoseconds, or false if that is more than 128 years. The unit is at most a second.
func (d decimal) times(unit time.Duration) (int64, bool) {
	if limit := lastEpoch * int64(time.Second/unit); d.whole > limit || d.whole < -limit {
		return 0, false
	}
	return d.whole*int64(unit) + d.billionths*int64(unit)/1e9, true
}

// Units are the units of times and leases, by name.
var Units = map[string]time.Duration{"s": time.Second, "ms": time.Millisecond, "us": time.Microsecond, "ns": time.Nanosecond}

var unitWords = map[string]string{"sec": "s", "secs": "s", "seconds": "s", "millis": "ms", "milliseconds": "ms", "µs": "us", "micros": "us", "nanos": "ns"}

// unitOfName returns the unit at the end of a name such as "lease_ms" or "time (s)", or 0.
func unitOfName(name []byte) time.Duration {
	words := nameWords(strings.ToLower(string(name)))
	if len(words) < 2 {
		return 0
	}
	last := words[len(words)-1]
	return max(Units[last], Units[unitWords[last]])
}
