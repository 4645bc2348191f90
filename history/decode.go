package history

import (
	"bufio"
	"bytes"
	"compress/flate"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"sort"
	"strings"
)

// Format is a file format of histories.
type Format string

const (
	FormatJSONL     Format = "jsonl"      // our own: one JSON object per line
	FormatEDN       Format = "edn"        // Jepsen's history.edn: EDN maps, one after another or in one vector
	FormatJepsenLog Format = "jepsen-log" // lines that Jepsen logs
	FormatKV        Format = "kv"         // porcupine's key-value text: EDN maps without times
)

// Formats lists all readable formats.
var Formats = []Format{FormatJSONL, FormatEDN, FormatJepsenLog, FormatKV}

// ReadOptions say how to read a history. The zero value works.
type ReadOptions struct {
	// Name is the input's name in errors, usually its path.
	Name string
	// Format is the format. If empty, it is detected from the content.
	Format Format
	// MaxLine is the length limit in bytes of a line or an EDN map; 0 means 16 MiB.
	// Longer ones are not read into memory.
	MaxLine int
	// Size is the length of the input in bytes, 0 if unknown. It helps to save
	// memory and need not be exact.
	Size int64
	// Progress, if not nil, is called now and then with the number of input bytes read so
	// far, counted before decompression. Calls come from one goroutine at a time, not always
	// the caller's.
	Progress func(bytes int64)
}

// MaxLine is the value of ReadOptions.MaxLine that 0 stands for.
const MaxLine = 16 << 20

// SyntaxError says where and why an input is not a history.
type SyntaxError struct {
	File string
	Line int // from 1
	Msg  string
}

func (e *SyntaxError) Error() string { return fmt.Sprintf("%s:%d: %s", e.File, e.Line, e.Msg) }

// Open reads the history in the file at path, or on standard input if path is
// "-". See Decode.
func Open(path string, o ReadOptions) (*History, error) {
	if path == "-" {
		if o.Name == "" {
			o.Name = "stdin"
		}
		return Decode(os.Stdin, o)
	}
	f, err := os.Open(path)
	if err != nil {
		return nil, fmt.Errorf("open history: %w", err)
	}
	defer f.Close()
	if o.Name == "" {
		o.Name = path
	}
	if info, err := f.Stat(); err == nil && info.Mode().IsRegular() && o.Size == 0 {
		o.Size = info.Size()
	}
	return Decode(f, o)
}

// Decode reads a whole history in any format, compressed with gzip or not.
//
// If the history cannot be read, the error is a *SyntaxError with the line. If the
// history can be read but breaks an assumption of the checker, Decode returns it without
// an error, and History.Assumptions says where. An input that ends within an event, for
// example because its writer was killed, is not an error: Decode drops the event and sets
// Truncated. An empty input gives a History without events; the caller decides whether to
// judge it.
//
// Decode keeps operations, names and distinct values, but not the text. It reads in
// its own goroutine, which has ended when Decode returns.
func Decode(r io.Reader, o ReadOptions) (*History, error) {
	src, err := newSource(r, o, true)
	if err != nil {
		return nil, err
	}
	defer src.close()
	return decode(src)
}

func decode(src *source) (*History, error) {
	p := newPairing(src.format, src.size, src.offset)
	var rec record
	for {
		err := src.next(&rec)
		if err == io.EOF {
			break
		}
		if err == nil {
			if err = p.add(&rec); err == nil {
				if src.plain && p.order.events%eventsPerPlace == 0 {
					p.h.places = appendDoubling(p.h.places, place{src.offset(), rec.line, p.order.orderState})
				}
				continue
			}
			err = &SyntaxError{Line: rec.line, Msg: err.Error()}
		}
		return nil, src.withName(err, rec.line)
	}
	h := p.finish(src.truncated())
	if h.Truncated && p.order.events == 0 {
		return nil, src.withName(&SyntaxError{Line: 1, Msg: "not a history: it ends in the middle of its first event"}, 0)
	}
	return h, nil
}

