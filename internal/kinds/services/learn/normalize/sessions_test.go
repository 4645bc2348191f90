package normalize

import (
	"testing"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

func TestTwoSessionsOfDjangoMayBeSignedInOneSecond(t *testing.T) {
	for table, mayRepeat := range map[string]bool{"django_session": true, "vouchers": false} {
		signed := func(signatures ...string) State {
			var changes Changes
			for _, signature := range signatures {
				changes = append(changes, contents.Change{Table: table, New: contents.Row{"session_data": "e30:" + signature}})
			}
			return stateOf(changes)
		}
		f := NewFilter(nil, keepText)
		serial := signed("1xkKOA:aB1", "1xkKOB:cD2")
		f.Learn(serial, signed("1xkKOC:eF3", "1xkKOD:gH4"), false)
		differences := servicelog.Compare(f.Rows(serial), f.Rows(signed("1xkKOE:iJ5", "1xkKOE:iJ5")))
		if (differences == nil) != mayRepeat {
			t.Errorf("in %s, the differences are %v", table, differences)
		}
	}
}
