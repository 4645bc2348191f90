package candidate

import (
	"slices"
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

func TestWhenALastUnitIsFound(t *testing.T) {
	// Each word is a repeat, and each letter a table that it changes. "-" changes nothing, and "!" is a refusal.
	for name, c := range map[string]struct {
		repeats string
		calls   int
		want    Progress
	}{
		"the third request is refused":      {repeats: "s s s!", want: UsedUp},
		"the third request does nothing":    {repeats: "s s -", want: UsedUp},
		"the third request only logs":       {repeats: "sl sl l", want: UsedUp},
		"only the first creates a cart":     {repeats: "sc s s", want: GoOn},
		"there was only one unit":           {repeats: "s !", want: NoLastUnit},
		"a small request is never refused":  {repeats: strings.Repeat("s ", 250), calls: 1, want: NoLastUnit},
		"a large request gets five repeats": {repeats: "s s s s s", calls: 1000, want: NoLastUnit},
	} {
		var search LastUnitSearch
		got := GoOn
		for repeat := range strings.FieldsSeq(c.repeats) {
			if got != GoOn {
				t.Fatalf("%s: the search has ended early", name)
			}
			run := learn.Run{Calls: slices.Repeat(servicelog.Calls{{}}, c.calls)}
			for _, table := range strings.Trim(repeat, "-!") {
				run.Changes = append(run.Changes, contents.Change{Table: string(table)})
			}
			got = search.Add(run, strings.HasSuffix(repeat, "!"))
		}
		if got != c.want {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}
