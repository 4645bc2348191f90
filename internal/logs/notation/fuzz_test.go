package notation

import (
	"math/big"
	"strings"
	"testing"
)

func FuzzTime(f *testing.F) {
	for _, seed := range []string{"1790000001.123456789", "1.79E+18", "1,790,000,001.5", "2026-09-21T14:13:21+05:30", "9/21/26 2:13:21.5 PM"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		d, ok := ParseDecimal([]byte(text))
		if ok && scientific.MatchString(text) {
			want, _ := new(big.Rat).SetString(text)
			got := new(big.Rat).Add(big.NewRat(d.Whole, 1), big.NewRat(d.Billionths, 1e9))
			if got.Abs(got.Sub(got, want)).Cmp(big.NewRat(1, 1e9)) >= 0 {
				t.Errorf("%s gave %v", text, d)
			}
		}
		var o Dates
		if at, zoned, err := o.Parse([]byte(text)); err == nil && zoned && strings.Count(text, "T") == 1 && text[4] == '-' && strings.Index(text, "T") == 10 {
			if spaced, _, err := o.Parse([]byte(strings.Replace(text, "T", " ", 1))); err == nil && !spaced.Equal(at) {
				t.Errorf("%s gave %v, and with a space %v", text, at, spaced)
			}
		}
	})
}