// place is a position in an input between two events.
type place struct {
	offset int64
	line   int
	order  orderState
}

// eventsPerPlace is the number of events from one place to the next.
const eventsPerPlace = 1 << 13

// Scanner reads a history event by event, in the order of its lines. It returns
// whole events with the index and time that Decode would give them, and drops only
// duplicates.
type Scanner struct {
	src         *source
	order       order
	rec         record
	index, time int64
	found       bool // rec is an event
	err         error
	done        bool
}

// NewScanner returns a scanner of r. It need not be closed.
func NewScanner(r io.Reader, o ReadOptions) (*Scanner, error) {
	src, err := newSource(r, o, false)
	if err != nil {
		return nil, err
	}
	return &Scanner{src: src, order: newOrder(src.format == FormatJSONL, func(Assumption, string, ...any) {})}, nil
}

// NewScannerNear returns a scanner of the history h, which was decoded from r. r must be
// at its start. If h is in our own format, is not compressed and breaks no assumption,
// the scanner starts shortly before the event with the given index, otherwise at the
// first event.
func (h *History) NewScannerNear(r io.ReadSeeker, o ReadOptions, index int64) (*Scanner, error) {
	n := sort.Search(len(h.places), func(i int) bool { return h.places[i].order.next > index }) - 1
	if n < 0 || len(h.Assumptions) > 0 {
		return NewScanner(r, o)
	}
	p := &h.places[n]
	if _, err := r.Seek(p.offset, io.SeekCurrent); err != nil {
		return nil, fmt.Errorf("read history %s: %w", o.Name, err)
	}
	o.Format = h.Format
	s, err := NewScanner(r, o)
	if err != nil {
		return nil, err
	}
	s.order.orderState = p.order
	if d, ok := s.src.decoder.(*jsonlDecoder); ok {
		d.lines.n = p.line
	}
	return s, nil
}

// Scan advances to the next event. It returns false at the end and on an error.
func (s *Scanner) Scan() bool {
	s.found = false
	for !s.done {
		err := s.src.next(&s.rec)
		if err == io.EOF {
			s.done = true
			break
		}
		var index, time int64
		var duplicate bool
		if err == nil {
			if s.order.needsNormalizing(&s.rec) {
				s.order.normalize(&s.rec)
			}
			index, time, duplicate, err = s.order.assign(&s.rec, math.MinInt64)
			if err != nil {
				err = &SyntaxError{Line: s.rec.line, Msg: err.Error()}
			}
		}
		if err != nil {
			s.done, s.err = true, s.src.withName(err, s.rec.line)
			break
		}
		if !duplicate {
			s.index, s.time, s.found = index, time, true
			return true
		}
	}
	return false
}

// Event returns the current event. The caller may keep it.
func (s *Scanner) Event() Event {
	if !s.found {
		return Event{}
	}
	return s.rec.event(s.index, s.time)
}

// Index returns the index of the current event.
func (s *Scanner) Index() int64 { return s.index }

// StatedTime returns the time that the input gives for the current event, and whether it gives one.
func (s *Scanner) StatedTime() (int64, bool) { return s.rec.time + s.order.zero, s.rec.hasTime }

// Line returns the line of the current event, from 1.
func (s *Scanner) Line() int { return s.rec.line }

// Err returns the error that ended scanning early, with file and line, or nil.
func (s *Scanner) Err() error { return s.err }

// Truncated reports whether the history ends within an event. It is valid once Scan
// has returned false.
func (s *Scanner) Truncated() bool { return s.done && s.err == nil && s.src.truncated() }

// Format returns the format of the history.
func (s *Scanner) Format() Format { return s.src.format }

