package request

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
)

func TestEachFieldCanBeReplaced(t *testing.T) {
	for name, tt := range map[string]struct{ kind, target, body, want string }{
		"a path and a query": {target: "/a/7/7.json?b=7&c=77", want: "/a/x%20y/x%20y.json?b=x+y&c=77"},
		"JSON": {
			body: `{"a": 7, "b" : ["7", null, {"7": true}], "c": 77}`,
			want: `{"a": "x y", "b" : ["x y", null, {"x y": true}], "c": 77}`,
		},
		"JSON that is cut short": {body: `{"a":7,"b":"7`, want: `{"a":"x y","b":"7`},
		"a form":                 {kind: formType, body: "a=7&b%5B%5D=%37", want: "a=x+y&b%5B%5D=x+y"},
		"a multipart form": {
			kind: "multipart/form-data",
			body: "--z\r\nContent-Disposition: form-data; name=\"a\"\r\n\r\n7\r\n--z--",
			want: "--z\r\nContent-Disposition: form-data; name=\"a\"\r\n\r\nx y\r\n--z--",
		},
		"plain text": {kind: "text/plain", body: "a=7", want: "a=7"},
	} {
		r := Recorded{Target: tt.target, Body: tt.body, Header: http.Header{"Content-Type": {tt.kind}}}
		var edits []Edit
		for _, f := range r.Fields() {
			if f.Value == "7" {
				edits = append(edits, Edit{Field: f, Value: "x y"}, Edit{Field: f, Value: "second"})
			}
		}
		if got := r.With(edits...); got.Target+got.Body != tt.want {
			t.Errorf("%s: got %q, want %q", name, got.Target+got.Body, tt.want)
		}
	}
}

func TestAnotherSenderBringsItsTokenAgainstForgery(t *testing.T) {
	form := Recorded{
		Header: http.Header{"Cookie": {"id=ada"}, "Content-Type": {formType}, "Idempotency-Key": {"1"}},
		Body:   "csrfmiddlewaretoken=ofada&n=1",
	}
	read := Recorded{Header: http.Header{"Cookie": {"id=bob"}, "Idempotency-Key": {"2"}}}
	write := Recorded{Header: http.Header{"Cookie": {"id=bob"}, "X-Csrftoken": {"ofbob"}}}
	got := form.SentBy(read, write)
	if got.Sender() != write.Sender() || got.Body != "csrfmiddlewaretoken=ofbob&n=1" || got.Header.Get("Idempotency-Key") != "1" {
		t.Errorf("got %+v", got)
	}
	if form.Header.Get("Cookie") != "id=ada" {
		t.Error("the recorded request was modified")
	}
}

func TestAValueIsFoundAgainInAnotherAnswer(t *testing.T) {
	for name, tt := range map[string]struct{ recorded, later Answered }{
		"the field with the name of the column": {
			recorded: Answered{Body: `{"user": {"id": 7}, "total": 7, "id": 7}`},
			later:    Answered{Body: `{"user": {"id": 7}, "total": 7, "id": 1042}`},
		},
		"a redirect": {recorded: Answered{Location: "/orders/7/pay"}, later: Answered{Location: "/orders/1042/pay"}},
		"a page":     {recorded: Answered{Body: `77 <input name="o" value="7">`}, later: Answered{Body: `78 <input name="o" value="1042">`}},
	} {
		source, found := tt.recorded.Find("7", "order", "id")
		if got := tt.later.valueAt(source); !found || got != "1042" {
			t.Errorf("%s: got %q", name, got)
		}
	}
}

func TestASequenceCarriesValuesUntilAStepIsRefused(t *testing.T) {
	for first, want := range map[string][]string{
		"/accept":   {"/accept s=old", "/orders/1042 s=new"},
		"/refuse":   {"/refuse s=old"},
		"/redirect": {"/redirect s=old"},
		"/no-id":    {"/no-id s=old"},
	} {
		var got []string
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			got = append(got, r.URL.Path+" "+r.Header.Get("Cookie"))
			w.Header().Set("Set-Cookie", "s=new; Path=/")
			switch r.URL.Path {
			case "/refuse":
				w.WriteHeader(http.StatusConflict)
			case "/redirect":
				http.Redirect(w, r, "/cart", http.StatusFound)
			case "/no-id":
				return
			}
			fmt.Fprint(w, `{"id": 1042}`)
		}))
		step := func(target string, carries ...Carry) Step {
			recorded := Recorded{Method: http.MethodPost, Target: target, Header: http.Header{"Cookie": {"s=old"}}}
			return Step{Recorded: recorded, Status: http.StatusOK, Carries: carries}
		}
		r := Sequence("/", []Step{step(first), step("/orders/7", Carry{Source: Source{field: "id"}, Field: 1})})
		response, err := new(Client).Send(t.Context(), r, strings.TrimPrefix(server.URL, "http://"), Values{})
		server.Close()
		if err != nil || !slices.Equal(got, want) || response.Stopped != (len(want) == 1) {
			t.Errorf("%s: sent %q, stopped %t, error %v", first, got, response.Stopped, err)
		}
	}
}
