package rows

import (
	"bufio"
	"bytes"
	"encoding/json"
	"io"
	"slices"
	"testing"
	"unicode/utf8"
)

// An object has the members that encoding/json finds.
func FuzzMembers(f *testing.F) {
	f.Add([]byte(`{"a" : "b\"\\", "value":{"c":[1,"]}"]},"d":null,"e\u00e9":-1.5e3 }`))
	f.Fuzz(func(t *testing.T, text []byte) {
		var want map[string]json.RawMessage
		if json.Unmarshal(text, &want) != nil || want == nil || !utf8.Valid(text) || bytes.Count(text, []byte("["))+bytes.Count(text, []byte("{")) > MaxDepth {
			return
		}
		var r Row
		j := JSON(bufio.NewReaderSize(bytes.NewReader(text), 16), func([]byte) bool { return false })
		if err := j.Next(&r); err != nil {
			t.Fatal(err)
		}
		for name, value := range want {
			if value[0] != '{' && !slices.ContainsFunc(r.Cells, func(c Cell) bool { return string(c.Name) == name && bytes.Equal(c.JSON, value) }) {
				t.Errorf("%q is missing", name)
			}
		}
		if err := j.Next(&r); err != io.EOF {
			t.Errorf("after the object: %v", err)
		}
	})
}
