package protocol

import "bytes"

// input is what a parser reads from and reports to.
type input struct {
	request  bool
	data     []byte
	read     int // bytes of data that were consumed
	reported int // bytes of data up to the end of the last message

	messages   []Message
	latest     label // of the latest request
	unreadable string
}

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

// ask reports a request that ends here.
func (in *input) ask(l label) {
	in.latest = l
	in.report(Message{Kind: l.kind, Name: l.name, Shape: l.shape})
}

// answer reports a reply that ends here.
func (in *input) answer(to label, name string, sum hash) {
	if to.kind == Handshake {
		sum = hash(0).add([]byte(name))
	}
	in.report(Message{Kind: to.kind, Name: name, Shape: to.shape, Answers: to.name, Sum: uint64(sum)})
}

func (in *input) report(m Message) {
	m.Request, m.Start = in.request, min(in.reported, in.read-1)
	in.messages = append(in.messages, m)
	in.reported = in.read
}

// skip passes over the bytes since the last message, so that holding back the next one
// does not delay them.
func (in *input) skip() { in.reported = in.read }

// dropMessages forgets the reported messages, and their array if it has grown large.
func (in *input) dropMessages() {
	clear(in.messages)
	if in.messages = in.messages[:0]; cap(in.messages) > 128 {
		in.messages = nil
	}
}

// giveUp makes the decoder fall back to chunks after this step.
func (in *input) giveUp(why string) { in.unreadable = why }
