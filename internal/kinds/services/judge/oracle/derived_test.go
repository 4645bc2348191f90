package oracle

import (
	"testing"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

func TestOnlyAStoredValueIsFresh(t *testing.T) {
	rows := []servicelog.Row{{Table: "products", Change: servicelog.Changed, Values: map[string]string{"stock": "22", "name": "mug"}}}
	serial := servicelog.Answer{Outcome: servicelog.Done, Status: "200", Body: "stock=25"}
	for name, tt := range map[string]struct {
		body, reread string
		sameRoute    bool
		want         bool
	}{
		"the final stock":                 {body: "stock=22", reread: "products", want: true},
		"a stock that no row has":         {body: "stock=23", reread: "products"},
		"the table is not read again":     {body: "stock=22", reread: "orders"},
		"one route draws a number twice":  {body: "stock=22", reread: "products", sameRoute: true},
		"one route sets different fields": {body: "name=mug\nstock=25", reread: "products", sameRoute: true, want: true},
	} {
		reads := servicelog.Calls{{Protocol: "PostgreSQL", Objects: []string{tt.reread}}}
		got := serial
		got.Body = tt.body
		if fresh := differsOnlyBy(got, serial, storedValues(rows, reads, !tt.sameRoute)); fresh != tt.want {
			t.Errorf("%s: got %t", name, fresh)
		}
	}
}
