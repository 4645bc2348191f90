package document

import (
	"regexp"

	"go.yaml.in/yaml/v3"
)

var lineEnd = regexp.MustCompile(`\r\n?|\n`)

// slips are what copying and typing leave in a line, and what is hard to see there.
var slips = []struct {
	sign   *regexp.Regexp
	advice string
}{
	{regexp.MustCompile("^\\s*```"), "this line is a code fence of Markdown: remove it"},
	{regexp.MustCompile(`^(<{7}|={7}|>{7})`), "this line marks a conflict of git: resolve it"},
	{regexp.MustCompile(`(^|[:,\[{-])\s*[\x{a0}\x{202f}\x{3000}]`), "this line has a no-break space or a wide one: type an ordinary space"},
	{regexp.MustCompile(`(^|[:,\[{-])\s*[“”„‘’]`), "this line has curly quotes: type straight ones"},
	{regexp.MustCompile(`[\x{200b}\x{2060}\x{feff}]`), "this line has an invisible character: type it again"},
}

// Slips finds the likely causes of mistakes in the lines of a text.
type Slips []string

// SlipsOf returns the Slips of a text.
func SlipsOf(text []byte) Slips { return lineEnd.Split(string(text), -1) }

func (s Slips) line(number int) string {
	if number < 1 || number > len(s) {
		return ""
	}
	return s[number-1]
}

// In returns the likely cause of a mistake in a line and its repair, or "". Its signs also occur in
// correct text, so it suits only lines that are known to be wrong.
func (s Slips) In(line int) string {
	for _, slip := range slips {
		if slip.sign.MatchString(s.line(line)) {
			return slip.advice
		}
	}
	return ""
}

// Unquote returns advice to append to a message if a value is of the wrong type only because it is
// in quotes, or else "". tag names the wanted type, such as "!!int".
func Unquote(n *yaml.Node, tag string) string {
	if bare := (yaml.Node{Kind: n.Kind, Value: n.Value}); n.Tag == "!!str" && bare.ShortTag() == tag {
		return ": remove the quotes"
	}
	return ""
}
