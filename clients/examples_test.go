package clients_test

import (
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"reflect"
	"strings"
	"testing"
)

type message = map[string]any

// example is a request, with some fields of its answer. nil means that the field is missing, and an error need only contain its text.
type example struct{ request, answer message }

// expectAnswers sends the requests to a client, each after the answer to the last.
func expectAnswers(t *testing.T, command []string, examples []example) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), command[0], command[1:]...)
	cmd.Env = append(cmd.Environ(), "PYTHONPATH=python")
	cmd.Stderr = t.Output()
	in, _ := cmd.StdinPipe() // Start fails without them
	out, _ := cmd.StdoutPipe()
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	answers := json.NewDecoder(out)
	for i, e := range examples {
		e.request["id"], e.answer["id"] = i+1, float64(i+1)
		var got message
		if err := errors.Join(json.NewEncoder(in).Encode(e.request), answers.Decode(&got)); err != nil {
			t.Errorf("%v: %v", e.request, err)
			break
		}
		for field, want := range e.answer {
			text, _ := got[field].(string)
			contained := field == "error" && strings.Contains(text, want.(string))
			if !contained && !reflect.DeepEqual(got[field], want) {
				t.Errorf("%v: want %s %v in %v", e.request, field, want, got)
			}
		}
	}
	if err := errors.Join(in.Close(), cmd.Wait()); err != nil {
		t.Error(err)
	}
}

// The lock "examples" of each language follows one script. Its token is the wait, and its lease the requested one. It
// refuses the key "busy". check knows only the last key, which at first is the URLs. A release has an unknown outcome.
func TestAllKitsAnswerTheSameExamples(t *testing.T) {
	const awkward = "a \"key\": \\n %s 100% <&> $(x) *]\tü\n"
	resource := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, q *http.Request) {
		switch q.URL.RawQuery {
		case "read":
			_, _ = io.WriteString(w, awkward)
		case "a=1&b=2&token=7":
		case "cut":
			w.Header().Set("Content-Length", "10")
		default:
			http.Error(w, "old token", http.StatusConflict)
		}
	}))
	defer resource.Close()
	gone := httptest.NewServer(nil)
	gone.Close()

	write := message{"f": "write", "key": awkward, "url": resource.URL + "/?a=1&b=2"}
	examples := []example{
		{message{"f": "open", "protocol": 1, "ttl_ms": 400, "servers": []message{{"url": "a://1"}, {"url": "b://2"}}},
			message{"type": "ok", "protocol": 1.0, "name": "examples", "production_ttl_ms": 30000.0}},
		{message{"f": "check", "key": "a://1 b://2"}, message{"type": "ok", "value": true}},
		{message{"f": "acquire", "key": "busy"}, message{"type": "fail"}},
		{message{"f": "acquire", "key": awkward, "wait_ms": 7}, message{"type": "ok", "token": 7.0, "lease_ms": 400.0}},
		{message{"f": "check", "key": awkward}, message{"type": "ok", "value": true}},
		{message{"f": "check", "key": "other"}, message{"type": "ok", "value": false}},
		{message{"f": "renew", "key": awkward}, message{"type": "fail", "error": "renew"}},
		{write, message{"type": "ok", "token": 7.0}},
		{message{"f": "release", "key": awkward}, message{"type": "info", "error": "%s 100% <&> $(x) *]"}},
		{write, message{"type": "fail", "error": "old token", "token": nil}},
		{message{"f": "read", "url": resource.URL + "/?read"}, message{"type": "ok", "value": awkward}},
		{message{"f": "read", "url": resource.URL + "/?cut"}, message{"type": "info"}},
		{message{"f": "read", "url": gone.URL + "/"}, message{"type": "fail"}},
		{message{"f": "dance"}, message{"type": "fail", "error": "dance"}},
		{message{"f": "close"}, message{"type": "ok"}},
	}
	for language, command := range map[string]func(*testing.T) []string{
		"go": scriptedGo("examples"), "java": java("Examples"), "node": scripted("node", "testdata/examples.mjs"),
		"python": scripted("python3", "-B", "testdata/examples.py"), "shell": scripted("bash", "testdata/examples.sh"),
	} {
		t.Run(language, func(t *testing.T) { expectAnswers(t, command(t), examples) })
	}
}

// A ReentrantLock knows its owner by the thread.
func TestAStandardLockOfJavaStaysOnItsThread(t *testing.T) {
	do := func(actor, f, outcome string) example {
		return example{message{"f": f, "key": "k", "actor": actor}, message{"type": outcome}}
	}
	expectAnswers(t, java("Standard")(t), []example{
		{message{"f": "open"}, message{"permits": 1.0, "capabilities": []any{"reentrant", "actors", "semaphore"}}},
		do("A", "acquire", "ok"), do("A2", "acquire", "fail"), do("A2", "release", "fail"),
		do("A", "acquire", "ok"), do("A", "release", "ok"), do("A2", "acquire", "fail"),
		do("A", "release", "ok"), do("A", "release", "fail"), do("A2", "acquire", "ok"),
	})
}

func scripted(command ...string) func(*testing.T) []string {
	return func(t *testing.T) []string {
		need(t, command[0])
		return command
	}
}

func scriptedGo(name string) func(*testing.T) []string {
	return func(t *testing.T) []string {
		program := absolute(t, programs, name)
		if err := once("go", "go", "build", "-ldflags=-s -w", "-o", program, "./adapter/testdata/"+name)(); err != nil {
			t.Fatal(err)
		}
		return []string{program}
	}
}
