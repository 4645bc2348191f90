package candidate

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/lockcheck/lockcheck/internal/config/request"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/routes"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/rows"
)

// This file gives a request a rival with other values. Two equal requests that merge a key into a document write the
// same document, so the loss of one update does not show.

// findVaried returns a candidate for each of operations in which equal requests may hide a lost update.
func (d *deriver) findVaried(operations []*routes.Operation) (all []Candidate) {
	for _, o := range operations {
		u := d.rows.Use(o.Representatives()[0])
		c := Candidate{Name: o.Name + "+varied", Type: Varied, Variation: "with other values", Operations: []*routes.Operation{o}}
		for _, update := range u.Updates {
			if c.Samples != nil || !u.ReadsFirst(update.Row.Table) {
				continue
			}
			merged := mergedFields(u, update)
			c.Table = update.Row.Table
			c.MustBeAimed = merged != nil
			c.Samples = slices.Concat(d.otherRequests(u, update), variations(u, update, merged), beyondNumbers(u, update))
		}
		if c.Samples != nil {
			c.Samples = c.Samples[:min(len(c.Samples), mostAims)]
			all = append(all, c)
		}
	}
	return all
}

// otherRequests moves another request of the operation to the row of u, if that request sets other columns, keys or states.
// An ORM that saves whole rows sends the same statement for all of them.
func (d *deriver) otherRequests(u *rows.Use, update rows.Update) []Sample {
	const mostCompared = 8
	table := update.Row.Table
	others := u.Operation.Requests
	for _, r := range others[:min(len(others), mostCompared)] {
		if r == u.Request || r.Obstacle != "" {
			continue
		}
		other := d.rows.Use(r)
		otherUpdate, found := other.UpdateIn(table)
		if found && (forks(update, otherUpdate) || !slices.Equal(partsSetBy(u, update), partsSetBy(other, otherUpdate))) {
			return takeTurns([][]Sample{d.samplesAt(r, u.Request, table), d.samplesAt(u.Request, r, table)}, 3)
		}
	}
	return nil
}

// forks reports whether two updates lead from one state to different ones, as from "open" to "paid" and to "cancelled".
func forks(a, b rows.Update) bool {
	return slices.ContainsFunc(a.Columns(), func(column string) bool {
		areStates := stateValue.MatchString(a.New[column]) && stateValue.MatchString(b.New[column])
		return areStates && a.Old[column] == b.Old[column] && a.New[column] != b.New[column]
	})
}

// partsSetBy returns the columns that get a value from a field of the request, and the values that it merges into columns.
func partsSetBy(u *rows.Use, update rows.Update) (parts []string) {
	for _, column := range update.Columns() {
		isStored := func(f request.Field) bool { return f.Value == update.New[column] || (f.IsKey && f.Value == column) }
		if slices.ContainsFunc(u.Fields(), isStored) {
			parts = append(parts, column)
		}
	}
	for _, f := range mergedFields(u, update) {
		parts = append(parts, f.Value)
	}
	return parts
}

// mergedFields returns the fields whose values have become a part of a column, such as a key of a document or an
// element of a list. A key counts even if the column had it before.
func mergedFields(u *rows.Use, update rows.Update) (merged []request.Field) {
	for _, f := range u.Fields() {
		selectsRow := slices.ContainsFunc(u.Names, func(n rows.Name) bool { return n.Field.Is(f) && n.Row == update.Row })
		reaches := func(column string) bool {
			isNew := f.IsKey || !hasPart(update.Old[column], f.Value)
			return isNew && hasPart(update.New[column], f.Value)
		}
		if !u.IsFixed(f) && !selectsRow && slices.ContainsFunc(update.Columns(), reaches) {
			merged = append(merged, f)
		}
	}
	return merged
}

// hasPart reports whether value is a part of a list or a document, and stands between separators.
func hasPart(text, value string) bool {
	const separators = "\"',;|[]{}\n"
	if value == "" || text == value {
		return false
	}
	padded := "," + strings.NewReplacer(", ", ",", `": `, `",`, `":`, `",`).Replace(text) + ","
	for {
		before, after, found := strings.Cut(padded, value)
		if !found || before == "" || after == "" {
			return false
		}
		if strings.ContainsAny(before[len(before)-1:], separators) && strings.ContainsAny(after[:1], separators) {
			return true
		}
		padded = value[len(value)-1:] + after
	}
}

// variations returns the samples in which merged fields differ: first the outermost key, and then all values.
func variations(u *rows.Use, update rows.Update, merged []request.Field) (samples []Sample) {
	var values []request.Edit
	for _, f := range merged {
		edit := request.Edit{Field: f, Value: neighbour(f.Value)}
		if !f.IsKey {
			values = append(values, edit)
		} else if samples == nil {
			samples = append(samples, variedSample(u, update, edit))
		}
	}
	if values != nil {
		samples = append(samples, variedSample(u, update, values...))
	}
	return samples
}

// beyondNumbers returns a sample if a field has become a number of the row. The rival moves that number one step
// further, so that a race shows in a column that may only grow or only fall, such as a highest bid.
func beyondNumbers(u *rows.Use, update rows.Update) []Sample {
	for _, f := range u.Fields() {
		sent, err := strconv.Atoi(f.Value)
		if err != nil || slices.ContainsFunc(u.Names, func(n rows.Name) bool { return n.Field.Is(f) && !n.Doubtful }) {
			continue
		}
		for _, column := range update.Columns() {
			if now, err := strconv.ParseFloat(update.New[column], 64); err != nil || now != float64(sent) {
				continue
			}
			further := sent + 1
			if old, _ := strconv.ParseFloat(update.Old[column], 64); old > float64(sent) { // NULL counts as 0
				further = sent - 1
			}
			return []Sample{variedSample(u, update, request.Edit{Field: f, Value: strconv.Itoa(further)})}
		}
	}
	return nil
}

func variedSample(u *rows.Use, update rows.Update, edits ...request.Edit) Sample {
	var places []string
	for _, e := range edits {
		places = append(places, describeField(e.Field))
	}
	change := fmt.Sprintf("one %s was sent with another value in %s", u.Route, strings.Join(slices.Compact(places), " and "))
	derived := u.Derive(u.With(edits...), change)
	aim := &Aim{Request: derived, table: update.Row.Table, rows: []*rows.Row{update.Row}, recorded: &update}
	return Sample{Requests: []*routes.Request{u.Request, derived}, Data: u.Request, Aim: aim}
}

// neighbour returns a value of the same form as value, so that the service is likely to accept it.
func neighbour(value string) string {
	if n, err := strconv.Atoi(value); err == nil {
		return strconv.Itoa(n + 1)
	}
	isASCIIWord := func(r rune) bool { return r <= unicode.MaxASCII && unicode.In(r, unicode.Letter, unicode.Digit) }
	local, _, _ := strings.Cut(value, "@")
	i := strings.LastIndexFunc(local, isASCIIWord)
	if i < 0 {
		return value + "a"
	}
	next := value[i] + 1
	if strings.ContainsAny(value[i:i+1], "9fFzZ") { // f, so that a hexadecimal id stays one
		next = value[i] - 1
	}
	return value[:i] + string(next) + value[i+1:]
}
