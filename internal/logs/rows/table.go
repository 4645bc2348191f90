package rows

import (
	"bufio"
	"bytes"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/logs/notation"
	"github.com/lockcheck/lockcheck/internal/logs/stream"
)

// Vocabulary tells the header of a table from its title and from its data.
type Vocabulary interface {
	IsHeader(cells []string) bool
	IsEvent(cells []string) bool
}

// HasHeader reports whether a text has a line that is the header of a table.
func HasHeader(text []byte, v Vocabulary) bool {
	_, found := findHeader(text, v)
	return found
}

// tableHeader is where a table begins.
type tableHeader struct {
	offset    int // in bytes
	line      int
	separator rune
}

func findHeader(begin []byte, v Vocabulary) (h tableHeader, found bool) {
	inLog := false
	for line := range bytes.Lines(begin) {
		h.line++
		_, _, timed := notation.FindTime(line)
		if timed || numberedHost.Match(line) {
			inLog, h.offset = true, h.offset+len(line)
			continue
		}
		for _, h.separator = range ",;\t|" {
			if bytes.ContainsRune(line, h.separator) && v.IsHeader(split(line, h.separator)) && (!inLog || hasRow(begin[h.offset:], h.separator)) {
				return h, true
			}
		}
		h.offset += len(line)
	}
	return h, false
}

// numberedHost matches a prefix of docker compose logs that no table has as its first column.
var numberedHost = regexp.MustCompile(`^\S+[-_]\d+ +\| `)

// hasRow reports whether a row follows the first line of a text. Without one, that line may be a list of
// arguments in a stack trace.
func hasRow(text []byte, separator rune) bool {
	r := newCSVReader(bytes.NewReader(text), separator)
	header, _ := r.Read()
	row, _ := r.Read()
	return text[0] != ' ' && len(row) >= min(len(header), 3)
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
	record *stream.Limited // bounds the size of a row
	words  Vocabulary
	above  int      // number of lines above the header
	title  [][]byte // those of them that were not yet read
	names  [][]byte
	text   []byte
}

// Table returns a reader of the rows below the header. If it fails, it also returns the line.
func Table(in *bufio.Reader, v Vocabulary) (_ Reader, line int, err error) {
	begin, _ := in.Peek(stream.Peek)
	h, found := findHeader(begin, v)
	if !found {
		return nil, 1, errors.New("the table has no header: add a line such as time,process,type,f,key")
	}
	title := slices.Collect(bytes.Lines(bytes.Clone(begin[:h.offset])))
	for i, line := range title {
		if v.IsEvent(split(line, h.separator)) {
			return nil, i + 1, fmt.Errorf("this row is above the header in line %d: move the header to the top", h.line)
		}
	}
	_, _ = in.Discard(h.offset)
	t := &tableRows{record: &stream.Limited{R: in, Err: ErrLongLine}, words: v, above: h.line - 1, title: title}
	t.csv = newCSVReader(t.record, h.separator)
	return t, 0, nil
}

func (t *tableRows) Next(r *Row) error {
	if len(t.title) > 0 {
		r.setText(t.title[0])
		r.Line, r.Aside, t.title = t.above-len(t.title)+1, true, t.title[1:]
		return nil
	}
	r.Text, r.Aside = false, false
	for {
		t.record.Left = history.MaxLine
		record, err := t.csv.Read()
		if t.record.Left < 0 {
			r.Line++
			return ErrLongLine
		}
		if parse, ok := errors.AsType[*csv.ParseError](err); ok {
			r.Line = t.above + parse.StartLine
			return fmt.Errorf("not CSV: %w; put the cell in quotes, and double the quotes in it", parse.Err)
		}
		if err != nil {
			return err
		}
		line, _ := t.csv.FieldPos(0)
		r.Line = t.above + line
		for len(record) > 0 && strings.TrimSpace(record[len(record)-1]) == "" {
			record = record[:len(record)-1]
		}
		switch {
		case len(record) == 0, len(record) == 1 && isComment([]byte(record[0])):
		case t.names == nil || t.repeatsHeader(record):
			t.names = t.names[:0]
			for _, name := range record {
				t.names = append(t.names, []byte(columnName(name)))
			}
		case len(record) > len(t.names):
			return fmt.Errorf("the row has %d cells, and the header names %d: put a cell with %q in quotes, or name the column", len(record), len(t.names), t.csv.Comma)
		default:
			t.fill(r, record)
			return nil
		}
	}
}

func columnName(cell string) string {
	return strings.TrimSpace(strings.TrimPrefix(cell, stream.ByteOrderMark))
}

// repeatsHeader reports whether a row is the header of another table that was joined to this one.
func (t *tableRows) repeatsHeader(record []string) bool {
	first := columnName(record[0])
	isFirst := func(name []byte) bool { return strings.EqualFold(string(name), first) }
	return slices.ContainsFunc(t.names, isFirst) && t.words.IsHeader(record)
}

func (t *tableRows) fill(r *Row, record []string) {
	r.Cells, t.text = r.Cells[:0], t.text[:0]
	for i, text := range record {
		from := len(t.text)
		t.text = append(t.text, strings.TrimSpace(text)...)
		r.Cells = append(r.Cells, Cell{Name: t.names[i], Text: t.text[from:]})
	}
}
