package candidate

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/config/request"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/routes"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/rows"
)

// This file moves a request to the rows of another one. It replaces the request's ids, and then its credentials.

var (
	// stateValue matches a word or a flag.
	stateValue = regexp.MustCompile(`^(?:[\pL_ -]{1,30}|[01])$`)
	// serialID matches the only values that a report may show, because any other id may be a secret.
	serialID = regexp.MustCompile(`^\d{1,9}$`)
)

// replacement lets a field name another row.
type replacement struct {
	rows.Name
	by *rows.Row
}

func (r replacement) edit() request.Edit {
	return request.Edit{Field: r.Field, Value: r.by.Values[r.Column]}
}

func (r replacement) changesField() bool {
	value := r.edit().Value
	return value != "" && value != r.Field.Value
}

func (r replacement) String() string {
	value := r.edit().Value
	if r.Row.IsKey(r.Column) && serialID.MatchString(r.Field.Value) && serialID.MatchString(value) {
		return fmt.Sprintf("%s in place of %s in %s", value, r.Field.Value, describeField(r.Field))
	}
	return fmt.Sprintf("the %s of another row of %s in %s", r.Column, r.by.Table, describeField(r.Field))
}

func describeField(f request.Field) string {
	switch {
	case f.Place == request.InPath:
		return "its path"
	case f.IsKey:
		return "a key of its body"
	}
	return "its field " + f.Name
}

// move returns versions of the request from that may reach the anchor's row in a table, the most promising first.
func (d *deriver) move(from, anchor *rows.Use, table string) (versions []*routes.Request) {
	replacements, ok := d.replaceIDs(from, anchor, table)
	if !ok {
		return nil
	}
	sharesRow := slices.ContainsFunc(from.In(table), func(row *rows.Row) bool { return slices.ContainsFunc(anchor.Subjects, row.HasKeyOf) })
	mayHitAsItIs := sharesRow || !choosesRow(from.Request) // the data may choose the row, as the oldest job of a queue
	for _, sender := range d.sendersFor(from, anchor, table) {
		if replacements != nil || sender.Sender() != from.Sender() || mayHitAsItIs {
			versions = append(versions, d.derive(from, anchor, replacements, sender))
		}
	}
	// The credentials may select one row and a field another, as in a transfer to somebody else.
	if replacements != nil && len(from.In(table)) > 1 && anchor.Sender() != from.Sender() {
		versions = append(versions, d.derive(from, anchor, nil, anchor.Request))
	}
	return versions
}

// choosesRow reports whether a request has anything by which a client could choose a row.
func choosesRow(r *routes.Request) bool {
	hasInput := r.Body != "" || strings.Contains(r.Target, "?") || strings.Contains(r.Path, routes.Parameter)
	return hasInput || r.Sender() != ""
}

func (d *deriver) derive(from, anchor *rows.Use, replacements []replacement, sender *routes.Request) *routes.Request {
	var edits []request.Edit
	var changes []string
	for _, r := range replacements {
		edits = append(edits, r.edit())
		changes = append(changes, r.String())
	}
	message := from.With(edits...)
	if sender.Sender() != from.Sender() {
		message = d.senders.sendAs(message, sender)
		changes = append(changes, describeSender(sender, anchor.Request))
	}
	text := fmt.Sprintf("%s was sent in the data of %s", from.Route, anchor.Route)
	if changes != nil {
		text += ", with " + strings.Join(slices.Compact(changes), " and ")
	}
	return from.Derive(message, text)
}

func describeSender(sender, anchor *routes.Request) string {
	if sender.Sender() == anchor.Sender() {
		return "that request's credentials"
	}
	return "the credentials of an earlier " + sender.Route
}

