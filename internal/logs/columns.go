package logs

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/logs/notation"
	"github.com/lockcheck/lockcheck/internal/logs/rows"
)

// column is what is known about one name of a field, in all logs.
type column struct {
	name string
	read bool // a field of events is read from it
	seen bool
	// cell is its value in the row with the number row.
	cell rows.Cell
	row  int

	// The rest is about columns that are not read.
	first   string
	varies  bool
	lacking [fieldCount]place // the first event that has this column, but not that field
	failure place             // the first event without a type in which it looks like a failure
	reader  place             // the first acquire without a value in which it looks like a read mode
}

// columns finds the fields of an event in a row.
type columns struct {
	fields    *Fields
	byName    map[string]*column // by normal name
	bySpelled map[string]*column
	sources   [fieldCount][][]*column
	row       int
	unread    []*column // those that have a value in the current row
	joined    [fieldCount][]byte
	// supplied has the fields of the current row that its message gave.
	supplied   [fieldCount]rows.Cell
	isSupplied [fieldCount]bool
	manyFiles  bool
}

func newColumns(fields *Fields, manyFiles bool) *columns {
	c := &columns{fields: fields, manyFiles: manyFiles, byName: map[string]*column{}, bySpelled: map[string]*column{}}
	for f := range fieldCount {
		for _, names := range fields.alternatives(f) {
			var parts []*column
			for _, name := range names {
				part := c.named(name)
				part.read, parts = true, append(parts, part)
			}
			c.sources[f] = append(c.sources[f], parts)
		}
	}
	return c
}

func (c *columns) named(name string) *column {
	if c.byName[name] == nil {
		c.byName[name] = &column{name: name}
	}
	return c.byName[name]
}

// load makes a row the current one.
func (c *columns) load(r *rows.Row) error {
	c.row++
	c.withdraw(c.unread[:0])
	for _, cell := range r.Cells {
		col := c.bySpelled[string(cell.Name)]
		if col == nil {
			if len(c.bySpelled) >= MaxFields && r.Text && !c.fields.isRead(cell.Name) {
				continue // any word before an equals sign is a name
			}
			if len(c.bySpelled) >= MaxFields && !r.Text {
				return fmt.Errorf("the logs have more than %d different fields: keep only those about locks", MaxFields)
			}
			col = c.named(normalName(string(cell.Name)))
			c.bySpelled[string(cell.Name)], col.seen = col, true
		}
		if col.row == c.row && col.read && !bytes.Equal(col.cell.Text, cell.Text) {
			return fmt.Errorf("%s occurs twice, as %s and %s: rename one", quote(cell.Name), quote(col.cell.Text), quote(cell.Text))
		}
		col.cell, col.row = cell, c.row
		if !col.read && len(cell.Text) > 0 && col.name != "" && col.name != hostField && col.name != pidField { // a column without a name numbers the rows
			c.unread = append(c.unread, col)
		}
	}
	return nil
}

// supply sets a field of the current row. --field and --ignore take precedence.
func (c *columns) supply(f field, cell rows.Cell) {
	name := normalName(string(cell.Name))
	if c.fields.mapped[f] != nil && !c.isSupplied[f] && len(c.get(f).Text) > 0 || f != fieldTime && slices.Contains(c.fields.ignored, name) {
		return
	}
	c.supplied[f], c.isSupplied[f] = cell, true
	c.unread = slices.DeleteFunc(c.unread, func(col *column) bool { return col.name == name })
}

// withdraw takes back the supplied fields, and sets the columns that are not read.
func (c *columns) withdraw(unread []*column) { c.isSupplied, c.unread = [fieldCount]bool{}, unread }

// get returns a field of the current row, or an empty cell.
func (c *columns) get(f field) rows.Cell {
	if c.isSupplied[f] {
		return c.supplied[f]
	}
	for _, parts := range c.sources[f] {
		if len(parts) == 1 {
			if col := parts[0]; col.row == c.row && (len(col.cell.Text) > 0 || f == fieldValue) {
				return col.cell
			}
			continue
		}
		separator := byte('/')
		if f == fieldTime || f == fieldF { // a date and a time of day, or the words of a message
			separator = ' '
		}
		text := c.joined[f][:0]
		for _, col := range parts {
			if col.row == c.row && len(col.cell.Text) > 0 {
				text = append(append(text, separator), col.cell.Text...)
			}
		}
		if c.joined[f] = text; len(text) > 0 {
			return rows.Cell{Name: parts[0].cell.Name, Text: text[1:]}
		}
	}
	return rows.Cell{}
}

