package client_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/internal/sys/selfexec"
)

// declaring starts a client that adds fields to its answer to open, and then says the answers.
func declaring(t *testing.T, rec *recorded, fields string, answers ...string) (*client.Proc, client.Hello, error) {
	t.Helper()
	p := start(t, rec, "say", append([]string{`{"id":ID,"type":"ok","protocol":1,` + fields + `}`}, answers...)...)
	h, err := p.Open(t.Context(), client.OpenOptions{})
	return p, h, err
}

func capable(t *testing.T, rec *recorded, capability string, answers ...string) *client.Proc {
	t.Helper()
	p, _, err := declaring(t, rec, `"capabilities":["`+capability+`"]`, answers...)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func invoke(t *testing.T, c *client.Conversation, r client.Request) *client.Pending {
	t.Helper()
	n, err := c.Invoke(t.Context(), r)
	if err != nil {
		t.Fatal(err)
	}
	return n
}

const answerOK = `{"id":ID,"type":"ok"}`

func TestActorsAreAnsweredInAnyOrder(t *testing.T) {
	rec := record(t)
	p := capable(t, rec, "actors", "skip", answerOK+"\n"+`{"f":"lost","key":"k","actor":"A2"}`+"\n"+`{"id":2,"type":"fail"}`)
	first := invoke(t, p.Conversation, acquire)
	invoke(t, p.Actor("A2"), acquire)
	if _, err := first.Wait(t.Context()); err != nil {
		t.Fatal(err)
	}
	want := []string{"A acquire invoke", "A2 acquire invoke", "A2 acquire ok", "A2 lost info", "A acquire fail"}
	if got := rec.lines(); !slices.Equal(got, want) {
		t.Errorf("recorded %q, want %q", got, want)
	}
	if p.Actor("A") != p.Conversation || p.Actor("A2").Actor("A2") != p.Actor("A2") {
		t.Error("a name does not always lead to the same actor")
	}
}

func TestOnlyDeclaredFieldsAreSent(t *testing.T) {
	for capability, want := range map[string]string{
		"wait":   `{"id":2,"f":"acquire","key":"k"}`,
		"actors": `{"id":2,"f":"acquire","key":"k","actor":"A"}`,
	} {
		p := capable(t, record(t), capability, "echo")
		if e, err := p.Do(t.Context(), acquire); err != nil || e.Error != want {
			t.Errorf("%s: the client read %s (%v), want %s", capability, e.Error, err, want)
		}
	}
	rec := record(t)
	p := capable(t, rec, "wait")
	if _, err := p.Actor("A2").Invoke(t.Context(), acquire); err == nil || !strings.Contains(err.Error(), `"actors"`) {
		t.Errorf("a second actor: %v", err)
	}
	if _, err := p.Invoke(t.Context(), acquireShared); err == nil || !strings.Contains(err.Error(), `"shared"`) {
		t.Errorf("a shared acquire: %v", err)
	}
	if got := rec.lines(); len(got) > 0 {
		t.Errorf("recorded %q", got)
	}
}

var acquireShared = client.Request{F: history.Acquire, Key: "k", Mode: client.Shared}

func TestModesAreRecorded(t *testing.T) {
	rec := record(t)
	p := capable(t, rec, "shared", answerOK, answerOK, `{"id":ID,"type":"fail"}`)
	for _, r := range []client.Request{acquireShared, {F: history.Release, Key: "k"}, acquire} {
		if _, err := p.Do(t.Context(), r); err != nil {
			t.Fatal(err)
		}
	}
	var got []string
	for _, e := range rec.events {
		got = append(got, string(e.Value))
	}
	if want := []string{`"read"`, `"read"`, "", "", `"write"`, `"write"`}; !slices.Equal(got, want) {
		t.Errorf("values %q, want %q", got, want)
	}
}

func TestPermits(t *testing.T) {
	if _, h, err := declaring(t, record(t), `"capabilities":["semaphore"],"permits":2`); err != nil || h.Permits != 2 {
		t.Errorf("%d permits, %v", h.Permits, err)
	}
	for fields, want := range map[string]string{
		`"capabilities":["semaphore"]`:                      `needs "permits"`,
		`"capabilities":["semaphore"],"permits":-1`:         `needs "permits"`,
		`"capabilities":["semaphore"],"permits":"two"`:      `"permits" must be a number`,
		`"capabilities":["semaphore","shared"],"permits":2`: "not both",
		`"permits":2`: `does not declare "semaphore"`,
	} {
		if _, _, err := declaring(t, record(t), fields); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: error %v, want one with %q", fields, err, want)
		}
	}
}

func TestProductionTTL(t *testing.T) {
	for stated, want := range map[string]time.Duration{"30000": 30 * time.Second, "null": 0} {
		_, h, err := declaring(t, record(t), `"production_ttl_ms":`+stated)
		if err != nil || h.ProductionTTL != want {
			t.Errorf("%s: got %v, %v; want %v", stated, h.ProductionTTL, err, want)
		}
	}
	for stated, want := range map[string]string{"0": "such as 30000", "-1": "such as 30000", "1e15": "in milliseconds", `"30s"`: "must be a number"} {
		_, _, err := declaring(t, record(t), `"production_ttl_ms":`+stated)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: error %v, want one with %q", stated, err, want)
		}
	}
}

