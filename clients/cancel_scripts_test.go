package clients_test

import (
	"encoding/json"
	"io"
	"os/exec"
	"reflect"
	"strings"
	"testing"
)

// scriptProcess is a client in Python or Node whose lines a test writes and reads one by one.
type scriptProcess struct {
	t     *testing.T
	cmd   *exec.Cmd
	in    io.WriteCloser
	lines *json.Decoder
}

func startScript(t *testing.T, command ...string) scriptProcess {
	t.Helper()
	need(t, command[0])
	cmd := exec.CommandContext(t.Context(), command[0], command[1:]...)
	cmd.Env = append(cmd.Environ(), "PYTHONPATH=python")
	cmd.Stderr = t.Output()
	in, _ := cmd.StdinPipe() // Start fails without them
	out, _ := cmd.StdoutPipe()
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cmd.Wait() }) // the context has ended it
	return scriptProcess{t, cmd, in, json.NewDecoder(out)}
}

// exchange writes a line, unless it is empty, and then reads a line with the wanted fields, unless there are none.
func (p scriptProcess) exchange(line string, want message) {
	p.t.Helper()
	if line != "" {
		if _, err := io.WriteString(p.in, line+"\n"); err != nil {
			p.t.Fatal(err)
		}
	}
	if want == nil {
		return
	}
	var got message
	if err := p.lines.Decode(&got); err != nil {
		p.t.Fatalf("after %s: %v", line, err)
	}
	for field, value := range want {
		if !reflect.DeepEqual(got[field], value) {
			p.t.Fatalf("after %s: want %s %v in %v", line, field, value, got)
		}
	}
}

// exits waits until the client has ended, with no further line and with status 0.
func (p scriptProcess) exits() {
	p.t.Helper()
	var got message
	if err := p.lines.Decode(&got); err != io.EOF {
		p.t.Fatalf("want the end of the output, got %v (%v)", got, err)
	}
	if err := p.cmd.Wait(); err != nil {
		p.t.Fatal(err)
	}
}

// The lock of each kit follows one script. The key "waits" is never granted, "yields" notices a cancellation, and
// any other key does not. The token is 1 after a wait without a limit. A loss notice says that a wait has begun.
func TestKitsCancelTheCaller(t *testing.T) {
	for language, command := range map[string][]string{
		"python": {"python3", "-B", "testdata/tasks.py"}, "node": {"node", "testdata/signals.mjs"},
	} {
		t.Run(language, func(t *testing.T) {
			p := startScript(t, command...)
			p.exchange(`{"id":1,"f":"open"}`, message{"type": "ok", "ends": true})
			p.exchange(`{"id":2,"f":"acquire","key":"yields","actor":"A","cancelled":true}`, message{"type": "info"})
			p.exchange(`{"id":3,"f":"acquire","key":"deaf","actor":"A","cancelled":true}`, message{"type": "ok", "token": 0.0})
			p.exchange(`{"id":3,"f":"cancel","actor":"A"}`, nil)
			p.exchange(`{"id":4,"f":"acquire","key":"yields","actor":"A","block":true,"wait_ms":3600000}`, message{"type": "ok", "token": 1.0})

			p.exchange(`{"id":5,"f":"acquire","key":"waits","actor":"A","wait_ms":3600000}`, message{"f": "lost", "actor": "A"})
			p.exchange(`{"id":4,"f":"cancel","actor":"A"}`, nil)
			p.exchange(`{"id":6,"f":"acquire","key":"yields","actor":"A2"}`, message{"id": 6.0, "type": "ok"})
			p.exchange(`{"id":5,"f":"cancel","actor":"A"}`, message{"id": 5.0, "type": "info"})

			p.exchange(`{"id":7,"f":"acquire","key":"waits","actor":"A"}`, message{"f": "lost"})
			p.exchange("", message{"id": 7.0, "type": "fail"})
			p.exchange(`{"id":8,"f":"close"}`, message{"f": "lost", "key": "close"})
			p.exchange(`{"id":8,"f":"cancel"}`, message{"id": 8.0, "type": "info"})
			p.exits()
		})
	}
}

