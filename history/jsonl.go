package history

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strconv"
	"unicode/utf8"
)

// jsonlDecoder decodes our own format. Lines as Recorder writes them take a
// fast path, all other JSON takes a slow one. Both return the same record.
type jsonlDecoder struct {
	lines *lines
	cut   bool
	slow  bool // always take the slow path, for comparison in tests
}

func (d *jsonlDecoder) truncated() bool { return d.cut }
func (d *jsonlDecoder) offset() int64   { return d.lines.offset() }

func (d *jsonlDecoder) next(r *record) error {
	line, err := d.lines.next()
	if err != nil {
		return lineError(d.lines, err)
	}
	if !d.slow && parseCanonical(line, r) {
		r.line = d.lines.n
		return nil
	}
	err = parseJSON(line, r)
	r.line = d.lines.n
	if err == nil {
		return nil
	}
	if d.lines.cut && errors.Is(err, errIncomplete) {
		d.cut = true
		return io.EOF
	}
	return &SyntaxError{Line: d.lines.n, Msg: err.Error()}
}

// lineError adds the line to an error of lines.next.
func lineError(l *lines, err error) error {
	if err == errLongLine {
		return &SyntaxError{Line: l.n, Msg: fmt.Sprintf("line is longer than %d bytes", l.max)}
	}
	return err
}

// parseCanonical decodes a line that Recorder wrote: fields in the order of
// Event, no white space, texts in plain ASCII without escapes. For any other
// line it returns false and leaves r undefined.
func parseCanonical(line []byte, r *record) bool {
	*r = record{hasIndex: true, hasTime: true}
	var ok bool
	i := 0
	if i, ok = skipWord(line, i, `{"index":`); !ok {
		return false
	}
	if r.index, i, ok = parseNumber(line, i); !ok {
		return false
	}
	if i, ok = skipWord(line, i, `,"time":`); !ok {
		return false
	}
	if r.time, i, ok = parseNumber(line, i); !ok {
		return false
	}
	if i, ok = skipWord(line, i, `,"process":"`); !ok {
		return false
	}
	if r.process, i, ok = parseText(line, i); !ok || len(r.process) == 0 {
		return false
	}
	if i, ok = skipWord(line, i, `,"type":"`); !ok {
		return false
	}
	if r.typ, i, ok = parseText(line, i); !ok || len(r.typ) == 0 {
		return false
	}
	if i, ok = skipWord(line, i, `,"f":"`); !ok {
		return false
	}
	if r.f, i, ok = parseText(line, i); !ok {
		return false
	}
	if i+1 == len(line) && line[i] == '}' {
		return true
	}
	if j, found := skipWord(line, i, `,"key":"`); found {
		if r.key, i, ok = parseText(line, j); !ok {
			return false
		}
	}
	if j, found := skipWord(line, i, `,"value":`); found {
		if i = compactJSON(line, j, 0); i < 0 {
			return false
		}
		r.value = line[j:i]
	}
	if j, found := skipWord(line, i, `,"token":`); found {
		if r.token, i, r.hasToken = parseNumber(line, j); !r.hasToken {
			return false
		}
	}
	if j, found := skipWord(line, i, `,"ttl":`); found {
		if r.ttl, i, ok = parseNumber(line, j); !ok {
			return false
		}
	}
	if j, found := skipWord(line, i, `,"until":`); found {
		if r.until, i, ok = parseNumber(line, j); !ok {
			return false
		}
	}
	if j, found := skipWord(line, i, `,"client":"`); found {
		if r.client, i, ok = parseText(line, j); !ok {
			return false
		}
	}
	if j, found := skipWord(line, i, `,"op":`); found {
		if r.op, i, r.hasOp = parseNumber(line, j); !r.hasOp {
			return false
		}
	}
	if j, found := skipWord(line, i, `,"error":"`); found {
		if r.error, i, ok = parseText(line, j); !ok {
			return false
		}
	}
	return i+1 == len(line) && line[i] == '}'
}

// skipWord returns the position after word if line continues with word at i.
func skipWord(line []byte, i int, word string) (int, bool) {
	if len(line)-i >= len(word) && string(line[i:i+len(word)]) == word {
		return i + len(word), true
	}
	return i, false
}

// parseNumber reads a whole number of up to 18 digits at line[i:]. JSON forbids
// leading zeros. Negative numbers take the slow path.
func parseNumber(line []byte, i int) (n int64, end int, ok bool) {
	start := i
	for ; i < len(line); i++ {
		c := line[i] - '0'
		if c > 9 {
			break
		}
		n = 10*n + int64(c)
	}
	digits := i - start
	if digits == 0 || digits > 18 || digits > 1 && line[start] == '0' {
		return 0, i, false
	}
	return n, i, true
}

// parseText reads a string at line[i:], which starts after the opening quote. It
// returns the position after the closing quote. Escapes and non-ASCII bytes
// take the slow path.
func parseText(line []byte, i int) (s []byte, end int, ok bool) {
	for j := i; j < len(line); j++ {
		switch c := line[j]; {
		case c == '"':
			return line[i:j], j + 1, true
		case c < ' ' || c == '\\' || c >= 0x80:
			return nil, j, false
		}
	}
	return nil, i, false
}

