package routes

import (
	"fmt"
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/routes/routestest"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

func TestASurveyGivesLateWorkToItsRequest(t *testing.T) {
	catalog := catalogOf("- POST /name | 200 | ~users:1", "- POST /welcome | 202 | users", "- GET /health | 200 | +mails:1")
	catalog.Survey(catalog.Operations, 1500*time.Millisecond, func(r *Request, silence time.Duration) Replay {
		replay := Replay{Status: r.Status}
		waitsLong := silence > time.Second
		switch {
		case r.Target == "/name" && waitsLong:
			t.Error("the survey waits for /name, which cannot have made the late write")
		case r.Target == "/name":
			replay.Calls, replay.Changes = routestest.Calls("~users:1")
		case r.Target == "/welcome" && waitsLong:
			replay.Calls, replay.Changes = routestest.Calls("+mails:1")
			replay.Calls[0].Sent = int64(time.Second)
		}
		return replay
	})
	var got []string
	for _, o := range catalog.Operations {
		got = append(got, fmt.Sprintf("%s changed=%t pause=%v", o.Name, o.Changed, o.Pause))
	}
	want := []string{"post-name changed=true pause=0s", "post-welcome changed=true pause=1s", "get-health changed=false pause=0s"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestASurveyNamesLeftOutRoutesThatMayOwnAWrite(t *testing.T) {
	catalog := catalogOf("- POST /name | 200 | ~users:1", "- POST /welcome | 202 | users", "- POST /deposit | 200 | +mails:1")
	deposit := catalog.Operations[2]
	catalog.Survey([]*Operation{deposit}, 1500*time.Millisecond, func(r *Request, _ time.Duration) Replay {
		if r.Operation != deposit {
			t.Errorf("%s was left out, and was sent again", r.Target)
		}
		return Replay{Status: r.Status}
	})
	if deposit.Lacks(nil) == "" || !slices.Equal(deposit.Suspects, []string{"POST /welcome"}) {
		t.Errorf("the deposit lacks %q, and suspects %q", deposit.Lacks(nil), deposit.Suspects)
	}
}

// A copy that remembers the request answers as before, and writes nothing. The route must not count as read-only.
func TestASurveyKeepsAnOperationWhoseWriteNoReplayShows(t *testing.T) {
	catalog := catalogOf("- POST /webhook | 200 | ~accounts:1")
	catalog.Survey(catalog.Operations, time.Second, func(r *Request, _ time.Duration) Replay { return Replay{Status: r.Status} })
	if o := catalog.Operations[0]; !o.Changed || o.Lacks(nil) != "WRITE accounts" {
		t.Errorf("changed: %v; the operation lacks %q", o.Changed, o.Lacks(nil))
	}
}

func TestASurveyNamesTheWritesThatAreNotCompared(t *testing.T) {
	// The request is recorded and replayed with calls, and filtered has the rows that the filter hides in the replay.
	for name, tt := range map[string]struct {
		calls, filtered string
		adjust          func(*Replay)
		changed         bool
		want            []string
	}{
		"all writes are filtered":             {calls: "+b:1 +a:1", filtered: "+b:1 +a:1 +b:2", want: []string{"a", "b"}},
		"another spelling":                    {calls: `+"Audit":1`, filtered: "+public.Audit:1", want: []string{"public.Audit"}},
		"a timer writes too":                  {calls: "+a:1", filtered: "+a:1 ~beats:1", want: []string{"a"}},
		"a timer writes a table that is read": {calls: "beats ~a:1", filtered: "~beats:1"},
		"a routine write":                     {calls: "~logins:1 +a:1", filtered: "~logins:1 +a:1", want: []string{"a"}},
		"a timer's call is in the replay": {
			calls: "~a:1", filtered: "~beats:1",
			adjust: func(r *Replay) {
				r.Calls, _ = routestest.Calls("~a:1 ~beats:1")
				r.Calls[1].Background = true
			},
		},
		"one write is compared": {
			calls: "+a:1 +b:1", filtered: "+a:1", changed: true,
			adjust: func(r *Replay) { r.Changes = []contents.Change{{Table: "b"}} },
		},
		"another status": {
			calls: "+a:1", filtered: "+a:1", changed: true,
			adjust: func(r *Replay) { r.Status = http.StatusUnauthorized },
		},
		"a recorded write is missing": {
			calls: "+a:1 +b:1", filtered: "+a:1", changed: true,
			adjust: func(r *Replay) { r.Calls = r.Calls[:1] },
		},
		"no change in the tests": {
			calls: "a", filtered: "+a:1",
			adjust: func(r *Replay) { r.Calls, _ = routestest.Calls("+a:1") },
		},
		"an outside API": {
			calls: "+charges:1", filtered: "~beats:1", want: []string{"POST /charges"},
			adjust: func(r *Replay) {
				r.Calls[0].Server = servicelog.API
				r.Filtered = append(r.Filtered, contents.Change{Server: servicelog.API, Table: "POST /charges"})
			},
		},
		"a timer calls the outside API": {
			calls:  "~a:1",
			adjust: func(r *Replay) { r.Filtered = []contents.Change{{Server: servicelog.API, Table: "POST /metrics"}} },
		},
		"a write of unknown target": {
			calls: "+procedure:1 ~logins:1", filtered: "+a:1 ~logins:1", want: []string{"a"},
			adjust: func(r *Replay) {
				r.Calls[0].Written = nil
				r.Filtered = append(r.Filtered, contents.Change{Server: "redis", Table: "beat:*"})
			},
		},
	} {
		catalog := catalogOf(
			"- POST /act | 200 | "+tt.calls,
			"- GET /x | 200 | ~logins:1",
			"- GET /y | 200 | ~logins:1",
			"- GET /z | 200 | ~logins:1",
		)
		replay := Replay{Status: http.StatusOK}
		replay.Calls, _ = routestest.Calls(tt.calls)
		_, replay.Filtered = routestest.Calls(tt.filtered)
		if tt.adjust != nil {
			tt.adjust(&replay)
		}
		catalog.Survey(catalog.Operations[:1], time.Second, func(*Request, time.Duration) Replay { return replay })
		if o := catalog.Operations[0]; o.Changed != tt.changed || !slices.Equal(o.Uncompared, tt.want) {
			t.Errorf("%s: got Changed %t and Uncompared %q, want %t and %q", name, o.Changed, o.Uncompared, tt.changed, tt.want)
		}
	}
}
