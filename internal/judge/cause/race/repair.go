package race

import (
	"fmt"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/record/schema"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/wire/patch"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
)

// Repair is a change to a program's SQL that can be tried without changing the program.
type Repair struct {
	Kind   string // such as "a row lock"
	Advice string // how to carry it out in the source; it has no value from the test's data

	Index    *schema.Index    // to create, or nil
	Rules    []patch.Rule     // to apply to the statements as they pass
	Compared *Comparison      // nil unless the only rule is a condition
	Calls    servicelog.Calls // the story's calls that get a lock
}

// Key returns a map key that is equal for repairs which change the same statements in the same way.
func (r Repair) Key() string {
	rules := slices.Clone(r.Rules)
	for i := range rules {
		rules[i].Condition = "" // each request compares with its own value
	}
	return fmt.Sprint(r.Index, r.Compared, rules)
}

// Concerns reports whether the repair can change what happens to some calls.
func (r Repair) Concerns(some servicelog.Calls) bool { return slices.ContainsFunc(some, r.concerns) }

func (r Repair) concerns(c *call) bool {
	if r.Index != nil {
		mayWriteUnseen := c.IsSQL() && c.Does.Any(fact.Unknown)
		return writes(c, r.Index.Table) || mayWriteUnseen
	}
	return slices.ContainsFunc(r.Rules, func(rule patch.Rule) bool { return rule.Server == c.Server && rule.Form == c.Form })
}

// HasRefused reports whether the repair's index or condition has rejected a call.
func (r Repair) HasRefused(c *servicelog.Call) bool {
	byIndex := r.Index != nil && c.ServerError() == servicelog.UniqueViolation
	mayRefuse := byIndex || r.Compared != nil
	return c.Failed && mayRefuse && r.concerns(c)
}

// Repairs returns the repairs to try for a finding, the best first. holds has the calls of the story at which a hold
// tests them hardest: the writes that relied on a read, and the commits of those writes.
func Repairs(l *servicelog.Log, property string) (all []Repair, holds servicelog.Calls) {
	e, c := investigate(l, property)
	gap := e.gapOf(c)
	if gap == nil || l.Sequences { // any refusal lets the story of a sequence pass
		return nil, nil
	}
	all = e.repairsOf(gap)
	if gap != c { // the database refuses the loser already
		all = slices.DeleteFunc(all, Repair.refuses)
	}
	return all, e.viewOf(gap).contestOf(gap).holds()
}

func (r Repair) refuses() bool { return r.Index != nil || r.Compared != nil }

// gapOf returns the cause whose two statements a repair must join, or nil if no repair can be tried.
// If a loser mishandles a refusal, a lock around the window spares it that refusal.
func (e *evidence) gapOf(c *cause) *cause {
	switch {
	case c.flaw.leavesRepairOpen():
	case c.flaw.mishandlesRefusal() && !e.hasFault():
		c = &cause{flaw: c.flaw, own: e.own.name, first: e.first, second: e.second}
	default:
		return nil
	}
	if protectionWithoutTrial(c) != "" {
		return nil
	}
	return c
}

func (f *flaw) leavesRepairOpen() bool { return strings.Contains(f.repair, "{protect}") }

func (f *flaw) mishandlesRefusal() bool {
	return slices.Contains([]*flaw{resultIgnored, refusalNotHandled, uniqueViolation, otherRejection}, f)
}

// withTriedLock puts a lock that has worked before the advice to handle a refusal, which cannot be tried.
func (e *evidence) withTriedLock(c *cause, advice string) string {
	trial := e.workingTrial()
	if trial == nil || !c.flaw.mishandlesRefusal() || e.gapOf(c) == nil {
		return advice
	}
	return trial.Advice + e.linesOfLocks(e.gapOf(c)) + " Another way, which was not tried: " + strings.ToLower(advice[:1]) + advice[1:]
}

// viewOf returns the view of the copy that has shown a cause.
func (e *evidence) viewOf(c *cause) *evidence {
	if c.own != e.own.name {
		return e.mirrored()
	}
	return e
}

// repairsOf needs a cause whose first statement is in SQL. An index protects against all writers, so it comes
// first. A lock on rows needs no handling of a loser, and a lock on a whole table is the last resort.
func (e *evidence) repairsOf(c *cause) (all []Repair) {
	contest := e.viewOf(c).contestOf(c)
	possible := []*Repair{contest.transaction(), contest.earlierRowLock()}
	if c.first.Role != servicelog.Writes {
		possible = []*Repair{
			contest.uniqueIndex(), contest.rowLock(), contest.earlierRowLock(), contest.parentLock(), contest.keyLock(), contest.condition(),
		}
	}
	possible = append(possible, contest.tableLock())
	for _, r := range possible {
		if r != nil {
			all = append(all, *r)
		}
	}
	return all
}

