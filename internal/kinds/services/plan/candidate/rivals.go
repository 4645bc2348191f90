package candidate

import (
	"fmt"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/config/request"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/routes"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/rows"
)

// This file gives a request a rival of its own operation that is about other rows. A duplicate may stop at a guard
// that these rivals pass, such as a unique index on the user and the event.

// findRivals returns the candidates in which operations meet themselves with another client, or with other rows.
func (d *deriver) findRivals(operations []*routes.Operation) (all []Candidate) {
	variants := []struct {
		suffix, words string
		samplesOf     func(*rows.Use) []Sample
	}{
		{"+other-client", "by another client", d.byOtherClient},
		{"+sibling", "for a sibling row", d.forSibling},
		{"+exchanged", "with its rows exchanged", d.withRowsExchanged},
	}
	for _, o := range operations {
		for _, v := range variants {
			var samples []Sample
			for _, r := range slices.Backward(o.Representatives()) { // the later a test, the more rows and clients exist
				if samples == nil && r.ChecksWritesOf(o) {
					samples = v.samplesOf(d.rows.Use(r))
				}
			}
			if samples != nil {
				all = append(all, Candidate{Name: o.Name + v.suffix, Type: Varied, Variation: v.words, Operations: []*routes.Operation{o}, Samples: samples})
			}
		}
	}
	return all
}

func rivalSample(u *rows.Use, message request.Recorded, change string) Sample {
	derived := u.Derive(message, fmt.Sprintf("one %s was sent with %s", u.Route, change))
	return Sample{Requests: []*routes.Request{u.Request, derived}, Data: u.Request, Aim: &Aim{Request: derived, PassesGuard: true}}
}

// byOtherClient lets another client ask for the rows that u names.
func (d *deriver) byOtherClient(u *rows.Use) []Sample {
	if !slices.ContainsFunc(u.Names, func(n rows.Name) bool { return !n.Doubtful }) {
		return nil
	}
	other := d.senders.otherClient(u.Request)
	if other == nil {
		return nil
	}
	sample := rivalSample(u, d.senders.sendAs(u.Recorded, other), "the credentials of another client of the tests")
	return []Sample{d.withClient(sample, []*rows.Use{u}, other)}
}

// forSibling lets the rival change another row with the same parent, as when each of two admins of a team steps down.
// The request must read the table before it writes, or else no rule can span both rows.
func (d *deriver) forSibling(u *rows.Use) []Sample {
	for _, update := range u.Updates {
		row := update.Row
		sibling := d.rows.Sibling(row, u.Request)
		if sibling == nil || !u.ReadsFirst(row.Table) {
			continue
		}
		exchange := map[*rows.Row]*rows.Row{row: sibling}
		if samples := d.withRows(u, exchange, sibling); samples != nil {
			return samples
		}
	}
	return nil
}

// withRowsExchanged lets the rival go the other way between two rows of a table, as a transfer back does.
func (d *deriver) withRowsExchanged(u *rows.Use) []Sample {
	if len(u.Updates) < 2 {
		return nil
	}
	for i, one := range u.Updates {
		j := slices.IndexFunc(u.Updates[i+1:], func(other rows.Update) bool { return other.Row.Table == one.Row.Table })
		if j < 0 {
			continue
		}
		other := u.Updates[i+1+j].Row
		samples := d.withRows(u, map[*rows.Row]*rows.Row{one.Row: other, other: one.Row}, one.Row, other)
		for _, s := range samples {
			s.Aim.PassesGuard = false // the rival matters for its order of locks, even if duplicates get through
		}
		return samples
	}
	return nil
}

// withRows returns the samples whose rival names other rows: first with the credentials of u, and then with those of
// whoever has created one of owned. A parent of a row is replaced by the like parent of its substitute.
func (d *deriver) withRows(u *rows.Use, substitutes map[*rows.Row]*rows.Row, owned ...*rows.Row) (samples []Sample) {
	var edits []request.Edit
	var changes []string
	for _, name := range u.Names {
		r := replacement{Name: name, by: d.substitute(name.Row, substitutes, u.Request)}
		isDoubtful := name.Doubtful && (substitutes[name.Row] == nil || u.NamesRowIn(name.Row.Table))
		if r.by != nil && !isDoubtful && r.changesField() {
			edits = append(edits, r.edit())
			changes = append(changes, r.String())
		}
	}
	message := u.With(edits...)
	if edits != nil {
		samples = append(samples, rivalSample(u, message, strings.Join(changes, " and ")))
	}
	for _, row := range owned {
		if owner := d.rows.Creator(row); owner != nil && owner.Sender() != "" && owner.Sender() != u.Sender() {
			change := strings.Join(append(slices.Clone(changes), "the credentials of an earlier "+owner.Route), " and ")
			samples = append(samples, rivalSample(u, d.senders.sendAs(message, owner), change))
		}
	}
	return samples
}

// substitute returns the row that takes the place of row, or nil.
func (d *deriver) substitute(row *rows.Row, substitutes map[*rows.Row]*rows.Row, r *routes.Request) *rows.Row {
	if by := substitutes[row]; by != nil {
		return by
	}
	for child, by := range substitutes { // there are at most two, and no ancestor of both gets a substitute
		own := d.rows.Ancestors(child, r)
		others := d.rows.Ancestors(by, r)
		i := slices.Index(own, row)
		hasPlace := 0 <= i && i < len(others)
		if hasPlace && others[i].Table == row.Table && others[i] != row {
			return others[i]
		}
	}
	return nil
}