// maxPlainDepth is how deep values may nest on the fast path.
const maxPlainDepth = 8

// compactJSON returns the end of the JSON value at line[i:], or -1 if there is
// none or if it needs the slow path: because of white space between tokens,
// escapes, non-ASCII bytes or deep nesting.
func compactJSON(line []byte, i, depth int) int {
	if i >= len(line) || depth > maxPlainDepth {
		return -1
	}
	switch c := line[i]; c {
	case '"':
		if _, end, ok := parseText(line, i+1); ok {
			return end
		}
		return -1
	case '[', '{':
		if i+1 < len(line) && line[i+1] == c+2 { // in ASCII, ] and } come two places after [ and {
			return i + 2
		}
		for {
			i++
			if c == '{' {
				if i >= len(line) || line[i] != '"' {
					return -1
				}
				_, end, ok := parseText(line, i+1)
				if !ok || end >= len(line) || line[end] != ':' {
					return -1
				}
				i = end + 1
			}
			if i = compactJSON(line, i, depth+1); i < 0 || i >= len(line) {
				return -1
			}
			switch line[i] {
			case c + 2:
				return i + 1
			case ',':
			default:
				return -1
			}
		}
	case 'n':
		return parseLiteral(line, i, "null")
	case 't':
		return parseLiteral(line, i, "true")
	case 'f':
		return parseLiteral(line, i, "false")
	}
	return numberEnd(line, i)
}

func parseLiteral(line []byte, i int, word string) int {
	if end, ok := skipWord(line, i, word); ok {
		return end
	}
	return -1
}

// numberEnd returns the end of the JSON number at line[i:], or -1.
func numberEnd(line []byte, i int) int {
	digits := func() bool {
		from := i
		for i < len(line) && line[i]-'0' <= 9 {
			i++
		}
		return i > from
	}
	if i < len(line) && line[i] == '-' {
		i++
	}
	if i < len(line) && line[i] == '0' {
		i++
	} else if !digits() {
		return -1
	}
	if i < len(line) && line[i] == '.' {
		if i++; !digits() {
			return -1
		}
	}
	if i < len(line) && line[i]|0x20 == 'e' {
		if i++; i < len(line) && (line[i] == '+' || line[i] == '-') {
			i++
		}
		if !digits() {
			return -1
		}
	}
	return i
}

// errIncomplete means that a line ends within a JSON object.
var errIncomplete = errors.New("ends in the middle of a JSON object")

// textOrNumber is a text that may also be written as a number, as Jepsen does.
type textOrNumber string

func (n *textOrNumber) UnmarshalJSON(b []byte) error {
	if len(b) > 0 && (b[0] == '-' || b[0]-'0' <= 9) {
		if _, err := strconv.ParseInt(string(b), 10, 64); err == nil {
			*n = textOrNumber(b)
			return nil
		}
	}
	return json.Unmarshal(b, (*string)(n))
}

// jsonEvent is Event with pointers, to distinguish missing fields from zeros.
type jsonEvent struct {
	Index   *int64          `json:"index"`
	Time    *int64          `json:"time"`
	Process textOrNumber    `json:"process"`
	Type    string          `json:"type"`
	F       string          `json:"f"`
	Key     textOrNumber    `json:"key"`
	Value   json.RawMessage `json:"value"`
	Token   *int64          `json:"token"`
	TTL     int64           `json:"ttl"`
	Until   int64           `json:"until"`
	Client  textOrNumber    `json:"client"`
	Op      *int64          `json:"op"`
	Error   string          `json:"error"`
	Sent    json.RawMessage `json:"sent"` // older histories may use this name for something else
	Thrown  json.RawMessage `json:"thrown"`

	// Other names for the time. They are only noticed.
	Timestamp json.RawMessage `json:"timestamp"`
	Elastic   json.RawMessage `json:"@timestamp"`
	TS        json.RawMessage `json:"ts"`
}

// parseJSON decodes any JSON object that contains an event. It ignores unknown
// fields.
func parseJSON(line []byte, r *record) error {
	*r = record{}
	var w jsonEvent
	if err := json.Unmarshal(line, &w); err != nil {
		return jsonError(err)
	}
	if w.Process == "" {
		return errors.New(`not an event: no "process"`)
	}
	if w.Type == "" {
		return errors.New(`not an event: no "type"`)
	}
	r.process, r.typ, r.f = []byte(w.Process), []byte(w.Type), []byte(w.F)
	r.key, r.client, r.error = []byte(w.Key), []byte(w.Client), []byte(w.Error)
	r.index, r.hasIndex = optional(w.Index)
	r.time, r.hasTime = optional(w.Time)
	r.otherTime = !r.hasTime && len(w.Timestamp)+len(w.Elastic)+len(w.TS) > 0
	r.token, r.hasToken = optional(w.Token)
	r.op, r.hasOp = optional(w.Op)
	r.ttl, r.until = w.TTL, w.Until
	r.thrown = ParseException(w.Thrown)
	switch string(w.Sent) {
	case "true":
		r.delivery = Sent
	case "false":
		r.delivery = NotSent
	}
	if w.Value != nil {
		var b bytes.Buffer
		if err := json.Compact(&b, w.Value); err != nil {
			return jsonError(err)
		}
		r.value = b.Bytes()
	}
	return nil
}

