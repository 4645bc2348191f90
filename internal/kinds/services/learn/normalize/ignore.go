package normalize

import (
	"regexp"
	"strings"

	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

// ignore is an entry of --ignore.
type ignore struct {
	text    string // as the user wrote it
	pattern *regexp.Regexp
	used    bool // the entry has matched a change
}

// newIgnore compiles an entry. The entry "jobs" matches "Jobs", "queue.jobs" and "jobs.state", but not "jobs_done".
func newIgnore(text string) *ignore {
	name := strings.TrimPrefix(strings.TrimSpace(text), "public.")
	expression := `(?i)^(?:\w+[. ])?` + wildcard(strings.ToValidUTF8(name, "?")) + `(?:$|\.)`
	return &ignore{text: text, pattern: regexp.MustCompile(expression)}
}

// wildcard returns the regular expression for a name in which * matches any text.
func wildcard(name string) string { return strings.ReplaceAll(regexp.QuoteMeta(name), `\*`, ".*") }

// matches reports whether the entry covers the named column of c. An entry may give a key by its pattern, such as
// "cart:*", or in full, such as "cart:7".
func (i *ignore) matches(c contents.Change, name string) bool {
	at := columnOf(c, name)
	if i.pattern.MatchString(at.String()) {
		return true
	}
	byKey := column{table: wholeOf(c)[contents.KeyColumn], name: at.name}
	return contents.Pattern(byKey.table) == c.Table && i.pattern.MatchString(byKey.String())
}

// isIgnored reports whether --ignore covers the named column of c, and marks every matching entry as used.
func (f *Filter) isIgnored(c contents.Change, name string) bool {
	ignored := false
	for _, entry := range f.ignored {
		if entry.matches(c, name) {
			entry.used = true
			ignored = true
		}
	}
	return ignored
}

// Ignores reports whether --ignore names the whole database. If so, the database becomes one of the filter's omissions.
func (f *Filter) Ignores(database string) bool {
	ignored := f.isIgnored(contents.Change{Table: database}, "")
	if ignored {
		f.omitted[database] = isIgnored
	}
	return ignored
}
