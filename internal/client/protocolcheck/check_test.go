package protocolcheck_test

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/internal/client/protocolcheck"
	"github.com/lockcheck/lockcheck/internal/sys/selfexec"
)

func init() { selfexec.Register("adapter", adapter) }

func TestMain(m *testing.M) {
	selfexec.Main()
	os.Exit(m.Run())
}

const (
	ttl      = 300 * time.Millisecond
	patience = 3 * time.Second
)

// talk returns the report on a kind of adapter, until enough returns true.
func talk(t *testing.T, kind string, enough func(protocolcheck.Line) bool) []protocolcheck.Line {
	t.Helper()
	return talkTo(t, "adapter", kind, enough)
}

// talkTo is like talk, for any role of the test binary.
func talkTo(t *testing.T, role, kind string, enough func(protocolcheck.Line) bool) []protocolcheck.Line {
	t.Helper()
	command, err := selfexec.Command(role, kind, t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var lines []protocolcheck.Line
	err = protocolcheck.Run(ctx, protocolcheck.Options{
		Command: command, TTL: ttl, Patience: patience, Dir: t.TempDir(),
		Report: func(l protocolcheck.Line) {
			lines = append(lines, l)
			if enough(l) {
				cancel()
			}
		},
	})
	if err != nil && ctx.Err() == nil {
		t.Fatal(err)
	}
	return lines
}

func TestGoodAdapter(t *testing.T) { checkIsGood(t, "good") }

// A cold JVM on a busy machine needs longer for its first acquire, and for a release, than a short lease lasts.
func TestASlowAdapterIsGoodToo(t *testing.T) { checkIsGood(t, "cold") }

func checkIsGood(t *testing.T, kind string) {
	undeclared := regexp.MustCompile(`^skipped: .* "(reentrant|semaphore|actors|shared|shutdown|block|cancel|ends)"$`)
	lines := talk(t, kind, func(protocolcheck.Line) bool { return false })
	for _, l := range lines {
		if l.Result != protocolcheck.Right && !undeclared.MatchString(l.Why) {
			t.Errorf("%+v", l)
		}
	}
	if len(lines) != 25 {
		t.Errorf("%d lines, want 25", len(lines))
	}
}

// For each kind of bad adapter, the report must name the mistake at the right
// step, with the line concerned.
func TestBadAdapters(t *testing.T) {
	const wrong, note = protocolcheck.Wrong, protocolcheck.Note
	for _, c := range []struct {
		kind    string
		result  protocolcheck.Result
		what    string
		why     string
		message string
	}{
		{"wrong-id", wrong, "acquire of a free lock is granted", "answered request 1002, but request 2 was open", `← {"id":1002,`},
		{"no-id", wrong, "acquire of a free lock is granted", "its line has no id", `"type":"ok"}`},
		{"prints", wrong, "acquire of a free lock is granted", "a line that is not JSON: only responses may go to standard output", "← trying k"},
		{"twice", wrong, "check confirms that the holder has the lock", "answered request 2 a second time", `← {"id":2,`},
		{"greedy", wrong, "acquire of a lock that another client holds fails", "B answered ok, want fail: A holds it", `"id":2,`},
		{"impatient", wrong, "acquire gives up when its wait is over", "B gave up after", `"wait_ms":300`},
		{"stubborn", wrong, "acquire gives up when its wait is over", "B gave up after", `"wait_ms":300`},
		{"no-newline", wrong, "open connects", "its response has no newline at the end", `"id":1,`},
		{"exits", wrong, "acquire of a free lock is granted", "it exited (exit status 7)", "stderr: out of ideas"},
		{"hangs", wrong, "acquire of a free lock is granted", "it gave no response for 3s: does it flush", `→ {"id":2,"f":"acquire"`},
		{"floods", wrong, "acquire of a free lock is granted", "more than 100 lines that nobody asked for", ""},
		{"long-line", wrong, "acquire of a free lock is granted", "a line of more than 1048576 bytes", ""},
		{"text-token", wrong, "acquire of a free lock is granted", `a field of a wrong kind: "token" must be a number`, `"token":"`},
		{"old-protocol", wrong, "open connects", "a field of a wrong kind: protocol", `"protocol":0`},
		{"odd-capability", wrong, "open connects", "a field of a wrong kind: capabilities", `"waits"`},
		{"odd-type", wrong, "acquire of a free lock is granted", `its response has the type "granted"`, `"granted"`},
		{"no-token", wrong, "acquire of a free lock is granted", `A declares "token", but its grant has no token`, ""},
		{"same-token", wrong, "release by the holder frees the lock", "not higher than the previous grant", ""},
		{"seconds", note, "acquire of a free lock is granted", "is the unit right", `"lease_ms":3000000`},
		{"frees-all", wrong, "release by a client without the lock fails", "B answered ok, want fail", ""},
		{"retries", wrong, "write posts to the resource, once", "the resource got 2 requests, want 1", ""},
		{"bare-write", wrong, "write posts to the resource, once", "add &token=N to the url", ""},
		{"optimist", wrong, "write posts to the resource, once", "A answered ok, want info: the resource answered 500", ""},
		{"strict", wrong, "fields of a later version are ignored", "A answered fail, want ok", `"later"`},
		{"plain-keys", wrong, "keys may contain any characters", "A answered fail, want ok", `\"b\"`},
		{"keeps", wrong, "a lease ends unless the client renews it", `declare "keepalive"`, ""},
		{"lazy", wrong, "a lease ends unless the client renews it", `E declares "keepalive", but D was granted the lock`, ""},
		{"cold-for-good", wrong, "a lease ends unless the client renews it", "E answered fail, want ok: the lock is free", ""},
		{"no-notice", wrong, "a paused client continues when it resumes", `C declares "lost", but sent no notice`, ""},
		{"unconfirmed", wrong, "a paused client continues when it resumes", `C declares "confirms", but its release answered ok`, `"f":"release"`},
		{"stays", wrong, "close ends the client", "A still runs 3s after it answered close", ""},
		{"orphan", wrong, "the end of its standard input ends the client", "B still runs 3s after its standard input ended", ""},
		{"vague", note, "acquire of a lock that another client holds fails", "info is allowed", `"info"`},
	} {
		t.Run(c.kind, func(t *testing.T) {
			t.Parallel()
			wanted := func(l protocolcheck.Line) bool {
				return l.Result == c.result && l.What == c.what && strings.Contains(l.Why, c.why)
			}
			lines := talk(t, c.kind, wanted)
			at := slices.IndexFunc(lines, wanted)
			if at < 0 {
				t.Fatalf("no line %s %q %q in\n%s", c.result, c.what, c.why, text(lines))
			}
			if !strings.Contains(strings.Join(lines[at].Messages, "\n"), c.message) {
				t.Errorf("no message %q in %q", c.message, lines[at].Messages)
			}
			// Earlier correct steps must not be reported as wrong.
			for _, l := range lines[:at] {
				if l.Result == protocolcheck.Wrong && l.What != c.what {
					t.Errorf("before it: %+v", l)
				}
			}
		})
	}
}

func TestABrokenRenewalIsTheOnlyStepBlamed(t *testing.T) {
	for kind, want := range map[string]string{
		"renew-deletes": "renew by the holder keeps the lock: A's renew answered ok, and freed the lock",
		"renew-evicts":  "renew by the holder keeps the lock: B's renew freed the lock of A",
		"renew-idles":   "renew extends the holder's lease: E's renew answered ok with a lease of",
	} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			lines := talk(t, kind, func(l protocolcheck.Line) bool { return strings.HasPrefix(l.What, "a lease ends") })
			wrong := slices.DeleteFunc(lines, func(l protocolcheck.Line) bool { return l.Result != protocolcheck.Wrong })
			if len(wrong) != 1 || !strings.Contains(text(wrong), want) {
				t.Errorf("want only %q, got\n%s", want, text(wrong))
			}
		})
	}
}

