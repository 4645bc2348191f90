package history

// record is one event as it is in the input. Its texts point into the decoder's buffers
// and are valid until the next event is decoded.
type record struct {
	line int // of the input, from 1

	index, time        int64
	token, op          int64
	ttl, until         int64
	process, typ, f    []byte
	key, client, error []byte
	value              []byte // JSON text; nil if missing
	thrown             *Exception
	hasIndex, hasTime  bool
	hasToken, hasOp    bool
	delivery           Delivery
	otherTime          bool // a field that is not read seems to hold the time
	unterminated       bool // the last line of a log, without a line break
}

// event returns the whole event with copies of its texts. index and time are the results
// of order.assign.
func (r *record) event(index, time int64) Event {
	e := Event{
		Index:   index,
		Time:    time,
		Process: string(r.process),
		Type:    Type(r.typ),
		F:       string(r.f),
		Key:     string(r.key),
		TTL:     r.ttl,
		Until:   r.until,
		Client:  string(r.client),
		Error:   string(r.error),
		Thrown:  r.thrown,
	}
	if r.value != nil {
		e.Value = append(e.Value, r.value...)
	}
	if r.hasToken {
		token := r.token
		e.Token = &token
	}
	if r.hasOp {
		op := r.op
		e.Op = &op
	}
	if r.delivery != MaybeSent {
		e.Sent = new(r.delivery == Sent)
	}
	return e
}

// decoder converts an input into records.
type decoder interface {
	// next decodes the next event into r. It returns io.EOF at the end, a
	// *SyntaxError without a file for unreadable input, or the error of the
	// underlying reader.
	next(r *record) error
	// truncated reports, after io.EOF, whether the input ended within an event.
	truncated() bool
	// offset returns the number of bytes decoded.
	offset() int64
}
