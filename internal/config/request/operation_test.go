package request

import "testing"

func TestOperationsOfGraphQL(t *testing.T) {
	for text, want := range map[string]string{
		`POST /api {"query": "mutation{addPayment(input:{method:\"card\"}){id}}"}`:                          "addPayment",
		`POST /api {"query": "mutation Pay($id: ID!) {\n addPayment(id: $id) { id } }"}`:                    "Pay",
		`POST /api {"query": "mutation ($id: ID!) {\n paid: addPayment(id: $id) { id } }"}`:                 "addPayment",
		`POST /api {"query": "query A { a } mutation B { b }", "operationName": "B"}`:                       "B",
		"GRAPHQL /api\n\nmutation {\n  # a comment\n  leave { id }\n}":                                      "leave",
		`curl localhost:{port1}/api -d '{"query": "mutation { leave { id } }"}'`:                            "leave",
		`POST /search {"query": "red shoes", "filter": {"size": 9}, "kind": "subscription", "x": {"y": 1}}`: "",
	} {
		requests, err := Parse(text, "")
		if err != nil || requests[0].Operation() != want {
			t.Errorf("%s: got %q, want %q: %v", text, requests[0].Operation(), want, err)
		}
	}
}