func text(lines []protocolcheck.Line) string {
	var b strings.Builder
	for _, l := range lines {
		fmt.Fprintln(&b, l.Result, l.What+":", l.Why, l.Messages)
	}
	return b.String()
}

func TestProgramThatDoesNotExist(t *testing.T) {
	err := protocolcheck.Run(t.Context(), protocolcheck.Options{Command: []string{"./no-such-client"}, TTL: ttl, Dir: t.TempDir()})
	if !errors.Is(err, protocolcheck.ErrStart) {
		t.Errorf("error %v, want ErrStart", err)
	}
}

func TestInterrupt(t *testing.T) {
	command, err := selfexec.Command("adapter", "hangs", t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	o := protocolcheck.Options{
		Command: command, TTL: ttl, Dir: t.TempDir(),
		Report: func(protocolcheck.Line) { cancel() }, // cancel as soon as it is open
	}
	if err := protocolcheck.Run(ctx, o); !errors.Is(err, context.Canceled) {
		t.Errorf("error %v, want that of the context", err)
	}
}

// adapter is a client of a file lock. The first argument names its kind,
// the second the folder of the files.
func adapter(args []string) int {
	a := &fileLock{kind: args[0], dir: args[1], tokens: map[string]int64{}}
	lines := bufio.NewScanner(os.Stdin)
	for lines.Scan() {
		var q client.Request
		if json.Unmarshal(lines.Bytes(), &q) != nil {
			return 1
		}
		if status, ended := a.quirk(q, lines.Text()); ended {
			return status
		}
		answer := a.serve(q, lines.Text())
		b, _ := json.Marshal(a.twist(q, answer)) // plain values cannot fail
		switch {
		case a.kind == "no-newline":
			os.Stdout.Write(b)
		case a.kind == "twice" && q.ID == 2:
			fmt.Printf("%s\n%s\n", b, b)
		default:
			fmt.Printf("%s\n", b)
		}
		if q.F == "close" {
			if a.kind == "stays" {
				time.Sleep(time.Hour) // the runtime would end a program whose goroutines all block
			}
			return 0
		}
	}
	if a.kind == "orphan" {
		time.Sleep(time.Hour) // as above
	}
	return 0
}

type fileLock struct {
	kind, dir string
	ttl       time.Duration
	tokens    map[string]int64 // tokens of held locks, by key
}

type fields map[string]any

// quirk misbehaves in ways other than a wrong answer.
func (a *fileLock) quirk(q client.Request, line string) (status int, ended bool) {
	if q.ID != 2 {
		return 0, false
	}
	switch a.kind {
	case "prints":
		fmt.Println("trying k")
	case "exits":
		fmt.Fprintln(os.Stderr, "out of ideas")
		return 7, true
	case "hangs":
		time.Sleep(time.Hour) // as above
	case "floods":
		for {
			fmt.Println("{}")
		}
	case "long-line":
		for {
			fmt.Print(strings.Repeat("x", 1<<16))
		}
	}
	return 0, false
}

// twist falsifies an answer.
func (a *fileLock) twist(q client.Request, r fields) fields {
	r["id"] = q.ID
	switch {
	case a.kind == "wrong-id" && q.ID == 2:
		r["id"] = 1000 + q.ID
	case a.kind == "no-id" && q.ID == 2:
		delete(r, "id")
	case a.kind == "odd-type" && q.ID == 2:
		r["type"] = "granted"
	case a.kind == "old-protocol" && q.F == "open":
		r["protocol"] = 0
	case a.kind == "odd-capability" && q.F == "open":
		r["capabilities"] = []string{"waits"}
	case a.kind == "lazy" && q.F == "open":
		r["capabilities"] = append(r["capabilities"].([]string), "keepalive")
	case a.kind == "unconfirmed" && q.F == "open":
		r["capabilities"] = append(r["capabilities"].([]string), "confirms")
	case a.kind == "unconfirmed" && q.F == "release":
		r["type"] = "ok"
	case a.kind == "vague" && r["type"] == "fail":
		r["type"] = "info"
	case q.F != "acquire" || r["type"] != "ok":
	case a.kind == "text-token":
		r["token"] = fmt.Sprint("t", r["token"])
	case a.kind == "no-token":
		delete(r, "token")
	case a.kind == "same-token":
		r["token"] = 7
	case a.kind == "seconds":
		r["lease_ms"] = 3_000_000
	}
	return r
}

func (a *fileLock) serve(q client.Request, line string) fields {
	fail := func(why string) fields { return fields{"type": "fail", "error": why} }
	if a.kind == "strict" && strings.Contains(line, "later") {
		return fail("unknown field")
	}
	if a.kind == "plain-keys" && strings.ContainsAny(q.Key, `"ä`) {
		return fail("bad key")
	}
	if isCold := strings.HasPrefix(a.kind, "cold") && a.ttl == ttl; isCold && (q.F == "release" || q.ID == 2) {
		time.Sleep(2 * ttl)
		if q.F == "acquire" {
			return fail("the lease was over when the answer came")
		}
	} else if isCold && a.kind == "cold-for-good" && q.F == "acquire" {
		return fail("still cold")
	}
	switch q.F {
	case "open":
		a.ttl = time.Duration(q.TTL) * time.Millisecond
		return fields{"type": "ok", "protocol": 1, "name": "file", "version": "1",
			"capabilities": []string{"wait", "token", "lease", "renew", "check", "lost"}}
	case "acquire":
		for end := time.Now().Add(time.Duration(q.Wait) * time.Millisecond); !a.take(q.Key); time.Sleep(5 * time.Millisecond) {
			switch {
			case a.kind == "greedy":
				return fields{"type": "ok", "token": 1, "lease_ms": a.ttl.Milliseconds()}
			case a.kind == "stubborn" && q.Wait > 0:
				end = end.Add(2500 * time.Millisecond)
				q.Wait = 0
			}
			if a.kind == "impatient" || !time.Now().Before(end) {
				return fail("busy")
			}
		}
		if a.kind != "no-notice" {
			a.watch(q.Key)
		}
		return fields{"type": "ok", "token": a.tokens[q.Key], "lease_ms": a.ttl.Milliseconds()}
	case "renew":
		if !a.mine(q.Key) {
			if a.kind == "renew-evicts" {
				os.Remove(a.path(q.Key))
			}
			return fail("not held")
		}
		now := time.Now()
		if a.kind == "renew-deletes" {
			os.Remove(a.path(q.Key))
		} else if a.kind == "renew-idles" {
			return fields{"type": "ok", "lease_ms": time.Hour.Milliseconds()} // no machine is so slow that this ends first
		} else if os.Chtimes(a.path(q.Key), now, now) != nil {
			return fields{"type": "info"}
		}
		return fields{"type": "ok", "lease_ms": a.ttl.Milliseconds()}
	case "check":
		return fields{"type": "ok", "value": a.mine(q.Key)}
	case "release":
		if !a.mine(q.Key) && a.kind != "frees-all" {
			delete(a.tokens, q.Key)
			return fail("not held")
		}
		delete(a.tokens, q.Key)
		os.Remove(a.path(q.Key))
		return fields{"type": "ok"}
	case "write":
		return a.write(q)
	case "read":
		r, err := http.Get(q.URL)
		if err != nil {
			return fields{"type": "info"}
		}
		defer r.Body.Close()
		b, _ := io.ReadAll(r.Body)
		return fields{"type": "ok", "value": string(b)}
	}
	return fields{"type": "ok"}
}

func (a *fileLock) write(q client.Request) fields {
	at := q.URL
	answer := fields{"type": "ok"}
	if n := a.token(q.Key); n > 0 && a.kind != "bare-write" {
		at += fmt.Sprintf("&token=%d", n)
		answer["token"] = n
	}
	r, err := http.Post(at, "", nil)
	if err == nil && r.StatusCode != 200 && a.kind == "retries" {
		r.Body.Close()
		r, err = http.Post(at, "", nil)
	}
	if err != nil {
		return fields{"type": "fail", "error": err.Error()}
	}
	defer r.Body.Close()
	b, _ := io.ReadAll(r.Body)
	switch {
	case r.StatusCode == 200 || r.StatusCode == 500 && a.kind == "optimist":
		return answer
	case r.StatusCode == 409:
		return fields{"type": "fail", "error": string(b)}
	}
	return fields{"type": "info", "error": string(b)}
}

func (a *fileLock) token(key string) int64 {
	if a.kind == "same-token" && a.tokens[key] > 0 {
		return 7
	}
	return a.tokens[key]
}

func (a *fileLock) path(key string) string { return filepath.Join(a.dir, url.PathEscape(key)) }

// take creates the file, or replaces one whose lease has ended.
func (a *fileLock) take(key string) bool {
	path := a.path(key)
	if s, err := os.Stat(path); err == nil && time.Since(s.ModTime()) > a.ttl && a.kind != "keeps" {
		os.Remove(path)
	}
	f, err := os.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if err != nil {
		return false
	}
	defer f.Close()
	a.tokens[key] = time.Now().UnixNano() / 1000
	fmt.Fprint(f, a.tokens[key])
	return true
}

func (a *fileLock) mine(key string) bool {
	b, err := os.ReadFile(a.path(key))
	n, _ := strconv.ParseInt(string(b), 10, 64)
	return err == nil && n != 0 && n == a.tokens[key]
}

// watch sends a notice when the file belongs to another client.
func (a *fileLock) watch(key string) {
	path, token := a.path(key), fmt.Sprint(a.tokens[key])
	go func() {
		for {
			time.Sleep(10 * time.Millisecond)
			b, err := os.ReadFile(path)
			if err != nil {
				return // released
			}
			if len(b) > 0 && string(b) != token {
				n, _ := json.Marshal(fields{"f": "lost", "key": key}) // plain values cannot fail
				fmt.Printf("%s\n", n)
				return
			}
		}
	}()
}
