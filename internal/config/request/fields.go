package request

import (
	"encoding/json"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Place is the part of a message that has a field.
type Place int

// The places of fields.
const (
	InPath Place = iota
	InQuery
	InBody
)

// Field is a value in a recorded message: a segment of the path, a parameter, or a string or a number in JSON.
type Field struct {
	Place Place
	// Name is the name of a parameter, a path into JSON such as items.0.id, or the segment before a segment.
	Name  string
	Value string // decoded
	IsKey bool   // Value is the key of a JSON object, and Name is the path of that key's value

	start, end int // in the target or the body
	encode     func(string) string
}

// Edit gives a field another value.
type Edit struct {
	Field Field
	Value string
}

// mostFields limits how many fields of a body are read.
const mostFields = 200

var (
	pathSegment   = regexp.MustCompile(`/([^/]*?)(?:\.(?:json|xml|html))?(?:/|$)`)
	parameter     = regexp.MustCompile(`(?:^|[?&])([^?&=\s]+)=([^&\s]*)`)
	multipartText = regexp.MustCompile(`; name="([^"]+)"\r\n\r\n([^\r]*)\r\n--`)
)

// Fields returns the fields of the path, the query and the body, in that order.
// A body has fields if it is JSON or a form, and is not compressed.
func (r Recorded) Fields() []Field {
	path, _, _ := strings.Cut(r.Target, "?")
	fields := slices.Concat(pathFields(path), parameters(InQuery, r.Target, len(path)))
	body := r.Beginning()
	switch kind := r.Header.Get("Content-Type"); {
	case r.Header.Get("Content-Encoding") != "":
		return fields
	case strings.HasPrefix(kind, "multipart/"):
		return append(fields, multipartFields(body)...)
	case strings.IndexAny(strings.TrimSpace(body), "{[") == 0:
		return append(fields, jsonFields(body)...)
	case strings.HasPrefix(kind, formType):
		return append(fields, parameters(InBody, body, 0)...)
	}
	return fields
}

// With returns r with other values in some of its own fields. Of several edits to one field, the first counts.
func (r Recorded) With(edits ...Edit) Recorded {
	edits = slices.Clone(edits)
	slices.SortStableFunc(edits, func(a, b Edit) int { return b.Field.start - a.Field.start })
	var done []Field
	for _, e := range edits {
		if slices.ContainsFunc(done, e.Field.Is) {
			continue
		}
		done = append(done, e.Field)
		text := &r.Target
		if e.Field.Place == InBody {
			text = &r.Body
		}
		*text = (*text)[:e.Field.start] + e.Field.encode(e.Value) + (*text)[e.Field.end:]
	}
	return r
}

// Is reports whether two fields of one message are the same.
func (f Field) Is(other Field) bool { return f.Place == other.Place && f.start == other.start }

// Word returns the last part of the field's name that is no index: "id" for items.0.id, and "tags" for tags.2.
func (f Field) Word() string {
	for _, part := range slices.Backward(strings.Split(f.Name, ".")) {
		if _, err := strconv.Atoi(part); err != nil {
			return part
		}
	}
	return f.Name
}

func pathFields(path string) (fields []Field) {
	previous := ""
	for at := 0; ; {
		match := pathSegment.FindStringSubmatchIndex(path[at:])
		if match == nil {
			return fields
		}
		f := Field{Place: InPath, Name: previous, start: at + match[2], end: at + match[3], encode: url.PathEscape}
		f.Value, _ = url.PathUnescape(path[f.start:f.end]) // a malformed segment counts as empty
		if f.Value != "" {
			fields = append(fields, f)
		}
		previous = f.Value
		at = f.end
	}
}

// parameters returns the fields of a query or a form that begins at text[from].
func parameters(place Place, text string, from int) (fields []Field) {
	for _, match := range parameter.FindAllStringSubmatchIndex(text[from:], mostFields) {
		f := Field{Place: place, start: from + match[4], end: from + match[5], encode: url.QueryEscape}
		f.Name, _ = url.QueryUnescape(text[from+match[2] : from+match[3]]) // a malformed text counts as empty
		f.Value, _ = url.QueryUnescape(text[f.start:f.end])
		fields = append(fields, f)
	}
	return fields
}

func multipartFields(body string) (fields []Field) {
	for _, match := range multipartText.FindAllStringSubmatchIndex(body, mostFields) {
		name := body[match[2]:match[3]]
		value := body[match[4]:match[5]]
		fields = append(fields, Field{Place: InBody, Name: name, Value: value, start: match[4], end: match[5], encode: strings.Clone})
	}
	return fields
}

// jsonFields returns the keys, strings and numbers in text, up to its first syntax error.
func jsonFields(text string) []Field {
	s := &jsonScanner{text: text, decoder: json.NewDecoder(strings.NewReader(text))}
	s.decoder.UseNumber()
	s.value("")
	return s.fields
}

type jsonScanner struct {
	text    string
	decoder *json.Decoder
	fields  []Field
}

// next returns the next token, and a field with its position. The token is nil for null and after an error.
func (s *jsonScanner) next() (token json.Token, f Field, ok bool) {
	before := int(s.decoder.InputOffset())
	token, err := s.decoder.Token()
	end := int(s.decoder.InputOffset())
	start := end - len(strings.TrimLeft(s.text[before:end], " \t\r\n,:"))
	return token, Field{Place: InBody, start: start, end: end, encode: jsonString}, err == nil && len(s.fields) < mostFields
}

// value reads the value at a path, and reports whether the scan can go on.
func (s *jsonScanner) value(path string) bool {
	token, f, ok := s.next()
	if !ok {
		return false
	}
	f.Name = path
	switch t := token.(type) {
	case string:
		f.Value = t
	case json.Number:
		f.Value = t.String()
		f.encode = jsonNumber
	case json.Delim:
		return s.members(path, t == '{')
	default:
		return true
	}
	s.fields = append(s.fields, f)
	return true
}

// members reads the rest of an object or an array, and reports whether the scan can go on.
func (s *jsonScanner) members(path string, isObject bool) bool {
	join := func(step string) string { return strings.TrimPrefix(path+"."+step, ".") }
	for i := 0; s.decoder.More(); i++ {
		name := join(strconv.Itoa(i))
		if isObject {
			token, key, ok := s.next()
			if !ok {
				return false
			}
			key.Value, key.IsKey = token.(string)
			name = join(key.Value)
			key.Name = name
			s.fields = append(s.fields, key)
		}
		if !s.value(name) {
			return false
		}
	}
	_, _, ok := s.next()
	return ok
}

func jsonString(text string) string {
	encoded, _ := json.Marshal(text) // a string always has an encoding
	return string(encoded)
}

func jsonNumber(text string) string {
	if _, err := strconv.ParseFloat(text, 64); err != nil {
		return jsonString(text)
	}
	return text
}
