// Package stream turns files and pipes into text that can be read more than once, whatever their
// compression and encoding.
package stream

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"math"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// MaxSize is the size of the largest file after decompression, in bytes.
const MaxSize = 8 << 30

// Source is bytes that can be read more than once.
type Source interface {
	io.ReaderAt
	io.Closer
}

// Start returns a reader at the beginning of a source.
func Start(s Source) io.ReadSeeker { return io.NewSectionReader(s, 0, math.MaxInt64) }

// Peek is how much of a file's beginning shows its format.
const Peek = 64 << 10

// ErrTooLarge means that a file exceeds MaxSize.
var ErrTooLarge = fmt.Errorf("the file is larger than %d GiB: split it, or keep only the lines about locks", MaxSize>>30)

// Unpack returns the contents of a file, decompressed if it is in gzip. Reading fails past MaxSize.
func Unpack(raw io.Reader) (in *bufio.Reader, packed bool, err error) {
	in = bufio.NewReaderSize(raw, Peek)
	var contents io.Reader = in
	if packed = HasPrefix(in, "\x1f\x8b"); packed {
		if contents, err = gzip.NewReader(in); err != nil {
			return nil, true, fmt.Errorf("not a gzip file: %w", err)
		}
	}
	return bufio.NewReaderSize(&Limited{R: contents, Left: MaxSize, Err: ErrTooLarge}, Peek), packed, nil
}

// Decode returns the text of a file in UTF-8, without a byte order mark and with line feeds.
func Decode(in *bufio.Reader) (*bufio.Reader, error) {
	switch {
	case HasPrefix(in, "PK\x03\x04"), HasPrefix(in, "\xd0\xcf\x11\xe0"):
		return nil, errors.New("this is a workbook or a ZIP archive: save it as CSV, or unpack it")
	case HasPrefix(in, "\xff\xfe"), HasPrefix(in, "\xfe\xff"):
		utf16 := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewDecoder()
		in = bufio.NewReaderSize(transform.NewReader(in, utf16), Peek)
	case HasPrefix(in, ByteOrderMark):
		_, _ = in.Discard(len(ByteOrderMark))
	}
	if begin, _ := in.Peek(Peek); bytes.Count(begin, []byte("\r")) > 2*bytes.Count(begin, []byte("\n")) {
		in = bufio.NewReaderSize(lineFeeds{in}, Peek)
	}
	return in, nil
}

// ByteOrderMark may begin a text in UTF-8.
const ByteOrderMark = "\ufeff"

// HasPrefix reports whether the unread part of in begins with prefix.
func HasPrefix(in *bufio.Reader, prefix string) bool {
	begin, _ := in.Peek(len(prefix))
	return string(begin) == prefix
}

// lineFeeds reads a text whose lines end with carriage returns.
type lineFeeds struct{ r io.Reader }

func (l lineFeeds) Read(p []byte) (int, error) {
	n, err := l.r.Read(p)
	for i := range p[:n] {
		if p[i] == '\r' {
			p[i] = '\n'
		}
	}
	return n, err
}

// Limited fails with Err once more than Left bytes were read.
type Limited struct {
	R    io.Reader
	Left int64
	Err  error
}

func (l *Limited) Read(p []byte) (int, error) {
	if l.Left < 0 {
		return 0, l.Err
	}
	n, err := l.R.Read(p)
	l.Left -= int64(n)
	return n, err
}

// Counted returns a reader that passes the size of each read to add.
func Counted(r io.Reader, add func(int)) io.Reader { return counter{r, add} }

type counter struct {
	r   io.Reader
	add func(int)
}

func (c counter) Read(p []byte) (int, error) {
	n, err := c.r.Read(p)
	c.add(n)
	return n, err
}

// Forward returns a reader that can seek forward from its current position.
func Forward(r io.Reader) io.ReadSeeker { return skipper{r} }

// skipper seeks by reading.
type skipper struct{ io.Reader }

func (s skipper) Seek(offset int64, whence int) (int64, error) {
	if whence != io.SeekCurrent {
		return 0, errors.ErrUnsupported
	}
	return io.CopyN(io.Discard, s.Reader, offset)
}
