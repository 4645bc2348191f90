package tour

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/internal/config/request"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
)

// callsOf parses a list of database calls. "users" reads that table, "+users:7" inserts the row with the id 7,
// and "~users:7" updates that row. "+users:7,ada" also gives the row the value "ada".
func callsOf(words string) (calls servicelog.Calls, changes []contents.Change) {
	for word := range strings.FieldsSeq(words) {
		table, values, writes := strings.Cut(strings.TrimLeft(word, "+~"), ":")
		c := &servicelog.Call{Protocol: "PostgreSQL", Command: "SELECT:" + table, Role: servicelog.Reads, Objects: []string{table}}
		if calls = append(calls, c); !writes {
			continue
		}
		c.Command, c.Role, c.Written, c.Says = "WRITE:"+table, servicelog.Writes, c.Objects, fact.Positive
		id, other, _ := strings.Cut(values, ",")
		change := contents.Change{Table: table, Key: []string{"id"}, New: contents.Row{"id": id, "other": other}}
		if word[0] == '~' {
			change.Old = contents.Row{"id": id}
		}
		changes = append(changes, change)
	}
	return calls, changes
}

// tourOf reads lines of the form "USER METHOD TARGET [BODY] | STATUS | CALLS". They are sent a second apart.
// A status that ends with "early" means that the last request had no answer yet.
func tourOf(lines ...string) *Tour {
	var all []*Exchange
	for i, line := range lines {
		parts := strings.Split(line, "|")
		head := strings.SplitN(strings.TrimSpace(parts[0])+" ", " ", 4)
		calls, changes := callsOf(parts[2])
		e := &Exchange{
			Recorded: request.Recorded{Method: head[1], Target: head[2], Body: head[3], Header: http.Header{"Authorization": {head[0]}}},
			Sent:     time.Unix(int64(i), 0), Calls: calls, Changes: func() (all []Change) {
				for _, c := range changes {
					all = append(all, Change{Change: c})
				}
				return all
			},
		}
		fmt.Sscan(parts[1], &e.Status)
		if strings.Contains(parts[1], "early") {
			e.Pending = all[i-1 : i]
		}
		all = append(all, e)
	}
	return New(all, strings.Clone)
}

func TestRoutesKeepTheirNamesWhenTheTestsMakeOtherIDs(t *testing.T) {
	want := []string{
		"POST /?rest_route=/posts/{id}", "POST /admin/users", "PUT /docs/{id}", "POST /graphql pay", "POST /orders/{id}/cancel", "POST /users/{id}/follow", "POST /users/{id}/poke", "PATCH /v2/oauth2/{id}/{id}.json",
	}
	for _, ids := range [][]any{{"ada", "17", "intro", "a@b.c"}, {"kqzabc", "order_01HX5ZZKBKACTAV9WEVGEMMVRZ", "x-y", "bob%40example.com"}} {
		got := tourOf(strings.Split(fmt.Sprintf(`- POST /admin/users {"name": "%[1]s", "role": "admin"} | 201 | +users:1,%[1]s +roles:1,admin
			- POST /admin/users {"name": "eve"} | 201 | roles +users:2,eve
			- POST /users/%[1]s/follow | 200 | users +follows:1
			- POST /users/%[1]s/poke | 200 | +pokes:1
			- POST /orders/%[2]s/cancel?why=none | 200 | +audit:1,cancel
			- POST /orders/%[2]s/cancel | 200 | +audit:2,cancel
			- PUT /docs/%[3]s | 201 | +docs:%[3]s
			- PATCH /v2/oauth2/%[4]s/%[2]s.json | 200 | ~orders:1
			- POST /graphql {"query": "mutation { pay(id: 1) { id } }"} | 200 | ~orders:1
			- POST /?lang=en&rest_route=%%2Fposts%%2F%[2]s&force=1 | 200 | +posts:1
			- GET /logo.png | 200 |`, ids...), "\n")...).Routes()
		if !slices.Equal(got, want) {
			t.Errorf("with %v: got %q", ids, got)
		}
	}
}

