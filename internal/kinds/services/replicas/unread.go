package replicas

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/kinds/programs/process"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

// noteUnreadable notes a server whose locks and data lockcheck cannot read.
func (s *session) noteUnreadable(server string, isDatabase bool) {
	if s.unreadable = true; isDatabase {
		s.noteUnread(server)
	}
	if s.config.Invariant == "" {
		s.Untested = append(s.Untested, fmt.Sprintf("the data in %s, which lockcheck cannot read: check it with --invariant", server))
	}
	if s.config.TTL == 0 {
		s.Untested = append(s.Untested, fmt.Sprintf("the end of a lease in %s: if its lock has one, state it with --ttl", server))
	}
}

// noteUnread adds a database to Knowledge.Unread, unless an invariant checks it or --ignore names it.
func (s *session) noteUnread(name string) {
	if !s.filter.Ignores(name) && s.config.Invariant == "" && !slices.Contains(s.Unread, name) {
		s.Unread = append(s.Unread, name)
	}
}

// callsTo returns what the requests send to a server.
func (s *session) callsTo(server string) (all servicelog.Calls) {
	for _, r := range s.Requests {
		all = append(all, r.Calls().Where(func(c *servicelog.Call) bool { return c.Server == server })...)
	}
	return all
}

func (local) isDatabase(string) bool { return true }

// isDatabase judges by the protocol where that tells, and otherwise by the image. A service that neither shows may be a database.
func (c *containers) isDatabase(node string) bool {
	source := c.images.Source()
	for _, service := range slices.Sorted(maps.Keys(source.Services)) {
		if c.nodeOf(service) != node {
			continue
		}
		return source.RunsDatabase(service) || slices.ContainsFunc(c.callsTo(node), func(call *servicelog.Call) bool {
			return slices.Contains([]string{"PostgreSQL", "MySQL", "RESP"}, call.Protocol) || call.Protocol == "" && !call.Encrypted && !source.RunsTool(service)
		})
	}
	return true
}

// unreadPorts has the usual ports of the databases that lockcheck neither starts nor reads.
var unreadPorts = map[int]string{1433: "mssql", 1521: "oracle", 7687: "neo4j", 9042: "cassandra", 9200: "elasticsearch", 26257: "cockroachdb", 27017: "mongodb"}

// wasGiven reports whether a port is in one of the copy's placeholders. lockcheck may draw a usual port by chance.
func (r *replica) wasGiven(port int) bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(r.values)), func(value string) bool { return strings.Contains(value, strconv.Itoa(port)) })
}

// findSQLite notes the SQLite databases that the serial runs have written.
func (s local) findSQLite() {
	for _, name := range s.config.WrittenSQLite(s.ready, s.values[program.Dir], process.OpenFiles(s.a.pids)) {
		s.noteUnread(name)
	}
}
