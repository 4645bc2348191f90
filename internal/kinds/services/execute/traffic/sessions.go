package traffic

import (
	"errors"
	"slices"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
)

// session identifies a connection by the number that its database has given it, such as PostgreSQL's backend pid.
type session struct {
	server string
	number int
}

func (conn *connection) session() session {
	return session{server: conn.Target, number: conn.decoder.Session()}
}

// sessions tracks the database sessions of the copies across all stories.
type sessions struct {
	known   map[session]bool
	locking []*connection // the connections on which a copy has asked for a session lock
}

// noteLock remembers the connection of c if c asks for a session lock, as pg_advisory_lock does.
func (s *sessions) noteLock(c *Call) {
	isSessionLock := c.Role == servicelog.Locks && c.Does.Any(fact.Advisory) && !c.UntilCommit
	if isSessionLock && !slices.Contains(s.locking, c.connection) {
		s.locking = append(s.locking, c.connection)
	}
}

// Knows reports whether any copy has sent a call in the database session that server and number identify.
func (t *Traffic) Knows(server string, number int) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.sessions.known[session{server: server, number: number}]
}

// WaitsOn reports whether the named copy waits for a reply in the database session that server and number identify.
// Background calls do not count.
func (t *Traffic) WaitsOn(name, server string, number int) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	wanted := session{server: server, number: number}
	return t.log.has(func(c *Call) bool {
		waits := c.Copy == name && !c.Background && c.Answered == 0
		return waits && c.connection.session() == wanted
	})
}

// LocksSessions reports whether a copy has asked for a session lock since FollowPolls. Such a lock ends with its connection.
func (t *Traffic) LocksSessions() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return len(t.sessions.locking) > 0
}

// ResetSessions ends the connections on which the named copy has asked for a session lock, in this story or before it.
func (t *Traffic) ResetSessions(name string) error {
	var own []*connection
	t.locked(func() {
		for _, conn := range t.sessions.locking {
			if t.copies.ownerOf(conn) == name {
				own = append(own, conn)
			}
		}
	})
	var err error
	for _, conn := range own {
		err = errors.Join(err, t.reset(conn))
	}
	return err
}
