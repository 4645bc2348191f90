package candidate

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/routes"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/routes/routestest"
	"github.com/lockcheck/lockcheck/internal/kinds/services/record/recorder"
	"github.com/lockcheck/lockcheck/internal/record/schema"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

// derive returns the derived candidates of a recording. Each line is "USER METHOD TARGET [BODY] | CALLS [| ANSWER]".
// A call such as users reads that table, +orders:id=1&n=2 inserts a row, and ~orders:id=1&n=2>3 updates one.
func derive(tables schema.Tables, lines ...string) []Candidate {
	var exchanges []recorder.Exchange
	for _, line := range lines {
		parts := append(strings.Split(line, " | "), "")
		e := routestest.Exchanges(parts[0] + " | 200 | " + parts[1])[0]
		var changes []recorder.Change
		for call := range strings.FieldsSeq(parts[1]) {
			if strings.Contains(call, ":") {
				changes = append(changes, recorder.Change{Change: changeOf(call)})
			}
		}
		e.Body = strings.TrimSpace(e.Body)
		e.Answer.Body = parts[2]
		e.Changes = func() []recorder.Change { return changes }
		exchanges = append(exchanges, e)
	}
	catalog := routes.New(exchanges, strings.Clone)
	return Derive(catalog, catalog.Operations, tables)
}

func changeOf(call string) contents.Change {
	table, values, _ := strings.Cut(call[1:], ":")
	c := contents.Change{Table: table, Key: []string{"id"}, Old: contents.Row{}, New: contents.Row{}}
	for pair := range strings.SplitSeq(values, "&") {
		column, value, _ := strings.Cut(pair, "=")
		states := strings.Split(value, ">")
		c.Old[column] = states[0]
		c.New[column] = states[len(states)-1]
	}
	if call[0] == '+' {
		c.Old = nil
	}
	return c
}

// describeDerived returns a line for each candidate, with the changed request of its first sample.
func describeDerived(candidates []Candidate) (lines []string) {
	for _, c := range candidates {
		if strings.HasSuffix(c.Name, "+other-client") { // most requests have one, and the service refuses it
			continue
		}
		if c.Samples == nil {
			lines = append(lines, c.Name+": not aimed")
			continue
		}
		s := c.Samples[0]
		r := s.Requests[1]
		if s.Aim != nil {
			r = s.Aim.Request
		}
		line := fmt.Sprintf("%s: %s %s %s", c.Name, r.Header.Get("Authorization"), r.Target, r.Body)
		for _, step := range r.Steps {
			line += fmt.Sprintf(" %s<%d", step.Target, len(step.Carries))
		}
		lines = append(lines, strings.Join(strings.Fields(line), " "))
	}
	return lines
}