// source is an input and the decoder that reads it.
type source struct {
	decoder
	name   string
	format Format
	size   int64
	packed *unpacker // nil if the input is not compressed
	plain  bool      // in our own format, and offsets refer to the input itself
	close  func()
}

func (s *source) truncated() bool {
	return s.decoder.truncated() || s.packed != nil && s.packed.truncated
}

// withName adds the input's name to an error. line is that of the last decoded event.
func (s *source) withName(err error, line int) error {
	if isCorrupt(err) {
		err = &SyntaxError{Line: line + 1, Msg: "the file is damaged from here on: " + err.Error()}
	}
	if syn, ok := errors.AsType[*SyntaxError](err); ok {
		syn.File = s.name
		return syn
	}
	return fmt.Errorf("read history %s: %w", s.name, err)
}

// newSource detects the format of r. If parallel is true, a goroutine reads ahead until
// the source is closed.
func newSource(r io.Reader, o ReadOptions, parallel bool) (*source, error) {
	s := &source{name: o.Name, format: o.Format, size: o.Size, close: func() {}}
	if s.name == "" {
		s.name = "history"
	}
	if o.MaxLine == 0 {
		o.MaxLine = MaxLine
	}
	if o.Progress != nil {
		r = &progressReader{r: r, report: o.Progress}
	}
	const peek = 64 << 10
	in := bufio.NewReaderSize(r, peek)
	if magic, _ := in.Peek(2); bytes.Equal(magic, []byte{0x1f, 0x8b}) {
		s.size = 0
		z, err := gzip.NewReader(in)
		if err != nil {
			return nil, s.withName(&SyntaxError{Line: 1, Msg: "not a gzip file: " + err.Error()}, 0)
		}
		s.packed = &unpacker{z: z}
		in = bufio.NewReaderSize(s.packed, peek)
	}
	marked := false
	if mark, _ := in.Peek(3); string(mark) == "\ufeff" { // byte order mark
		_, _ = in.Discard(3)
		marked = true
	}
	begin, err := in.Peek(peek)
	if len(begin) == 0 && err != io.EOF {
		return nil, s.withName(err, 0)
	}
	if s.format == "" {
		var reason string
		if s.format, reason = detect(begin); s.format == "" {
			return nil, s.withName(&SyntaxError{Line: 1, Msg: reason}, 0)
		}
	}
	switch s.format {
	case FormatEDN, FormatKV:
		edn := func(r io.Reader) decoder { return &ednDecoder{edn: ednReader{r: r, line: 1, max: o.MaxLine}} }
		t := tuplesIn(edn(bytes.NewReader(begin)), len(begin) == peek)
		s.decoder = t.decoder(edn(in))
		return s, nil
	case FormatJSONL, FormatJepsenLog:
	default:
		var names []string
		for _, f := range Formats {
			names = append(names, string(f))
		}
		return nil, fmt.Errorf("read history %s: unknown format %q, want one of %s", s.name, s.format, strings.Join(names, ", "))
	}
	src := &blocks{r: in, max: o.MaxLine, size: s.size}
	var l *lines
	if parallel {
		a := readBlocksAhead(src)
		l = &lines{nextBlock: a.next, max: o.MaxLine}
		s.close = a.close
	} else {
		l = newLines(src)
	}
	if s.format == FormatJSONL {
		s.decoder = &jsonlDecoder{lines: l}
		s.plain = s.packed == nil && !marked
	} else {
		t := tuplesIn(&logDecoder{lines: newLines(&blocks{r: bytes.NewReader(begin), max: o.MaxLine})}, len(begin) == peek)
		s.decoder = t.decoder(&logDecoder{lines: l})
	}
	return s, nil
}

