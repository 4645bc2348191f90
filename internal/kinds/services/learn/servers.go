package learn

import (
	"fmt"
	"slices"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
	"github.com/lockcheck/lockcheck/internal/stage"
)

// Servers is what the copies could reach during the serial runs.
type Servers struct {
	Started []Server // by lockcheck
	Others  []Server // the further services of a compose file that the requests call
}

// Server is a server or another service.
type Server struct {
	Name, Software string
	Readable       bool // lockcheck reads its data
	MayHaveData    bool // for another service: it may be a database
}

// teach returns an error if the copies have reached a server around the proxies, and notes the servers that the stories cannot judge.
func (o Servers) teach(m *Model) error {
	for _, other := range o.Others {
		if m.noteUnreadable(other.Name, other.MayHaveData); !other.MayHaveData {
			m.notes = append(m.notes, fmt.Sprintf("the calls to %s are not compared: if it is an HTTP API, add --api %[1]s", other.Name))
		}
	}
	for _, ofData := range []bool{false, true} {
		servers := slices.DeleteFunc(slices.Clone(o.Started), func(s Server) bool { return stage.IsData(s.Name) != ofData })
		used, changed := m.usage(func(name string) bool {
			return slices.ContainsFunc(servers, func(s Server) bool { return s.Name == name })
		})
		switch reword := m.config.Kind.Reword; {
		case len(servers) == 0:
		case changed && len(o.Others) > 0: // another service may stand in between
		case changed && !used:
			return doubt(reword("the requests go around the proxies: they change data in %s, but no copy sends anything to it. Give the program only the addresses in the placeholders"), servers[0].Software)
		case !used && m.config.Once && len(m.Steps()) == 0:
			return doubt("a run sends nothing through its proxy to %s", servers[0].Software)
		case !used:
			m.notes = append(m.notes, reword("the requests send nothing to ")+servers[0].Software)
		case !slices.ContainsFunc(servers, func(s Server) bool { return s.Readable }):
			// The built-in backends that lockcheck cannot read are lock services. A server of the user's may be anything.
			m.noteUnreadable(servers[0].Name, ofData || m.config.Server != nil)
		}
	}
	return nil
}

// usage reports whether the requests send calls to some servers, and whether they change data or locks there.
func (m *Model) usage(isOne func(server string) bool) (used, changed bool) {
	calls := m.Steps()
	if m.Worker.Queue != nil { // its polls are its work too
		calls = append(calls, m.Polls...)
	}
	for _, t := range m.traces {
		for _, stop := range append(slices.Clone(t.Stops), Stop{State: t.State}) {
			changed = changed || slices.ContainsFunc(stop.Changes, func(c contents.Change) bool {
				return isOne(c.Server) && (m.Filter.IsLockTable(c.Table) || m.Filter.Counts(c))
			})
		}
	}
	return slices.ContainsFunc(calls, func(c *servicelog.Call) bool { return isOne(c.Server) }), changed
}

// noteUnreadable notes a server whose locks and data lockcheck cannot read.
func (m *Model) noteUnreadable(server string, isDatabase bool) {
	if m.Unreadable = true; isDatabase {
		m.noteUnread(server)
	}
	if m.config.Invariant == "" {
		m.Untested = append(m.Untested, fmt.Sprintf("the data in %s, which lockcheck cannot read: check it with --invariant", server))
	}
	if m.config.TTL == 0 {
		m.Untested = append(m.Untested, fmt.Sprintf("the end of a lease in %s: if its lock has one, state it with --ttl", server))
	}
}

// noteUnread adds a database to Knowledge.Unread, unless an invariant checks it or --ignore names it.
func (m *Model) noteUnread(name string) {
	if !m.Filter.Ignores(name) && m.config.Invariant == "" && !slices.Contains(m.Unread, name) {
		m.Unread = append(m.Unread, name)
	}
}
