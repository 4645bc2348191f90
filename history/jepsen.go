package history

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
)

// ednDecoder decodes events written as EDN maps, one after another or in one
// vector: Jepsen's history.edn and porcupine's key-value histories. Keys and names
// may be keywords, symbols or texts. Tags of maps, like those of Jepsen's own
// records, are ignored.
type ednDecoder struct {
	edn   ednReader
	open  byte // opening bracket of the vector or list around the maps
	cut   bool
	buf   []byte
	spans [fieldCount]span
}

// span is the position of a field's JSON text in buf.
type span struct {
	from, to int
	kind     form
	stated   bool
}

type field uint8

const (
	fieldIndex field = iota
	fieldTime
	fieldToken
	fieldOp
	fieldTTL
	fieldUntil
	fieldProcess
	fieldType
	fieldF
	fieldKey
	fieldClient
	fieldError
	fieldValue
	fieldCount
)

var fieldNames = [fieldCount]string{
	"index", "time", "token", "op", "ttl", "until",
	"process", "type", "f", "key", "client", "error", "value",
}

func (d *ednDecoder) truncated() bool { return d.cut }
func (d *ednDecoder) offset() int64   { return d.edn.offset() }

func (d *ednDecoder) next(r *record) error {
	err := d.event(r)
	switch {
	case err == nil || err == io.EOF:
		return err
	case err == errCut:
		d.cut = true
		return io.EOF
	case err == errLongForm:
		return &SyntaxError{Line: d.edn.line, Msg: fmt.Sprintf("an event is longer than %d bytes", d.edn.max)}
	case err == errCloseForm:
		return &SyntaxError{Line: d.edn.line, Msg: "unexpected closing bracket"}
	}
	if d.edn.err != nil && err == d.edn.err { // the error comes from the reader, not from the text
		return err
	}
	return &SyntaxError{Line: d.edn.line, Msg: err.Error()}
}

func (d *ednDecoder) event(r *record) error {
	for {
		c, err := d.edn.skipBlanks()
		switch {
		case err == io.EOF && d.open != 0:
			return errCut
		case err != nil:
			return err
		case d.open == 0 && (c == '[' || c == '('):
			d.open = c
			d.edn.skip()
			continue
		case d.open != 0 && c == closing(d.open):
			d.open = 0
			d.edn.skip()
			continue
		}
		d.edn.bytesLeft = d.edn.max
		if c == '#' {
			if found, err := d.tag(); err != nil {
				return err
			} else if !found {
				continue
			}
		} else if c != '{' {
			return fmt.Errorf("not an event: unexpected %q, want a map in braces", c)
		}
		d.edn.skip()
		line := d.edn.line
		if err := d.fields(); err != nil {
			return err
		}
		if err := d.fill(r); err != nil {
			return err
		}
		r.line = line
		return nil
	}
}

// tag skips a tag and stops before the brace of its map. If the form is discarded,
// tag skips all of it and returns found false.
func (d *ednDecoder) tag() (found bool, err error) {
	d.edn.skip()
	c, err := d.edn.peekInForm()
	if err != nil {
		return false, err
	}
	if c == '_' {
		d.edn.skip()
		d.buf, _, err = d.edn.form(d.buf[:0], 0)
		return false, err
	}
	if d.buf, err = d.edn.token(d.buf[:0]); err != nil {
		return false, err
	}
	if c, err = d.edn.skipBlanks(); err == io.EOF {
		return false, errCut
	} else if err != nil {
		return false, err
	}
	if c != '{' || len(d.buf) == 0 {
		return false, fmt.Errorf("not an event: unexpected %q after a tag, want a map in braces", c)
	}
	return true, nil
}

// fields reads a map after its opening brace and keeps the fields of an event.
func (d *ednDecoder) fields() error {
	d.spans = [fieldCount]span{}
	d.buf = d.buf[:0]
	for {
		done, err := d.edn.skipClosing('{')
		if err != nil || done {
			return err
		}
		start := len(d.buf)
		var kind form
		d.buf, kind, err = d.edn.form(d.buf, 1)
		if err == errCloseForm { // after a discarded form
			d.buf = d.buf[:start]
			continue
		}
		if err != nil {
			return err
		}
		f := fieldCount
		if kind == formName {
			f = field(slices.Index(fieldNames[:], string(plainText(d.buf[start:]))))
		}
		if d.buf, kind, err = d.edn.form(d.buf[:start], 1); err != nil {
			return noValue(err)
		}
		if f >= fieldCount {
			d.buf = d.buf[:start]
			continue
		}
		if d.spans[f].stated {
			return fmt.Errorf("%q occurs twice", fieldNames[f])
		}
		d.spans[f] = span{start, len(d.buf), kind, kind != formNil || f == fieldValue}
	}
}

// fill creates a record from the fields.
func (d *ednDecoder) fill(r *record) (err error) {
	*r = record{}
	wholeNumber := func(f field) (n int64, stated bool) {
		s := d.spans[f]
		if !s.stated || err != nil {
			return 0, false
		}
		b := d.buf[s.from:s.to]
		n, bad := strconv.ParseInt(string(b), 10, 64)
		if s.kind != formInt || bad != nil {
			err = fmt.Errorf("%q is %s, want a whole number", fieldNames[f], quoted(b))
		}
		return n, true
	}
	r.index, r.hasIndex = wholeNumber(fieldIndex)
	r.time, r.hasTime = wholeNumber(fieldTime)
	r.token, r.hasToken = wholeNumber(fieldToken)
	r.op, r.hasOp = wholeNumber(fieldOp)
	r.ttl, _ = wholeNumber(fieldTTL)
	r.until, _ = wholeNumber(fieldUntil)
	if err != nil {
		return err
	}
	text := func(f field) []byte {
		if s := d.spans[f]; s.stated {
			return plainText(d.buf[s.from:s.to])
		}
		return nil
	}
	r.process, r.typ, r.f = text(fieldProcess), text(fieldType), text(fieldF)
	r.key, r.client, r.error = text(fieldKey), text(fieldClient), text(fieldError)
	if s := d.spans[fieldValue]; s.stated {
		r.value = d.buf[s.from:s.to]
	}
	return normalizeImported(r)
}

