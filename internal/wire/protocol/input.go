package protocol

import "bytes"

// input is what a parser reads from and reports to. Positions count the bytes of one
// direction since the connection began.
type input struct {
	request  bool
	data     []byte
	base     int64 // position of data[0]
	read     int   // bytes of data that were consumed
	reported int   // bytes of data up to the end of the last message

	messages   []Message
	latest     label // of the latest request
	unreadable string
}

// mark is the position at which an unfinished message began.
type mark struct {
	start int64
	begun bool
}

// beginAt sets the mark unless it is set.
func (m *mark) beginAt(position int64) {
	if !m.begun {
		*m = mark{position, true}
	}
}

func (in *input) position() int64 { return in.base + int64(in.read) }

// take consumes up to *left bytes, and subtracts them from *left.
func (in *input) take(left *int) []byte {
	n := min(*left, len(in.data)-in.read)
	in.read += n
	*left -= n
	return in.data[in.read-n : in.read]
}

// line consumes bytes up to and including a line feed, and reports whether it found one.
func (in *input) line() (part []byte, ended bool) {
	part = in.data[in.read:]
	if i := bytes.IndexByte(part, '\n'); i >= 0 {
		part, ended = part[:i+1], true
	}
	in.read += len(part)
	return part, ended
}

// ask reports a request that began at position start and ends here.
func (in *input) ask(start int64, l label) {
	in.latest = l
	in.report(start, Message{Kind: l.kind, Name: l.name, Shape: l.shape})
}

// answer reports a reply that began at position start and ends here.
func (in *input) answer(start int64, to label, name string, sum hash) {
	if to.kind == Handshake {
		sum = hash(0).add([]byte(name))
	}
	in.report(start, Message{Kind: to.kind, Name: name, Shape: to.shape, Answers: to.name, Sum: uint64(sum)})
}

func (in *input) report(start int64, m Message) {
	m.Request, m.Start = in.request, int(max(start-in.base, 0))
	in.messages = append(in.messages, m)
	in.reported = in.read
}

// dropMessages forgets the reported messages, and their array if it has grown large.
func (in *input) dropMessages() {
	clear(in.messages)
	if in.messages = in.messages[:0]; cap(in.messages) > 128 {
		in.messages = nil
	}
}

// giveUp makes the decoder fall back to chunks after this step.
func (in *input) giveUp(why string) { in.unreadable = why }
