package clients_test

import (
	"encoding/json"
	"io"
	"os/exec"
	"testing"
	"time"
)

// The lock "probe" of Go and Java waits for the key "busy" until it is cancelled. For any other key, its token says
// how it was called.
const (
	calledPlainly   = 1.0
	calledCancelled = 2.0
	calledBlocking  = 3.0
)

// probe is an open client of that lock.
type probe struct {
	t     *testing.T
	cmd   *exec.Cmd
	in    io.WriteCloser
	lines *json.Decoder
	actor string
}

func startProbe(t *testing.T, command []string, actor string, capabilities ...string) *probe {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), command[0], append(command[1:], capabilities...)...)
	in, _ := cmd.StdinPipe() // Start fails without them
	out, _ := cmd.StdoutPipe()
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cmd.Wait() })
	p := &probe{t, cmd, in, json.NewDecoder(out), actor}
	p.send(message{"id": 1, "f": "open"})
	p.expect(message{"id": 1.0, "type": "ok"})
	return p
}

func (p *probe) send(m message) {
	p.t.Helper()
	if err := json.NewEncoder(p.in).Encode(m); err != nil {
		p.t.Fatal(err)
	}
}

// acquire sends an acquire of the actor, in which the named fields are true.
func (p *probe) acquire(id int, key string, flags ...string) {
	p.t.Helper()
	m := message{"id": id, "f": "acquire", "key": key, "actor": p.actor, "wait_ms": time.Hour.Milliseconds()}
	for _, flag := range flags {
		m[flag] = true
	}
	p.send(m)
}

func (p *probe) cancel(id int) { p.send(message{"id": id, "f": "cancel"}) }

// expect checks some fields of the next line.
func (p *probe) expect(want message) {
	p.t.Helper()
	var got message
	if err := p.lines.Decode(&got); err != nil {
		p.t.Fatalf("want %v: %v", want, err)
	}
	for field, value := range want {
		if got[field] != value {
			p.t.Fatalf("want %v in %v", want, got)
		}
	}
}

func (p *probe) expectExit() {
	p.t.Helper()
	if err := p.cmd.Wait(); err != nil {
		p.t.Error(err)
	}
}

func forEachProbe(t *testing.T, test func(t *testing.T, command []string)) {
	t.Run("go", func(t *testing.T) { test(t, scriptedGo("probe")(t)) })
	t.Run("java", func(t *testing.T) { test(t, java("Probe")(t)) })
}

func TestGoAndJavaCancelOnlyTheNamedRequest(t *testing.T) {
	forEachProbe(t, func(t *testing.T, command []string) {
		for _, actor := range []string{"", "A"} {
			p := startProbe(t, command, actor, "cancel", "block")
			p.acquire(2, "k", "cancelled")
			p.expect(message{"id": 2.0, "type": "ok", "token": calledCancelled})
			p.cancel(2)
			p.acquire(3, "k")
			p.cancel(2)
			p.expect(message{"id": 3.0, "token": calledPlainly})
			p.acquire(4, "busy", "block")
			p.cancel(4)
			p.expect(message{"id": 4.0, "type": "info"})
			p.acquire(5, "k", "block")
			p.expect(message{"id": 5.0, "token": calledBlocking})

			p.acquire(6, "busy", "block")
			p.send(message{"id": 7, "f": "close"})
			p.cancel(6)
			p.expect(message{"id": 6.0, "type": "info"})
			p.expect(message{"id": 7.0, "type": "ok"})
			p.expectExit()
		}
	})
}

func TestGoAndJavaSpareAnAdapterWhatItDoesNotDeclare(t *testing.T) {
	forEachProbe(t, func(t *testing.T, command []string) {
		p := startProbe(t, command, "")
		p.acquire(2, "k", "cancelled", "block")
		p.expect(message{"id": 2.0, "token": calledPlainly})
	})
}

func TestGoAndJavaExitAtTheEndOfInputDuringAWaitWithoutLimit(t *testing.T) {
	forEachProbe(t, func(t *testing.T, command []string) {
		p := startProbe(t, command, "", "block")
		p.acquire(2, "busy", "block")
		p.send(message{"id": 3, "f": "close"})
		if err := p.in.Close(); err != nil {
			t.Fatal(err)
		}
		p.expectExit()
	})
}

func TestJavaReportsASwallowedInterrupt(t *testing.T) {
	p := startProbe(t, java("Probe")(t), "", "cancel")
	for i, c := range []struct {
		key       string
		swallowed any
	}{{"swallows", true}, {"wraps", true}, {"busy", nil}, {"k", nil}} {
		p.acquire(2+i, c.key, "cancelled")
		p.expect(message{"swallowed": c.swallowed})
	}
	p.acquire(6, "swallows")
	p.expect(message{"swallowed": nil})
}

func TestJavaCancelsAClose(t *testing.T) {
	p := startProbe(t, java("Probe")(t), "", "cancel")
	p.acquire(2, "slow close")
	p.expect(message{"id": 2.0, "type": "ok"})
	p.send(message{"id": 3, "f": "close"})
	p.cancel(3)
	p.expect(message{"id": 3.0, "type": "info"})
	p.expectExit()
}

func TestJavaLivesOnAfterEndOnlyForAThreadOfTheLibrary(t *testing.T) {
	for _, key := range []string{"k", "watched"} {
		p := startProbe(t, java("Probe")(t), "A", "actors")
		p.acquire(2, key)
		p.expect(message{"id": 2.0, "type": "ok"})
		p.send(message{"id": 3, "f": "end"})
		p.expect(message{"id": 3.0, "type": "ok"})
		if key == "watched" {
			p.expect(message{"f": "lost"})
			p.send(message{"id": 4, "f": "close"})
			p.expect(message{"id": 4.0, "type": "ok"})
		}
		p.expectExit()
	}
}
