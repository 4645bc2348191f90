package rows

import (
	"bytes"
	"regexp"

	"github.com/lockcheck/lockcheck/internal/logs/notation"
)

// escape begins a colour code.
const escape = '\x1b'

const levels = `(?i:trace|debug|dbg|fine|info|inf|information|notice|log|warn|wrn|warning|error|err|severe|fatal|critical|stdout [FP]|stderr [FP])`

var (
	level  = regexp.MustCompile(`^` + levels + `$`)
	colour = regexp.MustCompile(`\x1b\[[\d;]*[mK]`)
	// onlyLevel matches what may stand before the time at the beginning of a line.
	onlyLevel = regexp.MustCompile(`^(?:<\d+>1?)?(?:[^\w{]|\b(?:` + levels + `|[A-Z])\b)*$`)
	// notWhen matches text such as "until" or "deadline=". The time after it is not when the line was written.
	notWhen = regexp.MustCompile(`[={]|(?i)(?:until|expir\w*|will be \w+)\W+(?:at )?$`)

	// hostFirst matches the prefixes of kubectl logs --prefix, of docker compose logs, and of grep.
	hostFirst = regexp.MustCompile(`^[> ]*(?:\[pod/([^/\s]+)/[^\]\s]+\]|(\pL[\pL\d_.@-]*) +\|(?: |$)|([\w./-]+\.log)[.\d]*:)`)
	// podFirst matches the pod and the container that stern prints.
	podFirst = regexp.MustCompile(`^([a-z][a-z\d]*(?:-[a-z\d]+)+) [a-z][a-z\d-]* +`)

	// These match what follows the time in syslog. Their groups are the host and the process id.
	taggedHost   = regexp.MustCompile(`^ (\w[\w.-]*) [\w./@-]+\[(\d+)\]:|^ app\[(\w+\.\d+)\]:`) // the second is Heroku's
	untaggedHost = regexp.MustCompile(`^ (\w[\w.-]*) [\w./@-]+: `)
	rfc5424Host  = regexp.MustCompile(`^ (\S+) \S+ (\S+) \S+ (?:-|(?:\[[^\]]*\])+) `)
	syslogTime   = regexp.MustCompile(`^[A-Z][a-z]{2} [ \d]?\d \d\d:|T.*(?:\.\d{6}[+-]\d\d:|:\d\d[+-]\d\d:?)\d\d$`)
)

// longestPrefix limits the search for what collectors and loggers put before a message.
const longestPrefix = 512

func head(line []byte) []byte { return line[:min(len(line), longestPrefix)] }

// cutHost removes a prefix from a line. The pattern's first non-empty group is the host.
func (m *Message) cutHost(line []byte, prefix *regexp.Regexp) []byte {
	groups := prefix.FindSubmatch(head(line))
	for i := 1; i < len(groups); i++ {
		if level.Match(groups[i]) {
			break
		}
		if len(groups[i]) == 0 {
			continue
		}
		if m.Host = groups[i]; i+1 < len(groups) {
			m.PID = groups[i+1]
		}
		return line[len(groups[0]):]
	}
	return line
}

// cutPrefixes removes the colours, the host and the times from a line.
func (m *Message) cutPrefixes(line []byte) []byte {
	if bytes.IndexByte(line, escape) >= 0 {
		line = colour.ReplaceAll(line, nil)
	}
	if noBreak := []byte("\u00a0"); bytes.Contains(line, noBreak) { // browsers and chats copy spaces so
		line = bytes.ReplaceAll(line, noBreak, []byte(" "))
	}
	if len(m.Times) == 0 {
		line = m.cutHost(line, hostFirst)
		if pod := podFirst.Find(head(line)); pod != nil && m.Host == nil && beginsEntry(line[len(pod):]) {
			line = m.cutHost(line, podFirst)
		}
	}
	for range mostLayers {
		from, to, found := notation.FindTime(line)
		if !found {
			break
		}
		before, when, rest := line[:from], line[from:to], line[to:]
		first := onlyLevel.Match(head(before))
		if !first && (len(m.Times) > 0 || notWhen.Match(before)) {
			break
		}
		m.addTime(when)
		if m.Host == nil && first {
			rest = m.cutSyslog(before, when, rest)
		}
		if line = bytes.TrimLeft(rest, "]:, \t"); !first {
			return bytes.TrimSpace(bytes.Join([][]byte{bytes.TrimRight(before, "[ "), line}, []byte("\t")))
		}
	}
	return bytes.TrimSpace(line)
}

// cutSyslog removes the host and the program that syslog writes after the time.
func (m *Message) cutSyslog(before, when, rest []byte) []byte {
	whole := rest
	if bytes.HasSuffix(before, []byte(">1 ")) {
		rest = m.cutHost(rest, rfc5424Host)
	} else if rest = m.cutHost(rest, taggedHost); m.Host == nil && syslogTime.Match(when) {
		rest = m.cutHost(rest, untaggedHost)
	}
	if m.Host != nil {
		m.Syslog = bytes.TrimSpace(whole)
	}
	return rest
}

// beginsEntry reports whether a text begins as a logger's line does.
func beginsEntry(text []byte) bool {
	from, _, found := notation.FindTime(head(text))
	name, _, _ := cutPair(text)
	return found && onlyLevel.Match(text[:from]) || name != nil || bytes.HasPrefix(text, []byte(`{"`))
}

var (
	bracketed = regexp.MustCompile(`^(?:\[[^\]]*\]|\([^)]*\))`)
	// aboutOther matches "peer web-a: ", which looks like a logger's prefix but names another client.
	aboutOther = regexp.MustCompile(`^[a-z]+ [a-z][a-z\d-]*: `)
)

// Endings returns a text and its endings that may be the message after a logger's level, thread and
// name, the longest first. None follows a plain word, so "not acquired" does not end in "acquired".
func Endings(text []byte) [][]byte {
	const mostEndings = 24
	all, words := [][]byte{text}, 0
	for rest := text; words < 3 && len(all) < mostEndings && len(text)-len(rest) < longestPrefix; {
		n := bytes.IndexAny(rest, " \t]|:") + 1
		if n > 0 && (rest[0] == '[' || rest[0] == '(') {
			n = max(n, len(bracketed.Find(head(rest))))
		}
		if n == 0 || n == len(rest) || rest[0] == '"' || words == 0 && aboutOther.Match(head(rest)) && !level.Match(rest[:n-1]) {
			break
		}
		token := bytes.TrimRight(rest[:n], " ")
		if rest = bytes.TrimLeft(rest[n:], " \t"); isWord(token) && !level.Match(token) {
			words++
		} else if words < 2 || level.Match(token) || bytes.HasSuffix(token, []byte("\t")) {
			all, words = append(all, rest), 0
		} else {
			break
		}
	}
	return all
}

// isWord reports whether a token is a word of a sentence, and not a name, a number or a separator.
func isWord(token []byte) bool {
	return len(token) > 1 && !bytes.ContainsFunc(bytes.TrimRight(token, ".,!"), func(c rune) bool {
		return c < 'A' && c != '\'' || c > 'Z' && c < 'a' || c > 'z' && c < 0x80
	})
}
