package rows

import (
	"cmp"
	"io"
	"strconv"

	"github.com/lockcheck/lockcheck/history"
)

// Jepsen returns a reader of the events of a scanner, for the formats of Jepsen and porcupine.
func Jepsen(s *history.Scanner) Reader { return &jepsenRows{scanner: s} }

type jepsenRows struct {
	scanner *history.Scanner
	latest  int64
}

func (j *jepsenRows) Next(r *Row) error {
	s := j.scanner
	if !s.Scan() {
		if s.Truncated() {
			return io.ErrUnexpectedEOF
		}
		return cmp.Or(s.Err(), io.EOF)
	}
	e := s.Event()
	r.Line, r.Cells = s.Line(), r.Cells[:0]
	text := func(name string, text string) {
		r.Cells = append(r.Cells, Cell{Name: []byte(name), Text: []byte(text)})
	}
	number := func(name string, n int64) { text(name, strconv.FormatInt(n, 10)) }
	number("index", e.Index)
	if time, stated := s.StatedTime(); stated {
		j.latest = max(j.latest, time) // the order of the lines counts, although times may go back a little
		number("time", j.latest)
	}
	text("process", e.Process)
	text("type", string(e.Type))
	text("f", e.F)
	text("key", e.Key)
	text("client", e.Client)
	text("error", e.Error)
	r.Cells = append(r.Cells, Cell{Name: []byte("value"), Text: e.Value, JSON: e.Value})
	if e.Token != nil {
		number("token", *e.Token)
	}
	if e.Op != nil {
		number("op", *e.Op)
	}
	if e.TTL != 0 {
		number("ttl", e.TTL)
	}
	if e.Until != 0 {
		number("until", e.Until+j.latest-e.Time)
	}
	return nil
}
