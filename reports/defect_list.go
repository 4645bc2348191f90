package reports

import (
	"cmp"
	"fmt"
	"path"
	"strings"
)

// DefectList returns the numbered list for a terminal: a line for each defect, with its harm, what that takes, its request
// and its place. If the list is wider than o.Width, it first drops the folders from the places. It then drops the request
// of each defect that has a place, and at last shortens the harms. Requests and file names are never shortened.
func DefectList(defects []Defect, o Options) string {
	var table defectTable
	for _, where := range []func(Defect) []string{
		func(d Defect) []string { return []string{d.Where(), d.Place()} },
		func(d Defect) []string { return []string{d.Where(), d.shortPlace()} },
		func(d Defect) []string { return []string{cmp.Or(d.shortPlace(), d.Where())} },
	} {
		table = defectTableOf(defects, o, where)
		if table.width() <= o.width() {
			break
		}
	}
	table.fitHarms(o)
	var b strings.Builder
	for i, d := range defects {
		if i == 0 || d.Heading() != defects[i-1].Heading() {
			fmt.Fprintf(&b, "\n%s\n", o.paint(d.style(), d.Heading()))
		}
		fmt.Fprintln(&b, table.line(i))
	}
	return b.String()
}

func (d Defect) style() style {
	if d.class() == mereErrors {
		return warning
	}
	return bad
}

// Where names the defect's first request. "POST /orders +2" means that two more requests are involved.
func (d Defect) Where() string {
	requests := d.Requests()
	if len(requests) > 1 {
		return fmt.Sprintf("%s +%d", requests[0], len(requests)-1)
	}
	return cmp.Or(requests...)
}

func (d Defect) shortPlace() string {
	_, file := path.Split(d.Place())
	return file
}

// defectTable has a row of printable cells for each defect.
type defectTable [][]string

const harmColumn = 1

func defectTableOf(defects []Defect, o Options, where func(Defect) []string) (table defectTable) {
	digits := len(fmt.Sprint(len(defects)))
	for i, d := range defects {
		row := []string{fmt.Sprintf("%*d", digits, i+1)}
		for _, text := range append([]string{d.Harm(), d.Takes()}, where(d)...) {
			row = append(row, o.sanitize(Printable(text)))
		}
		table = append(table, row)
	}
	return table
}

func (t defectTable) columnWidth(column int) (width int) {
	for _, row := range t {
		width = max(width, textWidth(row[column]))
	}
	return width
}

func (t defectTable) width() (width int) {
	for i := range t {
		width = max(width, textWidth(t.line(i)))
	}
	return width
}

func (t defectTable) line(i int) string {
	var b strings.Builder
	for column, text := range t[i] {
		b.WriteString("  " + text + strings.Repeat(" ", t.columnWidth(column)-textWidth(text)))
	}
	return strings.TrimRight(b.String(), " ")
}

// fitHarms shortens the harms until the lines fit, or until the harms would say too little.
func (t defectTable) fitHarms(o Options) {
	const narrowest = 24
	excess := t.width() - o.width()
	room := max(t.columnWidth(harmColumn)-excess, narrowest)
	for _, row := range t {
		row[harmColumn] = o.truncate(row[harmColumn], room)
	}
}
