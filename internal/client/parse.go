package client

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/big"
	"reflect"
	"regexp"
	"slices"
	"strings"
)

// MaxLine is the longest line that a client may write, in bytes, without its newline.
const MaxLine = 1 << 20

// ErrLongLine is what a client did whose line exceeds MaxLine.
var ErrLongLine = fmt.Errorf("wrote a line of more than %d bytes (each response ends with a newline; write logs to standard error)", MaxLine)

// Trim returns a line of a client without a byte order mark and the space around it. If nothing
// remains, the line is no message.
func Trim(line []byte) []byte {
	return bytes.TrimSpace(bytes.TrimPrefix(line, []byte("\uFEFF")))
}

// Parse reads a trimmed line of a client. It accepts a whole number in any notation, also in a
// string, and rounds milliseconds down. Its errors are for the author of the client.
func Parse(line []byte) (Response, error) {
	var r Response
	if json.Unmarshal(line, &r) == nil {
		return r, nil
	}
	line, err := plainNumbers(line)
	if err != nil {
		return Response{}, err
	}
	r = Response{}
	err = json.Unmarshal(line, &r)
	if wrong, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		want := "a string"
		field, _, _ := strings.Cut(wrong.Field, ".") // without the index of an element
		switch field {
		case "capabilities":
			want = "a list of strings"
		case "sent", "measures", "ends":
			want = "true or false"
		}
		return Response{}, fmt.Errorf("%q must be %s", field, want)
	}
	return r, err
}

// numberFields has the names of the fields of Response that are numbers.
var numberFields = func() (names []string) {
	for f := range reflect.TypeFor[Response]().Fields() {
		if t := f.Type; t == reflect.TypeFor[int]() || t == reflect.TypeFor[int64]() || t == reflect.TypeFor[*int64]() {
			name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
			names = append(names, name)
		}
	}
	return names
}()

// plainNumbers returns a trimmed line of a client with the numbers that Parse reads in it, as
// digits alone. The schema describes that form.
func plainNumbers(line []byte) ([]byte, error) {
	if !json.Valid(line) {
		return nil, errors.New("it is not JSON (only responses may go to standard output; write logs to standard error)")
	}
	var fields map[string]json.RawMessage
	if json.Unmarshal(line, &fields) != nil {
		return nil, errors.New("it is not a response, which is a JSON object")
	}
	for _, written := range slices.Sorted(maps.Keys(fields)) {
		// encoding/json matches names in any letter case.
		i := slices.IndexFunc(numberFields, func(name string) bool { return strings.EqualFold(name, written) })
		if i < 0 || string(fields[written]) == "null" {
			continue
		}
		n, err := wholeNumber(fields[written], strings.HasSuffix(numberFields[i], "_ms"))
		if err != nil {
			return nil, fmt.Errorf("%q %w", written, err)
		}
		fields[written] = fmt.Append(nil, n)
	}
	return json.Marshal(fields)
}

// decimal matches a number whose digits and exponent are few enough to compute with.
var decimal = regexp.MustCompile(`^-?\d{1,100}(\.\d{1,100})?([eE][+-]?\d{1,3})?$`)

// wholeNumber returns the exact value of a number, or of a string with a number. It rounds
// milliseconds down, because a client that claims less time than it has accuses no lock.
func wholeNumber(value json.RawMessage, milliseconds bool) (int64, error) {
	const exactFloatBits = 53
	text := string(value)
	_ = json.Unmarshal(value, &text) // other kinds than strings leave text as it is
	if !decimal.MatchString(text) {
		return 0, errors.New("must be a number")
	}
	exact, _ := new(big.Rat).SetString(text) // it reads whatever decimal matches
	n := new(big.Int).Div(exact.Num(), exact.Denom())
	switch {
	case !n.IsInt64():
		return 0, errors.New("does not fit into a signed number of 64 bits")
	case milliseconds && n.Sign() == 0 && !exact.IsInt(): // 0 would mean that there is no limit
		return 0, errors.New("is less than a millisecond: is the unit right?")
	case !milliseconds && !exact.IsInt():
		return 0, errors.New("must be a whole number")
	case !milliseconds && n.BitLen() > exactFloatBits && strings.ContainsAny(text, "eE"): // two tokens may have become one
		return 0, errors.New("is too large for a floating-point number to be exact: print all its digits, as an integer or a string")
	}
	return n.Int64(), nil
}
