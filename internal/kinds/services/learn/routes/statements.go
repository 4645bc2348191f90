package routes

import (
	"fmt"
	"hash/crc32"
	"maps"
	"slices"

	"github.com/lockcheck/lockcheck/internal/kinds/services/record/recorder"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
)

// statements is the set of statements that tell an operation from others. It has one call for each.
type statements map[statement]*servicelog.Call

// statementsIn leaves out calls that touch no data, such as a pool's SELECT 1, because any request may get to send them.
func statementsIn(calls servicelog.Calls) statements {
	set := statements{}
	for _, c := range calls {
		touchesData := c.Objects != nil || hasEffect(c) || c.Does.Any(fact.Locks|fact.KeepsSnapshot)
		switch {
		case !touchesData || c.LacksScript():
		case c.IsSQL() || hasEffect(c):
			set[statement(fmt.Sprint(c.Form, " ", c.Command, " ", c.InTransaction))] = c
		default: // the key of a read may have a random word
			set[statement(fmt.Sprint(c.Form))] = c
		}
	}
	return set
}

func (s statements) String() string { return fmt.Sprintf("%q", slices.Sorted(maps.Keys(s))) }

// Digest is a hash of what the operation does. It is equal in each run of the tests until a statement changes.
func (o *Operation) Digest() string {
	return hash(fmt.Sprint(o.Changed, o.Requests[0].Status/100, o.statements))
}

// digestOfWrites stays the same when a repair adds a lock or a transaction, so that a stored story can test the repair.
func (o *Operation) digestOfWrites() string {
	forms := map[uint32]bool{}
	for _, c := range o.statements {
		if hasEffect(c) {
			forms[c.Form] = true
		}
	}
	return hash(fmt.Sprint(forms)) // fmt sorts the keys
}

func hash(text string) string { return fmt.Sprintf("%08x", crc32.ChecksumIEEE([]byte(text))) }

// correctStatements removes the statements that the recording has only by chance: reads that the replay lacks, such as a
// driver's first queries, and writes that the operation need not repeat. It adds the late work, which the recording may
// have given to the next request.
func (o *Operation) correctStatements(replay Replay) {
	repeated := statementsIn(replay.Calls)
	maps.DeleteFunc(o.statements, func(s statement, c *servicelog.Call) bool {
		return repeated[s] == nil && !o.effects[c.Command]
	})
	late := replay.lateCalls().Where(func(c *servicelog.Call) bool { return !c.Background })
	maps.Copy(o.statements, statementsIn(late))
}

// lastingTables returns the tables and key patterns in changes, without the keys that expire.
func lastingTables(changes []recorder.Change) (tables []string) {
	for _, c := range changes {
		if !c.Expires && !slices.Contains(tables, c.Table) {
			tables = append(tables, c.Table)
		}
	}
	return tables
}

// excuseSideWrites stops requiring two kinds of recorded calls, if a replay changes the same lasting data without them:
// a write of a key that expires, which a cache in the process may save, and a query that only may have written.
//
// A POST that writes nothing but expiring keys gets no excuse, because those keys are then its purpose.
func (c *Catalog) excuseSideWrites(o *Operation, replay Replay) {
	r := o.firstRepeatable()
	lasts := func(key string) bool {
		return slices.ContainsFunc(r.lasting, func(table string) bool { return c.Generalize(table) == key })
	}
	changes := slices.Concat(replay.Changes, replay.Filtered)
	isMissing := func(table string) bool {
		return !slices.ContainsFunc(changes, func(x contents.Change) bool { return x.Table == table || x.Table == c.Generalize(table) })
	}
	hasOtherPurpose := r.isSafe() || slices.ContainsFunc(replay.Changes, func(x contents.Change) bool { return !x.Expires })
	for _, call := range o.statements {
		setsKey := !call.IsSQL() && !mayChangeUnseen(call) && call.Written != nil
		expires := setsKey && !slices.ContainsFunc(call.Written, lasts)
		onlyMayWrite := call.IsSQL() && call.Does.Any(fact.Unknown) && !call.Does.Any(fact.Writes)
		wroteNothing := onlyMayWrite && !slices.ContainsFunc(r.lasting, isMissing)
		if (expires && hasOtherPurpose) || wroteNothing {
			delete(o.effects, call.Command)
		}
	}
}

// mergeEqualOperations joins the operations that differed only in incidental statements, and gives the rest unique names.
func (c *Catalog) mergeEqualOperations() {
	type identity struct{ route, formerRoute, digest string }
	first := map[identity]*Operation{}
	var kept []*Operation
	for _, o := range c.Operations {
		id := identity{route: o.Route, formerRoute: o.Requests[0].FormerRoute, digest: o.Digest()}
		if same := first[id]; same != nil && o.Changed {
			same.absorb(o)
			continue
		}
		first[id] = o
		kept = append(kept, o)
	}
	c.Operations = kept
	c.nameOperations()
}

func (o *Operation) absorb(other *Operation) {
	for _, r := range other.Requests {
		r.Operation = o
	}
	o.Requests = append(o.Requests, other.Requests...)
	slices.SortFunc(o.Requests, func(a, b *Request) int { return a.Index - b.Index })
	o.Pause = max(o.Pause, other.Pause)
	o.footprint.add(other.footprint)
}