// replaceIDs returns the fields of from that must name other rows. ok is false if the anchor's data has no row for a
// field that leads to the table, as when a refund needs an order for a product that nobody has ordered.
func (d *deriver) replaceIDs(from, anchor *rows.Use, table string) (all []replacement, ok bool) {
	chosen := map[*rows.Row]*rows.Row{}
	var taken []*rows.Row
	for _, name := range from.Names {
		if name.Doubtful && (name.Row.Table != table || from.NamesRowIn(table)) {
			continue
		}
		if chosen[name.Row] == nil {
			chosen[name.Row] = d.counterpart(name, from, anchor, table, taken)
			taken = append(taken, chosen[name.Row])
		}
		row := chosen[name.Row]
		if row == nil {
			return nil, false
		}
		if r := (replacement{Name: name, by: row}); r.changesField() {
			all = append(all, r)
		}
	}
	return all, true
}

// counterpart returns the row in the anchor's data that should replace the row which from names, or nil.
// It skips the rows in taken, which replace other rows already.
func (d *deriver) counterpart(name rows.Name, from, anchor *rows.Use, table string, taken []*rows.Row) *rows.Row {
	isFree := func(row *rows.Row) bool { return row.Values[name.Column] != "" && !slices.Contains(taken, row) }
	subjects := anchor.In(name.Row.Table)
	if i := slices.IndexFunc(subjects, isFree); i >= 0 {
		return subjects[i]
	}
	descendsFrom := func(parents []*rows.Row) func(*rows.Row) bool {
		isParent := func(row *rows.Row) bool { return slices.Contains(parents, row) }
		return func(row *rows.Row) bool {
			return isFree(row) && slices.ContainsFunc(d.rows.Ancestors(row, anchor.Request), isParent)
		}
	}
	isInTable := func(row *rows.Row) bool { return row.Table == table }
	if slices.ContainsFunc(d.rows.Ancestors(name.Row, from.Request), isInTable) {
		return d.rows.Newest(name.Row.Table, anchor.Request, descendsFrom(anchor.In(table)))
	}
	if child := d.rows.Newest(name.Row.Table, anchor.Request, descendsFrom(anchor.Subjects)); child != nil {
		return child
	}
	if newest := d.rows.Newest(name.Row.Table, anchor.Request, isFree); newest != nil {
		return newest
	}
	return name.Row // the initial data may have it
}

// sendersFor returns the requests whose credentials the moved request may need, the most promising first.
// The owner of a row is whoever has created it. A request that came from somebody else, such as an administrator,
// tries its own credentials first.
func (d *deriver) sendersFor(from, anchor *rows.Use, table string) (all []*routes.Request) {
	if from.Sender() == "" {
		return []*routes.Request{from.Request}
	}
	ownerTable := table
	if i := slices.IndexFunc(from.Names, func(n rows.Name) bool { return len(anchor.In(n.Row.Table)) > 0 && !n.Doubtful }); i >= 0 {
		ownerTable = from.Names[i].Row.Table
	}
	formerOwner := d.ownerIn(from, ownerTable)
	owner := d.ownerIn(anchor, ownerTable)
	nearest := d.senders.nearest(anchor.Request)
	order := []*routes.Request{nearest, owner, from.Request}
	switch {
	case formerOwner == nil:
	case formerOwner.Sender() == from.Sender():
		order = []*routes.Request{owner, nearest, from.Request}
	case d.senders.isKnownAt(from.Request, anchor.Request):
		order = []*routes.Request{from.Request, nearest, owner}
	}
	for _, r := range order {
		isListed := func(other *routes.Request) bool { return other.Sender() == r.Sender() }
		if r != nil && !slices.ContainsFunc(all, isListed) {
			all = append(all, r)
		}
	}
	return all
}

// ownerIn returns the request with credentials that has created the first subject of u in a table, or nil.
func (d *deriver) ownerIn(u *rows.Use, table string) *routes.Request {
	subjects := u.In(table)
	if len(subjects) == 0 {
		return nil
	}
	if creator := d.rows.Creator(subjects[0]); creator != nil && creator.Sender() != "" {
		return creator
	}
	return nil
}
