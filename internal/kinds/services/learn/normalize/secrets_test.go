package normalize

import (
	"fmt"
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
	"github.com/lockcheck/lockcheck/internal/sys/secret"
)

func TestMasksHideNoDamage(t *testing.T) {
	const one = "private-1-river"
	const two = "private-2-stone"
	known := secret.Find([]string{"token=" + one, "token=" + two}, nil).With(contents.Remains)
	for place, change := range map[string]func(string) contents.Change{
		"value":   func(s string) contents.Change { return contents.Change{New: contents.Row{"note": s}} },
		"column":  func(s string) contents.Change { return contents.Change{New: contents.Row{s: "1"}} },
		"cut key": func(s string) contents.Change { return contents.Change{Table: s[:11] + "…", New: contents.Row{}} },
		"pattern": func(s string) contents.Change {
			return contents.Change{Table: contents.Pattern("cart:" + s + "7"), New: contents.Row{}}
		},
	} {
		f := NewFilter(nil, known.Hide)
		first := f.Rows(stateOf(Changes{change(one)}))
		second := f.Rows(stateOf(Changes{change(two)}))
		again := f.Rows(stateOf(Changes{change(one)}))
		if servicelog.Compare(first, second) == nil || servicelog.Compare(first, again) != nil || strings.Contains(fmt.Sprint(first, second), "private") {
			t.Errorf("secrets in a %s become %v, %v and %v", place, first, second, again)
		}
	}
}
