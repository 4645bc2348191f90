package traffic

import (
	"errors"
	"slices"
)

// session is a connection as its database knows it.
type session struct {
	server string
	number int
}

func (x *connection) session() session { return session{x.Target, x.decoder.Session()} }

// Knows reports whether a copy has sent a call on a session of a database.
func (t *Traffic) Knows(server string, number int) (known bool) {
	t.update(func() { known = t.known[session{server, number}] })
	return known
}

// WaitsOn reports whether a copy waits for a reply on such a session. Its background does not count.
func (t *Traffic) WaitsOn(name, server string, number int) bool {
	return len(t.find(func(c *Call) bool {
		return c.Copy == name && !c.Background && c.Answered == 0 && c.connection.session() == session{server, number}
	})) > 0
}

// LocksSessions reports whether a worker or a scheduler has ever asked for a lock that ends with its connection.
func (t *Traffic) LocksSessions() (locks bool) {
	t.update(func() { locks = t.sessions != nil })
	return locks
}

// ResetSessions ends the connections on which a copy has asked for such a lock, even before the story.
func (t *Traffic) ResetSessions(name string) (err error) {
	var own []*connection
	t.update(func() {
		own = slices.DeleteFunc(slices.Clone(t.sessions), func(x *connection) bool { return t.nameOf(x) != name })
	})
	for _, x := range own {
		err = errors.Join(err, t.Reset(&Call{connection: x}))
	}
	return err
}
