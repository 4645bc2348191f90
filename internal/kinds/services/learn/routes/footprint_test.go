package routes

import (
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/routes/routestest"
	"github.com/lockcheck/lockcheck/internal/record/schema"
)

func TestWritesAffectReadsThroughViewsAndFunctions(t *testing.T) {
	views := schema.Views{"status": {"shipped"}, "shipped": {"shipments"}, "prices": {"items"}, "computed": {schema.AnyTable}}
	for _, tt := range []struct {
		write, read string
		want        bool
	}{
		{"+shipments:1", "Status", true},
		{"+shipments:1", "computed", true},
		{"+shipments:1", "count_shipments()", true},
		{"+shipments:1", "prices", false},
		{"+shipments:1", "countries", false},
		{"*cart:1", "count_shipments()", false}, // another server
	} {
		calls := map[string]string{"/ship": tt.write, "/refund": tt.read}
		catalog := catalogOf("- POST /ship | 200 | "+tt.write, "- POST /refund | 409 | "+tt.read)
		catalog.Survey(catalog.Operations, time.Second, func(r *Request, _ time.Duration) Replay {
			replay := Replay{Status: r.Status}
			replay.Calls, replay.Changes = routestest.Calls(calls[r.Target])
			replay.Views = views.Only(replay.Calls.Objects())
			return replay
		})
		if got := catalog.Operations[0].Affects(catalog.Operations[1]); got != tt.want {
			t.Errorf("%s affects %s: %t, want %t", tt.write, tt.read, got, tt.want)
		}
	}
}
