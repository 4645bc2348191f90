package routes

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/routes/routestest"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

func catalogOf(lines ...string) *Catalog { return New(routestest.Exchanges(lines...), strings.Clone) }

func TestRoutesKeepTheirNamesWhenTheTestsMakeOtherIDs(t *testing.T) {
	const recording = `- POST /admin/users {"name": "%[1]s", "role": "admin"} | 201 | +users:1,%[1]s +roles:1,admin
		- POST /admin/users {"name": "eve"} | 201 | roles +users:2,eve
		- POST /users/%[1]s/follow | 200 | users +follows:1
		- POST /users/%[1]s/poke | 200 | +pokes:1
		- POST /orders/%[2]s/cancel?why=none | 200 | +audit:1,cancel
		- POST /orders/%[2]s/cancel | 200 | +audit:2,cancel
		- PUT /docs/%[3]s | 201 | +docs:%[3]s
		- PATCH /v2/oauth2/%[4]s/%[2]s.json | 200 | ~orders:1
		- POST /graphql {"query": "mutation { pay(id: 1) { id } }"} | 200 | ~orders:1
		- POST /?lang=en&rest_route=%%2Fposts%%2F%[2]s&force=1 | 200 | +posts:1
		- GET /logo.png | 200 |`
	want := []string{
		"POST /?rest_route=/posts/{id}",
		"POST /admin/users",
		"PUT /docs/{id}",
		"POST /graphql pay",
		"POST /orders/{id}/cancel",
		"POST /users/{id}/follow",
		"POST /users/{id}/poke",
		"PATCH /v2/oauth2/{id}/{id}.json",
	}
	for _, ids := range [][]any{
		{"ada", "17", "intro", "a@b.c"},
		{"kqzabc", "order_01HX5ZZKBKACTAV9WEVGEMMVRZ", "x-y", "bob%40example.com"},
	} {
		lines := strings.Split(fmt.Sprintf(recording, ids...), "\n")
		if got := catalogOf(lines...).Routes(); !slices.Equal(got, want) {
			t.Errorf("with %v: got %q", ids, got)
		}
	}
}

func TestWordsThatTheTestsHaveSentAreIDsInKeys(t *testing.T) {
	catalog := catalogOf(`- POST /signup {"name": "kqzabc", "code": "spring24", "kind": "order"} | 201 | +users:1`)
	for pattern, want := range map[string]string{
		"credit:kqzabc":      "credit:*",
		"lock/spring*/owner": "lock/*/owner",
		"order:*":            "order:*",
	} {
		if got := catalog.Generalize(pattern); got != want {
			t.Errorf("%s becomes %s, want %s", pattern, got, want)
		}
	}
}

func TestTheWritesOfASlowRequestDoNotCountForTheNextOne(t *testing.T) {
	catalog := catalogOf(
		"- POST /signup | 201 | +users:1 +tokens:1",
		"- POST /signup | 201 | +users:2",
		"- POST /deposit | 200 early | +tokens:2 ~accounts:1",
		"- POST /deposit | 200 | ~accounts:1",
		"- POST /signup | 201 | +users:3",
		"- GET /home | 200 early | +tokens:3",
	)
	var got []string
	for _, o := range catalog.Operations {
		got = append(got, fmt.Sprintf("%s requests=%d writes=%d", o.Route, len(o.Requests), len(o.effects)))
	}
	want := []string{
		"POST /signup requests=2 writes=2",
		"POST /deposit requests=2 writes=1",
		"POST /signup requests=1 writes=1",
		"GET /home requests=1 writes=1",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got the operations %q, want %q", got, want)
	}
}

func TestNewDoesNotModifyTheRecording(t *testing.T) {
	exchanges := routestest.Exchanges(`- POST /signup {"name": "kqzabc"} | 201 |`)
	exchanges[0].Calls = servicelog.Calls{{Protocol: "RESP", Objects: []string{"credit:kqzabc"}}}
	catalog := New(exchanges, strings.Clone)
	if key := catalog.Requests[0].Calls[0].Objects[0]; key != "credit:*" {
		t.Errorf("the catalog has the key %s", key)
	}
	if key := exchanges[0].Calls[0].Objects[0]; key != "credit:kqzabc" {
		t.Errorf("the recording has the key %s", key)
	}
}
