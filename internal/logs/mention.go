package logs

import (
	"bytes"
	"regexp"
	"slices"

	"github.com/lockcheck/lockcheck/internal/logs/rows"
)

// mention is a pattern that matches only texts with one of the stems.
type mention struct{ pattern *regexp.Regexp }

// stems rule out most lines much faster than a regular expression does. Every alternative of aboutLocks
// and aboutHolds must contain one.
var stems = []string{"acquir", "leas", "renew", "lock", "lost", "grant", "lead", "elect", "promot", "demot", "step", "master", "primary"}

func (m mention) in(text []byte) bool {
	lower := bytes.ToLower(text)
	return slices.ContainsFunc(stems, func(stem string) bool { return bytes.Contains(lower, []byte(stem)) }) && m.pattern.Match(lower)
}

var (
	// aboutLocks matches a text that may report an event of a lock or of an election.
	aboutLocks = mention{regexp.MustCompile(`(?:\b|_|lock)(?:acquir|releas|renew|(?:un)?lock(?:\b|ed|_)|lease|granted|` +
		`leader(?:s|ship|election)?(?:\b|_)|leading\b|elect(?:ed|ion)|(?:pro|de)mot(?:ed|ing)|step(?:ped|ping).down|(?:became|now|longer) (?:the )?(?:master|primary))`)}
	// aboutHolds matches fewer words than aboutLocks, so that a function such as lock() in a stack trace does not count.
	aboutHolds = mention{regexp.MustCompile(`\b(?:acquired|released|renewed|elected|became (?:the )?leader|(?:started|stopped) leading|leadership)\b|"(?:acquire|release|renew|lost)"`)}
	// loggerName matches the names of threads, classes and files in a logger's header.
	loggerName = regexp.MustCompile(`\[[^\]]*\]|\S*\w[._/-]\w\S*`)
)

// mentionsLock reports whether a sentence is about a lock. The name of its logger does not count.
func mentionsLock(sentence []byte) bool {
	if !aboutLocks.in(sentence) {
		return false
	}
	endings := rows.Endings(sentence)
	text := endings[len(endings)-1]
	return aboutLocks.in(text) || aboutHolds.in(sentence) || aboutLocks.in(loggerName.ReplaceAll(sentence[:len(sentence)-len(text)], nil))
}
