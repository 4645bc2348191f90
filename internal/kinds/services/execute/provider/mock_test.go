package provider

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/lockcheck/lockcheck/internal/config/request"
)

// mocked returns a stand-in whose mock numbers its answers. The mock calls the hook before on each request.
func mocked(t *testing.T, before func()) (*API, *httptest.Server) {
	var n atomic.Int32
	mock := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		before()
		if r.URL.Path == "/declined" {
			w.WriteHeader(http.StatusPaymentRequired)
		}
		fmt.Fprintf(w, "%d {id} %s", n.Add(1), body)
	}))
	t.Cleanup(mock.Close)
	own, _ := request.ParseAnswer("/own 201 mine")
	a := &API{Answers: []request.Answer{own}}
	a.UseMocks(func(context.Context, string) (*url.URL, error) { return url.Parse(mock.URL) })
	return a, mock
}

func TestMockAnswersAndTheStandInCounts(t *testing.T) {
	a, mock := mocked(t, func() {})
	for _, step := range []struct {
		call, answer string
		effects      int
	}{
		{"POST /charges|a=1", "200 1 {id} a=1", 1},
		{"POST /charges|a=1", "200 2 {id} a=1", 2},
		{keyed, "200 3 {id} amount=70", 3},
		{keyed, "200 3 {id} amount=70", 3},
		{strings.Replace(keyed, "70", "80", 1), "400 " + keyChanged, 3},
		{"POST /declined", "402 4 {id} ", 3},
		{"GET /rates", "200 5 {id} ", 3},
		{"POST /own", "201 mine", 4},
		{"POST /smtp/mail", `200 {"id": "700005"}`, 5},
	} {
		if got := send(a, step.call); got != step.answer || len(a.Calls()) != step.effects || a.Trouble() != nil {
			t.Fatalf("%s: got %s with %d effects: %v", step.call, got, len(a.Calls()), a.Trouble())
		}
	}
	mock.Close()
	if got := send(a, "POST /charges"); got[:3] != "502" || len(a.Calls()) != 5 || !strings.Contains(fmt.Sprint(a.Trouble()), "has not answered POST /charges") {
		t.Errorf("without the mock, got %s with %d effects: %v", got, len(a.Calls()), a.Trouble())
	}
}

func TestOverlappingRepeatsReachTheMockOnce(t *testing.T) {
	a, _ := mocked(t, func() {})
	var clients sync.WaitGroup
	for range 8 {
		clients.Go(func() {
			if got := send(a, keyed); got != "200 1 {id} amount=70" {
				t.Error(got)
			}
		})
	}
	clients.Wait()
	if len(a.Calls()) != 1 {
		t.Errorf("got the effects %v", a.Calls())
	}
}

func TestLateAnswerOfAMockIsNoEffectOfTheNextStory(t *testing.T) {
	var a *API
	a, _ = mocked(t, func() { a.Forget() })
	if got := send(a, keyed); got[:3] != "200" || a.Calls() != nil {
		t.Errorf("got %s with the effects %v", got, a.Calls())
	}
}