func TestDerive(t *testing.T) {
	for name, tt := range map[string]struct {
		tables          schema.Tables
		recording, want []string
	}{
		"two orders of two owners": {
			recording: []string{
				"ada POST /orders | +orders:id=1&state=new",
				"ada POST /orders/1/pay | orders ~orders:id=1&state=new>paid",
				"bob POST /orders | +orders:id=2&state=new",
				"bob POST /orders/2/cancel | orders ~orders:id=2&state=new>cancelled",
			},
			want: []string{"post-orders-id-cancel+post-orders-id-pay+aimed: bob /orders/2/pay"},
		},
		"an administrator keeps its credentials, and a slug is an id": {
			recording: []string{
				"ada POST /posts | +posts:id=1&slug=first-1&state=new",
				"root POST /posts/first-1/ban | posts ~posts:id=1&slug=first-1&state=new>banned",
				"bob POST /posts | +posts:id=2&slug=second-2&state=new",
				"bob POST /posts/second-2/publish | posts ~posts:id=2&slug=second-2&state=new>public",
			},
			want: []string{"post-posts-id-ban+post-posts-id-publish+aimed: root /posts/second-2/ban"},
		},
		"the row is reached through another one, and a quantity equals its id": {
			tables: schema.Tables{{Name: "b", Parents: []schema.Reference{{Column: "x", Table: "a", Key: "id"}}}},
			recording: []string{
				"ada POST /products | +a:id=1&stock=9",
				`ada POST /orders {"n":1,"id":1} | a +b:id=1&x=1 ~a:id=1&stock=9>8`,
				"bob POST /products | +a:id=2&stock=9",
				`bob POST /orders {"n":2,"id":2} | a +b:id=2&x=2 ~a:id=2&stock=9>7`,
				"bob POST /orders/2/refund | b a ~b:id=2&x=2&state=paid>refunded ~a:id=2&stock=7>9",
			},
			want: []string{`post-orders+post-orders-id-refund+aimed: bob /orders {"n":1,"id":2}`},
		},
		"write skew": {
			recording: []string{
				"ada POST /rooms | +rooms:id=1",
				"ada POST /rooms/1/close | guests ~rooms:id=1&open=t>f",
				"ada POST /rooms | +rooms:id=2",
				`ada POST /guests {"room":2} | rooms +guests:id=1&room_id=2`,
			},
			want: []string{"post-guests+post-rooms-id-close+aimed: ada /rooms/2/close"},
		},
		"a request that only reads what the other writes can be put first": {
			recording: []string{
				"ada POST /rooms | +rooms:id=1",
				"ada POST /rooms/1/close | ~rooms:id=1&open=t>f",
				"ada POST /rooms | +rooms:id=2",
				`ada POST /guests {"room":2} | rooms +guests:id=1&room_id=2`,
			},
		},
		"nothing leads to the other's row": {
			recording: []string{"ada POST /a | jobs ~jobs:id=1&n=1>2", "ada POST /b | jobs ~jobs:id=2&n=1>2"},
			want:      []string{"post-a+post-b+aimed: not aimed"},
		},
		"the tests use a key again": {
			recording: []string{
				"ada POST /orders | +orders:id=1&state=new",
				"ada POST /orders/1/pay | orders ~orders:id=1&state=new>paid",
				"ada POST /orders | +orders:id=1&state=new",
				"ada POST /orders/1/cancel | orders ~orders:id=1&state=new>cancelled",
			},
			want: []string{"post-orders-id-cancel+post-orders-id-pay+aimed: ada /orders/1/pay"},
		},
		"a merged key is varied": {
			recording: []string{`ada PATCH /things/1 {"meta":{"tier":"gold"}} | things ~things:id=1&meta={}>{"tier":"gold"}`},
			want:      []string{`patch-things-id+varied: ada /things/1 {"meta":{"ties":"gold"}}`},
		},
		"a merge in one statement is not": {
			recording: []string{`ada PATCH /things/1 {"meta":{"tier":"gold"}} | ~things:id=1&meta={}>{"tier":"gold"}`},
		},
		"one operation sets different columns": {
			recording: []string{
				`ada PATCH /users/1 {"name":"Ada"} | users ~users:id=1&name=a>Ada&city=b`,
				`ada PATCH /users/2 {"city":"Rome"} | users ~users:id=2&name=a&city=b>Rome`,
			},
			want: []string{`patch-users-id+varied: ada /users/2 {"name":"Ada"}`},
		},
		"a transfer goes back": {
			recording: []string{`ada POST /transfers {"from_id":1,"to_id":2} | ~accounts:id=1&n=9>4 ~accounts:id=2&n=0>5`},
			want:      []string{`post-transfers+exchanged: ada /transfers {"from_id":2,"to_id":1}`},
		},
		"a check, and a write for the order that it has created": {
			recording: []string{
				"bob POST /products | +products:id=1&stock=9",
				"ada POST /products | +products:id=2&stock=9",
				"ada PUT /cart | +carts:id=1&product_id=2",
				`ada POST /checkout | carts products +orders:id=1&product_id=2 | {"id":1}`,
				"ada POST /orders/1/confirm | orders ~products:id=2&stock=9>8 ~orders:id=1&product_id=2&state=draft>done",
			},
			want: []string{
				"post-checkout+post-orders-id-confirm+aimed: ada /checkout",
				"post-checkout+then+post-orders-id-confirm: bob /orders/1/confirm /cart<0 /checkout<0 /orders/1/confirm<1",
			},
		},
		"two actions of one client are no sequence": {
			recording: []string{"ada POST /tickets/1/comments | tickets +comments:id=1", "ada POST /tickets/1/close | ~tickets:id=1&open=t>f"},
		},
	} {
		if got := describeDerived(derive(tt.tables, tt.recording...)); !slices.Equal(got, tt.want) {
			t.Errorf("%s: got %q, want %q", name, got, tt.want)
		}
	}
}

