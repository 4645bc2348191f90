package request

import (
	"cmp"
	"encoding/json"
	"net/url"
	"regexp"
	"slices"
	"strings"
)

// formAction matches the field with which a form names a React server action if the browser has no JavaScript.
var formAction = regexp.MustCompile(`(?:\$|%24)ACTION_ID_([[:xdigit:]]+)`)

// Action returns the name by which a request chooses among the operations behind one address: its JSON-RPC method, its
// server action or its GraphQL operation. A batch gets its distinct names, sorted. Other requests get "".
func (r Recorded) Action() string {
	_, rawQuery, _ := strings.Cut(r.Target, "?")
	query, _ := url.ParseQuery(rawQuery) // keep the fields that are well formed
	return cmp.Or(r.serverAction(), actionsInJSON(r.Body), r.Operation(), actionInQuery(query))
}

func (r Recorded) serverAction() string {
	id := cmp.Or(r.Header.Get("Next-Action"), r.Header.Get("Rsc-Action"))
	if match := formAction.FindStringSubmatch(r.Beginning()); id == "" && match != nil {
		id = match[1]
	}
	if _, function, found := strings.Cut(id, "#"); found {
		return function
	}
	return shortHash(id)
}

func shortHash(hash string) string {
	const length = 12
	return hash[:min(len(hash), length)]
}

// envelope has the fields that name a call of JSON-RPC or GraphQL.
type envelope struct {
	JSONRPC       string
	Method        string
	Params, ID    json.RawMessage
	OperationName string
	Query         string
	Variables     json.RawMessage
	Extensions    struct{ PersistedQuery struct{ SHA256Hash string } }
}

// name needs a second field of the protocol, because {"method": "card"} may be an ordinary payment.
func (e envelope) name() string {
	hash := e.Extensions.PersistedQuery.SHA256Hash
	isRPC := e.JSONRPC != "" || (e.Params != nil && e.ID != nil)
	switch {
	case isRPC:
		return e.Method
	case e.Query != "" || hash != "" || e.Variables != nil:
		return cmp.Or(e.OperationName, Request{Body: e.Query}.Operation(), shortHash(hash))
	}
	return ""
}

func actionsInJSON(body string) string {
	body = strings.TrimSpace(body)
	if strings.HasPrefix(body, "{") {
		body = "[" + body + "]"
	}
	if !strings.HasPrefix(body, "[") {
		return ""
	}
	var batch []envelope
	_ = json.Unmarshal([]byte(body), &batch) // a field of another type stays empty
	var names []string
	for _, e := range batch {
		if name := e.name(); name != "" {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return strings.Join(slices.Compact(names), ",")
}

// actionInQuery returns SvelteKit's form action, as in ?/withdraw, or the operation of a GraphQL request without a body.
func actionInQuery(query url.Values) string {
	var actions []string
	for field := range query {
		if name, isAction := strings.CutPrefix(field, "/"); isAction && !strings.Contains(name, "/") {
			actions = append(actions, name)
		}
	}
	slices.Sort(actions)
	return cmp.Or(strings.Join(actions, ","), query.Get("operationName"))
}
