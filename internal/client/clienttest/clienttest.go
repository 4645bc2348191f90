// Package clienttest tests the libraries that speak the client's side of the protocol.
package clienttest

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/client"
)

// ServesAllKinds tests a client that declares actors, shared, reentrant and shutdown. Its lock
// must follow this script:
//
//   - Every acquire is granted: at once with the token 1, or shared with the token 3.
//   - An acquire that may wait is granted after the first release, with the token 2.
//   - The key "doomed" is lost as soon as it is granted.
//   - When the lock is closed, it writes "closed" to standard error.
func ServesAllKinds(t *testing.T, command []string) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	resource := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	defer resource.Close()
	rec, err := history.Create(filepath.Join(t.TempDir(), "history.jsonl"))
	if err != nil {
		t.Fatal(err)
	}
	defer rec.Close()
	losers := make(chan string, 1)
	rec.Watch(func(e history.Event) {
		if e.F == history.Lost {
			losers <- e.Process
		}
	})
	log := filepath.Join(t.TempDir(), "log")
	p, err := client.Start(client.Options{Name: "A", Command: command, Stderr: log, Recorder: rec})
	if err != nil {
		t.Fatal(err)
	}
	defer p.Close(ctx)
	if _, err := p.Open(ctx, client.OpenOptions{TTL: time.Minute}); err != nil {
		t.Fatal(err)
	}
	granted := func(e history.Event, err error, want int64) {
		t.Helper()
		var token int64
		if e.Token != nil {
			token = *e.Token
		}
		if err != nil || e.Type != history.OK || token != want {
			t.Fatalf("%s by %s: %s %s with the token %d (%v), want ok with %d", e.F, e.Process, e.Type, e.Error, token, err, want)
		}
	}
	do := func(actor string, r client.Request, token int64) {
		t.Helper()
		e, err := p.Actor(actor).Do(ctx, r)
		granted(e, err, token)
	}
	acquire := client.Request{F: history.Acquire, Key: "k"}
	release := client.Request{F: history.Release, Key: "k"}
	write := client.Request{F: history.Write, Key: "k", URL: resource.URL + "/write?key=k"}

	waiter, err := p.Actor("A2").Invoke(ctx, client.Request{F: history.Acquire, Key: "k", Wait: time.Minute.Milliseconds()})
	if err != nil {
		t.Fatal(err)
	}
	do("A", acquire, 1)
	do("A", acquire, 1)
	do("A", release, 0)
	e, err := waiter.Wait(ctx)
	granted(e, err, 2)
	do("A3", client.Request{F: history.Acquire, Key: "k", Mode: client.Shared}, 3)
	do("A", write, 1) // A has one of its two grants left, so it still writes with its token
	do("A2", write, 2)
	do("A", release, 0)
	do("A", write, 0)
	do("A3", write, 3)

	for i := range 300 {
		do("A", client.Request{F: history.Acquire, Key: fmt.Sprint(i)}, 1)
	}
	do("A2", client.Request{F: history.Acquire, Key: "doomed"}, 1)
	select {
	case loser := <-losers:
		if loser != "A2" {
			t.Errorf("%s lost the lock, want A2", loser)
		}
	case <-ctx.Done():
		t.Fatal("no loss notice: ", p.Err())
	}

	if err := p.Close(ctx); err != nil || !p.ClosedCleanly() {
		t.Errorf("the client did not close cleanly (%v)", err)
	}
	if said, _ := os.ReadFile(log); strings.Count(string(said), "closed\n") != 1 {
		t.Errorf("the lock was not closed once: its log is %q", said)
	}
}
