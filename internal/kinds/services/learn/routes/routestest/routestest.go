// Package routestest builds small recordings from a text notation, for tests.
package routestest

import (
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/internal/config/request"
	"github.com/lockcheck/lockcheck/internal/kinds/services/record/recorder"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
)

// Server is the name of the database in all SQL calls and changes.
const Server = "postgres"

// Calls parses a list of database calls, and returns the calls and their changes.
//
//	users         reads the table users
//	+users:7      inserts the row with the id 7
//	+users:7,ada  inserts that row with the value "ada"
//	~users:7      updates that row
//	*cart:ada     sets the key cart:ada
//	!seen:ada     sets a key that expires
//	version()     calls a function, which may write
func Calls(words string) (calls servicelog.Calls, changes []contents.Change) {
	for word := range strings.FieldsSeq(words) {
		if strings.HasSuffix(word, "()") {
			calls = append(calls, &servicelog.Call{Server: Server, Protocol: "PostgreSQL", Command: "SELECT:" + word, Facts: servicelog.Facts{Does: fact.Unknown}})
			continue
		}
		if word[0] == '*' || word[0] == '!' {
			call, change := setKey(word[1:])
			change.Expires = word[0] == '!'
			calls = append(calls, call)
			changes = append(changes, change)
			continue
		}
		table, values, writes := strings.Cut(strings.TrimLeft(word, "+~"), ":")
		c := &servicelog.Call{
			Server:   Server,
			Protocol: "PostgreSQL",
			Command:  "SELECT:" + table,
			Role:     servicelog.Reads,
			Objects:  []string{table},
		}
		calls = append(calls, c)
		if !writes {
			continue
		}
		c.Command = "WRITE:" + table
		c.Role = servicelog.Writes
		c.Written = c.Objects
		c.Says = fact.Positive
		id, other, _ := strings.Cut(values, ",")
		change := contents.Change{Server: Server, Table: table, Key: []string{"id"}, New: contents.Row{"id": id, "other": other}}
		if word[0] == '~' {
			change.Old = contents.Row{"id": id}
		} else {
			c.Does = fact.Inserts
		}
		changes = append(changes, change)
	}
	return calls, changes
}

const keyServer = "redis"

func setKey(key string) (*servicelog.Call, contents.Change) {
	pattern := contents.Pattern(key)
	c := &servicelog.Call{Server: keyServer, Protocol: "RESP", Command: "SET:" + pattern, Role: servicelog.Writes, Objects: []string{pattern}}
	c.Written = c.Objects
	return c, contents.Change{Server: keyServer, Table: pattern, Key: []string{contents.KeyColumn}, New: contents.Row{contents.KeyColumn: key}}
}

// Exchanges parses lines of the form "USER METHOD TARGET [BODY] | STATUS [early] | CALLS", and panics on a malformed line.
// The requests are a second apart. "early" means that the previous request had no answer yet.
func Exchanges(lines ...string) []recorder.Exchange {
	var all []recorder.Exchange
	for i, line := range lines {
		parts := strings.Split(line, "|")
		calls, changes := Calls(parts[2])
		var recorded []recorder.Change
		for _, change := range changes {
			recorded = append(recorded, recorder.Change{Change: change, OfKey: change.Server == keyServer})
		}
		exchange := recorder.Exchange{
			Recorded: parseRequest(parts[0]),
			Sent:     time.Unix(int64(i), 0),
			Calls:    calls,
			Changes:  func() []recorder.Change { return recorded },
		}
		if _, err := fmt.Sscan(parts[1], &exchange.Status); err != nil {
			panic(fmt.Sprintf("no status in %q: %v", line, err))
		}
		if strings.Contains(parts[1], "early") {
			exchange.Pending = []int{i - 1}
		}
		all = append(all, exchange)
	}
	return all
}

func parseRequest(text string) request.Recorded {
	fields := strings.SplitN(strings.TrimSpace(text)+" ", " ", 4)
	return request.Recorded{
		Header: http.Header{"Authorization": {fields[0]}},
		Method: fields[1],
		Target: fields[2],
		Body:   fields[3],
	}
}
