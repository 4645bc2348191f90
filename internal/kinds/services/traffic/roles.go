package traffic

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/internal/judge/cause/effect"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

var (
	sqlTable = regexp.MustCompile(`(?i)(?:\b(?:FROM|JOIN|INTO|TABLE)|(?:^|[(;)] ?)UPDATE) (?:IF (?:NOT )?EXISTS )?(?:ONLY )?(?:\w+\.)?(\w+)`)
	sqlWrite = regexp.MustCompile(`(?i)(?:^|[(;)] ?)(?:INSERT|UPDATE|DELETE|REPLACE|MERGE|TRUNCATE|CALL|COPY|EXECUTE|CREATE|ALTER|DROP) |^(?:DO |(?:prepared )?statement)`)
	waiting  = regexp.MustCompile(`^(?:B[LRZ](?:M?POP|MOVE)|XREAD|Watch/)`)
	reading  = regexp.MustCompile(`^(?:GET |HEAD |KV/Range)|/kv/range$`)
	// cutToken matches most of a token in a long key. A secret that has lost its end would not be masked.
	cutToken = regexp.MustCompile(`([^\s:/]{6})[^\s:/]{10,}…`)
	cutOff   = regexp.MustCompile(`[^:/]*…$`) // the end of a long key
	idle     = regexp.MustCompile(`^[PS]?(?:UN)?SUBSCRIBE|^Lease/|/lease/`)
)

// describe sets a call's Objects, Command and Role from its text.
func describe(c *servicelog.Call) {
	verb, _, _ := strings.Cut(c.Name, " ")
	switch e := effect.Of(c.Protocol, c.Text, ""); c.Protocol {
	case "PostgreSQL", "MySQL":
		for _, m := range sqlTable.FindAllStringSubmatch(c.Name+"; "+c.Text, -1) { // a long text has lost its end
			c.Objects = append(c.Objects, m[1])
		}
		e.Does |= effect.Of(c.Protocol, c.Name, "").Does & effect.LocksRows
		c.Role = sqlRole(c, e)
		c.UntilCommit = c.Role == servicelog.Locks && (e.Any(effect.UntilCommit) || !e.Any(effect.Session))
	case "RESP":
		c.Role, verb = redisRole(e), strings.TrimSuffix(verb, "SHA")
		if c.Role == servicelog.Locks {
			c.Lease = e.Lease // the data never shows a lock that expires before the next call
		}
		describeKeys(c, e)
		c.Name, c.Text = cutToken.ReplaceAllString(c.Name, "$1…"), cutToken.ReplaceAllString(c.Text, "$1…")
	case "":
		c.Role, verb = servicelog.Writes, "message"
	default:
		if c.Role, verb = servicelog.Writes, contents.Pattern(strings.ReplaceAll(c.Name, "…", "*")); reading.MatchString(c.Name) {
			c.Role = servicelog.Reads
		}
		if c.Protocol == "gRPC" {
			verb = c.Name
		}
	}
	if waiting.MatchString(c.Name) {
		c.Role = servicelog.Waits
	} else if idle.MatchString(c.Name) && c.Server != servicelog.API {
		c.Role = ""
	}
	c.Objects = slices.Compact(c.Objects)
	c.Command = strings.Join(append(strings.Fields(verb), c.Objects[:min(1, len(c.Objects))]...), ":")
}

func sqlRole(c *servicelog.Call, e effect.Effect) servicelog.Role {
	switch {
	case e.Any(effect.Session) && e.Any(effect.Takes):
		return servicelog.Locks
	case e.Any(effect.Session):
		return servicelog.Unlocks
	case sqlWrite.MatchString(c.Text):
		return servicelog.Writes
	case e.Any(effect.LocksRows), strings.HasPrefix(c.Name, "LOCK "):
		return servicelog.Locks
	case e.Any(effect.Ends) && strings.HasPrefix(c.Name, "ROLLBACK"):
		return servicelog.Aborts
	case e.Any(effect.Ends):
		return servicelog.Commits
	case c.Objects != nil:
		return servicelog.Reads
	case e.Any(effect.Begins):
		return servicelog.Begins
	case strings.HasPrefix(strings.ToLower(c.Name), "select nextval"):
		return servicelog.Counts
	}
	return ""
}

