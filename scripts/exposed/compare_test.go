package main

import (
	"os"
	"strings"
	"testing"
	"testing/fstest"
)

// exposing returns a module whose API exposes the type T of an internal package.
func exposing(t *testing.T, name, declarations string) module {
	t.Helper()
	dir := t.TempDir()
	if err := os.CopyFS(dir, fstest.MapFS{
		"go.mod": {Data: []byte("module example.com/m\ngo 1.26\n")},
		"api.go": {Data: []byte(`package m; import p "example.com/m/internal/` + name + `"; type API struct{}; func (*API) Get() []p.T { return nil }`)},

		"internal/" + name + "/p.go": {Data: []byte("package p; " + declarations)},
	}); err != nil {
		t.Fatal(err)
	}
	m, err := load(dir)
	if err != nil {
		t.Fatal(err)
	}
	return m
}

func TestBreaks(t *testing.T) {
	for name, c := range map[string]struct{ old, now, want string }{
		"added field":     {"type T struct{ A *T }", "type T struct{ A, B *T }", ""},
		"promoted field":  {"type T struct{ A int }", "type T struct{ *u }; type u struct{ A int }", ""},
		"renamed type":    {"type T func(a U); type U int", "type T func(b V); type V int", ""},
		"hidden type":     {"type T struct{ u U }; type U struct{ A int }", "type T struct{}", ""},
		"removed field":   {"type T struct{ u }; type u struct{ A int }", "type T struct{}", "T.A: removed"},
		"removed method":  {"type T int; func (*T) M() {}", "type T int", "T.M: removed"},
		"changed field":   {"type T struct{ A []int }", "type T struct{ A []bool }", "T.A: changed from []int to []bool"},
		"changed type":    {"type T int", "type T string", "T: changed from p.T to string"},
		"wider interface": {"type T interface{ M() }", "type T interface{ M(); N() }", "T.N: added"},
		"nested type":     {"type T map[int]func(*U); type U struct{ A int }", "type T map[int]func(*U); type U struct{}", "U.A: removed"},
	} {
		t.Run(name, func(t *testing.T) {
			got := strings.Join(breaks(exposing(t, "old", c.old), exposing(t, "moved", c.now)), "\n")
			if strings.TrimPrefix(got, "- ./internal/old.") != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}
