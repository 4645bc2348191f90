package callsite

import (
	"path/filepath"
	"strings"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/sys/secret"
)

// lineOf returns the place of f for a report, with the surrounding lines if the file can be read. Secrets are hidden.
// ok is false for a frame that is in no source file, and for a line beyond the end of the file.
func (c *Checkout) lineOf(f frame) (_ servicelog.Line, ok bool) {
	const around = 3 // lines on each side
	if !f.isInSource() {
		return servicelog.Line{}, false
	}
	text, local := c.fileOf(f)
	line := servicelog.Line{File: c.Hide(c.shownPath(f.path, local)), Number: f.line}
	if text == "" {
		return line, true
	}
	lines := strings.Split(strings.TrimSuffix(text, "\n"), "\n")
	if f.line > len(lines) {
		return servicelog.Line{}, false
	}
	line.First = max(1, f.line-around)
	last := min(len(lines), f.line+around)
	for _, code := range lines[line.First-1 : last] {
		line.Around = append(line.Around, c.shownCode(code))
	}
	return line, true
}

// codeAt returns the text of the line of f, or "" if that is unknown.
func (c *Checkout) codeAt(f frame) string {
	text, _ := c.fileOf(f)
	lines := strings.Split(text, "\n")
	if !f.isInSource() || f.line > len(lines) {
		return ""
	}
	return lines[f.line-1]
}

// fileOf returns the content of the file of f, and the file's path on the user's machine. An unknown result is "".
func (c *Checkout) fileOf(f frame) (text, local string) {
	if f.owner == searched {
		return ReadFile(f.path), f.path
	}
	text, local = c.Open(f.path)
	if local != "" || installed.MatchString(f.path) {
		return text, local
	}
	local = c.match(f.path, text)
	if text == "" {
		text = ReadFile(local)
	}
	return text, local
}

// shownPath returns the name of a file for a report. It prefers a path relative to the repository, then the local path,
// and then the path that the program has printed.
func (c *Checkout) shownPath(printed, local string) string {
	if local == "" {
		return printed
	}
	relative, err := filepath.Rel(c.root(), realPath(local))
	if err != nil || !filepath.IsLocal(relative) {
		return local
	}
	return relative
}

// shownCode hides the secrets in one line of code, and shortens the line.
// Hiding comes first, because a truncated secret would not be recognized.
func (c *Checkout) shownCode(code string) string {
	const longest = 160
	masked := secret.HideInCode(c.Hide(strings.ToValidUTF8(code, "?")))
	runes := []rune(strings.TrimRight(masked, " \r"))
	if len(runes) > longest {
		runes = append(runes[:longest], '…')
	}
	return string(runes)
}
