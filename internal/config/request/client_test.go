package request

import (
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/internal/sys/secret"
)

func someValues() Values {
	return Values{
		Variables:    map[string]string{"id": "41", "SHOP": "north", "PRICE": "$7", "user.name": "ada l", "v2": "https://shop.example/v2/"},
		Placeholders: map[string]string{"user": "root", "password": "of-the-database", "address": "127.0.0.1:5", "url": "redis://", "port1": "6"},
	}
}

// echo answers as a login does, and describes the request in the header Seen.
func echo(w http.ResponseWriter, r *http.Request) {
	seen := []string{r.Method + " " + r.RequestURI}
	for _, name := range slices.Sorted(maps.Keys(r.Header)) {
		if !slices.Contains([]string{"User-Agent", "Content-Length", "Content-Type", "Accept-Encoding", "Connection"}, name) {
			seen = append(seen, name+": "+r.Header.Get(name))
		}
	}
	if body, _ := io.ReadAll(r.Body); len(body) > 0 {
		seen = append(seen, string(body))
	}
	w.Header().Set("Seen", fmt.Sprintf("%x", strings.Join(seen, " | ")))
	w.Header()["Set-Cookie"] = r.Header["Give"]
	switch r.URL.Path {
	case "/sso":
		http.Redirect(w, r, r.URL.RawQuery+"/form", http.StatusFound)
	case "/loop":
		http.Redirect(w, r, "/loop", http.StatusTemporaryRedirect)
	case "/form":
		w.Header()["Set-Cookie"] = []string{"csrftoken=made-up-1234; Path=/", "old=deleted; Max-Age=0"}
	case "/login":
		w.Header().Set("Location", "/carts/3")
		fmt.Fprint(w, `{"id": 41, "token": "made-up", "carts": [{"id": 12345678901234567890}]}`)
	}
}

// lastSent prepares with all requests of a file but the last. It returns the last as a server sees it, or the error.
func lastSent(t *testing.T, name, dir string) string {
	server := httptest.NewServer(http.HandlerFunc(echo))
	defer server.Close()
	var c Client
	var answer Response
	v := someValues()
	all, err := Parse(name, dir)
	for i := 0; i < len(all) && err == nil; i++ {
		all[i].Prepares = i < len(all)-1
		answer, err = c.Send(t.Context(), all[i], server.Listener.Addr().String(), v)
		maps.Copy(v.Variables, answer.Exported)
	}
	var seen string
	if err == nil {
		_, err = fmt.Sscanf(answer.Header.Get("Seen"), "%x", &seen)
	}
	if err != nil {
		return err.Error()
	}
	return seen
}

// like reports whether a text is as wanted. There, … stands for any text without braces.
func like(text, want string) bool {
	return text == want || strings.Contains(want, "…") && regexp.MustCompile("^"+strings.ReplaceAll(regexp.QuoteMeta(want), "…", "[^{}]+")+"$").MatchString(text)
}