func TestPythonReportsASwallowedCancellation(t *testing.T) {
	p := startScript(t, "python3", "-B", "testdata/tasks.py")
	p.exchange(`{"id":1,"f":"open"}`, message{"type": "ok"})
	p.exchange(`{"id":2,"f":"acquire","key":"swallows","cancelled":true}`, message{"type": "ok", "swallowed": true})
	p.exchange(`{"id":3,"f":"acquire","key":"swallows"}`, message{"type": "ok", "swallowed": nil})
	p.exchange(`{"id":4,"f":"acquire","key":"yields","cancelled":true}`, message{"type": "info", "swallowed": nil})
	p.exchange(`{"id":5,"f":"acquire","key":"deaf","cancelled":true}`, message{"type": "ok", "swallowed": nil})
}

// Each lock starts background work that outlasts the main thread, and then sends a loss notice.
// A close would send another.
func TestEndLeavesTheProcessToTheLibrary(t *testing.T) {
	const python = `
import adapter, threading
def background():
    threading.main_thread().join()
    threading.Event().wait(0.3)  # longer than the kit lets a thread hold up an exit after close
    adapter.lost("k", "A")
class Lock:
    def close(self): adapter.lost("close", "A")
    `
	const body = ` acquire(self, key, wait): threading.Thread(target=background).start()
adapter.main(Lock(), "test", "1", ["actors"])`
	const node = `
import { lost, serve } from './node/adapter.js'
const background = () => process.stdin.destroyed ? lost('k', 'A') : setTimeout(background, 10)
serve({ acquire() { background() }, close() { lost('close') } }, { capabilities: ['actors'] })`
	for name, command := range map[string][]string{
		"threads": {"python3", "-B", "-c", python + "def" + body},
		"tasks":   {"python3", "-B", "-c", python + "async def" + body},
		"node":    {"node", "--input-type=module", "-e", node},
	} {
		t.Run(name+"/end", func(t *testing.T) {
			p := startScript(t, command...)
			p.exchange(`{"id":1,"f":"acquire","key":"k","actor":"A"}`, message{"type": "ok"})
			p.exchange(`{"id":2,"f":"end"}`, message{"id": 2.0, "type": "ok"})
			p.exchange("", message{"f": "lost", "key": "k"})
			p.exits()
		})
	}
}

func TestPythonExitsWithItsInputWhileAnActorWaits(t *testing.T) {
	p := startScript(t, "python3", "-B", "-c", `
import adapter, math, threading
class Lock:
    def acquire(self, key, wait):
        adapter.lost(str(wait == math.inf))
        threading.Event().wait()
adapter.main(Lock(), "test", "1", ["actors", "block"])`)
	p.exchange(`{"id":1,"f":"acquire","key":"k","actor":"A","block":true}`, message{"key": "True"})
	if err := p.in.Close(); err != nil {
		t.Fatal(err)
	}
	p.exits()
}

// The lock keeps the key as its object. check says whether that object is still kept.
func TestKitsKeepHeldObjectsAndFewOthers(t *testing.T) {
	const python = `
import adapter
class Lock:
    def acquire(self, key, wait): adapter.reuse(key, lambda: key)
    def release(self, key): pass
    def check(self, key):
        try: return adapter.kept(key) == key
        except adapter.NotHeld: return False
adapter.main(Lock(), "test", "1", ["actors", "check"])`
	const node = `
import { keep, kept, serve } from './node/adapter.js'
serve({ acquire(key) { keep(key, key) }, release() {}, check: key => kept(key) === key }, { capabilities: ['actors', 'check'] })`
	do := func(f, key string) example {
		return example{message{"f": f, "key": key, "actor": "A"}, message{"type": "ok"}}
	}
	keeps := func(actor, key string, want bool) example {
		return example{message{"f": "check", "key": key, "actor": actor}, message{"value": want}}
	}
	examples := []example{do("acquire", "held")}
	for key := range strings.SplitSeq("abcdefghijklmnop", "") {
		examples = append(examples, do("acquire", key), do("release", key))
	}
	examples = append(examples, keeps("A", "held", true), keeps("A", "p", true), keeps("A", "a", false), keeps("A2", "held", false))
	for language, command := range map[string]func(*testing.T) []string{
		"python": scripted("python3", "-B", "-c", python), "node": scripted("node", "--input-type=module", "-e", node),
	} {
		t.Run(language, func(t *testing.T) { expectAnswers(t, command(t), examples) })
	}
}
