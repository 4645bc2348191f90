package label

import (
	"bytes"

	"github.com/lockcheck/lockcheck/internal/wire/protocol/scan"
)

// AppendMasked appends a key, with ? for the parts that look generated, such as UUIDs,
// random tokens and timestamps. Short numbers stay, since lock:1 is not lock:2.
func AppendMasked(dst, key []byte) []byte {
	for len(key) > 0 {
		n := scan.Span(key, inToken)
		if n == 0 {
			dst, key = append(dst, key[0]), key[1:]
			continue
		}
		dst, key = appendToken(dst, key[:n]), key[n:]
	}
	return dst
}

// inToken accepts the separators too, because UUIDs and base64 have them.
func inToken(c byte) bool     { return scan.IsAlnum(c) || isSeparator(rune(c)) }
func isSeparator(c rune) bool { return c == '-' || c == '_' || c == '+' || c == '=' }

// appendToken appends a token whose words all look chosen. Of any other it keeps only the
// words that chance rarely makes, as in job-?-read.
func appendToken(dst, token []byte) []byte {
	chosen := true
	for word := range bytes.FieldsFuncSeq(token, isSeparator) {
		chosen = chosen && looksChosen(word)
	}
	if chosen {
		return append(dst, token...)
	}
	masked := false
	for word := range bytes.FieldsFuncSeq(token, isSeparator) {
		if len(word) >= 4 && scan.All(word, scan.IsLower) && !scan.All(word, scan.IsHex) {
			dst, masked = append(append(dst, word...), '-'), false
		} else if !masked {
			dst, masked = append(dst, "?-"...), true
		}
	}
	return dst[:len(dst)-1]
}

// looksChosen accepts words such as "k8s", "orders", "ORDERS", "orderQueue12" and "12".
func looksChosen(word []byte) bool {
	letters, capitals := scan.Span(word, scan.IsLetter), 0
	for _, c := range word[:letters] {
		if scan.IsUpper(c) {
			capitals++
		}
	}
	number := word[letters:]
	switch {
	case len(word) <= 3:
		return true
	case len(word) >= 8 && scan.All(word, scan.IsHex), letters >= 20, len(number) > 5, scan.Span(number, scan.IsDigit) < len(number):
		return false
	}
	return capitals == letters || 3*capitals <= letters+2
}
