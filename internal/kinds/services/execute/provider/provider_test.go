package provider

import (
	"cmp"
	"fmt"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/internal/config/request"
)

// send takes "METHOD PATH|BODY|HEADER: VALUE", and returns the status and the body of the answer.
func send(a *API, text string) string {
	parts := strings.Split(text+"||", "|")
	method, path, _ := strings.Cut(parts[0], " ")
	r := httptest.NewRequest(method, path, strings.NewReader(parts[1]))
	w := httptest.NewRecorder()
	for _, header := range parts[2:] {
		if name, value, ok := strings.Cut(header, ": "); ok {
			r.Header.Set(name, value)
		}
	}
	a.ServeHTTP(w, r)
	return fmt.Sprint(w.Code, " ", w.Body)
}

const keyed = "POST /charges|amount=70|Idempotency-Key: k"

func TestSecondCall(t *testing.T) {
	const same, next, changed = `^200.*"700001"`, `^200.*"700002"`, "two sets of parameters: they differ in amount of POST /charges"
	const multipart = "POST /mails|--%s\r\n\r\nhi\r\n--%[1]s--|Idempotency-Key: k|Content-Type: multipart/form-data; boundary=%[1]s"
	for name, tt := range map[string]struct {
		first, second string // "" repeats the first
		answer        string
		effects       int
		note          string
	}{
		"no key":             {"POST /charges|amount=70", "", next, 2, ""},
		"key":                {keyed, "", same, 1, ""},
		"other key":          {keyed, keyed + "2", next, 2, ""},
		"empty key":          {"POST /charges|idempotency_key=", "", next, 2, ""},
		"provider's header":  {"POST /charges||Cko-Idempotency-Key: k", "", same, 1, ""},
		"queue's header":     {"POST /charges||X-Deduplication-Id: k", "", same, 1, ""},
		"OASIS":              {"POST /charges||Repeatability-Request-ID: k", "", same, 1, ""},
		"Square":             {`POST /charges|{"idempotency_key": "k", "a": 1}`, `POST /charges|{"a":1,"idempotency_key":"k"}`, same, 1, ""},
		"batch":              {`POST /|{"Entries": [{"MessageDeduplicationId": "k"}]}`, "", same, 1, ""},
		"metadata":           {"POST /charges|metadata[idempotency_key]=k", "", next, 2, `no idempotency key.*metadata\[idempotency_key\]`},
		"nested field":       {`POST /charges|{"metadata": {"idempotency_key": "k"}}`, "", next, 2, "no idempotency key"},
		"other amount":       {keyed, strings.Replace(keyed, "70", "80", 1), `^400.*idempotency_error`, 1, changed + ".*refused"},
		"other amount, SQS":  {"POST /charges|amount=1&MessageDeduplicationId=k", "POST /charges|amount=2&MessageDeduplicationId=k", same, 1, changed + ".*accepted"},
		"other id in a path": {"POST /orders/7||Idempotency-Key: k", "POST /orders/8||Idempotency-Key: k", "^400", 1, "differ in path"},
		"other endpoint":     {keyed, strings.Replace(keyed, "charges", "refunds", 1), next, 2, "two endpoints: POST /charges and POST /refunds"},
		"other boundary":     {fmt.Sprintf(multipart, "one"), fmt.Sprintf(multipart, "two"), same, 1, ""},
		"other content":      {"POST /|a=1|Upstash-Content-Based-Deduplication: true", "POST /|a=2|Upstash-Content-Based-Deduplication: true", next, 2, ""},
		"equal PUT":          {"PUT /plan|a=1", "", same, 1, ""},
		"other PUT":          {"PUT /plan|a=1", "PUT /plan|a=2", next, 2, ""},
		"PUT of other path":  {"PUT /files/7|path=a", "PUT /files/7|path=b", next, 2, ""},
		"PUT with other id":  {"PUT /files/7|path=a", "PUT /files/8|path=a", next, 2, ""},
		"GET":                {"GET /rates", "", "^200", 0, ""},
		"declined":           {"POST /declined||Idempotency-Key: k", "", "^402", 0, ""},
		"token":              {"POST /token|grant_type=client_credentials", "", `"access_token".*"token_type".*"expires_in": 3600}$`, 0, ""},
		"token by assertion": {`POST /token|{"grant_type": "urn:ietf:params:oauth:grant-type:jwt-bearer"}`, "", "access_token", 0, ""},
		"token for a code":   {"POST /token|grant_type=authorization_code&code=c", "", "refresh-700002", 2, ""},
		"refreshed token":    {"POST /token|grant_type=refresh_token&refresh_token=r", "", "access-700002", 2, ""},
		"no OAuth":           {"POST /grants|grant_type=shares", "", next, 2, ""},
	} {
		declined, _ := request.ParseAnswer("/declined 402")
		a := &API{Answers: []request.Answer{declined}}
		send(a, tt.first)
		if tt.second == "" {
			tt.second = tt.first
		}
		answer := send(a, tt.second)
		isAssumption := func(note string) bool { return strings.HasPrefix(note, "{api} assumes") }
		notes := strings.Join(slices.DeleteFunc(a.TakeNotes(), isAssumption), "; ")
		answerMatches := regexp.MustCompile(tt.answer).MatchString(answer)
		notesMatch := regexp.MustCompile(cmp.Or(tt.note, "^$")).MatchString(notes)
		if !answerMatches || !notesMatch || len(a.Calls()) != tt.effects {
			t.Errorf("%s: got %s with %d effects and the notes %q", name, answer, len(a.Calls()), notes)
		}
	}
}