func optional(p *int64) (int64, bool) {
	if p == nil {
		return 0, false
	}
	return *p, true
}

// jsonError rephrases an error of encoding/json for histories.
func jsonError(err error) error {
	if syn, ok := errors.AsType[*json.SyntaxError](err); ok {
		if syn.Error() == "unexpected end of JSON input" {
			return errIncomplete
		}
		return fmt.Errorf("not JSON: %w, at byte %d", err, syn.Offset)
	}
	if typ, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		want := "a text"
		switch {
		case typ.Field == "":
			return fmt.Errorf("not an event: %s, want a JSON object", typ.Value)
		case typ.Type != nil && typ.Type.Kind().String() == "int64":
			want = "a whole number"
		}
		return fmt.Errorf("%q is a JSON %s, want %s", typ.Field, typ.Value, want)
	}
	return err
}

// appendEvent appends e as a line of JSON, as encoding/json would write it, so that
// parseCanonical can decode it. If the value is not JSON, it returns an error and writes
// the line without it.
func appendEvent(dst []byte, e *Event) ([]byte, error) {
	var err error
	dst = strconv.AppendInt(append(dst, `{"index":`...), e.Index, 10)
	dst = strconv.AppendInt(append(dst, `,"time":`...), e.Time, 10)
	dst = appendText(append(dst, `,"process":`...), e.Process)
	dst = appendText(append(dst, `,"type":`...), string(e.Type))
	dst = appendText(append(dst, `,"f":`...), e.F)
	if e.Key != "" {
		dst = appendText(append(dst, `,"key":`...), e.Key)
	}
	if len(e.Value) > 0 {
		dst, err = appendValue(dst, e)
	}
	if e.Token != nil {
		dst = strconv.AppendInt(append(dst, `,"token":`...), *e.Token, 10)
	}
	if e.TTL != 0 {
		dst = strconv.AppendInt(append(dst, `,"ttl":`...), e.TTL, 10)
	}
	if e.Until != 0 {
		dst = strconv.AppendInt(append(dst, `,"until":`...), e.Until, 10)
	}
	if e.Client != "" {
		dst = appendText(append(dst, `,"client":`...), e.Client)
	}
	if e.Op != nil {
		dst = strconv.AppendInt(append(dst, `,"op":`...), *e.Op, 10)
	}
	if e.Error != "" {
		dst = appendText(append(dst, `,"error":`...), e.Error)
	}
	if e.Sent != nil {
		dst = strconv.AppendBool(append(dst, `,"sent":`...), *e.Sent)
	}
	if e.Thrown != nil {
		thrown, _ := json.Marshal(e.Thrown) // texts can always be encoded
		dst = append(append(dst, `,"thrown":`...), thrown...)
	}
	return append(dst, '}', '\n'), err
}

func appendValue(dst []byte, e *Event) ([]byte, error) {
	const field = `,"value":`
	if compactJSON(e.Value, 0, 0) == len(e.Value) {
		return append(append(dst, field...), e.Value...), nil
	}
	var b bytes.Buffer
	if err := json.Compact(&b, e.Value); err != nil {
		return dst, fmt.Errorf("event %d: its value is not JSON and was left out: %w", e.Index, err)
	}
	return append(append(dst, field...), b.Bytes()...), nil
}

// appendText appends s as a JSON string. Invalid UTF-8 becomes U+FFFD.
func appendText(dst []byte, s string) []byte {
	const hex = "0123456789abcdef"
	dst = append(dst, '"')
	from := 0 // start of the text not yet appended
	for i := 0; i < len(s); {
		c := s[i]
		if c >= ' ' && c != '"' && c != '\\' && c < utf8.RuneSelf {
			i++
			continue
		}
		size := 1
		var escaped string
		switch {
		case c == '"':
			escaped = `\"`
		case c == '\\':
			escaped = `\\`
		case c == '\b':
			escaped = `\b`
		case c == '\f':
			escaped = `\f`
		case c == '\n':
			escaped = `\n`
		case c == '\r':
			escaped = `\r`
		case c == '\t':
			escaped = `\t`
		case c < ' ':
			escaped = `\u00` + string(hex[c>>4]) + string(hex[c&0xf])
		default:
			var r rune
			r, size = utf8.DecodeRuneInString(s[i:])
			switch {
			case r == utf8.RuneError && size == 1:
				escaped = string(utf8.RuneError)
			case r == '\u2028':
				escaped = `\u2028`
			case r == '\u2029':
				escaped = `\u2029`
			default:
				i += size
				continue
			}
		}
		dst = append(append(dst, s[from:i]...), escaped...)
		i += size
		from = i
	}
	return append(append(dst, s[from:]...), '"')
}