func TestALaterClientMeetsARequestThatWasUndone(t *testing.T) {
	c := derive(nil,
		"ada POST /events | +events:id=1",
		"ada POST /events/1/book | events bookings +bookings:id=1&event_id=1",
		"bob POST /events | +events:id=2",
	)[0]
	s := c.Samples[0]
	if sender := s.Aim.Request.Header.Get("Authorization"); sender != "bob" || s.Data.Index != 2 || len(s.Undo) != 1 {
		t.Errorf("%s is sent by %s before request %d, without %d requests", c.Name, sender, s.Data.Index, len(s.Undo))
	}
}

func TestAChangeShowsNoIDThatMayBeASecret(t *testing.T) {
	c := derive(nil,
		"ada POST /invites/k3y-0ne/accept | invites ~invites:id=k3y-0ne&state=new>used",
		"ada POST /invites/k3y-tw0/revoke | invites ~invites:id=k3y-tw0&state=new>gone",
	)[0]
	if change := c.Samples[0].Aim.Request.Change; strings.Contains(change, "k3y") || !strings.Contains(change, "another row of invites") {
		t.Errorf("got %q", change)
	}
}

func TestAnInvalidAimIsNotTestedUnlessTheStatesExcludeEachOther(t *testing.T) {
	sawRow, _ := routestest.Calls("orders")
	for name, tt := range map[string]struct {
		shipsFrom string
		shot      Shot
		want      error
	}{
		"each needs its own state": {shipsFrom: "paid", shot: Shot{Status: 409, Failure: "409", Calls: sawRow}, want: ErrNoRace},
		"both had the same state":  {shipsFrom: "new", shot: Shot{Status: 409, Failure: "409", Calls: sawRow}, want: ErrNotAimed},
		"the row was never read":   {shipsFrom: "paid", shot: Shot{Status: 400, Failure: "400"}, want: ErrNotAimed},
		"wrong credentials":        {shipsFrom: "paid", shot: Shot{Status: 403, Failure: "403", Calls: sawRow}, want: ErrNotAimed},
		"another row has changed":  {shipsFrom: "paid", shot: Shot{Changes: []contents.Change{changeOf("~orders:id=9")}}, want: ErrNotAimed},
	} {
		c := derive(nil,
			"ada POST /orders/1/pay | orders ~orders:id=1&state=new>paid",
			"ada POST /orders/2/ship | orders ~orders:id=2&state="+tt.shipsFrom+">shipped",
		)[0]
		var misses Misses
		for _, s := range c.Samples {
			misses.Add(s.Aim, s.Aim.Check(tt.shot))
		}
		if err := misses.Err(c); !errors.Is(err, tt.want) {
			t.Errorf("%s: got %v, want %v", name, err, tt.want)
		}
	}
}

func TestAValueThatTheLastRequestOverwritesNeedsNoRace(t *testing.T) {
	aim := derive(nil, `ada POST /lots/1/bid {"amount":50} | lots ~lots:id=1&top=10>50`)[0].Samples[0].Aim
	varied := []contents.Change{changeOf("~lots:id=1&top=10>51")}
	for top, want := range map[string]bool{"50": true, "51": false} {
		if got := aim.IsOverwritten(varied, []contents.Change{changeOf("~lots:id=1&top=10>" + top)}); got != want {
			t.Errorf("with %s after both requests, got %t", top, got)
		}
	}
}

func TestOnlyARefusalAtTheStakeLosesAContest(t *testing.T) {
	for name, tt := range map[string]struct {
		status int
		calls  string
		want   bool
	}{
		"sold out":            {status: 409, calls: "carts products", want: true},
		"the cart is empty":   {status: 409, calls: "carts"},
		"a limit on the rate": {status: 429, calls: "products"},
		"an error":            {status: 500, calls: "products"},
	} {
		calls, _ := routestest.Calls(tt.calls)
		if got := (&Contest{table: "products"}).IsLost(Shot{Status: tt.status, Failure: "refused", Calls: calls}); got != tt.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}
