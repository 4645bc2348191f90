package protocol

// frame reads a head of fixed length, and the body whose size the head states.
type frame struct {
	head       [9]byte
	have       int // bytes of head
	size, left int // bytes of the body: all, and missing
	body       buffer
	sum        hash // of the whole body
}

// framing describes the frames of a protocol.
type framing struct {
	headLen int
	keep    int // bytes of a body
	size    func(head []byte) int
}

// readHead consumes what is missing from the head, and reports whether it is complete.
func (f *frame) readHead(in *input, how framing) bool {
	missing := how.headLen - f.have
	if missing == 0 {
		return true
	}
	if f.have += copy(f.head[f.have:], in.take(&missing)); missing > 0 {
		return false
	}
	if f.size = how.size(f.head[:]); f.size < 0 {
		in.giveUp(malformed)
		return false
	}
	f.left = f.size
	return true
}

// read consumes what is missing from the frame, and reports whether it is complete.
func (f *frame) read(in *input, how framing) bool {
	if !f.readHead(in, how) {
		return false
	}
	part := in.take(&f.left)
	if how.keep > 0 {
		f.body.add(part, how.keep)
	}
	if !in.request {
		f.sum = f.sum.add(part)
	}
	return f.left == 0
}

func (f *frame) reset() {
	f.body.reset()
	*f = frame{body: f.body}
}

// fields reads the fields of a body. Reading beyond the end yields nothing, or zeros.
type fields []byte

// next consumes n bytes, or all if n is out of range.
func (f *fields) next(n int) []byte {
	if n < 0 || n > len(*f) {
		n = len(*f)
	}
	b := (*f)[:n]
	*f = (*f)[n:]
	return b
}

// text consumes a string that ends with a zero byte.
func (f *fields) text() []byte {
	b := f.next(span(*f, func(c byte) bool { return c != 0 }))
	f.next(1)
	return b
}

func (f *fields) littleEndian(size int) (n int) {
	for i, c := range f.next(size) {
		n |= int(c) << (8 * i)
	}
	return n
}

func bigEndian(b []byte) (n int) {
	for _, c := range b {
		n = n<<8 | int(c)
	}
	return n
}
