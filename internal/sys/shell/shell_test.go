package shell

import (
	"slices"
	"testing"
)

func TestSplit(t *testing.T) {
	for line, want := range map[string][]string{
		"server --port {port}\n":       {"server", "--port", "{port}"},
		`a 'b c' "d e"f '' g\ h`:       {"a", "b c", "d ef", "", "g h"},
		"a \\\n  --b":                  {"a", "--b"},
		`a '$b;*' "\$c" "\d" e#f \{g}`: {"a", "$b;*", "$c", `\d`, "e#f", `\{g}`},
		"a $b":                         nil,
		`a "$b"`:                       nil,
		"a && b":                       nil,
		"a\nb":                         nil,
		"a >log":                       nil,
		"~/a":                          nil,
		"a # b":                        nil,
		"a 'b":                         nil,
	} {
		if got, ok := Split(line); ok != (want != nil) || ok && !slices.Equal(got, want) {
			t.Errorf("Split(%q) = %q, %v; want %q", line, got, ok, want)
		}
	}
}

func TestSplitUndoesJoin(t *testing.T) {
	args := []string{"a b", "it's", "", `"$x"`, "\n", `\`}
	if got, ok := Split(Join(args...)); !ok || !slices.Equal(got, args) {
		t.Errorf("got %q, %v", got, ok)
	}
}