func TestWordsThatTheTestsHaveSentAreIDsInKeys(t *testing.T) {
	tour := tourOf(`- POST /signup {"name": "kqzabc", "code": "spring24", "kind": "order"} | 201 | +users:1`)
	for pattern, want := range map[string]string{"credit:kqzabc": "credit:*", "lock/spring*/owner": "lock/*/owner", "order:*": "order:*"} {
		if got := tour.Generalize(pattern); got != want {
			t.Errorf("%s becomes %s, want %s", pattern, got, want)
		}
	}
}

// meetingsOf returns a line for each meeting but those at the last unit. It has the places of the first cast's requests.
func meetingsOf(tour *Tour) (lines []string) {
	for _, m := range tour.Meetings(tour.Kinds) {
		line := m.Name
		for _, e := range m.Casts[0].Requests {
			line += fmt.Sprint(" ", e.place)
		}
		if m.Casts[0].Undone {
			line += " undone"
		}
		if m.Stage != LastUnit {
			lines = append(lines, line)
		}
	}
	return lines
}

func TestWhoMeets(t *testing.T) {
	const ada, bob = "token-of-ada-1234", "token-of-bob-5678"
	for name, c := range map[string]struct{ lines, want []string }{
		"requests that do the same count once, and each route comes before a further kind": {[]string{
			"- POST /a/1 | 200 | +a:1", "- POST /a/1 | 200 | +a:2", "- POST /a/3 | 200 | +c:1", "- POST /b | 200 | +b:1", "- GET /a | 200 | a",
		}, []string{"post-a-id 0", "post-b 3", "post-a-id.2 2"}},
		"a refused request meets the one that made it fail": {[]string{
			"- POST /tickets/1/use | 200 | tickets +entries:1", "- POST /tickets/1/refund | 409 | entries",
		}, []string{"post-tickets-id-use 0", "post-tickets-id-refund+post-tickets-id-use 0 1"}},
		"only a header tells two users apart": {[]string{
			"ada POST /book | 201 | seats +seats:1", "ada POST /book | 409 | seats", "bob POST /book | 409 | seats",
		}, []string{"post-book 0", "post-book+post-book.2 0 2"}},
		"the second user signs up later": {[]string{
			"- POST /signup/1 | 201 | +sessions:" + ada, ada + " POST /book | 201 | seats +seats:1", "- POST /signup/1 | 201 | +sessions:" + bob, bob + " POST /book | 409 | seats",
		}, []string{"post-signup-id 0", "post-book 1", "post-book+post-book.2 1 3 undone"}},
		"a request does not meet the one that has made its id": {[]string{
			"- POST /orders | 201 | orders +orders:order-1234567890", "- POST /orders/order-1234567890/pay | 200 | ~orders:order-1234567890",
		}, []string{"post-orders 0", "post-orders-id-pay 1"}},
		"a write that all routes make is raced once, and makes no pair": {[]string{
			"- GET /a | 200 | ~sessions:1", "- GET /b | 200 | ~sessions:1", "- POST /c | 201 | ~sessions:1 +c:1", "- POST /d | 201 | ~sessions:1 +d:1",
		}, []string{"get-a 0", "post-c 2", "post-d 3"}},
		"that rule does not hide a route whose only write it is": {[]string{
			"- GET /a | 200 | ~options:1", "- GET /b | 200 | ~options:1", "- GET /c | 200 | ~options:1", "- POST /settings | 200 | ~options:2",
		}, []string{"get-a 0", "post-settings 3", "get-a+post-settings 0 3"}},
		"a shared row links requests that parallel tests have sent far apart": {slices.Concat(
			[]string{"- POST /pay/1 | 200 | ~orders:1"}, slices.Repeat([]string{"- POST /pay/2 | 200 | ~orders:2"}, 20), []string{"- POST /ship | 200 | ~orders:1"},
		), []string{"post-pay-id 0", "post-ship 21", "post-pay-id+post-ship 0 21", "post-pay-id+post-pay-id 0 1"}},
	} {
		if got := meetingsOf(tourOf(c.lines...)); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %q", name, got)
		}
	}
}