// Locked returns the calls that get a lock in the repair which has worked, other than the blamed ones.
func Locked(l *servicelog.Log, property string) servicelog.Calls {
	e, c := investigate(l, property)
	return e.otherLockedCalls(e.gapOf(c))
}

// otherLockedCalls returns the calls that the working repair locks, except the first statement of gap. gap may be nil.
func (e *evidence) otherLockedCalls(gap *cause) calls {
	trial := e.workingTrial()
	if trial == nil || gap == nil {
		return nil
	}
	for _, r := range e.repairsOf(gap) {
		if r.Kind == trial.Repair {
			return r.Calls.Where(func(c *call) bool { return c != gap.first })
		}
	}
	return nil
}

// linesOfLocks tells where each of the otherLockedCalls is sent, if that is known. Each sentence begins with a space.
func (e *evidence) linesOfLocks(gap *cause) (text string) {
	for _, c := range e.otherLockedCalls(gap) {
		if place := e.statementOf(c).Place(); place != "" {
			text += fmt.Sprintf(" That `%s` is sent at %s.", c.Short(), place)
		}
	}
	return text
}

func (e *evidence) workingTrial() *servicelog.Trial {
	i := slices.IndexFunc(e.Trials, func(t servicelog.Trial) bool { return t.Result == servicelog.RepairWorks })
	if i < 0 {
		return nil
	}
	return &e.Trials[i]
}

// trialOutcome reports whether the repair of a cause has been tried with success, and tells what the trials have shown.
func (e *evidence) trialOutcome(c *cause) (tried bool, outcome string) {
	if e.gapOf(c) == nil { // a replay has the trials of its finding, but may show another cause
		return false, ""
	}
	if trial := e.workingTrial(); trial != nil {
		return true, "With it, " + trial.Outcome + "."
	}
	var sentences []string
	for _, trial := range e.Trials {
		format := "With %s, %s."
		if trial.Result == servicelog.RepairUntried {
			format = "There is no result for %s: %s."
		}
		sentences = append(sentences, fmt.Sprintf(format, trial.Repair, trial.Outcome))
	}
	return false, strings.Join(sentences, " ")
}

// protection returns the one change that keeps another request out between the two statements of a cause.
func (e *evidence) protection(c *cause) string {
	if advice := protectionWithoutTrial(c); advice != "" {
		return advice
	}
	if trial := e.workingTrial(); trial != nil {
		return trial.Advice + e.linesOfLocks(c)
	}
	for _, r := range e.repairsOf(c) {
		hasFailed := func(t servicelog.Trial) bool { return t.Repair == r.Kind && t.Result == servicelog.RepairFails }
		if !slices.ContainsFunc(e.Trials, hasFailed) {
			return r.Advice
		}
	}
	return guardWrite
}

// protectionWithoutTrial returns "" if the cause is in SQL, where repairs can be tried.
func protectionWithoutTrial(c *cause) string {
	first := c.first
	second := c.second
	switch {
	case first == nil || second == nil:
		return guardWrite
	case c.lock != nil && first.Role == servicelog.Writes: // a lock exists, and has not been enough
		return guardWrite
	case second.Does.Any(fact.Defines):
		return lockFirst
	case first.Role == servicelog.Writes && second.Role == servicelog.Reads && first.Affects(second):
		return fmt.Sprintf("Remove %s, and use the value that %s returns. In SQL, add `RETURNING` to that write.", quote(second), quote(first))
	case first.Role == servicelog.Writes && first.IsSQL() && second.Server == first.Server:
		return ""
	case first.Protocol == "RESP" && second.Server == first.Server:
		return fmt.Sprintf("Send %s and %s in one Lua script.", quote(first), quote(second))
	case first.Protocol == "gRPC" && second.Server == first.Server:
		return fmt.Sprintf("Write in a `Txn` that compares the `mod_revision` of the key with the one that %s got.", quote(first))
	case !first.IsSQL() && c.lock != nil:
		return fmt.Sprintf("Let the server carry out %s only if the data is still as %s has read it.", quote(second), quote(first))
	case !first.IsSQL() || first.Role == servicelog.Writes:
		return fmt.Sprintf("Hold one lock from %s to %s, in every request that changes this data.", quote(first), quote(second))
	}
	return ""
}
