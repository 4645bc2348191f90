package normalize

import (
	"encoding/base64"
	"fmt"
	"strings"
	"testing"
)

// Each serial login here takes more than a second, so no serial run has two equal tokens.
func TestEqualWebTokensAreHarmOnlyIfTheirClaimsMustDiffer(t *testing.T) {
	logins := func(claims string, seconds ...int) (s State) {
		for _, second := range seconds {
			payload := strings.ReplaceAll(claims, "N", fmt.Sprint(1_800_000_000+second))
			token := fmt.Sprintf("eyJhbGciOiJIUzI1NiJ9.%s.signatureOf%dX", base64.RawURLEncoding.EncodeToString([]byte(payload)), second)
			s.Answers = append(s.Answers, OfAnswer(0, "200", `{"access": "`+token+`"}`))
		}
		return s
	}
	for claims, isHarm := range map[string]bool{
		`{"sub": "ada", "exp": N}`:                     false,
		`{"iat": N, "nbf": N, "exp": N, "sub": "ada"}`: false,
		`{"sub": "ada", "exp": N, "jti": "N"}`:         true,
		`{"exp": N, "seat": N}`:                        true,
	} {
		f := NewFilter(nil, keepText)
		f.Learn(logins(claims, 1, 3), logins(claims, 5, 7), false)
		answers := fmt.Sprint(f.View(logins(claims, 9, 9), Disturbance{}).Answers)
		if usual := fmt.Sprint(f.View(logins(claims, 1, 3), Disturbance{}).Answers); (answers != usual) != isHarm {
			t.Errorf("%s: got %s, and usually %s", claims, answers, usual)
		}
	}
}
