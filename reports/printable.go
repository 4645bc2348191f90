package reports

import "strings"

// Printable returns text from any source as one line that neither a terminal nor a CI system
// takes for a command.
func Printable(text string) string {
	return noCommand(Options{}.sanitize(strings.ReplaceAll(strings.TrimRight(text, "\r\n"), "\n", "; ")))
}

// noCommand escapes the beginning of a line that GitHub Actions would take for a command, such
// as "::error::text".
func noCommand(line string) string {
	if strings.HasPrefix(strings.TrimSpace(line), "::") {
		return strings.Replace(line, "::", `\::`, 1)
	}
	return line
}

// inlineCommands escapes the commands that CI systems find anywhere in a line.
var inlineCommands = strings.NewReplacer("##[", `##\[`, "##vso[", `##vso\[`, "##teamcity[", `##teamcity\[`)

// markdownSigns escapes everything that begins markup or a link. Entities work in Markdown and
// in HTML.
var markdownSigns = strings.NewReplacer(
	"|", `\|`, "<", "&lt;", ">", "&gt;", "&", "&amp;", "`", "\\`", "*", `\*`, "_", `\_`,
	`\`, "&#92;", "[", "&#91;", "]", "&#93;", "~", "&#126;", "://", "&#58;//", "www.", "www&#46;", "@", "@<wbr>",
)

// MarkdownText returns text from any source as plain text for a Markdown table or heading.
func MarkdownText(text string) string { return markdownSigns.Replace(Printable(text)) }