// quoted prints the beginning of a text in quotes.
type quoted string

func (q quoted) String() string {
	const most = 40
	if len(q) > most {
		return fmt.Sprintf("%q...", string(q[:most]))
	}
	return fmt.Sprintf("%q", string(q))
}

// normalizeImported checks the fields that every event needs. Jepsen's tests may write a
// timeout or the token of a grant as the value, as in {:client "hz.client_1"
// :fence 7 :uid "..."} for Hazelcast. normalizeImported moves these to their own fields.
func normalizeImported(r *record) error {
	if len(r.process) == 0 {
		return errors.New("not an event: no :process")
	}
	if len(r.typ) == 0 {
		return errors.New("not an event: no :type")
	}
	if t := string(r.typ); (t == string(Info) || t == string(Fail)) && string(r.value) == `"timed-out"` {
		r.value = nil
		if r.error == nil {
			r.error = []byte("timed-out")
		}
	}
	if string(r.typ) == string(OK) && kindOf(r.f) == KindAcquire && bytes.HasPrefix(r.value, []byte("{")) {
		var grant struct{ Fence int64 }
		if json.Unmarshal(r.value, &grant) == nil && grant.Fence > 0 { // 0 means none
			r.token, r.hasToken = grant.Fence, true
		}
	}
	return nil
}

// logDecoder decodes the lines that Jepsen logs while it runs:
//
//	INFO  jepsen.util - 0	:invoke	:read	nil
//
// with process, type, operation, value and perhaps an error, separated by tabs or
// blanks. It skips other lines of the log. A log has no times.
type logDecoder struct {
	lines *lines
	edn   ednReader
	buf   []byte
	cut   bool
}

// loggers are the namespaces that log operations: the first from Jepsen 0.3.12 on, the second before.
var loggers = [][]byte{[]byte("jepsen.print"), []byte("jepsen.util")}

func (d *logDecoder) truncated() bool { return d.cut }
func (d *logDecoder) offset() int64   { return d.lines.offset() }

func (d *logDecoder) next(r *record) error {
	for {
		line, err := d.lines.next()
		if err != nil {
			return lineError(d.lines, err)
		}
		process, rest, ok := parseLogEvent(line)
		if !ok {
			continue
		}
		if err := d.parse(process, rest, r); err != nil {
			if d.lines.cut {
				d.cut = true
				return io.EOF
			}
			return &SyntaxError{Line: d.lines.n, Msg: err.Error()}
		}
		r.line = d.lines.n
		r.unterminated = d.lines.cut
		return nil
	}
}

// parseLogEvent returns the process in a line that logs an event, and the rest of the
// line. It returns false for other lines of a log.
func parseLogEvent(line []byte) (process, rest []byte, ok bool) {
	line, logged := cutLogger(line)
	process, rest = cutWord(line)
	typ, _ := cutWord(rest)
	if len(process) == 0 || len(typ) == 0 || typ[0] != ':' {
		return nil, nil, false
	}
	if allDigits(process) {
		return process, rest, true
	}
	switch Type(typ[1:]) {
	case Invoke, OK, Fail, Info:
		return process, rest, logged
	}
	return nil, nil, false
}

// cutLogger returns what follows the first of the loggers in a line, or the line and false if it
// has none. A later one is part of the message, such as an error's stack.
func cutLogger(line []byte) (message []byte, found bool) {
	message, head := line, line
	for _, logger := range loggers {
		if i := bytes.Index(head, logger); i >= 0 {
			// Drop the colon of a keyword, as ednReader does.
			message, head, found = bytes.TrimLeft(line[i+len(logger):], " \t:-"), line[:i], true
		}
	}
	return message, found
}

func allDigits(b []byte) bool {
	return !bytes.ContainsFunc(b, func(r rune) bool { return r < '0' || r > '9' })
}

// cutWord splits off the first word of a line.
func cutWord(line []byte) (w, rest []byte) {
	line = bytes.TrimLeft(line, " \t")
	if i := bytes.IndexAny(line, " \t"); i >= 0 {
		return line[:i], line[i:]
	}
	return line, nil
}

func (d *logDecoder) parse(process, rest []byte, r *record) error {
	*r = record{process: process}
	var typ, f []byte
	typ, rest = cutWord(rest)
	f, rest = cutWord(rest)
	if len(f) == 0 {
		return errors.New("not an event: no operation after its type")
	}
	r.typ, r.f = bytes.TrimPrefix(typ, []byte(":")), bytes.TrimPrefix(f, []byte(":"))
	d.edn = ednReader{buf: rest, line: 1, bytesLeft: len(rest) + 1}
	value, _, err := d.edn.form(d.buf[:0], 0)
	d.buf = value
	switch {
	case err == errCut && len(bytes.TrimSpace(rest)) == 0: // no value
	case err != nil && string(process) == Nemesis:
		r.value = appendText(nil, string(bytes.TrimSpace(rest)))
	case err != nil:
		return fmt.Errorf("value %s: %w", quoted(bytes.TrimSpace(rest)), err)
	default:
		r.value = value
		r.error = plainText(bytes.TrimSpace(d.edn.buf[d.edn.pos:]))
		r.error = bytes.TrimPrefix(r.error, []byte(":"))
	}
	return normalizeImported(r)
}
