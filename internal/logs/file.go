package logs

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"regexp"
	"slices"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"github.com/lockcheck/lockcheck/history"
)

// file is one log.
type file struct {
	path, name string
	client     string // the name of its host if it has no other
	size       int64  // 0 if unknown
	offset     uint32 // the place of a line is offset plus its number
	first      int64  // time of its earliest event
	cut        int    // the line within which it ends, 0 if it is whole
}

// place is a line of one of the files. Places ascend from file to file.
type place uint32

// rotated matches the end of the name of a rotated log, as in web.log.1.gz or web.log-20260921.
var rotated = regexp.MustCompile(`(\.(?:log|jsonl?|ndjson|[ct]sv))(?:[.-]\d[\d-]*)?(?:\.gz)?$`)

// find returns the files at paths. A file that is named twice counts once.
func find(paths []string) ([]*file, error) {
	var files []*file
	bySize := map[int64][]os.FileInfo{}
	for _, path := range paths {
		if path == "-" {
			files = append(files, &file{path: path, name: "stdin", client: "stdin"})
			continue
		}
		info, err := os.Stat(path)
		if err != nil {
			return nil, fmt.Errorf("open history: %w", err)
		}
		if slices.ContainsFunc(bySize[info.Size()], func(seen os.FileInfo) bool { return os.SameFile(seen, info) }) {
			continue
		}
		bySize[info.Size()] = append(bySize[info.Size()], info)
		f := &file{path: path, name: path, client: rotated.ReplaceAllString(path, "$1")}
		if info.Mode().IsRegular() {
			f.size = info.Size()
		}
		if f.size > MaxSize {
			return nil, f.errorf(1, "%v", errTooLarge)
		}
		files = append(files, f)
	}
	return files, nil
}

func (f *file) errorf(line int, format string, args ...any) error {
	return &history.SyntaxError{File: f.name, Line: line, Msg: fmt.Sprintf(format, args...)}
}

// source is bytes that can be read more than once.
type source interface {
	io.ReaderAt
	io.Closer
}

func start(s source) io.ReadSeeker { return io.NewSectionReader(s, 0, math.MaxInt64) }

func (f *file) open() (source, error) {
	if f.path == "-" {
		return &replay{pipe: io.NopCloser(os.Stdin)}, nil
	}
	opened, err := os.Open(f.path)
	switch {
	case err != nil:
		return nil, fmt.Errorf("open history: %w", err)
	case f.size == 0: // it may be a pipe
		return &replay{pipe: opened}, nil
	}
	return opened, nil
}

// peek is how much of a file's beginning shows its format.
const peek = 64 << 10

var (
	errTooLarge = fmt.Errorf("the file is larger than %d GiB: split it, or keep only the lines about locks", MaxSize>>30)
	errLongLine = fmt.Errorf("line is longer than %d bytes", history.MaxLine)
)

// unpack returns the contents of a file, decompressed if it is in gzip. Reading fails past MaxSize.
func unpack(raw io.Reader) (in *bufio.Reader, packed bool, err error) {
	in = bufio.NewReaderSize(raw, peek)
	var contents io.Reader = in
	if packed = hasPrefix(in, "\x1f\x8b"); packed {
		if contents, err = gzip.NewReader(in); err != nil {
			return nil, true, fmt.Errorf("not a gzip file: %w", err)
		}
	}
	return bufio.NewReaderSize(&limited{r: contents, left: MaxSize, err: errTooLarge}, peek), packed, nil
}

// decode returns the text of a file in UTF-8, without a byte order mark and with line feeds.
func decode(in *bufio.Reader) (*bufio.Reader, error) {
	switch {
	case hasPrefix(in, "PK\x03\x04"), hasPrefix(in, "\xd0\xcf\x11\xe0"):
		return nil, errors.New("this is a workbook or a ZIP archive: save it as CSV, or unpack it")
	case hasPrefix(in, "\xff\xfe"), hasPrefix(in, "\xfe\xff"):
		utf16 := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewDecoder()
		in = bufio.NewReaderSize(transform.NewReader(in, utf16), peek)
	case hasPrefix(in, byteOrderMark):
		_, _ = in.Discard(len(byteOrderMark))
	}
	if begin, _ := in.Peek(peek); bytes.Count(begin, []byte("\r")) > 2*bytes.Count(begin, []byte("\n")) {
		in = bufio.NewReaderSize(lineFeeds{in}, peek)
	}
	return in, nil
}

const byteOrderMark = "\ufeff"

func hasPrefix(in *bufio.Reader, prefix string) bool {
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

// limited fails with err once more than left bytes were read.
type limited struct {
	r    io.Reader
	left int64
	err  error
}

func (l *limited) Read(p []byte) (int, error) {
	if l.left < 0 {
		return 0, l.err
	}
	n, err := l.r.Read(p)
	l.left -= int64(n)
	return n, err
}

// counted reports the size of each read.
type counted struct {
	r   io.Reader
	add func(int)
}

func (c counted) Read(p []byte) (int, error) {
	n, err := c.r.Read(p)
	c.add(n)
	return n, err
}
