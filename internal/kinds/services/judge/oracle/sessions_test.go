package oracle

import (
	"encoding/base64"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/normalize"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
)

const lostID, givenID = "k3j5h2g4f6d7s8a9q1w2e3r4", "z9x8c7v6b5n4m3l2p1o0i9u8"

// sessionStore returns the changes with which a framework stores a new session.
type sessionStore func(id string) normalize.Changes

// inTable returns a store whose first column has the id.
func inTable(table string, columns ...string) sessionStore {
	return func(id string) normalize.Changes {
		row := contents.Row{}
		for _, name := range columns {
			row[name] = "1"
		}
		row[columns[0]] = id
		return normalize.Changes{{Table: table, Key: columns[:1], New: row}}
	}
}

// inKeys returns a store with an expiring key for each prefix.
func inKeys(prefixes ...string) sessionStore {
	return func(id string) (changes normalize.Changes) {
		for _, prefix := range prefixes {
			changes = append(changes, contents.Change{
				Table: contents.Pattern(prefix + id), Key: []string{contents.KeyColumn}, Expires: true, Left: time.Hour,
				New: contents.Row{contents.KeyColumn: prefix + id, contents.ValueColumn: "1"},
			})
		}
		return changes
	}
}

func inSpringTables(id string) normalize.Changes {
	primary := strings.ToUpper(id)
	return normalize.Changes{
		{Table: "SPRING_SESSION", Key: []string{"PRIMARY_ID"}, New: contents.Row{"PRIMARY_ID": primary, "SESSION_ID": id, "MAX_INACTIVE_INTERVAL": "1800"}},
		{Table: "SPRING_SESSION_ATTRIBUTES", New: contents.Row{"SESSION_PRIMARY_ID": primary}},
	}
}

var inDjangoTable = inTable("django_session", "session_key", "session_data", "expire_date")

// interruptedLogin returns the oracle of a login, and a story in which the login fails once and leaves a session behind.
func interruptedLogin(t *testing.T, store sessionStore, cookie string) (*Oracle, *Story) {
	t.Helper()
	request := func(at int64, reply learn.Reply) learn.Request {
		return learn.Request{Request: servicelog.Request{Method: http.MethodPost, Sent: at, Answered: at + 1, Ended: at + 1}, Reply: reply}
	}
	success := request(10, learn.Reply{Code: http.StatusOK, Cookies: "sid=" + cookie})
	lastLogin := normalize.Changes{{Table: "logins", New: contents.Row{"name": "ada"}}}
	once := learn.Run{Requests: []learn.Request{success}}
	once.Changes = slices.Concat(store(givenID), lastLogin)

	story := &Story{Interrupted: true, Judged: true, Incidents: []servicelog.Incident{{Kind: servicelog.LostAnswer}}}
	story.Requests = []learn.Request{request(1, learn.Reply{Code: http.StatusInternalServerError}), success}
	story.Changes = slices.Concat(store(lostID), once.Changes)
	return New(modelOf(t, learn.Profile{}, once)), story
}

func TestAnUnusedSessionIsANote(t *testing.T) {
	for _, c := range []struct {
		library string
		store   sessionStore
		cookie  string
	}{
		{"Django", inDjangoTable, givenID},
		{"Django", inKeys(":1:django.contrib.sessions.cache"), givenID},
		{"Django", func(id string) normalize.Changes {
			return slices.Concat(inKeys(":1:django.contrib.sessions.cached_db")(id), inDjangoTable(id))
		}, givenID},
		{"express-session", inTable("session", "sid", "sess", "expire"), "s%3A" + givenID + ".signature"},
		{"express-session", inTable("sessions", "session_id", "expires", "data"), "s%3A" + givenID + ".signature"},
		{"express-session", inKeys("sess:"), "s%3A" + givenID + ".signature"},
		{"Flask-Session", inTable("sessions", "session_id", "data", "expiry"), givenID},
		{"Flask-Session", inTable("flask_sessions", "session_id", "created", "data", "expiry"), givenID},
		{"Flask-Session", inKeys("session:"), givenID},
		{"Laravel", inTable("sessions", "id", "user_id", "payload", "last_activity"), "encrypted"},
		{"Rails", inTable("sessions", "session_id", "data", "created_at", "updated_at"), "unhashed"},
		{"Rails", inKeys("_session_id:2::"), "unhashed"},
		{"Spring Session", inSpringTables, base64.StdEncoding.EncodeToString([]byte(givenID))},
		{"Spring Session", inKeys("spring:session:sessions:", "spring:session:sessions:expires:"), base64.StdEncoding.EncodeToString([]byte(givenID))},
	} {
		o, story := interruptedLogin(t, c.store, c.cookie)
		j, err := o.Judge(story)
		namesPreset := strings.Contains(strings.Join(j.Remarks, "\n"), "preset "+c.library+":")
		if err != nil || j.Harm() != nil || !namesPreset {
			t.Errorf("%s in %s: the harm is %v, the remarks are %q, and the error is %v", c.library, story.Changes[0].Table, j.Harm(), j.Remarks, err)
		}
	}
}

func TestASessionThatMayBeUsedIsAFinding(t *testing.T) {
	add := func(c contents.Change) func(*Story) { return func(s *Story) { s.Changes = append(s.Changes, c) } }
	call := func(c servicelog.Call) func(*Story) { return func(s *Story) { s.Calls = servicelog.Calls{&c} } }
	count := servicelog.Call{Protocol: "PostgreSQL", Objects: []string{"django_session"}, Facts: servicelog.Facts{Does: fact.Reads}}
	for name, c := range map[string]struct {
		store sessionStore
		edit  func(*Story)
	}{
		"no fault":                    {inDjangoTable, func(s *Story) { s.Incidents = nil }},
		"both requests succeed":       {inDjangoTable, func(s *Story) { s.Requests[0].Reply.Code = http.StatusOK }},
		"the error sets the cookie":   {inDjangoTable, func(s *Story) { s.Requests[0].Reply.Cookies = "sid=" + lostID }},
		"the error shows the id":      {inDjangoTable, func(s *Story) { s.Requests[0].Reply.Body = lostID }},
		"the HTTP was not seen":       {inDjangoTable, func(s *Story) { s.Requests[0].Method = "" }},
		"no answer has any cookie":    {inDjangoTable, func(s *Story) { s.Requests[1].Reply.Cookies = "" }},
		"something is granted twice":  {inDjangoTable, add(contents.Change{Table: "logins", New: contents.Row{"name": "ada"}})},
		"an old session is changed":   {inDjangoTable, func(s *Story) { s.Changes[0].Old = contents.Row{"session_key": lostID, "session_data": "0"} }},
		"the program counts the rows": {inDjangoTable, call(count)},
		"the program lists the keys":  {inKeys("sess:"), call(servicelog.Call{Command: "SCAN", Facts: servicelog.Facts{Does: fact.Reads}})},
		"the key does not expire":     {inKeys("sess:"), func(s *Story) { s.Changes[0].Expires = false }},
		"the application's own table": {inTable("sessions", "id", "trainer", "room"), func(*Story) {}},
		"the error sets an encrypted cookie": {inDjangoTable, func(s *Story) {
			s.Requests[0].Reply.Cookies = "sid=encrypted"
			s.Requests[1].Reply.Cookies = "sid=encrypted"
		}},
	} {
		o, story := interruptedLogin(t, c.store, givenID)
		c.edit(story)
		if o.Log(story).Harm() == nil {
			t.Errorf("%s: the story passes", name)
		}
	}
}
