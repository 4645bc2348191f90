package clients_test

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"reflect"
	"testing"
)

// The shell adapter reads and writes JSON and HTTP by itself.
func TestShellAdapterAnswersEachRequest(t *testing.T) {
	need(t, "bash")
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

	type message = map[string]any
	steps := [][2]message{
		{{"f": "open", "ttl_ms": 400, "servers": []message{{"url": "a://1"}, {"url": "b://2"}}},
			{"type": "ok", "protocol": 1.0, "name": "a://1 b://2", "version": "400", "capabilities": []any{"token", "check"}}},
		{{"f": "acquire", "key": awkward, "wait_ms": 7}, {"type": "ok", "token": 7.0}},
		{{"f": "check", "key": awkward}, {"type": "ok", "value": true}},
		{{"f": "check", "key": "other"}, {"type": "ok", "value": false}},
		{{"f": "renew", "key": awkward}, {"type": "fail", "error": "cannot renew"}},
		{{"f": "write", "key": awkward, "url": resource.URL + "/?a=1&b=2"}, {"type": "ok", "token": 7.0}},
		{{"f": "release", "key": awkward}, {"type": "info", "error": awkward}},
		{{"f": "write", "key": awkward, "url": resource.URL + "/?a=1&b=2"}, {"type": "fail", "error": "status 409: old token\n"}},
		{{"f": "read", "url": resource.URL + "/?read"}, {"type": "ok", "value": awkward}},
		{{"f": "read", "url": resource.URL + "/?cut"}, {"type": "info", "error": "no complete answer from " + resource.Listener.Addr().String()}},
		{{"f": "read", "url": gone.URL + "/"}, {"type": "fail", "error": "no connection to " + gone.Listener.Addr().String()}},
		{{"f": "dance"}, {"type": "fail", "error": "cannot dance"}},
		{{"f": "close"}, {"type": "ok"}},
	}
	var requests bytes.Buffer
	for i, step := range steps {
		step[0]["id"], step[1]["id"] = i, float64(i)
		if err := json.NewEncoder(&requests).Encode(step[0]); err != nil {
			t.Fatal(err)
		}
	}
	cmd := exec.CommandContext(t.Context(), "bash", "-c", `. shell/adapter.sh
capabilities='["token", "check"]'
lock_open() { name=$urls version=$ttl_ms; }
lock_acquire() { held=$1 token=$2; }
lock_check() { [ "$1" = "$held" ]; }
lock_release() { why=$1; return 2; }
serve`)
	cmd.Stdin, cmd.Stderr = &requests, t.Output()
	out, err := cmd.Output()
	if err != nil {
		t.Fatal(err)
	}
	answers := json.NewDecoder(bytes.NewReader(out))
	for _, step := range steps {
		var got message
		if err := answers.Decode(&got); err != nil || !reflect.DeepEqual(got, step[1]) {
			t.Errorf("%v:\n got %v (%v)\nwant %v", step[0], got, err, step[1])
		}
	}
}
