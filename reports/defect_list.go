package reports

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"
)

// DefectList returns the numbered list for a terminal: a line for each defect, with its harm, what that takes, its request
// and its place. To fit o.Width, it leaves out folders, and then shortens requests and harms. It never cuts a file's name.
func DefectList(defects []Defect, o Options) string {
	rows := defectRows(defects, o, func(place string) string { return place })
	if rows.width() > o.width() {
		rows = defectRows(defects, o, shortPlace)
	}
	rows.fit(o)
	var b strings.Builder
	for i, d := range defects {
		if i == 0 || d.Heading() != defects[i-1].Heading() {
			fmt.Fprintf(&b, "\n%s\n", o.paint(d.style(), d.Heading()))
		}
		fmt.Fprintln(&b, rows.line(i))
	}
	return b.String()
}

func (d Defect) style() style {
	if d.class() == mereErrors {
		return warning
	}
	return bad
}

// Where returns the first request, and the number of the others, as in "POST /orders +2".
func (d Defect) Where() string {
	requests := d.Requests()
	if len(requests) > 1 {
		return fmt.Sprintf("%s +%d", requests[0], len(requests)-1)
	}
	return cmp.Or(requests...)
}

func shortPlace(place string) string {
	return place[len(place)-min(len(place), len(path.Base(place))):]
}

// The columns of the list.
const (
	numberColumn = iota
	harmColumn
	takesColumn
	requestColumn
	placeColumn
	defectColumns
)

type defectTable [][defectColumns]string

func defectRows(defects []Defect, o Options, shown func(place string) string) (rows defectTable) {
	digits := len(fmt.Sprint(len(defects)))
	for i, d := range defects {
		row := [defectColumns]string{"", d.Harm(), d.Takes(), d.Where(), shown(d.Place())}
		for column, text := range row {
			row[column] = o.sanitize(Printable(text))
		}
		row[numberColumn] = fmt.Sprintf("%*d", digits, i+1)
		rows = append(rows, row)
	}
	return rows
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

// fit narrows the wider one of the harms and the requests, until the lines fit or those columns would say too little.
func (t defectTable) fit(o Options) {
	const narrowest = 18
	harms, requests := t.columnWidth(harmColumn), t.columnWidth(requestColumn)
	for excess := t.width() - o.width(); excess > 0 && max(harms, requests) > narrowest; excess-- {
		if harms > requests {
			harms--
		} else {
			requests--
		}
	}
	for i := range t {
		t[i][harmColumn] = o.truncate(t[i][harmColumn], harms)
		t[i][requestColumn] = o.truncateMiddle(t[i][requestColumn], requests)
	}
}

// truncateMiddle shortens a request to n columns. It keeps the method and the end of the path, which tell routes apart.
func (o Options) truncateMiddle(request string, n int) string {
	if textWidth(request) <= n {
		return request
	}
	method, _, _ := strings.Cut(request, " ")
	head := o.truncate(request, min(textWidth(method)+2, n/2))
	tail := []rune(request)
	for textWidth(head)+textWidth(string(tail)) > n {
		tail = tail[1:]
	}
	if i := slices.Index(tail, '/'); i >= 0 { // half a word only confuses
		tail = tail[i:]
	}
	return head + string(tail)
}
