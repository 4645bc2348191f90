package logs

import (
	"bufio"
	"bytes"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/history"
)

// tableHeader is where a table begins.
type tableHeader struct {
	offset    int // in bytes
	line      int
	separator rune
}

// findHeader returns the first line that names at least two fields.
func (f *Fields) findHeader(begin []byte) (h tableHeader, found bool) {
	for line := range bytes.Lines(begin) {
		h.line++
		for _, h.separator = range ",;\t|" {
			if bytes.ContainsRune(line, h.separator) && f.isHeader(split(line, h.separator)) {
				return h, true
			}
		}
		h.offset += len(line)
	}
	return h, false
}

func split(line []byte, separator rune) []string {
	cells, _ := newCSVReader(bytes.NewReader(line), separator).Read()
	return cells
}

func newCSVReader(in io.Reader, separator rune) *csv.Reader {
	r := csv.NewReader(in)
	r.Comma, r.FieldsPerRecord, r.ReuseRecord = separator, -1, true
	r.TrimLeadingSpace = separator != '\t' // it would also trim separators
	return r
}

// tableRows reads the rows of a table.
type tableRows struct {
	csv    *csv.Reader
	record *limited // bounds the size of a row
	fields *Fields
	above  int // number of lines above the header
	names  [][]byte
	text   []byte
}

// newTableRows skips the lines above the header. The int is the line of an error.
func newTableRows(in *bufio.Reader, fields *Fields) (*tableRows, int, error) {
	begin, _ := in.Peek(peek)
	h, found := fields.findHeader(begin)
	if !found {
		return nil, 1, errors.New("the table has no header: add a line such as time,process,type,f,key")
	}
	for i, line := range slices.Collect(bytes.Lines(begin[:h.offset])) {
		if cells := split(line, h.separator); len(cells) > 2 && slices.ContainsFunc(cells, isOperation) {
			return nil, i + 1, fmt.Errorf("this row is above the header in line %d: move the header to the top", h.line)
		}
	}
	_, _ = in.Discard(h.offset)
	t := &tableRows{record: &limited{r: in, err: errLongLine}, fields: fields, above: h.line - 1}
	t.csv = newCSVReader(t.record, h.separator)
	return t, 0, nil
}

func (t *tableRows) next(r *row) error {
	for {
		t.record.left = history.MaxLine
		record, err := t.csv.Read()
		if t.record.left < 0 {
			r.line++
			return errLongLine
		}
		if parse, ok := errors.AsType[*csv.ParseError](err); ok {
			r.line = t.above + parse.StartLine
			return fmt.Errorf("not CSV: %w; put the cell in quotes, and double the quotes in it", parse.Err)
		}
		if err != nil {
			return err
		}
		line, _ := t.csv.FieldPos(0)
		r.line = t.above + line
		for len(record) > 0 && strings.TrimSpace(record[len(record)-1]) == "" {
			record = record[:len(record)-1]
		}
		switch {
		case len(record) == 0, len(record) == 1 && isComment([]byte(record[0])):
		case t.names == nil || t.repeatsHeader(record):
			t.names = t.names[:0]
			for _, name := range record {
				t.names = append(t.names, []byte(name))
			}
		case len(record) > len(t.names):
			return fmt.Errorf("the row has %d cells, and the header names %d: put a cell with %q in quotes, or name the column", len(record), len(t.names), t.csv.Comma)
		default:
			t.fill(r, record)
			return nil
		}
	}
}

// repeatsHeader reports whether a row is the header of another table that was joined to this one.
func (t *tableRows) repeatsHeader(record []string) bool {
	first := strings.TrimPrefix(record[0], byteOrderMark)
	isFirst := func(name []byte) bool { return strings.EqualFold(string(name), first) }
	return slices.ContainsFunc(t.names, isFirst) && t.fields.isHeader(record)
}

func (t *tableRows) fill(r *row, record []string) {
	r.cells, t.text = r.cells[:0], t.text[:0]
	for i, text := range record {
		from := len(t.text)
		t.text = append(t.text, strings.TrimSpace(text)...)
		r.cells = append(r.cells, cell{name: t.names[i], text: t.text[from:]})
	}
}
