package oracle

import (
	"encoding/base64"
	"fmt"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/normalize"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

// This file excuses the session that an interrupted login leaves behind. Django, for example, commits an empty session
// before it logs the user in. Nobody can use such a session, because no client has its id.

// compile is like compileAll, but sets an unused session aside if nothing else differs from a serial run.
func (o *Oracle) compile(s *Story) (*servicelog.Log, map[string][]servicelog.Row) {
	all, excusedInAll := o.compileAll(s)
	if !o.model.ExcusesSessions() || !s.Interrupted || !isRetriedWithSuccess(all) {
		return all, excusedInAll
	}
	unused := unusedSessions(s, all)
	if unused == nil || all.Explained() {
		return all, excusedInAll
	}
	for _, session := range unused {
		rest := *s
		rest.Changes = session.Rest
		if l, excused := o.compileAll(&rest); l.Explained() {
			why := fmt.Sprintf("preset %s: no client got the session of the interrupted request; --strict-sessions reports it", session.Library())
			excused[why] = o.model.Filter.Rows(s.With(session.Changes...))
			return l, excused
		}
	}
	return all, excusedInAll
}

// isRetriedWithSuccess reports whether the first request has failed after a fault, and an equal request has succeeded.
func isRetriedWithSuccess(l *servicelog.Log) bool {
	first := l.Requests[0]
	succeeds := func(r servicelog.Request) bool { return r.Index == first.Index && r.Outcome == servicelog.Done }
	return l.Fault() != "" && first.Outcome == servicelog.Unknown && slices.ContainsFunc(l.Requests, succeeds)
}

// unusedSessions returns the new sessions of s that no failed request has given away, and that the program cannot find.
func unusedSessions(s *Story, l *servicelog.Log) []normalize.Session {
	sessions := normalize.NewSessions(s.Changes)
	isGiven := func(session normalize.Session) bool {
		return slices.ContainsFunc(s.Requests, func(r learn.Request) bool { return reveals(r.Reply, session.ID) })
	}
	// Laravel encrypts its cookie, and Rails stores only a hash of the id. Any cookie may then be the session's.
	idsAreVisible := slices.ContainsFunc(sessions, isGiven)
	usesCookies := false
	for i, r := range s.Requests {
		hasCookies := r.Reply.Cookies != ""
		usesCookies = usesCookies || hasCookies
		mayHideSession := r.Method == "" || (hasCookies && !idsAreVisible) // without a method, lockcheck has not seen the HTTP
		if l.Requests[i].Outcome != servicelog.Done && mayHideSession {
			return nil
		}
	}
	if !idsAreVisible && !usesCookies {
		return nil // the id takes a way that lockcheck does not see
	}
	return slices.DeleteFunc(sessions, func(session normalize.Session) bool {
		return isGiven(session) || session.IsMentioned() || slices.ContainsFunc(l.Calls, session.IsFoundBy)
	})
}

// reveals reports whether a reply has the id of a session. Spring Session encodes the id in Base64.
func reveals(r learn.Reply, id string) bool {
	text := r.Cookies + r.Body
	return strings.Contains(text, id) || strings.Contains(text, base64.RawStdEncoding.EncodeToString([]byte(id)))
}
