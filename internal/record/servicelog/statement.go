package servicelog

import (
	"regexp"
	"strings"
	"unicode/utf8"

	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
)

// This file has the forms in which reports show a call. An ORM's statement may be too long for any of them, so
// they are made from its facts if need be.

// lists match the parts of a statement that say least about a race, with the words that stay around them.
var lists = []*regexp.Regexp{
	regexp.MustCompile(`(?i)^(SELECT) (.{30,}?) (FROM .*)`),
	regexp.MustCompile(`(?i)^(UPDATE \S+ SET) (.*?) (WHERE .*)`),
	regexp.MustCompile(`(?i)^(INSERT INTO \w+) ?(\(.*?\)) (SELECT .*)`),
}

// Brief returns the call in at most about one line, with its table and its conditions.
func (c *Call) Brief() string {
	const longest, longestMade = 88, 120 // the second is for a text that is made from facts
	text := c.Text
	for i, list := range lists {
		if m := list.FindStringSubmatch(text); m != nil && strings.Count(m[2], "(") == strings.Count(m[2], ")") && (i == 0 || utf8.RuneCountInString(text) > longest) {
			text = m[1] + " … " + m[3]
		}
	}
	switch {
	case utf8.RuneCountInString(text) <= longest && (!c.IsSQL() || c.Text != c.Name || c.Objects == nil):
		return text
	case !c.IsSQL() || c.Objects == nil || c.Short() == c.Name:
		return c.Name
	case c.Does.Any(fact.Inserts):
		return c.Short() + " …"
	}
	if text = c.Short(); strings.HasPrefix(text, "UPDATE ") {
		text += " SET …"
	}
	shown, joint := 0, " WHERE "
	for _, term := range c.Sought {
		if more := joint + term + " = …"; term != fact.Further && !strings.HasSuffix(term, fact.IsNull) && utf8.RuneCountInString(text+more) <= longestMade {
			text, shown, joint = text+more, shown+1, " AND "
		}
	}
	if shown < len(c.Sought) {
		text += joint + "…"
	}
	if c.Does.Any(fact.RowLock) && !c.Does.Any(fact.Writes) {
		if c.Does.Any(fact.Shared) {
			return text + " FOR SHARE"
		}
		return text + " FOR UPDATE"
	}
	return text
}

// Short returns the verb of a statement with its whole table. For other calls it returns their names, with their keys.
func (c *Call) Short() string {
	switch verb, _, _ := strings.Cut(c.Name, " "); {
	case c.Protocol == "gRPC":
		return c.Text
	case !c.IsSQL() || c.Objects == nil || c.Does.Any(fact.Defines):
		return c.Name
	case !c.Does.Any(fact.Writes) && (verb == "SELECT" || verb == "WITH"):
		return "SELECT … FROM " + c.Objects[0]
	case c.Written == nil:
		return c.Name
	case verb == "INSERT" || verb == "REPLACE":
		return verb + " INTO " + c.Written[0]
	case verb == "DELETE":
		return "DELETE FROM " + c.Written[0]
	case verb == "UPDATE":
		return "UPDATE " + c.Written[0]
	}
	return c.Name
}
