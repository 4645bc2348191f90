package scan

// Fields reads the fields of a body. Reading beyond the end yields nothing, or zeros.
type Fields []byte

// Next consumes n bytes, or all if n is out of range.
func (f *Fields) Next(n int) []byte {
	if n < 0 || n > len(*f) {
		n = len(*f)
	}
	b := (*f)[:n]
	*f = (*f)[n:]
	return b
}

// Text consumes a string that ends with a zero byte.
func (f *Fields) Text() []byte {
	b := f.Next(Span(*f, func(c byte) bool { return c != 0 }))
	f.Next(1)
	return b
}

// LittleEndian consumes an integer of size bytes.
func (f *Fields) LittleEndian(size int) (n int) {
	for i, c := range f.Next(size) {
		n |= int(c) << (8 * i)
	}
	return n
}

// BigEndian returns the integer in b.
func BigEndian(b []byte) (n int) {
	for _, c := range b {
		n = n<<8 | int(c)
	}
	return n
}