func TestNoticeMustNameAnActorThatAcquired(t *testing.T) {
	for notice, want := range map[string]string{
		`{"f":"lost","key":"k"}`:             `its "actor" is missing`,
		`{"f":"lost","key":"k","actor":"Z"}`: "not one of this client's",
		`{"f":"lost","key":"k","actor":"A"}`: "already sent one for each acquire",
	} {
		p := capable(t, record(t), "actors", notice)
		if _, err := p.Actor("A2").Do(t.Context(), acquire); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: error %v, want one with %q", notice, err, want)
		}
	}
}

func TestEndOfTheProcessEndsEachActor(t *testing.T) {
	rec := record(t)
	p := capable(t, rec, "actors", "skip", "exit")
	idle := p.Actor("A3")
	pending := []*client.Pending{invoke(t, p.Conversation, acquire), invoke(t, p.Actor("A2"), acquire)}
	<-idle.Exited()
	for _, n := range pending {
		if e, err := n.Wait(t.Context()); !errors.Is(err, client.ErrEnded) || e.Type != history.Info {
			t.Errorf("an open acquire became %v, %v", e, err)
		}
	}
	var closed []string
	for _, e := range rec.events {
		if e.F == history.Close {
			closed = append(closed, e.Targets()...)
		}
	}
	if !slices.Equal(closed, []string{"A", "A3", "A2"}) || !errors.Is(idle.Err(), client.ErrEnded) {
		t.Errorf("close events for %q, error %v", closed, idle.Err())
	}
}

func TestFrozenClientGetsTheRequestsOfAllActors(t *testing.T) {
	const actors = 20
	p := capable(t, record(t), "actors", slices.Repeat([]string{answerOK}, actors)...)
	id := pid(t, p)
	if err := syscall.Kill(id, syscall.SIGSTOP); err != nil {
		t.Fatal(err)
	}
	var pending []*client.Pending
	for i := range actors { // far more than fits into the pipe
		pending = append(pending, invoke(t, p.Actor(fmt.Sprint("A", i)), client.Request{F: history.Acquire, Key: strings.Repeat("k", 30000)}))
	}
	if err := syscall.Kill(id, syscall.SIGCONT); err != nil {
		t.Fatal(err)
	}
	for _, n := range pending {
		if e, err := n.Wait(t.Context()); err != nil || e.Type != history.OK {
			t.Fatal(e.Type, err)
		}
	}
}

// An agent dates a message by the last request that it has read, however many are on their way.
func TestAgentsDateSurvivesRequestsOfOtherActors(t *testing.T) {
	rec := record(t)
	p := capable(t, rec, "actors", "skip", "skip", "skip", `{"id":2,"type":"fail","after":2,"elapsed":1}`)
	release := client.Request{F: history.Release, Key: "k"}
	first := invoke(t, p.Conversation, release)
	for _, name := range []string{"A2", "A3", "A4"} {
		invoke(t, p.Actor(name), release)
	}
	e, err := first.Wait(t.Context())
	if from, to := rec.events[0].Time, rec.events[1].Time+1; err != nil || e.Until <= from || e.Until > to {
		t.Errorf("dated %d (%v), want between %d and %d", e.Until, err, from, to)
	}
}

func TestClosedCleanly(t *testing.T) {
	for answer, want := range map[string]bool{answerOK + "\nexit": true, `{"id":ID,"type":"info"}` + "\nexit": false, "exit": false} {
		p := capable(t, record(t), "actors", answer)
		if err := p.Actor("A2").Close(t.Context()); err != nil || p.ClosedCleanly() != want {
			t.Errorf("%s: clean is %t (%v)", answer, p.ClosedCleanly(), err)
		}
	}
	p := capable(t, record(t), "shutdown", "skip")
	over, cancel := context.WithCancel(t.Context())
	cancel()
	if err := p.Close(over); err != nil || p.ClosedCleanly() {
		t.Errorf("a killed client: clean is %t (%v)", p.ClosedCleanly(), err)
	}
}

func TestLogOfAnEarlierProcessIsKeptButNotQuoted(t *testing.T) {
	const earlier = "panic: of the earlier process\n"
	log := filepath.Join(t.TempDir(), "log")
	if err := os.WriteFile(log, []byte(earlier), 0o600); err != nil {
		t.Fatal(err)
	}
	command, err := selfexec.Command("worker", "no-such-backend")
	if err != nil {
		t.Fatal(err)
	}
	p, err := client.Start(client.Options{Name: "A", Command: command, Recorder: record(t).Recorder, Stderr: log})
	if err != nil {
		t.Fatal(err)
	}
	<-p.Exited()
	if said := p.Err().Error(); strings.Contains(said, "earlier") || !strings.Contains(said, "no-such-backend") {
		t.Errorf("error %s", said)
	}
	if text, _ := os.ReadFile(log); !strings.HasPrefix(string(text), earlier+"lockcheck worker:") {
		t.Errorf("the log is %q", text)
	}
}
