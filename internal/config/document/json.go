package document

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"reflect"
	"regexp"
	"strings"
)

// JSON decodes the only value in a [Text]. It refuses unknown fields, so that a misspelt one is not
// ignored.
func JSON(text []byte, to any) error {
	d := json.NewDecoder(bytes.NewReader(text))
	d.DisallowUnknownFields()
	if err := d.Decode(to); err != nil {
		return jsonError(text, err)
	}
	if rest := bytes.TrimSpace(text[d.InputOffset():]); len(rest) > 0 {
		return errorf(LineAt(text, bytes.LastIndex(text, rest)), "unexpected data after the JSON object: remove it")
	}
	return nil
}

// jsonError gives an error of the json package its line and its likely cause.
func jsonError(text []byte, err error) error {
	if e, ok := errors.AsType[*json.SyntaxError](err); ok {
		at := max(0, min(int(e.Offset), len(text))-1)
		line, before := LineAt(text, at), bytes.TrimSpace(text[:at])
		switch advice := SlipsOf(text).In(line); {
		case text[at] == '/' || text[at] == '#':
			return errorf(line, "JSON has no comments: remove this one")
		case (text[at] == '}' || text[at] == ']') && bytes.HasSuffix(before, []byte(",")):
			return errorf(LineAt(text, bytes.LastIndexByte(text[:at], ',')), "JSON allows no comma after the last entry: remove it")
		case text[at] == '\'':
			return errorf(line, "JSON has no single quotes: type double ones")
		case advice != "":
			return errorf(line, "not JSON: %s", advice)
		}
		return errorf(line, "not JSON: %v", err)
	}
	if e, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		what := "the file"
		if e.Field != "" {
			what = e.Field
		}
		return errorf(LineAt(text, int(e.Offset)-1), "%s must be %s, not a JSON %s", what, jsonKind(e.Type), e.Value)
	}
	if name, ok := strings.CutPrefix(err.Error(), "json: unknown field "); ok {
		line := 0
		if key, err := regexp.Compile(regexp.QuoteMeta(name) + `\s*:`); err == nil {
			if at := key.FindIndex(text); at != nil {
				line = LineAt(text, at[0])
			}
		}
		return errorf(line, "unknown field %s: correct or remove it", name)
	}
	switch {
	case errors.Is(err, io.EOF):
		return ErrEmpty
	case errors.Is(err, io.ErrUnexpectedEOF):
		return errorf(LineAt(text, len(text)-1), "the file ends too early: a bracket or a quote is not closed")
	}
	return err
}

func jsonKind(t reflect.Type) string {
	switch t.Kind() {
	case reflect.Struct:
		return "an object in braces"
	case reflect.Slice:
		return "a list in brackets"
	}
	return "a " + t.Kind().String()
}