// detect returns the format of the history that starts with begin, or the reason why the
// format is unknown. An empty input counts as our own format.
func detect(begin []byte) (f Format, reason string) {
	text := bytes.TrimLeft(begin, " \t\r\n,")
	if len(text) == 0 {
		return FormatJSONL, ""
	}
	switch text[0] {
	case '{':
		if looksLikeJSON(text) {
			return FormatJSONL, ""
		}
		return ednFormat(text), ""
	case '[':
		if inner := bytes.TrimLeft(text[1:], " \t\r\n,"); len(inner) > 0 && inner[0] == '{' && looksLikeJSON(inner) {
			return "", "a JSON array, want one JSON object per line"
		}
		return FormatEDN, ""
	case '(', ';', '#':
		return FormatEDN, ""
	}
	for line := range bytes.Lines(text) {
		if _, _, ok := parseLogEvent(bytes.TrimRight(line, "\r\n")); ok {
			return FormatJepsenLog, ""
		}
	}
	return "", fmt.Sprintf("not a history, or in an unknown format: it begins with %s", quoted(bytes.TrimRight(firstLine(text), "\r\n")))
}

func firstLine(text []byte) []byte {
	line, _, _ := bytes.Cut(text, []byte("\n"))
	return line
}

// looksLikeJSON distinguishes a JSON object from an EDN map by the first key. In
// JSON, that is a string followed by a colon and a value.
func looksLikeJSON(text []byte) bool {
	text = bytes.TrimLeft(text[1:], " \t\r\n")
	if len(text) == 0 || text[0] == '}' {
		return true
	}
	if text[0] != '"' {
		return false
	}
	i := 1
	for ; i < len(text) && text[i] != '"'; i++ {
		if text[i] == '\\' {
			i++
		}
	}
	if i >= len(text) {
		return true // too short to decide
	}
	text = bytes.TrimLeft(text[i+1:], " \t\r\n")
	if len(text) == 0 {
		return true
	}
	if text[0] != ':' {
		return false
	}
	text = bytes.TrimLeft(text[1:], " \t\r\n")
	return len(text) == 0 || bytes.IndexByte([]byte(`"{[-0123456789`), text[0]) >= 0 ||
		bytes.HasPrefix(text, []byte("true")) || bytes.HasPrefix(text, []byte("false")) || bytes.HasPrefix(text, []byte("null"))
}

// ednFormat tells porcupine's key-value text from other EDN by its first event.
func ednFormat(text []byte) Format {
	line := firstLine(text)
	if bytes.Contains(line, []byte("key")) && !bytes.Contains(line, []byte("time")) {
		for _, f := range []string{"get", "put", "append"} {
			if bytes.Contains(line, []byte(":"+f)) || bytes.Contains(line, []byte(`"`+f+`"`)) {
				return FormatKV
			}
		}
	}
	return FormatEDN
}

// unpacker reads a gzip stream. If the stream was truncated, reading ends there.
type unpacker struct {
	z         *gzip.Reader
	truncated bool
}

func (u *unpacker) Read(p []byte) (int, error) {
	n, err := u.z.Read(p)
	if err == io.ErrUnexpectedEOF {
		u.truncated = true
		err = io.EOF
	}
	return n, err
}

// isCorrupt reports whether err means that the compressed data are corrupt.
func isCorrupt(err error) bool {
	var corrupt flate.CorruptInputError
	return errors.As(err, &corrupt) || errors.Is(err, gzip.ErrChecksum) || errors.Is(err, gzip.ErrHeader)
}

// progressReader counts the bytes read.
type progressReader struct {
	r      io.Reader
	n      int64
	report func(int64)
}

func (p *progressReader) Read(b []byte) (int, error) {
	n, err := p.r.Read(b)
	p.n += int64(n)
	p.report(p.n)
	return n, err
}

// FromEvents returns the history of the given events, which may be part of a longer one.
func FromEvents(events []Event) (*History, error) {
	var lines []byte
	for i := range events {
		var err error
		if lines, err = appendEvent(lines, &events[i]); err != nil {
			return nil, err
		}
	}
	return Decode(bytes.NewReader(lines), ReadOptions{Format: FormatJSONL})
}
