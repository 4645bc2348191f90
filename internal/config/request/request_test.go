package request

import (
	"encoding/binary"
	"errors"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"unicode/utf16"
)

func parseFile(t *testing.T, text string) ([]Request, error) {
	t.Helper()
	dir := t.TempDir()
	if err := errors.Join(os.WriteFile(filepath.Join(dir, "my orders.http"), []byte(text), 0o600), os.WriteFile(filepath.Join(dir, "body.json"), []byte("[1]"), 0o600)); err != nil {
		t.Fatal(err)
	}
	return Parse("my orders.http", dir)
}

func exported(all []Request) (plain []Request) {
	for _, r := range all {
		plain = append(plain, Request{Method: r.Method, Path: r.Path, Headers: r.Headers, Body: r.Body, Script: r.Script})
	}
	return plain
}

func TestALineIsARequestOrACommand(t *testing.T) {
	for text, want := range map[string]Request{
		`POST /orders {"a": 1, "b": 2}`:                {Method: "POST", Path: "/orders", Body: `{"a": 1, "b": 2}`},
		" post  https://shop.example/x?y=1 HTTP/1.1\n": {Method: "POST", Path: "/x?y=1"},
		"DELETE http://127.0.0.1:{port1}":              {Method: "DELETE", Path: "/"},
		"PUT /x\r\nIf-Match: 7\r\n\r\na=1":             {Method: "PUT", Path: "/x", Headers: []Header{{"If-Match", "7"}}, Body: "a=1"},
		"PUT /x {\n \"a\": 1\n}":                       {Method: "PUT", Path: "/x", Body: "{\n \"a\": 1\n}"},
		"httpyac send orders.http":                     {Script: "httpyac send orders.http"},
		"head /etc/hosts":                              {Script: "head /etc/hosts"},
	} {
		if got, err := Parse(text, t.TempDir()); err != nil || !reflect.DeepEqual(exported(got), []Request{want}) {
			t.Errorf("%q gives %#v, %v", text, got, err)
		}
	}
	for _, text := range []string{"", "POST", "POST orders", "missing.http"} {
		if _, err := Parse(text, t.TempDir()); err == nil {
			t.Errorf("%q is accepted", text)
		}
	}
}

func TestAFileIsReadAsEditorsSaveIt(t *testing.T) {
	const file = `@host = https://shop.example
@base = {{host}}/v1

### buy
# @name buy
POST {{ base }}/orders
    ?fast=1
// Accept: text/plain
Authorization: Bearer {{token}}

{"item": "é"}

> {% client.log(response.body) %}

###
PUT {{undefined}}/cart HTTP/1.1

< ./body.json

# the end
###
http://localhost:3000/stock
`
	want := []Request{
		{Method: "POST", Path: "/v1/orders?fast=1", Headers: []Header{{"Authorization", "Bearer {{token}}"}}, Body: `{"item": "é"}`},
		{Method: "PUT", Path: "/cart", Body: "[1]"}, {Method: "GET", Path: "/stock"},
	}
	wide, _ := binary.Append(nil, binary.LittleEndian, utf16.Encode([]rune("\ufeff"+file)))
	for name, text := range map[string]string{
		"plain": file, "Windows": "\ufeff" + strings.ReplaceAll(file, "\n", "\r\n"), "UTF-16": string(wide), "trailing spaces": strings.ReplaceAll(file, "\n", " \n"),
	} {
		if got, err := parseFile(t, text); err != nil || !reflect.DeepEqual(exported(got), want) {
			t.Errorf("%s: %#v, %v", name, got, err)
		}
	}
}

func TestAMistakeInAFileHasItsLine(t *testing.T) {
	for text, want := range map[string]string{
		"# nothing\n":                                     "has no request",
		"GET /\n###\nPOST /x\nitem=7\n":                   "my orders.http:4: expected a header",
		"\n< {% sign(request) %}\nPOST /x":                "my orders.http:2: lockcheck runs no JavaScript",
		"< before.js\nPOST /x":                            "my orders.http:1: lockcheck runs no JavaScript",
		"POST /x\n# a\nAuthorization: Digest ada made-up": "my orders.http:3: lockcheck cannot compute",
		"POST /x\n\n< ./missing.json":                     "my orders.http:3: open ",
		"POST /x {}\nAccept: text/plain":                  "my orders.http:1: headers follow the body",
		"WEBSOCKET ws://localhost/x":                      "my orders.http:1: expected a method",
		"POST /x\n\n> {% a() %}\n\nPOST /y":               "my orders.http:1: another request follows",
		"\nPSOT /x\n":                                     "my orders.http:2: expected a method",
		"POST /x\n\n{}\n\nPOST /y\n\n{}":                  "my orders.http:1: another request follows",
	} {
		if _, err := parseFile(t, text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %s", text, err, want)
		}
	}
}

func TestAUUIDIsNewEachTime(t *testing.T) {
	var e expansion
	if first, second := e.data("{{$uuid}}"), e.data("{{$uuid}}"); first == second {
		t.Error("a UUID repeats:", first)
	}
}

func TestCredentials(t *testing.T) {
	got := Credentials("Cookie: lang=en; sid=first-secret", "Authorization: Bearer $TOKEN", "Idempotency-Key: order-7", `curl -H 'Stripe-Signature: second-secret' -b "s=third-secret"`)
	if want := []string{"password=first-secret", "password=second-secret", "password=third-secret"}; !slices.Equal(got, want) {
		t.Error(got)
	}
}
