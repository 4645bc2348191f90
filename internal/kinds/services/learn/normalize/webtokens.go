package normalize

import (
	"encoding/base64"
	"encoding/json"
	"strings"

	"github.com/lockcheck/lockcheck/internal/sys/secret"
)

// webTokenColumns returns the columns in which two web tokens of s differ in nothing but their times.
func webTokenColumns(s State) (clocked []column) {
	type token struct {
		column
		claims string
	}
	seen := map[token]bool{}
	for _, c := range s.all {
		for name, value := range valuesOf(c) {
			for _, claims := range timelessClaims(value) {
				t := token{columnOf(c, name), claims}
				if seen[t] {
					clocked = append(clocked, t.column)
				}
				seen[t] = true
			}
		}
	}
	return clocked
}

// timelessClaims returns the claims of each readable web token in text, without those that RFC 7519 defines as times.
func timelessClaims(text string) (all []string) {
	for _, token := range secret.WebTokens(text) {
		payload, err := base64.RawURLEncoding.DecodeString(strings.Split(token, ".")[1])
		var claims map[string]json.RawMessage
		if err != nil || json.Unmarshal(payload, &claims) != nil {
			continue
		}
		delete(claims, "exp")
		delete(claims, "iat")
		delete(claims, "nbf")
		sorted, _ := json.Marshal(claims) // what was just parsed is valid
		all = append(all, string(sorted))
	}
	return all
}
