package secret

import (
	"encoding/json"
	"regexp"
	"slices"
	"strings"
)

// This file finds the secrets that have no name.

// webTokenStart is the beginning of a JSON object in base64.
const webTokenStart = "eyJ"

// webToken matches a JSON Web Token, which may be encrypted or cut short.
var webToken = regexp.MustCompile(webTokenStart + `[\w-]{12,}\.\.?[\w-]{3,}(?:\.[\w-]+){0,3}`)

func replaceWebTokens(text string, replace replacer) string {
	if !strings.Contains(text, webTokenStart) {
		return text
	}
	return webToken.ReplaceAllStringFunc(text, replace)
}

// WebTokens returns the JSON Web Tokens in a text.
func WebTokens(text string) []string { return webToken.FindAllString(text, -1) }

// InArguments returns the positional arguments of a remote call that look like passwords. body is a JSON array of
// arguments, an object with such an array as in JSON-RPC, or a batch of these objects. Other bodies have no arguments.
func InArguments(body string) (values []string) {
	type call struct{ Params, Args, Arguments []string }
	var arguments []string
	calls := make([]call, 1)
	text := []byte(body)
	for _, form := range []any{&calls[0], &calls, &arguments} {
		_ = json.Unmarshal(text, form) // what does not fit the form stays empty
	}
	for _, c := range calls {
		arguments = append(arguments, slices.Concat(c.Params, c.Args, c.Arguments)...)
	}
	for _, argument := range arguments {
		if looksLikePassword(argument) {
			values = append(values, argument)
		}
	}
	return values
}

func looksLikePassword(text string) bool {
	const longest = 256
	isWord := !strings.ContainsAny(text, " \n\"") && !strings.Contains(text, "://")
	fits := len(text) >= distinctive && len(text) <= longest
	return isWord && fits && hideGenerated(text) == Mask
}
