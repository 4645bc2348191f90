package race

import (
	"cmp"
	"fmt"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
)

// cause is a flaw with the calls that show it. Any of the calls may be nil, unless the words of the flaw name it.
type cause struct {
	flaw          *flaw
	own           string // the copy that has shown the flaw; "" means the one that the rule suspects
	first, second *call  // the statements to blame, in their order
	lock, rival   *call  // a lock of that copy, and its counterpart in the other copy
	early, write  *call  // a call that has not waited for a commit, and the write that the flaw is about
}

// flaw is a kind of cause. Its texts may have the placeholders that evidence.words fills in.
type flaw struct {
	name, text, repair string
	ownEdges           bool // the flaw lies in the calls of its cause, and not at the edges of the window
}

// words returns the name of the flaw, the cause as a sentence, and the repair.
func (e *evidence) words(c *cause) (name, text, repair string) {
	other, outside, keyed := e.other.name, "", false
	if c.own == other {
		other = e.own.name
	}
	if row := e.extraCall(); row != nil {
		outside, keyed = row.Table, row.Values[servicelog.KeyedColumn] != ""
	}
	fill := strings.NewReplacer(
		"{own}", c.own, "{other}", other, "{mishap}", e.mishap(), "{outside}", "`"+outside+"`",
		"{first}", quote(c.first), "{second}", quote(c.second), "{lock}", quote(c.lock), "{rival}", quote(c.rival),
		"{early}", quote(c.early), "{write}", quote(c.write), "{held}", nameOf(cmp.Or(c.lock, c.rival)),
		"{lease}", e.Lease().String(), "{took}", e.Took.Round(time.Millisecond).String(), "{protect}", e.protection(c),
	).Replace
	name = c.flaw.name
	repair = e.withTriedLock(c, fill(c.flaw.repair))
	if name != "" {
		text = name + ": " + fill(c.flaw.text)
	}
	if outside != "" && !keyed && !strings.Contains(repair, sendKey) {
		repair += fmt.Sprintf(" No lock protects an outside call from a retry, so give `%s` an idempotency key too.", outside)
	}
	if f := e.Failure(); f != nil && f.Rejected == nil && !f.Crashed && e.Kind == servicelog.Service && e.differences == nil {
		repair += " " + deliberate
	}
	return e.Kind.Reword(name), e.Kind.Reword(text), e.Kind.Reword(repair)
}

// quote returns a call for a sentence, or the word "work" for nil.
func quote(c *call) string {
	const longest = 60
	if c == nil {
		return "work"
	} else if text := c.Brief(); utf8.RuneCountInString(text) <= longest {
		return "`" + text + "`"
	}
	return "`" + c.Short() + "`"
}

// nameOf returns the words for the lock that a call takes. A key says more than the script of a library.
func nameOf(lock *call) string {
	if lock != nil && !lock.IsSQL() && lock.Objects != nil {
		return "the lock `" + lock.Objects[0] + "`"
	}
	return "the lock from " + quote(lock)
}

// mishap says in a clause what has happened to the first copy.
func (e *evidence) mishap() string {
	if e.Outlived() {
		return "A's lease ended"
	}
	if e.Had(servicelog.SessionEnded) {
		return "A lost its lock with a connection and went on with another"
	}
	return cmp.Or(map[string]string{
		worklog.Kill: "A was killed", worklog.KillMain: "A's main process was killed", worklog.Terminate: "A got SIGTERM", worklog.Reset: "A lost a connection",
		servicelog.LostAnswer: "A lost a response", worklog.Restart: "the server restarted", worklog.Failover: "the server failed over",
		worklog.APIError: "the API gave A an error", worklog.APITimeout: "the API did not answer A", worklog.APIConflict: "the API still worked on A's call",
	}[e.Fault()], "A was slow")
}
