// Package theme has what all offline pages share: their colours, light and dark, their content
// security policy, and how they show commands.
package theme

import (
	"crypto/sha256"
	_ "embed"
	"encoding/base64"
	"html/template"
	"regexp"
)

// Style defines the colours and the font. The attribute data-theme of the root element overrides
// the reader's preference.
//
//go:embed theme.css
var Style string

// Policy returns a content security policy that allows one script, one style and no requests.
func Policy(script, style string) string {
	hash := func(s string) string {
		sum := sha256.Sum256([]byte(s))
		return "'sha256-" + base64.StdEncoding.EncodeToString(sum[:]) + "'"
	}
	return "default-src 'none'; script-src " + hash(script) + "; style-src " + hash(style) + "; base-uri 'none'; form-action 'none'"
}

var quoted = regexp.MustCompile("`([^`]+)`")

// Prose escapes a sentence, and shows what it has between backticks as code.
func Prose(text string) template.HTML {
	return template.HTML(quoted.ReplaceAllString(template.HTMLEscapeString(text), "<code>$1</code>"))
}
