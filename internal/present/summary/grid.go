package summary

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/reports"
)

// grid is a table of what was covered.
type grid struct {
	Title, Legend string
	Columns       []string // the first is that of the rows' names
	Rows          []gridRow
}

type gridRow struct {
	Name, Hint string
	Cells      []cell
}

type cell struct {
	Text  string
	Class string // "good", "partial", "missing", "bad", or "" for an empty cell
	Link  string // id of a finding, or ""
}

// Open reports whether something in the row failed, or was not tested.
func (r gridRow) Open() bool {
	return slices.ContainsFunc(r.Cells, func(c cell) bool { return c.Class != "" && c.Class != "good" })
}

func (s *Summary) grids() (all []grid) {
	if s.Program == "" { // the page of a program has the answers to its questions instead
		all = append(all, s.promiseGrid())
	}
	if g := s.moveGrid(); len(g.Rows) > 0 {
		all = append(all, g)
	}
	return all
}

// promiseGrid has the verdict on each property in each scenario.
func (s *Summary) promiseGrid() grid {
	g := grid{
		Title: "Promises", Columns: append([]string{"scenario"}, checker.PropertyNames()...),
		Legend: "A scenario does not test the promise of an empty cell. A violation is not counted if it is excused, or left out by --gate.",
	}
	for _, r := range s.rows {
		shown := gridRow{Name: r.Title}
		for _, property := range checker.PropertyNames() {
			shown.Cells = append(shown.Cells, s.promise(r, property))
		}
		g.Rows = append(g.Rows, shown)
	}
	return g
}

func (s *Summary) promise(in *row, property string) cell {
	some := func(status reports.Status, v checker.Verdict, counts bool) bool {
		return slices.ContainsFunc(in.runs, func(r *reports.Run) bool {
			return (status == "" || r.Status == status) && r.Verdict(property) == v && (!counts || r.Counts(property))
		})
	}
	link := ""
	if len(in.findings) > 0 {
		i := slices.IndexFunc(in.findings, func(f *finding) bool { return slices.Contains(f.run.Violated(), property) })
		link = s.anchor(in.findings[max(i, 0)])
	}
	switch {
	case some(reports.Violation, checker.Violated, true):
		return cell{"✕ violated", "bad", link}
	case some("", checker.Violated, true):
		return cell{"✕ known", "bad", ""}
	case some("", checker.Violated, false):
		return cell{"not counted", "partial", ""}
	case some(reports.Pass, checker.Held, false), some(reports.Violation, checker.Held, false):
		return cell{"✓ held", "good", ""}
	case !slices.ContainsFunc(in.runs, func(r *reports.Run) bool { return r.Status.Conclusive() }), some("", checker.Unknown, false):
		return cell{"? no verdict", "missing", link}
	}
	return cell{}
}

// moveGrid says how many situations the stories tested for each move, and for each way to disturb it.
func (s *Summary) moveGrid() grid {
	g := grid{Title: s.legend.Title, Columns: []string{s.legend.Row}, Legend: "A cell says " + s.legend.Cell + "."}
	sum, names, withs := reports.Grid{}, map[string]bool{}, map[string]bool{}
	for _, c := range s.Coverage {
		for at, share := range c.Grid {
			sum[at] = reports.Share{Covered: sum[at].Covered + share.Covered, Planned: sum[at].Planned + share.Planned}
			names[at.Move], withs[at.With] = true, true
		}
	}
	columns, table := slices.Sorted(maps.Keys(withs)), s.legend.Rows
	for _, with := range columns {
		g.Columns = append(g.Columns, cmp.Or(with, s.legend.Plain))
	}
	place := func(name string) int {
		return slices.IndexFunc(table, func(m explore.Term) bool { return m.Name == name })
	}
	for _, name := range slices.SortedFunc(maps.Keys(names), func(a, b string) int { return cmp.Or(place(a)-place(b), strings.Compare(a, b)) }) {
		shown := gridRow{Name: name}
		if i := place(name); i >= 0 {
			shown.Hint = table[i].Meaning
		}
		for _, with := range columns {
			shown.Cells = append(shown.Cells, shareCell(sum[reports.Cell{Move: name, With: with}]))
		}
		g.Rows = append(g.Rows, shown)
	}
	return g
}

func shareCell(s reports.Share) cell {
	c := cell{Text: fmt.Sprintf("%d of %d", s.Covered, s.Planned), Class: "partial"}
	switch {
	case s.Planned == 0:
		return cell{}
	case s.Covered == s.Planned:
		c.Class = "good"
	case s.Covered == 0:
		c.Class = "missing"
	}
	return c
}
