package routes

import (
	"slices"
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/routes/routestest"
)

func TestAWordIsAnIDIfTheTestsOrTheDataMadeIt(t *testing.T) {
	for recording, want := range map[string]string{
		"- POST /checkout/step1 | 200 | ~carts:1,step2; - POST /checkout/step2 | 200 | ~carts:1": "POST /checkout/step1, POST /checkout/step2",
		"- POST /3.1/b2b/3ds/i18n/17 | 201 | +orders:1":                                          "POST /3.1/b2b/3ds/i18n/{id}",
		"- POST /stock/sku1/take | 200 | ~items:sku1":                                            "POST /stock/{id}/take",
		`- POST /signup {"name": "user7"} | 201 | +users:1; - POST /poke/user7 | 200 | +pokes:1`: "POST /poke/{id}, POST /signup",

		// The tests choose a name.
		"- POST /teams/kqz | 201 | shop_team +shop_team:1,kqz":                                        "POST /teams/{id}",
		"- POST /v2/kqz | 201 | +ledgers:kqz":                                                         "POST /v2/{id}",
		"- POST /v2/kqz | 201 | +ledgers:1,kqz; - POST /v2/kqz/pay | 200 | ledgers +moves:1":          "POST /v2/{id}, POST /v2/{id}/pay",
		"- POST /carts/kqz/items | 201 | *shop:cart:kqz":                                              "POST /carts/{id}/items",
		"- GET /t/kqz | 404 | teams; - POST /t | 201 | +teams:kqz; - PATCH /t/kqz | 200 | ~teams:kqz": "POST /t, GET /t/{id}, PATCH /t/{id}",
		"- DELETE /users/1 | 204 | ~users:1; - DELETE /users/nobody | 404 |":                          "DELETE /users/{id}",

		// The service stores a word of its own route.
		"- POST /payments/refund | 201 | ~accounts:1 +payments:1,refund":                               "POST /payments/refund",
		"- POST /api/orders/1/pay | 200 | *queue:orders":                                               "POST /api/orders/{id}/pay",
		"- POST /api/invoices/issue | 201 | ~numbers:invoices +shop_invoice:1":                         "POST /api/invoices/issue",
		"- POST /auth/login | 200 | +auth_events:1,login; - DELETE /auth/login | 200 | +auth_events:2": "DELETE /auth/login, POST /auth/login",
		"- POST /users/1 | 200 | ~users:1; - POST /users/login | 401 |":                                "POST /users/login, POST /users/{id}",
	} {
		if got := strings.Join(catalogOf(strings.Split(recording, ";")...).Routes(), ", "); got != want {
			t.Errorf("%s: got %s", recording, got)
		}
	}
}

func TestAnEncodedIDIsKnownFromItsAnswer(t *testing.T) {
	exchanges := routestest.Exchanges("- POST /links/jr5x/close | 200 | ~links:1")
	exchanges[0].AnsweredIDs = []string{"jr5x"}
	if got := New(exchanges, strings.Clone).Routes()[0]; got != "POST /links/{id}/close" {
		t.Error(got)
	}
}

func TestFormerNamesStillMatch(t *testing.T) {
	catalog := catalogOf(
		"- POST /checkout/step1 | 200 | ~carts:1",
		"- POST /checkout/step2 | 200 | ~carts:1",
		"- POST /carts/ada/items | 201 | *cart:ada",
	)
	harmOf := func(data string, requests ...string) checker.Harm {
		return checker.Harm{Kind: "damage", Cause: "without faults", Data: []string{data}, Requests: requests}
	}
	const former = "POST /checkout/{id}"
	for _, c := range []struct {
		stored, found checker.Harm
		want          bool
	}{
		{harmOf("carts", former), harmOf("carts", "POST /checkout/step2"), true},
		{harmOf("carts", former), harmOf("orders", "POST /checkout/step2"), false},
		{harmOf("carts", former), harmOf("carts", "POST /carts/{id}/items"), false},
		{harmOf("carts", former, former+" (2)"), harmOf("carts", "POST /checkout/step1", "POST /checkout/step2"), true},
		{harmOf("cart:ada.value", "POST /carts/ada/items"), harmOf("cart:*.value", "POST /carts/{id}/items"), true},
	} {
		if got := c.found.CoveredBy(catalog.Rename(c.stored)...); got != c.want {
			t.Errorf("%v accepts %v: %t", c.stored, c.found, got)
		}
	}
	if o := catalog.Operations[1]; !slices.Equal(o.FormerNames, []string{"post-checkout-id"}) {
		t.Errorf("%s was called %q", o.Name, o.FormerNames)
	}
}

func TestAWordThatIsMistakenForAnIDIsStillRaced(t *testing.T) {
	const deposit, withdraw = "moves +moves:1,deposit", "moves +moves:2,withdraw"
	lines := []string{"- POST /moves/deposit | 201 | " + deposit, "- POST /moves/withdraw | 201 | " + withdraw}
	if all := surveyed(lines, deposit, withdraw).Operations; len(all) != 2 || all[0].Name == all[1].Name {
		t.Errorf("the operations are %+v", all)
	}
}