func TestRepeatOfACallInProgress(t *testing.T) {
	for call, want := range map[string]string{keyed: "409", "POST /||PayPal-Request-Id: k": "409", "POST /|MessageDeduplicationId=k": "200", "PUT /plan": "200", "POST /": "200"} {
		a := &API{}
		first := send(a, call)
		a.Prolong()
		got := send(a, call)
		other := send(a, keyed+"2")
		if got[:3] != want || other[:3] != "200" {
			t.Errorf("%s: the repeat gets %s, and another key %s", call, got, other)
		}
		a.Complete()
		if want == "409" && (send(a, call) != first || len(a.Calls()) != 2) {
			t.Errorf("%s: want the first answer again and 2 recorded calls once the first call is complete; the calls are %v", call, a.Calls())
		}
	}
}

func TestFailedCallLeavesItsKeyFree(t *testing.T) {
	a := &API{}
	heal := a.Fail(true)
	got := []string{send(a, keyed)[:3], send(a, keyed)[:3], send(a, "GET /rates")[:3]}
	heal()
	got = append(got, send(a, keyed)[:3])
	if !slices.Equal(got, []string{"500", "500", "200", "200"}) || len(a.Calls()) != 1 {
		t.Errorf("got %v with the effects %v", got, a.Calls())
	}
}

func TestIDsGoOnAfterForget(t *testing.T) {
	a := &API{}
	send(a, keyed)
	a.Forget()
	answer := send(a, keyed)
	c := a.Calls()[0]
	if got := fmt.Sprint(answer, " ", c.Table, c.Key, c.New); got != `200 {"id": "700002"} POST /charges[(id)] map[(id):700002 amount:70 idempotency key:yes]` {
		t.Error(got)
	}
}

func TestRetryAfterAnErrorDependsOnTheProvider(t *testing.T) {
	const kept, freed = "^500.*a call to Stripe, which repeats", "^200.*assumes that a 500 leaves"
	for call, want := range map[string]string{
		"POST https://api.stripe.com/v1/customers|":                            kept,
		"POST /v1/customers||User-Agent: Stripe/v1 NodeBindings":               kept,
		"POST /v1/charges|a=1|Content-Type: application/x-www-form-urlencoded": kept,
		"POST /v1/charges|{}|Content-Type: application/x-www-form-urlencoded":  freed,
		"POST https://api.stripe.com/v2/core/accounts|":                        freed,
		"POST /charges|": freed,
	} {
		call += "|Idempotency-Key: k"
		a := &API{}
		a.Fail(false)
		send(a, call)
		answer := send(a, call)
		if got := fmt.Sprint(answer, a.TakeNotes()); !regexp.MustCompile(want).MatchString(got) {
			t.Errorf("%s: the retry gets %s", call, got)
		}
		first := send(a, call+"2")
		a.Fail(false)
		send(a, call+"2")
		if again := send(a, call+"2"); first[:3] != "200" || again != first {
			t.Errorf("%s: a new key gets %s, and after a failed repeat %s", call, first, again)
		}
		a.Forget()
		if got := send(a, call); got[:3] != "200" {
			t.Errorf("%s: the next story gets %s", call, got)
		}
	}
}

func TestNotesSayWhichKeysCount(t *testing.T) {
	for call, want := range map[string]string{
		"POST /mails||X-Idempotent: k":                             "1 [{api} assumes that the provider honours X-Idempotent in POST /mails",
		"POST /v1/charges||Stripe-Version: 1|Idempotency-Key: k":   "1 []",
		"POST /v1/charges||Stripe-Version: 1|X-Idempotency-Key: k": "2 [{api} takes POST /v1/charges for a call to Stripe",
		"POST /v1/charges|idempotency_key=k|Stripe-Version: 1":     "2 [a field is no idempotency key",
	} {
		a := &API{}
		send(a, call)
		send(a, call)
		if got := fmt.Sprint(len(a.Calls()), a.TakeNotes()); !strings.HasPrefix(got, want) {
			t.Errorf("%s: the effects and the notes are %s", call, got)
		}
	}
}
