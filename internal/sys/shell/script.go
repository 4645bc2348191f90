package shell

import (
	"regexp"
	"strconv"
	"strings"
)

// Command is a simple command in a script, without its redirections. Keywords such as "then" count as words.
type Command struct {
	Words       []Word
	Substituted bool // the command stands in $(…) or in backticks
}

// Word is an argument of a command, before the shell has put in the variables.
type Word []part

type part struct {
	text    string
	literal bool
}

// Unknown stands for a text that only a run of the script can show.
const Unknown = "\x00"

// parameter matches $NAME, or ${NAME} with an optional operator and its text.
var parameter = regexp.MustCompile(`\$([A-Za-z_]\w*|[\d@*#?$!])|\$\{(\w*)(:?[-=?])?((?:[^{}]|\{[^{}]*\})*)\}`)

// Expand returns the word with the values of its variables, and with [Unknown] for the others.
func (w Word) Expand(variables map[string]string) (text string) {
	for _, p := range w {
		if p.literal {
			text += p.text
			continue
		}
		text += parameter.ReplaceAllStringFunc(p.text, func(match string) string {
			m := parameter.FindStringSubmatch(match)
			value, known := variables[m[1]+m[2]]
			if value == "" && strings.ContainsAny(m[3], "-=") {
				return Word{{text: m[4]}}.Expand(variables)
			}
			if !known || m[3] == "" && m[4] != "" {
				return Unknown
			}
			return value
		})
	}
	return text
}

// Commands returns the commands of a script, which need not be valid. A substitution precedes the command that uses it.
func Commands(script string) []Command { return scan(script).commands }

// Portable returns a script with plain quotes in place of bash's $'…', which browsers write and dash cannot read.
func Portable(script string) string {
	if !strings.Contains(script, "$'") {
		return script
	}
	s := scan(script)
	return s.portable + script[s.copied:]
}

// scanner reads a script. A library for that would enter the go.mod of everyone who imports locktest.
type scanner struct {
	script   string
	at       int
	commands []Command
	portable string // the result of Portable for script[:copied]
	copied   int
}

func scan(script string) *scanner {
	s := &scanner{script: script}
	s.list("")
	return s
}

var (
	blank        = regexp.MustCompile(`^(?:[ \t\r]+|\\\n|#.*)`)
	redirection  = regexp.MustCompile(`^\d?(<<<|<<-?|[<>][>&|]?)[ \t]*`)
	restOfLine   = regexp.MustCompile(`^.*\n?`)
	arithmetic   = regexp.MustCompile(`^\$\(\(.*?\)\)`)
	singleQuoted = regexp.MustCompile(`^'([^']*)'?`)
	bashQuoted   = regexp.MustCompile(`(?s)^\$'((?:[^'\\]|\\.)*)'`)
	escaped      = regexp.MustCompile(`^\\(?:\n|(.))`)
	plain        = regexp.MustCompile(`(?s)^(?:` + parameter.String() + `|\w+|.)`)
)

func (s *scanner) more() bool { return s.at < len(s.script) }

// take consumes a match at the current place, and returns its groups or nil.
func (s *scanner) take(pattern *regexp.Regexp) []string {
	m := pattern.FindStringSubmatch(s.script[s.at:])
	if m != nil {
		s.at += len(m[0])
	}
	return m
}

// skip consumes a text if the script goes on with it.
func (s *scanner) skip(text string) bool {
	found := text != "" && strings.HasPrefix(s.script[s.at:], text)
	if found {
		s.at += len(text)
	}
	return found
}

// list reads commands up to the end of a substitution, or of the script if end is "".
func (s *scanner) list(end string) {
	var words []Word
	var documents []string // the last lines of the here-documents that follow this line
	finish := func() {
		if words != nil {
			s.commands, words = append(s.commands, Command{words, end != ""}), nil
		}
	}
	for depth := 0; s.more() && (depth > 0 || !s.skip(end)); {
		if s.take(blank) != nil {
			continue
		}
		if m := s.take(redirection); m != nil {
			if target := s.word(end); m[1] == "<<" || m[1] == "<<-" {
				documents = append(documents, target.Expand(nil))
			}
			continue
		}
		if w := s.word(end); w != nil {
			words = append(words, w)
			continue
		}
		finish()
		switch s.at++; s.script[s.at-1] {
		case '(':
			depth++
		case ')':
			depth--
		case '\n':
			for len(documents) > 0 && s.more() {
				if strings.TrimSpace(s.take(restOfLine)[0]) == documents[0] {
					documents = documents[1:]
				}
			}
		}
	}
	finish()
}

// word reads a word. It returns nil at an operator.
func (s *scanner) word(end string) (w Word) {
	for quoted := false; s.more() && (quoted || !strings.ContainsRune(" \t\r\n;&|()<>"+end, rune(s.script[s.at]))); {
		p := part{Unknown, true}
		switch rest := s.script[s.at:]; {
		case s.skip(`"`):
			p.text, quoted = "", !quoted
		case s.take(arithmetic) != nil:
		case s.skip("$("):
			s.list(")")
		case s.skip("`"):
			s.list("`")
		case escaped.MatchString(rest):
			p.text = s.take(escaped)[1]
		case !quoted && rest[0] == '\'':
			p.text = s.take(singleQuoted)[1]
		case !quoted && bashQuoted.MatchString(rest):
			s.portable += s.script[s.copied:s.at]
			p.text = bashEscape.ReplaceAllStringFunc(s.take(bashQuoted)[1], unescape)
			s.portable, s.copied = s.portable+inQuotes(p.text), s.at
		default:
			p = part{text: s.take(plain)[0]}
		}
		w = append(w, p)
	}
	return w
}

var bashEscape = regexp.MustCompile(`\\(?:[0-7]{1,3}|x[[:xdigit:]]{1,2}|u[[:xdigit:]]{1,4}|U[[:xdigit:]]{1,8}|c[A-Za-z]|[abeEfnrtv\\'"?])`)

// unescape returns the character for a match of bashEscape.
func unescape(escape string) string {
	if i := strings.IndexByte(`abeEfnrtv\'"?`, escape[1]); i >= 0 {
		return "\a\b\x1b\x1b\f\n\r\t\v\\'\"?"[i : i+1]
	}
	n, _ := strconv.ParseUint(escape[2:], 16, 32)
	switch escape[1] {
	case 'u', 'U':
		return string(rune(n))
	case 'x':
	case 'c':
		n = uint64(escape[2] & 0x1f)
	default:
		n, _ = strconv.ParseUint(escape[1:], 8, 32)
	}
	return string([]byte{byte(n)})
}
