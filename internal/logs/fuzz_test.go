package logs

import (
	"bufio"
	"bytes"
	"encoding/json"
	"io"
	"math/big"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode/utf8"
)

// fuzzOpen checks that logs are refused with their place, or become a history that can be judged.
func fuzzOpen(f *testing.F, seeds ...string) {
	for _, seed := range seeds {
		f.Add(seed, seeds[0])
	}
	f.Fuzz(func(t *testing.T, a, b string) {
		for _, files := range [][]string{{a}, {a, b}} {
			r, text := judge(t, with("skew 1us"), files...)
			if r.Status == refused && !strings.HasPrefix(text, "a:") && !strings.HasPrefix(text, "b:") {
				t.Errorf("the refusal has no place: %s", text)
			}
		}
	})
}

func FuzzJSON(f *testing.F) {
	a := calls("A", 1100, 5000)
	fuzzOpen(f, jsonLines(calls("B", 3100, 4000), millis), jsonLines(a, layout(time.RFC3339Nano, 0)), zipped(jsonLines(a, millis)),
		`[{"time":1790000001.5,"process":1,"f":"Lock acquired","ctx":{"a":[1,{"b":"\""}]},"token":1e3,"ttl":"3s","until":1790000004}]`)
}

func FuzzTable(f *testing.F) {
	fuzzOpen(f, table(calls("B", 3100, 4000), millis), "Title\r\n\r\n"+marks(",token,ttl,value", "1 A acquired job 1 3s read", "1 A lost job"),
		"Time;Process;F\n\"21.09.2026 14:13:21,5\";A;acquired\n;;\n", "process\tf\ttype\nA\twrite\tinvoke\nresource\twrite\tok\n")
}

// An object has the members that encoding/json finds.
func FuzzMembers(f *testing.F) {
	f.Add([]byte(`{"a" : "b\"\\", "value":{"c":[1,"]}"]},"d":null,"e\u00e9":-1.5e3 }`))
	f.Fuzz(func(t *testing.T, text []byte) {
		var want map[string]json.RawMessage
		if json.Unmarshal(text, &want) != nil || want == nil || !utf8.Valid(text) || bytes.Count(text, []byte("["))+bytes.Count(text, []byte("{")) > MaxDepth {
			return
		}
		var r row
		j := &jsonRows{in: bufio.NewReaderSize(bytes.NewReader(text), 16), fields: &Fields{}}
		if err := j.next(&r); err != nil {
			t.Fatal(err)
		}
		for name, value := range want {
			if value[0] != '{' && !slices.ContainsFunc(r.cells, func(c cell) bool { return string(c.name) == name && bytes.Equal(c.json, value) }) {
				t.Errorf("%q is missing", name)
			}
		}
		if err := j.next(&r); err != io.EOF {
			t.Errorf("after the object: %v", err)
		}
	})
}

func FuzzTime(f *testing.F) {
	for _, seed := range []string{"1790000001.123456789", "1.79E+18", "1,790,000,001.5", "2026-09-21T14:13:21+05:30", "9/21/26 2:13:21.5 PM"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		d, ok := parseDecimal([]byte(text))
		if ok && scientific.MatchString(text) {
			want, _ := new(big.Rat).SetString(text)
			got := new(big.Rat).Add(big.NewRat(d.whole, 1), big.NewRat(d.billionths, 1e9))
			if got.Abs(got.Sub(got, want)).Cmp(big.NewRat(1, 1e9)) >= 0 {
				t.Errorf("%s gave %v", text, d)
			}
		}
		var o Options
		if at, zoned, err := o.parseDate([]byte(text)); err == nil && zoned && strings.Count(text, "T") == 1 && text[4] == '-' && strings.Index(text, "T") == 10 {
			if spaced, _, err := o.parseDate([]byte(strings.Replace(text, "T", " ", 1))); err == nil && !spaced.Equal(at) {
				t.Errorf("%s gave %v, and with a space %v", text, at, spaced)
			}
		}
	})
}