func redisRole(e effect.Effect) servicelog.Role {
	switch does := e.Does &^ (effect.Script | effect.Guarded); {
	case does == 0, does == effect.Watches:
		return ""
	case does == effect.Reads:
		return servicelog.Reads
	case does == effect.Begins:
		return servicelog.Begins
	case does == effect.Ends:
		return servicelog.Commits
	case e.Any(effect.Takes) && e.Any(effect.Guarded) && !e.Any(effect.Script):
		return servicelog.Locks
	}
	return servicelog.Writes
}

// describeKeys gives a call to Redis its objects, and names a script by its commands.
func describeKeys(c *servicelog.Call, e effect.Effect) {
	keys := strings.Fields(c.Name)[1:]
	if strings.HasPrefix(c.Name, "EVAL") {
		keys = keys[min(1, len(keys)):]
	} else {
		keys = keys[:min(1, len(keys))]
	}
	for _, key := range slices.Concat(keys, e.Keys) {
		c.Objects = append(c.Objects, contents.Pattern(cutOff.ReplaceAllString(key, "*")))
	}
	if _, steps, _ := strings.Cut(c.Text, " {"); e.Any(effect.Script) {
		var verbs []string
		for step := range strings.SplitSeq(strings.TrimSuffix(steps, "}"), "; ") {
			verb, _, _ := strings.Cut(step, " ")
			verbs = append(verbs, verb)
		}
		c.Name = strings.Join(append([]string{"script", strings.Join(slices.Compact(verbs), "+")}, keys...), " ")
	} else if strings.HasPrefix(c.Name, "EVAL") { // its commands are not known
		c.Name = strings.Join(append([]string{"script"}, keys[:min(2, len(keys))]...), " ")
	}
}

// readAnswer corrects the role of a call by its answer.
func readAnswer(c *servicelog.Call) {
	e := effect.Of(c.Protocol, c.Text, c.Answer)
	switch c.Failed = e.Outcome == effect.Error; {
	case c.Role == servicelog.Locks && e.Outcome == effect.No && e.Any(effect.Takes):
		c.Role = servicelog.Denied
	case c.Role == servicelog.Commits && (c.Answer == "ROLLBACK" || c.Answer == "nil"):
		c.Role = servicelog.Aborts
	}
}

// roles has what the data has shown about calls, by their shapes or else by their places.
type roles map[string]lesson

type lesson struct {
	role   servicelog.Role
	answer string // of a granted lock
	lease  time.Duration
}

func placeOf(c *Call) string { return fmt.Sprint(c.shape, " ", c.Server, " ", c.Number) }

// Learn gives a role to all calls like one of the current story, whose only request has succeeded.
func (t *Traffic) Learn(like *servicelog.Call, role servicelog.Role, lease time.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()
	c := t.calls[slices.IndexFunc(t.calls, func(c *Call) bool { return c.Sent == like.Sent && c.Connection == like.Connection })]
	key := c.shape
	if slices.ContainsFunc(t.calls, func(other *Call) bool { return other != c && other.shape == c.shape && other.Server == c.Server }) {
		key = placeOf(c)
	}
	t.roles[key] = lesson{role, c.Answer, lease}
}

var positive = regexp.MustCompile(`[1-9]\d*`)

// apply returns a call with the role that has been learnt for it.
func (r roles) apply(c *Call) servicelog.Call {
	result := c.Call
	l, known := r[c.shape]
	if !known && len(r) > 0 {
		l, known = r[placeOf(c)]
	}
	if !known {
		return result
	}
	result.Role, result.Lease = l.role, l.lease
	if l.role == servicelog.Locks && c.Answered != 0 && positive.ReplaceAllString(c.Answer, "1") != positive.ReplaceAllString(l.answer, "1") {
		result.Role, result.Failed = servicelog.Denied, false
	}
	return result
}

// grantAfterWatch corrects the roles for etcd's mutex. Its waiters write their keys at once, and have the
// lock only when their watch has ended.
func grantAfterWatch(all servicelog.Calls) {
	for _, watch := range all.With(servicelog.Waits) {
		own := all.Of(watch.Copy)
		if lock := own.Before(watch).With(servicelog.Locks).Last(); lock != nil && watch.Protocol == "gRPC" {
			lock.Role = servicelog.Denied
			if next := own.After(watch).With(servicelog.Reads).First(); next != nil {
				next.Role, next.Lease = servicelog.Locks, lock.Lease
			}
		}
	}
}