func TestASurveyGivesLateWorkToItsRequest(t *testing.T) {
	tour := tourOf("- POST /name | 200 | ~users:1", "- POST /welcome | 202 | users", "- GET /health | 200 | +mails:1")
	var patientLooks []string
	tour.Survey(tour.Kinds, 1500*time.Millisecond, func(e *Exchange, silence time.Duration) Sighting {
		patient := silence > time.Second
		words := map[string]string{"/name": "~users:1"}[e.Target]
		if patient {
			patientLooks, words = append(patientLooks, e.Target), map[string]string{"/welcome": "+mails:1"}[e.Target]
		}
		calls, changes := callsOf(words)
		if e.Target == "/welcome" && patient {
			calls[0].Sent = int64(time.Second)
		}
		return Sighting{Status: e.Status, Calls: calls, Changes: changes}
	})
	if got := meetingsOf(tour); !slices.Equal(got, []string{"post-name 0", "post-welcome 1"}) || tour.Kinds[1].Pause != time.Second || slices.Contains(patientLooks, "/name") {
		t.Errorf("got %q with the pause %v, after waiting for %q", got, tour.Kinds[1].Pause, patientLooks)
	}
}

func TestASurveyNamesLeftOutRoutesThatMayOwnAWrite(t *testing.T) {
	tour := tourOf("- POST /name | 200 | ~users:1", "- POST /welcome | 202 | users", "- POST /deposit | 200 | +mails:1")
	tour.Survey(tour.Kinds[2:], 1500*time.Millisecond, func(e *Exchange, _ time.Duration) Sighting {
		if e.Target != "/deposit" {
			t.Errorf("%s was left out, and was sent again", e.Target)
		}
		return Sighting{Status: e.Status}
	})
	if k := tour.Kinds[2]; k.Lacks(nil) == "" || !slices.Equal(k.Suspects, []string{"POST /welcome"}) {
		t.Errorf("it lacks %q, and suspects %q", k.Lacks(nil), k.Suspects)
	}
}

// A copy that remembers the request answers as before, and writes nothing. That route must not pass as one that only reads.
func TestASurveyKeepsAKindWhoseWriteNobodyShows(t *testing.T) {
	tour := tourOf("- POST /webhook | 200 | ~accounts:1")
	tour.Survey(tour.Kinds, time.Second, func(e *Exchange, _ time.Duration) Sighting { return Sighting{Status: e.Status} })
	if k := tour.Kinds[0]; !k.Changed || k.Lacks(nil) != "WRITE accounts" {
		t.Errorf("changed: %v; it lacks %q", k.Changed, k.Lacks(nil))
	}
}

func TestTheWritesOfASlowRequestDoNotCountForTheNextOne(t *testing.T) {
	var got []string
	for _, k := range tourOf(
		"- POST /signup | 201 | +users:1 +sessions:1",
		"- POST /signup | 201 | +users:2",
		"- POST /deposit | 200 early | +sessions:2 ~accounts:1",
		"- POST /deposit | 200 | ~accounts:1",
		"- POST /signup | 201 | +users:3",
		"- GET /visit | 200 early | +sessions:3",
	).Kinds {
		got = append(got, fmt.Sprint(k.Route, " ", len(k.Exchanges), " ", len(k.effects)))
	}
	if want := []string{"POST /signup 2 2", "POST /deposit 2 1", "POST /signup 1 1", "GET /visit 1 1"}; !slices.Equal(got, want) {
		t.Errorf("got the kinds %q, want %q", got, want)
	}
}
