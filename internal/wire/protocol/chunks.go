package protocol

// opaque is the parser of traffic that cannot be read. Its value is the reason.
type opaque string

func (opaque) protocol() string { return "" }
func (o opaque) step(in *input) { in.giveUp(string(o)) }

// opensTLS recognises a ClientHello.
func opensTLS(_ bool, first []byte) match { return startsWith(first, "\x16\x03???\x01") }

// chunk reports what follows the last message in data as one message.
func (in *input) chunk(data []byte) {
	rest := data[in.reported:]
	if len(rest) == 0 {
		return
	}
	in.read = len(data)
	name := count(len(rest), "byte")
	if in.request {
		in.ask(plain(Work, name))
		return
	}
	in.answer(label{Work, in.latest.name, in.latest.shape}, name, hash(0).add(rest))
}
