package request

import (
	"net/http"
	"testing"
)

func TestActionsBehindOneAddress(t *testing.T) {
	const hash = "7f3a9c0b1d2e4f5a6b7c8d9e0f1a2b3c4d5e6f70"
	for _, c := range []struct {
		sent Recorded
		want string
	}{
		{Recorded{Body: `{"params": {"method": "card"}, "jsonrpc": "2.0", "method": "pay"}`}, "pay"},
		{Recorded{Body: `{"id": 1, "method": "pay", "params": []}`}, "pay"},
		{Recorded{Body: ` [{"jsonrpc": "2.0", "method": "b"}, {"jsonrpc": "2.0", "method": "a"}, {"jsonrpc": "2.0", "method": "b"}]`}, "a,b"},
		{Recorded{Header: http.Header{"Next-Action": {hash}}, Body: "[]"}, hash[:12]},
		{Recorded{Body: `Content-Disposition: form-data; name="$ACTION_ID_` + hash + `"`}, hash[:12]},
		{Recorded{Target: "/account?tab=1&/withdraw"}, "withdraw"},
		{Recorded{Target: "/account?%2Fwithdraw="}, "withdraw"},
		{Recorded{Body: `{"operationName": "Pay", "extensions": {"persistedQuery": {"sha256Hash": "` + hash + `"}}}`}, "Pay"},
		{Recorded{Body: `{"extensions": {"persistedQuery": {"sha256Hash": "` + hash + `"}}}`}, hash[:12]},
		{Recorded{Body: `{"query": "mutation { pay(id: 1) { id } }"}`}, "pay"},
		{Recorded{Target: "/graphql?operationName=Cart"}, "Cart"},
		{Recorded{Body: `{"id": 1, "method": "card"}`}, ""},
		{Recorded{Body: `{"query": "shoes"}`}, ""},
		{Recorded{Target: "/login?next=/home", Body: `{"jsonrpc"`}, ""},
	} {
		if got := c.sent.Action(); got != c.want {
			t.Errorf("%+v: got %q, want %q", c.sent, got, c.want)
		}
	}
}
