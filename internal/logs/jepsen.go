package logs

import (
	"cmp"
	"io"
	"strconv"

	"github.com/lockcheck/lockcheck/history"
)

// jepsenRows reads the formats of Jepsen and porcupine.
type jepsenRows struct {
	scanner *history.Scanner
	latest  int64
}

func (j *jepsenRows) next(r *row) error {
	s := j.scanner
	if !s.Scan() {
		if s.Truncated() {
			return io.ErrUnexpectedEOF
		}
		return cmp.Or(s.Err(), io.EOF)
	}
	e := s.Event()
	r.line, r.cells = s.Line(), r.cells[:0]
	text := func(f field, text string) {
		r.cells = append(r.cells, cell{name: []byte(f.String()), text: []byte(text)})
	}
	number := func(f field, n int64) { text(f, strconv.FormatInt(n, 10)) }
	number(fieldIndex, e.Index)
	if time, stated := s.StatedTime(); stated {
		j.latest = max(j.latest, time) // the order of the lines counts, although times may go back a little
		number(fieldTime, j.latest)
	}
	text(fieldProcess, e.Process)
	text(fieldType, string(e.Type))
	text(fieldF, e.F)
	text(fieldKey, e.Key)
	text(fieldClient, e.Client)
	text(fieldError, e.Error)
	r.cells = append(r.cells, cell{name: []byte(fieldValue.String()), text: e.Value, json: e.Value})
	if e.Token != nil {
		number(fieldToken, *e.Token)
	}
	if e.Op != nil {
		number(fieldOp, *e.Op)
	}
	if e.TTL != 0 {
		number(fieldTTL, e.TTL)
	}
	if e.Until != 0 {
		number(fieldUntil, e.Until+j.latest-e.Time)
	}
	return nil
}
