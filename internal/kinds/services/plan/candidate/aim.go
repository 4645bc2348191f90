package candidate

import (
	"cmp"
	"slices"

	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/routes"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/rows"
)

// This file chooses the pairs that are aimed at one row. Tests with fresh fixtures pay one order and cancel another, so
// their requests never meet. One request, the anchor, keeps its data and its row, and the other is moved to that row.

// mostAims is how many samples an aimed pair keeps. A sample that the service refuses costs one request.
const mostAims = 6

// target is the table in which two requests are to meet.
type target struct {
	table   string
	writers int  // how many of the two requests change an existing row in the table
	named   bool // a field of either request names a row in the table
}

func (t target) rank() int {
	if t.named {
		return 2*t.writers + 3
	}
	return 2 * t.writers
}

// findAimed returns a candidate for each two of operations that are about the same kind of row, the most promising first.
func (d *deriver) findAimed(operations []*routes.Operation) []Candidate {
	operations = slices.Clone(operations)
	slices.SortFunc(operations, func(a, b *routes.Operation) int { return cmp.Compare(a.Name, b.Name) })
	var all []Candidate
	ranks := map[string]int{}
	for i, first := range operations {
		for _, second := range operations[i+1:] {
			t, found := d.targetOf(first, second)
			if !found {
				continue
			}
			c := d.aim(first, second, t)
			if c.Samples != nil || c.MustBeAimed {
				all = append(all, c)
				ranks[c.Name] = t.rank()
			}
		}
	}
	slices.SortStableFunc(all, func(a, b Candidate) int { return ranks[b.Name] - ranks[a.Name] })
	return all
}

// targetOf returns the best target of any two representatives. The rows of the first test may be unknown, because
// they were there before the recording began.
func (d *deriver) targetOf(first, second *routes.Operation) (best target, found bool) {
	for _, a := range first.Representatives() {
		for _, b := range second.Representatives() {
			t, competes := findTarget(d.rows.Use(a), d.rows.Use(b))
			if competes && (!found || t.rank() > best.rank()) {
				best = t
				found = true
			}
		}
	}
	return best, found
}

// findTarget returns the best table in which two requests can compete. They compete if both change a row, if one
// deletes a row that the other uses, or if each checks what the other writes, as in write skew.
func findTarget(a, b *rows.Use) (best target, found bool) {
	checkEachOther := a.ChecksWritesOf(b.Operation) && b.ChecksWritesOf(a.Operation)
	for _, row := range a.Subjects {
		if len(b.In(row.Table)) == 0 {
			continue
		}
		t := target{table: row.Table, named: a.NamesRowIn(row.Table) || b.NamesRowIn(row.Table)}
		losesRow := false
		for _, pair := range [][2]*rows.Use{{a, b}, {b, a}} {
			if update, writes := pair[0].UpdateIn(t.table); writes {
				t.writers++
				losesRow = losesRow || (update.New == nil && pair[1].NamesRowIn(t.table))
			}
		}
		competes := t.writers == 2 || losesRow || checkEachOther
		if competes && (!found || t.rank() > best.rank()) {
			best = t
			found = true
		}
	}
	return best, found
}

// aim returns the candidate that sends both operations to one row of the table of t.
// Its samples alternate in which operation keeps its recorded row, and which one is moved there.
func (d *deriver) aim(first, second *routes.Operation, t target) Candidate {
	canChoose := choosesRow(first.Requests[0]) || choosesRow(second.Requests[0]) // or else the rows are the routes' own
	c := Candidate{
		Name:        first.Name + "+" + second.Name + "+aimed",
		Type:        Aimed,
		Operations:  []*routes.Operation{first, second},
		Table:       t.table,
		MustBeAimed: canChoose && (t.writers > 0 || t.named),
	}
	var lists [][]Sample
	for _, a := range first.Representatives() {
		for _, b := range second.Representatives() {
			// Move the earlier request first, because its other rows and its sender exist in the later one's data.
			byAge := []*routes.Request{a, b}
			slices.SortFunc(byAge, func(x, y *routes.Request) int { return x.Index - y.Index })
			lists = append(lists, d.samplesAt(byAge[1], byAge[0], t.table), d.samplesAt(byAge[0], byAge[1], t.table))
		}
	}
	c.Samples = takeTurns(lists, mostAims)
	for i, s := range c.Samples { // stored stories refer to a request by its position, whichever sample works
		if s.Requests[0].Operation != first {
			c.Samples[i].Requests = []*routes.Request{s.Requests[1], s.Requests[0]}
		}
	}
	if c.Samples == nil {
		c.Obstacle = NotAimed(c, "no field or credential of either request leads to the other's row").Error()
	}
	return c
}

// takeTurns returns up to limit samples from lists, which come in pairs. It goes through the samples of one pair in
// turn, but tries the best of each pair before the worst of any.
func takeTurns(lists [][]Sample, limit int) (all []Sample) {
	type ranked struct {
		Sample
		rank int
	}
	var list []ranked
	for i, samples := range lists {
		for j, s := range samples {
			list = append(list, ranked{Sample: s, rank: 2*j + 3*min(i/2, 1)})
		}
	}
	slices.SortStableFunc(list, func(a, b ranked) int { return a.rank - b.rank })
	for _, next := range list {
		if len(all) < limit && !slices.ContainsFunc(all, next.sendsSameAs) {
			all = append(all, next.Sample)
		}
	}
	return all
}

func (s Sample) sendsSameAs(other Sample) bool {
	return s.Data == other.Data && slices.EqualFunc(s.Requests, other.Requests, isSameRequest)
}

// samplesAt returns the ways to send moved for the anchor's row in a table, in the anchor's data.
func (d *deriver) samplesAt(anchor, moved *routes.Request, table string) (samples []Sample) {
	at := d.rows.Use(anchor)
	from := d.rows.Use(moved)
	if len(at.In(table)) == 0 || len(from.In(table)) == 0 {
		return nil
	}
	for _, derived := range d.move(from, at, table) {
		aim := &Aim{Request: derived, table: table, needsOtherState: startApart(at, from, table)}
		if _, writes := from.UpdateIn(table); writes {
			aim.rows = at.In(table)
		}
		samples = append(samples, Sample{Requests: []*routes.Request{anchor, derived}, Data: anchor, Aim: aim})
	}
	return samples
}

// startApart reports whether two requests found their rows in different states, such as "new" and "shipped".
// A state is a column that one of them changes, and that has no amount or time.
func startApart(a, b *rows.Use, table string) bool {
	one, _ := a.UpdateIn(table)
	other, _ := b.UpdateIn(table)
	return slices.ContainsFunc(slices.Concat(one.Columns(), other.Columns()), func(column string) bool {
		here := one.Old[column]
		there := other.Old[column]
		isUnset := here == "" || there == ""
		isState := isUnset || (stateValue.MatchString(here) && stateValue.MatchString(there))
		bothUpdate := one.Row != nil && other.Row != nil
		return bothUpdate && here != there && isState
	})
}
