package logs

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"time"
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

func FuzzText(f *testing.F) {
	seeds := []string{said("1.1 successfully acquired lease a/b", "9.1 leaderelection lost") + stackTrace}
	for _, name := range slices.Sorted(maps.Keys(textLayouts)) {
		seeds = append(seeds, textLine(textLayouts[name], "web-a", begin, "successfully renewed lease a/b"))
	}
	fuzzOpen(f, seeds...)
}
