package routes

import (
	"maps"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/record/schema"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
)

// Replay is what a request did when it was sent again, alone and in the data that it had during the tests.
type Replay struct {
	Status   int
	Calls    servicelog.Calls
	Answered int64             // the time of the answer, on the same clock as the calls
	Changes  []contents.Change // the changes that are compared
	Filtered []contents.Change // the changes that are not compared, for example because of --ignore
	Views    schema.Views      `json:",omitempty"` // the views that the calls use, directly or through other views
}

// lateCalls returns the calls that were sent after the answer.
func (r Replay) lateCalls() servicelog.Calls {
	return r.Calls.Where(func(c *servicelog.Call) bool { return c.Sent > r.Answered })
}

// longestPause returns the longest silence before a late call. The result is 0 only if there is no late call.
func (r Replay) longestPause() time.Duration {
	var longest time.Duration
	silentSince := r.Answered
	for _, c := range r.lateCalls() {
		if c.Polled && !c.Waited() { // the wait for a poll is no pause, because the model knows when polls come
			silentSince = c.Sent
		}
		longest = max(longest, time.Duration(c.Sent-silentSince), time.Nanosecond)
		silentSince = c.At()
	}
	return longest
}

// uncompared returns the sorted tables of the filtered changes that the request's own calls account for.
// The remaining filtered changes come from elsewhere, such as a timer that ran during the replay.
func (r Replay) uncompared() []string {
	own := r.Calls.Where(func(c *servicelog.Call) bool { return !c.Background })
	tables := map[string]bool{}
	for _, change := range r.Filtered {
		if writesTable(own, change.Table) || writesUnknownTarget(own, change.Server) {
			tables[change.Table] = true
		}
	}
	return slices.Sorted(maps.Keys(tables))
}

// definesTables reports whether the request has sent a statement such as CREATE TABLE, which need not change any row.
func (r Replay) definesTables() bool {
	return slices.ContainsFunc(r.Calls, func(c *servicelog.Call) bool { return c.Does.Any(fact.Defines) && !c.Failed && !c.Background })
}

// writesUnknownTarget reports whether one of calls may have changed server without naming a table.
// Examples are a stored procedure and a POST to the outside API.
func writesUnknownTarget(calls servicelog.Calls, server string) bool {
	return slices.ContainsFunc(calls, func(c *servicelog.Call) bool {
		targetUnknown := c.Server == servicelog.API || len(c.Written) == 0 || c.Does.Any(fact.Unknown)
		return c.Server == server && targetUnknown && hasEffect(c)
	})
}