func TestFilesAreSentAsEditorsSendThem(t *testing.T) {
	const order = `POST /graphql | {"query":"mutation { order(item: 7) { total } }"}`
	for name, want := range map[string]string{
		"basic-login":       "POST /orders | Authorization: Basic YWRhOm1hZGUtdXA=",
		"comment-in-body":   "POST /orders | {\n  \"count\": 2\n}",
		"csrf-cookie":       "POST /orders | Cookie: csrftoken=made-up-1234 | X-Csrftoken: made-up-1234",
		"defined-later":     "POST /api/v2/orders",
		"earlier-answer":    "POST /orders | Authorization: Bearer made-up",
		"editor-variables":  "editor-variables.http:4: {{user}} has no value: …",
		"form-lines":        "POST /orders | item=7&count=2",
		"graphql-jetbrains": order,
		"graphql-vscode":    order,
		"graphql-names":     `POST /graphql | {"query": "mutation($id: ID!, $address: String!) { ship(order: $id, to: $address) {id} }", "variables": {…}}`,
		"login-redirect":    "POST /orders | Cookie: csrftoken=made-up-1234",
		"multipart-file":    "POST /files | --b\r\n…\r\n\r\nhello\n\r\n--b--",
		"path-lines":        "POST /api/orders",
		"script-before":     "POST /orders",
		"space-in-query":    `POST /orders?item=red%20shoes | Authorization: Bearer made-up | {"count": 2}`,
		"system-variables":  `POST /orders | {"ref": "…", "at": "2…Z", "shop": "north", "n": "…"}`,
	} {
		if got := lastSent(t, name+".http", "testdata"); !like(got, want) {
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
	}
}

func TestFurtherFormsInFiles(t *testing.T) {
	dir := t.TempDir()
	write := func(name, text string) {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write(".env", "export A='b c' # d\r\nE=f\n")
	write("raw", "\xff\n$SHOP")
	write("body.json", `{"a": {{a}}, "id": {{id}}}`)
	write("http-client.env.json", `{"dev": {"base": "http://localhost/v3", "n": 1, "who": "a"}, "live": {"base": "https://shop.example/v3", "who": "b"}}`)
	const login, form = "# @name in\nPOST /login\n###\n", "POST /\nContent-Type: " + formType + "\n\n"
	for _, c := range [][2]string{
		{"POST /x {\"a\": $id}", `POST /x | {"a": 41}`},
		{"GET shop.example:81/a b?q=é 5%&r=%20 HTTP/1.1", "GET /a%20b?q=%C3%A9%205%25&r=%20"},
		{"GET http://localhost/a?\n  b=1&\n  c=2", "GET /a?b=1&c=2"},
		{"GET http://a:b@localhost/\nA: 1\na: 2", "GET / | A: 1, 2 | Authorization: Basic YTpi"},
		{"GET /\nAuthorization: Basic YTpi", "GET / | Authorization: Basic YTpi"},
		{form + "a = b c &\nd = {{%user.name}}", "POST / | a=b%20c&d=ada%20l"},
		{"POST /\n\n> a quote\n\n>> out.json", "POST / | > a quote"},
		{"POST /\n\n< raw", "POST / | \xff\n$SHOP"},
		{"@a = 1\nPOST /\n\n<@ body.json", `POST / | {"a": 1, "id": 41}`},
		{"GRAPHQL /\n\nquery Q($id: ID) {a(b: $id) {url}}\n\n{\"id\": {{id}}}", `POST / | {"operationName":"Q","query":"query Q($id: ID) {a(b: $id) {url}}","variables":{"id":41}}`},

		{"@a = {{b}}\n@b = 1\nGET /{{a}}\n###\n@b = 2", "GET /1"},
		{"@a = {{a}}{{a}}\nGET /{{a}}", "a.http:2: {{a}} has no value…"},
		{"< {%\n  request.variables.set('a', 7);\n%}\nGET /{{a}}", "GET /7"},
		{"GET {{v2}}/a", "GET /v2/a"},
		{"GET {{url}}/a", "GET /a"},
		{"GET {{scheme}}://{{host}}:{{port}}/a", "GET /a"},
		{"GET {{base}}/{{n}}", "GET /v3/1"},
		{"GET /{{who}}", "a.http:1: {{who}} has no value: the environments…"},
		{"GET /{{$dotenv A}}/{{$dotenv E}}/{{$env.SHOP}}/{{$randomInt 3 4}}/{{$timestamp -1 d}}", "GET /b%20c/f/north/3/…"},
		{"GET /\nA: {{$aadToken new}}", "a.http:2: {{$aadToken new}} has no value…"},
		{"GET /{{$datetime 'YY'}}", "a.http:1: {{$datetime 'YY'}} has no value…"},
		{"GET /$user", "a.http:1: $user has no value…"},
		{"POST /\n\n$CART", "a.http:3: $CART has no value…"},

		{login + "GET /{{in.response.body.$.carts[0].id}}", "GET /12345678901234567890"},
		{login + "GET {{in.response.headers.location}}", "GET /carts/3"},
		{login + "GET /{{in.response.body.$.x}}", "a.http:4: {{in.response.body.$.x}} has no value: that response…"},
		{"GET /{{in.response.body.id}}", "a.http:1: {{in.response.body.id}} has no value: …--prepare"},
		{"POST /login\n\n> {% client.global.set('id', response.body.token) %}\n###\nGET /{{id}}", "GET /made-up"},

		{"GET /in/a\nGive: a=b%3D; Secure; Domain=shop.example\n###\nGET /\nA: {{a}}", "GET / | A: b= | Cookie: a=b%3D"},
		{"GET /\nGive: a=1\n###\nGET /\nGive: a=; Expires=Thu, 01 Jan 1970 00:00:00 GMT\n###\nGET /", "GET /"},
		{"GET /\nGive: a=1; Path=/admin\n###\nGET /", "GET /"},
		{"GET /form\n###\nGET /\nCookie: csrftoken=own", "GET / | Cookie: csrftoken=own"},
		{"GET /form\n###\n# @no-cookie-jar\nGET /", "GET /"},
		{"# @no-redirect\nGET /sso\n###\nGET /", "GET /"},
		{"GET /sso?http://127.0.0.1:1\n###\nGET /", "GET / | Cookie: csrftoken=made-up-1234"},
		{"GET /loop\n###\nGET /", "GET /"},
	} {
		write("a.http", c[0])
		if got := lastSent(t, "a.http", dir); !like(got, c[1]) {
			t.Errorf("%q: got %q, want %q", c[0], got, c[1])
		}
	}
}

func TestARedirectOutOfTheServiceIsNotFollowed(t *testing.T) {
	answer := Response{Status: http.StatusFound, Header: http.Header{"Location": {"https://login.example/"}}}
	if m := (message{target: "/"}); m.redirect(answer, "127.0.0.1:1", "https://shop.example") {
		t.Error("the redirect is followed")
	}
}

func TestVariablesLeaveGraphQLAlone(t *testing.T) {
	for text, want := range map[string]string{
		"$PRICE ${PRICE} {{ user.name }} {PRICE} {user} $user":                                                         "$7 $7 ada l $7 root $user",
		`{"query": {"term": "$id"}, "to": "{url}", "n": {id}}`:                                                         `{"query": {"term": "41"}, "to": "redis://", "n": 41}`,
		`{"query": "mutation {pay(id: $id, note: \":) {id}\") {id}}"}`:                                                 `{"query": "mutation {pay(id: 41, note: \":) 41\") {id}}"}`,
		`{"query": "query($id: ID) {a(b: $id)}", "variables": {"id": $id}}`:                                            `{"query": "query($id: ID) {a(b: $id)}", "variables": {"id": 41}}`,
		`[{"query": "\n # it's\n query Q($SHOP: ID, $ITEM: ID) {\n a {...F}}\n fragment F on A {b(c: $SHOP) {url}}"}]`: "",
		`{"query": "{me{address}}"}`:                                                                                   "",
		`{"query":"{user}"}`:                                                                                           "",
		`?query=query+Q($id:ID){a(b:$id){id}}`:                                                                         "",
	} {
		e := expansion{Values: someValues(), client: new(Client)}
		if got := e.data(text); e.err != nil || got != want && (want != "" || got != text) {
			t.Errorf("%s became %s: %v", text, got, e.err)
		}
	}
	for _, escaped := range []string{
		`curl localhost:{port1} -d '{"query":"mutation {a \{id} b\{url}}"}'`,
		"post() { cat {dir}/a; }\n{ send {url}; }\n./shop query {url} '{dir}'",
	} {
		for _, script := range []string{escaped, strings.ReplaceAll(escaped, `\`, "")} {
			if got, _ := Parse(script, ""); got[0].Script != escaped {
				t.Errorf("%s became %s", script, got[0].Script)
			}
		}
	}
}

func TestTheSecretsOfARequestAreItsValues(t *testing.T) {
	all, _ := Parse("POST /?key=made-up-key-1\nAuthorization: Basic ada made-up-2\nX-Auth: made-up-3\nX-Token: {{csrf}}\nX-Api-Key: $key\n\npin=made+up%214&item=shoes", "")
	known := secret.Find(new(Client).Secrets(all, Values{}), nil)
	const want = "xxxxx xxxxx xxxxx xxxxx {{csrf}} $key shoes"
	if got := known.Hide("made-up-key-1 made-up-2 made-up-3 made up!4 {{csrf}} $key shoes"); got != want {
		t.Error(got)
	}
}

func FuzzAFileIsBuiltOrRefused(f *testing.F) {
	f.Add("@a = {{$randomInt 1 2}}\n< {% %}\nGRAPHQL {{b}}/c\n  ?d\nAuthorization: Basic e f\n\nquery($g: ID) {h}\n\n{\"pin\": {{a}}}\n> {% %}\n###")
	f.Fuzz(func(t *testing.T, text string) {
		if strings.Contains(text, " /") || strings.Contains(text, "..") {
			t.Skip("the text may include a file outside its folder")
		}
		all, _ := parseFile(t, text)
		new(Client).Secrets(all, someValues())
	})
}
