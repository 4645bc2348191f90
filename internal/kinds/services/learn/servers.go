package learn

import (
	"fmt"
	"slices"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/stage"
)

// Servers lists what the copies could reach during the serial runs.
type Servers struct {
	Started []Server // the servers that lockcheck has started
	Others  []Server // the other services of a compose file that the requests call
}

// Server is a store or another service that the copies can call.
type Server struct {
	Name, Software string
	Readable       bool // lockcheck reads the server's data
	MayHaveData    bool // the service may be a database; set only in Servers.Others
}

// teach returns an error if the copies have bypassed the proxies. It notes the servers whose data no story can check.
func (o Servers) teach(m *Model) error {
	for _, other := range o.Others {
		m.noteUnreadable(other.Name, other.MayHaveData)
		if !other.MayHaveData {
			m.note(fmt.Sprintf("the calls to %s are not compared: if it is an HTTP API, add --api %[1]s", other.Name))
		}
	}
	for _, ofData := range []bool{false, true} {
		if err := o.checkGroup(m, ofData); err != nil {
			return err
		}
	}
	return nil
}

// checkGroup checks how the requests use the data servers if ofData is set, and otherwise the lock servers.
func (o Servers) checkGroup(m *Model, ofData bool) error {
	servers := slices.DeleteFunc(slices.Clone(o.Started), func(s Server) bool { return stage.IsData(s.Name) != ofData })
	if len(servers) == 0 {
		return nil
	}
	var names []string
	for _, s := range servers {
		names = append(names, s.Name)
	}
	used := m.sendsTo(names)
	changed := m.Traces.showChangeIn(names)
	software := servers[0].Software
	reword := m.config.Kind.Reword
	unused := reword("the requests send nothing to ") + software
	if used {
		m.refuted = append(m.refuted, unused)
	}
	switch {
	case changed && len(o.Others) > 0: // accept the change, which another service may have made for the copies
	case changed && !used:
		return Inconclusive(reword("the requests go around the proxies: they change data in %s, "+
			"but no replica sends anything to it. Give the program only the addresses in the placeholders"), software)
	case !used && m.rules.mustCall && len(m.Steps()) == 0:
		return Inconclusive("a run sends nothing through its proxy to %s", software)
	case !used:
		m.note(unused)
	case !slices.ContainsFunc(servers, func(s Server) bool { return s.Readable }):
		// Treat a data server or the user's own server as a database. The unreadable built-in backends hold only locks.
		m.noteUnreadable(servers[0].Name, ofData || m.config.Server != nil)
	}
	return nil
}

// sendsTo reports whether any request calls one of the named servers. The polls of a worker count too.
func (m *Model) sendsTo(servers []string) bool {
	calls := m.Steps()
	if m.Worker.Queue != nil {
		calls = append(calls, m.Timers.Polls...)
	}
	return slices.ContainsFunc(calls, func(c *servicelog.Call) bool { return slices.Contains(servers, c.Server) })
}

// noteUnreadable notes that lockcheck cannot read the locks and the data in server.
func (m *Model) noteUnreadable(server string, isDatabase bool) {
	m.Unreadable = true
	if isDatabase {
		m.noteUnread(server)
	}
	if m.config.Invariant == "" {
		line := fmt.Sprintf("the data in %s, which lockcheck cannot read: check it with --invariant", server)
		m.Untested = append(m.Untested, line)
	}
	if m.config.TTL == 0 {
		line := fmt.Sprintf("the end of a lease in %s: if its lock has one, state it with --ttl", server)
		m.Untested = append(m.Untested, line)
	}
}

// noteUnread adds a database to Knowledge.Unread, unless an invariant checks it or --ignore names it.
func (m *Model) noteUnread(name string) {
	if !m.Filter.Ignores(name) && m.config.Invariant == "" && !slices.Contains(m.Unread, name) {
		m.Unread = append(m.Unread, name)
	}
}