// skip says that a field of the current row is not read, because only events of the resource have it.
func (c *columns) skip(f field) {
	if c.fields.mapped[f] != nil || len(c.sources[f]) == 0 {
		return
	}
	if col := c.sources[f][0][0]; col.row == c.row && len(col.cell.Text) > 0 {
		c.unread = append(c.unread, col)
	}
}

// Values that would change the meaning of an event if their field were read.
var (
	failures  = []string{"false", "no", "fail", "failed", "failure", "error", "timeout", "denied", "refused", "busy"}
	readModes = []string{"read", "shared"}
)

func isNumber(text string) bool {
	_, ok := notation.ParseDecimal([]byte(text))
	return ok
}

func isOneOf(text []byte, words []string) bool {
	return slices.ContainsFunc(words, func(word string) bool { return len(word) == len(text) && strings.EqualFold(word, string(text)) })
}

// observe records the columns that an event at a place leaves unread, and the fields that it lacks.
func (c *columns) observe(at place, lacks []field) {
	for _, col := range c.unread {
		text := col.cell.Text
		if col.first == "" {
			col.first = string(text)
		}
		col.varies = col.varies || col.first != string(text)
		for _, f := range lacks {
			col.lacking[f] = cmp.Or(col.lacking[f], at)
			switch {
			case f == fieldType && isOneOf(text, failures):
				col.failure = cmp.Or(col.failure, at)
			case f == fieldValue && isOneOf(text, readModes):
				col.reader = cmp.Or(col.reader, at)
			}
		}
	}
}

// loggerWords are part of the names of fields that loggers add.
var loggerWords = []string{"level", "levelname", "severity", "logger", "caller", "host", "hostname", "node", "pid", "thread"}

// ofLogger reports whether the column names neither a lock, nor a time, nor an outcome.
func (col *column) ofLogger() bool {
	return resemblance(col.name, loggerWords) >= 0 && resemblance(col.name, slices.Concat(usualNames[fieldKey], usualNames[fieldTime])) < 0
}

// ignored returns the columns that events had, but that were not read, by name.
func (c *columns) ignored() []*column {
	all := slices.SortedFunc(maps.Values(c.byName), func(a, b *column) int { return cmp.Compare(a.name, b.name) })
	return slices.DeleteFunc(all, func(col *column) bool { return col.first == "" || c.fields.ignores(col.name) })
}

// standIn returns an ignored column that may hold a field which some event lacks, with that field
// and the place of that event. It returns nil if there is none.
func (c *columns) standIn() (*column, field, place) {
	ignored := slices.DeleteFunc(c.ignored(), (*column).ofLogger)
	for _, f := range []field{fieldTime, fieldKey, fieldToken, fieldTTL} {
		if col := likeliest(ignored, f); col != nil && col.lacking[f] != 0 && (f != fieldToken || isNumber(col.first)) {
			return col, f, col.lacking[f]
		}
	}
	for _, col := range ignored {
		switch {
		case col.failure != 0:
			return col, fieldType, col.failure
		case col.reader != 0:
			return col, fieldValue, col.reader
		case col.varies && col.lacking[fieldTime] != 0:
			return col, fieldTime, col.lacking[fieldTime]
		case col.varies && col.lacking[fieldKey] != 0:
			return col, fieldKey, col.lacking[fieldKey]
		}
	}
	return nil, 0, 0
}

// checkRules returns an error if a rule names a field that no log has.
func (c *columns) checkRules() error {
	for f, alternatives := range c.fields.mapped {
		for _, name := range slices.Concat(alternatives...) {
			if !c.byName[name].seen {
				return fmt.Errorf("%w: %s: no log has a field %s", ErrOption, fieldFlag(field(f), name), quote(name))
			}
		}
	}
	return nil
}
