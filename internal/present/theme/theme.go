// Package theme has what all offline pages share: their colours, light and dark, their content
// security policy, and how they show commands and source code.
package theme

import (
	"crypto/sha256"
	_ "embed"
	"encoding/base64"
	"html/template"
	"io"
	"regexp"
	"strings"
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

//go:embed statements.html
var statements string

// Template returns an empty template that has the function "prose", the template "statements" for a *reports.Diagnosis,
// and the templates "trial" and "ignore" for a *reports.Run.
func Template(name string) *template.Template {
	return template.Must(template.New(name).Funcs(template.FuncMap{"prose": Prose, "add": func(a, b int) int { return a + b }}).Parse(statements))
}

// Render executes a page's template. It shows the escape character as text, because a page may be printed in a terminal.
func Render(w io.Writer, page *template.Template, data any) error {
	var text strings.Builder
	if err := page.Execute(&text, data); err != nil {
		return err
	}
	_, err := io.WriteString(w, strings.ReplaceAll(text.String(), "\x1b", `\x1b`))
	return err
}

var quoted = regexp.MustCompile("`([^`]+)`")

// Prose escapes a sentence, and shows what it has between backticks as code.
func Prose(text string) template.HTML {
	return template.HTML(quoted.ReplaceAllString(template.HTMLEscapeString(text), "<code>$1</code>"))
}
