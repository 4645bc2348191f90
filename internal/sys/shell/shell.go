// Package shell reads and writes command lines for a POSIX shell.
package shell

import "strings"

// Join returns the command line for some arguments. It quotes those that need it.
func Join(args ...string) string {
	quoted := make([]string, len(args))
	for i, arg := range args {
		quoted[i] = Quote(arg)
	}
	return strings.Join(quoted, " ")
}

// Quote quotes s for a POSIX shell, if necessary.
func Quote(s string) string {
	if s != "" && !strings.ContainsFunc(s, func(r rune) bool {
		return !strings.ContainsRune("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_./=:,@", r)
	}) {
		return s
	}
	return inQuotes(s)
}

func inQuotes(s string) string { return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'" }

// Script returns the command that runs a shell script. The first command that fails ends the script.
func Script(text string) []string { return []string{"/bin/sh", "-ec", Portable(text)} }

// Split returns the words of a command line, without their quotes. ok is false if only a shell can
// run the line: it has variables, patterns, redirections, a comment, several commands or an open quote.
func Split(line string) (words []string, ok bool) {
	var word strings.Builder
	var quote rune
	inWord, escaped := false, false
	for _, r := range strings.TrimSpace(line) + " " {
		switch {
		case escaped && r == '\n':
			escaped = false
			continue
		case escaped:
			if escaped = false; r == '{' || quote == '"' && !strings.ContainsRune("$`\"\\", r) {
				word.WriteByte('\\') // before a brace, it escapes a placeholder
			}
			word.WriteRune(r)
		case r == quote:
			quote = 0
		case quote == '\'':
			word.WriteRune(r)
		case r == '\\':
			escaped = true
			continue
		case r == '$' || r == '`':
			return nil, false
		case quote == '"':
			word.WriteRune(r)
		case r == '\'' || r == '"':
			quote = r
		case strings.ContainsRune("|&;<>()*?\n", r), !inWord && (r == '#' || r == '~'):
			return nil, false
		case r == ' ' || r == '\t' || r == '\r':
			if inWord {
				words = append(words, word.String())
			}
			word.Reset()
			inWord = false
			continue
		default:
			word.WriteRune(r)
		}
		inWord = true
	}
	return words, !inWord
}
