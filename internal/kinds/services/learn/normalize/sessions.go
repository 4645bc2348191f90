package normalize

import (
	_ "embed"
	"encoding/json"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/lockcheck/lockcheck/internal/record/schema"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
)

// sessionPreset says where a web framework keeps its sessions: in a table, or in expiring keys.
// In Prefix and Parts, * matches any text.
type sessionPreset struct {
	Library string
	Table   string
	ID      string   // the column with the id that a client gets
	Columns []string // further columns that the table must have, because an application's own table may have the same name
	Signed  string   // the column whose signature includes the current second
	Prefix  string   // of the keys; the id follows it
	Parts   []string // further tables or keys, whose rows belong to the session that they name

	key, parts *regexp.Regexp // compiled from Prefix and Parts
}

//go:embed sessions.json
var sessionFile []byte

var sessionPresets = sync.OnceValue(func() (all []sessionPreset) {
	if err := json.Unmarshal(sessionFile, &all); err != nil {
		panic(err)
	}
	for i, p := range all {
		all[i].key = regexp.MustCompile("^" + wildcard(p.Prefix) + "(.*)$")
		all[i].parts = anyOf(p.Parts...)
	}
	return all
})

// signedSessionColumns returns the columns in which frameworks sign a session together with the current second.
func signedSessionColumns() (signed []column) {
	for _, p := range sessionPresets() {
		if p.Signed != "" {
			signed = append(signed, column{table: p.Table, name: p.Signed})
		}
	}
	return signed
}

// shortestID is the length from which an id is too long to guess, or to occur in another text by chance.
const shortestID = 16

// idOf returns the id of the session that c adds, or "". The id has no namespace, such as "session:".
func (p sessionPreset) idOf(c contents.Change) string {
	stored := p.storedID(c)
	id := stored[strings.LastIndex(stored, ":")+1:]
	if c.Old != nil || len(id) < shortestID {
		return ""
	}
	return id
}

func (p sessionPreset) storedID(c contents.Change) string {
	if p.Table == "" {
		if match := p.key.FindStringSubmatch(c.New[contents.KeyColumn]); match != nil && c.Expires {
			return match[1]
		}
		return ""
	}
	if !schema.Same(c.Table, p.Table) {
		return ""
	}
	row := map[string]string{}
	for name, value := range c.New {
		row[schema.Fold(name)] = value
	}
	for _, name := range p.Columns {
		if _, exists := row[name]; !exists {
			return ""
		}
	}
	return row[p.ID]
}

// Session is a new session of a web framework.
type Session struct {
	ID      string
	Changes Changes // the rows or keys that make it up
	Rest    Changes // all other changes

	preset sessionPreset
}

// NewSessions returns the sessions that changes add to the stores which the presets know.
func NewSessions(changes Changes) (all []Session) {
	for _, c := range changes {
		for _, p := range sessionPresets() {
			id := p.idOf(c)
			isKnown := slices.ContainsFunc(all, func(s Session) bool { return strings.HasSuffix(id, s.ID) })
			if id != "" && !isKnown {
				all = append(all, p.session(id, c, changes))
			}
		}
	}
	return all
}

// session divides changes into those of the session with an id, and the rest. main is the change that has the id.
func (p sessionPreset) session(id string, main contents.Change, changes Changes) Session {
	names := []string{id}
	for _, name := range main.Key { // Spring Session's attributes refer to the primary key, which is not the id
		if len(main.New[name]) >= shortestID && name != contents.MemberColumn {
			names = append(names, main.New[name])
		}
	}
	s := Session{ID: id, preset: p}
	for _, c := range changes {
		isPart := p.parts.MatchString(schema.Fold(c.Table)) || p.parts.MatchString(c.New[contents.KeyColumn])
		namesSession := slices.ContainsFunc(names, func(name string) bool { return mentions(c, name) })
		isNewPart := c.Old == nil && isPart && namesSession
		if p.idOf(c) == id || isNewPart {
			s.Changes = append(s.Changes, c)
		} else {
			s.Rest = append(s.Rest, c)
		}
	}
	return s
}

// mentions reports whether a new value of c contains text.
func mentions(c contents.Change, text string) bool {
	for _, value := range c.New {
		if strings.Contains(value, text) {
			return true
		}
	}
	return false
}

// Library returns the name of the session's preset.
func (s Session) Library() string { return s.preset.Library }

// IsMentioned reports whether the session's id is in other data, or in an outside call.
func (s Session) IsMentioned() bool {
	return slices.ContainsFunc(s.Rest, func(c contents.Change) bool { return mentions(c, s.ID) })
}

// listsKeys matches the commands of Redis that find keys without naming them.
var listsKeys = regexp.MustCompile(`^(?:KEYS|SCAN|DBSIZE)\b`)

// IsFoundBy reports whether c can find the session without its id, as a count of a user's sessions does.
func (s Session) IsFoundBy(c *servicelog.Call) bool {
	if s.preset.Table == "" {
		return listsKeys.MatchString(c.Command)
	}
	reads := c.Does.Any(fact.Reads | fact.Subquery)
	seeksID := slices.ContainsFunc(c.Sought, func(name string) bool { return schema.Same(name, s.preset.ID) })
	return reads && c.Uses(s.preset.Table) && !seeksID
}
