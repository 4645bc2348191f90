package cause

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/judge/verdict"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/wire"
	"github.com/lockcheck/lockcheck/reports"
)

// TestAdvice in lab/mutants tries the rules on real locks. These stories are for the other rules, and for
// evidence that must not be enough.

const ms = int64(time.Millisecond)

// script writes a history, one step after another, with a lease of 400 ms.
type script struct {
	protocol string
	now      int64
	events   []history.Event
	calls    []wire.Call
}

func (s *script) add(e history.Event) {
	s.now += ms
	e.Index, e.Time = int64(len(s.events)), s.now
	s.events = append(s.events, e)
}

// step plays "wait MS", "fault KIND TARGET", "lasting KIND TARGET", "background CLIENT | REQUEST → ANSWER", or
// "CLIENT OPERATION OUTCOME [TOKEN] | REQUEST → ANSWER | ...".
// A request may end with " #N", its Call.Lock. Grants of advisory locks have no lease.
func (s *script) step(line string) {
	parts := strings.Split(line, " | ")
	words := strings.Fields(parts[0])
	switch words[0] {
	case "background":
		s.send(words[1], parts[1:])
		return
	case "wait":
		n, _ := strconv.ParseInt(words[1], 10, 64)
		s.now += n * ms
		return
	case "fault", "lasting":
		for _, t := range []history.Type{history.Invoke, history.OK, history.Info} {
			if t == history.Info && words[0] == "lasting" {
				break
			}
			s.add(history.Event{Process: history.Nemesis, Type: t, F: words[1], Value: record.Encode(map[string]any{"on": words[2:]})})
		}
		return
	}
	e := history.Event{Process: words[0], Type: history.Invoke, F: words[1], Key: "k"}
	s.add(e)
	s.send(e.Process, parts[1:])
	if e.Type = history.Type(words[2]); e.Type == history.OK && (e.F == history.Acquire || e.F == history.Renew) && !strings.Contains(line, "advisory") {
		e.TTL = 390 * ms
	}
	if e.F == history.Check {
		e.Value = []byte(words[3])
	} else if len(words) > 3 {
		token, _ := strconv.ParseInt(words[3], 10, 64)
		e.Token = &token
	}
	s.add(e)
}

func (s *script) send(client string, exchanges []string) {
	for _, exchange := range exchanges {
		request, answer, _ := strings.Cut(exchange, " → ")
		request, number, _ := strings.Cut(request, " #")
		lock, _ := strconv.Atoi(number)
		s.now += 2 * ms
		s.calls = append(s.calls, wire.Call{
			Node: client, Client: client, Server: "s", Connection: int(client[0]), Protocol: s.protocol,
			Text: request, Same: len(s.calls) + 1, Lock: lock, Sent: s.now - ms, Answered: s.now, Answer: answer,
		})
	}
}

func judge(t *testing.T, protocol, story string) *reports.Run {
	t.Helper()
	s := &script{protocol: protocol}
	s.add(history.Event{Process: history.Harness, Type: history.Info, F: history.Run, Value: record.Encode(record.Header{TTL: 400})})
	for line := range strings.Lines(strings.TrimSpace(story)) {
		s.step(strings.TrimSpace(line))
	}
	s.add(history.Event{Process: history.Harness, Type: history.Info, F: "calls", Value: record.Encode(wire.Transcript{Calls: s.calls, Until: s.now + ms})})
	h, err := history.FromEvents(s.events)
	if err != nil {
		t.Fatal(err)
	}
	r := &reports.Run{}
	if verdict.Judge(r, h, checker.Options{}); r.Status != reports.Violation {
		t.Fatalf("the story violates nothing: %s", r.Headline())
	}
	r.Diagnosis = Find(r)
	return r
}

func TestRules(t *testing.T) {
	const take, count = "EVAL {SET k NX PX 400}", "EVAL {SET k NX PX 400; INCR k:n}"
	polls := func(step string) string { return strings.Repeat("wait 300\n"+step+"\n", 12) }
	for name, c := range map[string]struct{ protocol, story, repair string }{
		"a server restarts": {"RESP", `
			A acquire ok | SET k NX PX 400 → OK
			fault restart s
			B acquire ok | SET k NX PX 400 → OK`, durableLock},
		"no fault says why a correct command succeeded twice": {"RESP", `
			A acquire ok | SET k NX PX 400 → OK
			B acquire ok | SET k NX PX 400 → OK`, ""},
		"a restart does not excuse a missing condition": {"RESP", `
			A acquire ok | SET k PX 400 → OK
			fault restart s
			B acquire ok | SET k PX 400 → OK`, takeIfFree},
		"an unknown command may have checked": {"RESP", `
			A acquire ok | FCALL free k → 1 | SET k PX 400 → OK
			B acquire ok | FCALL free k → 1 | SET k PX 400 → OK`, ""},
		"a refusal is read as a grant": {"RESP", "A acquire ok | " + take + " → 1\nB acquire ok | " + take + " → -1", onlyOnYes},
		"a script answers nil for yes": {"RESP", "A acquire ok | " + take + " → nil\nB acquire ok | " + take + " → nil", ""},
		"a lock for readers": {"PostgreSQL", `
			A acquire ok | SELECT pg_try_advisory_lock_shared($1) → 1 row: true
			B acquire ok | SELECT pg_try_advisory_lock_shared($1) → 1 row: true`, exclusive},
		"a client's clock": {"RESP", `
			A acquire ok | SETNX k → 1
			C acquire fail | SETNX k → 0 | GET k → value
			fault clock B
			B acquire ok | SETNX k → 0 | GET k → value | GETSET k → value`, serverClock},
		"a late release in an unknown protocol": {"HTTP", `
			A acquire ok | PUT /k → 200 OK
			C acquire fail | PUT /k → 409 Conflict
			wait 500
			B acquire ok | PUT /k → 200 OK
			A release ok | DELETE /k → 200 OK
			C acquire ok | PUT /k → 200 OK`, releaseOwn},
		"a late release of a lock that lets everybody in": {"HTTP", `
			A acquire ok | PUT /k → 200 OK
			B acquire ok | PUT /k → 200 OK
			A release ok | DELETE /k → 200 OK`, ""},
		"milliseconds for seconds":           {"RESP", "A acquire ok | SET k NX EX 400 → OK\n" + polls("B acquire fail | SET k NX EX 400 → nil"), rightUnit},
		"losers set the expiry":              {"RESP", "A acquire ok | SETNX k → 1 | PEXPIRE k 400 → 1\n" + polls("B acquire fail | SETNX k → 0 | PEXPIRE k 400 → 1"), expireAtOnce},
		"a lock without an expiry":           {"RESP", "A acquire ok | SETNX k → 1\n" + polls("B acquire fail | SETNX k → 0"), expireAtOnce},
		"other data without an expiry":       {"RESP", "A acquire ok | HSET k:meta → 1\n" + polls("B acquire fail | HSET k:meta → 0 | GET k → value"), ""},
		"refusals without a reason":          {"RESP", "A acquire ok | SET k NX PX 400 → OK\n" + polls("B acquire fail | SET k NX PX 400 → nil"), ""},
		"a release deletes the counter":      {"RESP", "A acquire ok 1 | " + count + " → 1\nA release ok | EVAL {GET k; DEL k k:n} → 1\nB acquire ok 1 | " + count + " → 1", keepCounter},
		"the client keeps an old token":      {"RESP", "A acquire ok 1 | " + count + " → 1\nA release ok\nB acquire ok 1 | " + count + " → 2", serverToken},
		"a script never returns its counter": {"RESP", "A acquire ok 1 | " + count + " → 1\nA release ok\nB acquire ok 1 | " + count + " → 1", ""},
	} {
		t.Run(name, func(t *testing.T) {
			if r := judge(t, c.protocol, c.story); r.Story().Advice != c.repair {
				t.Errorf("%s\nrepair %q, want %q", r.Headline(), r.Story().Advice, c.repair)
			}
		})
	}
}

// Each story differs from another only in what the server made of a request.
func TestRepairsFollowWhatTheServerDid(t *testing.T) {
	const (
		setGet  = " | SET k NX PX 400 GET → "
		session = " | SELECT pg_try_advisory_lock(…)"
		xact    = " | SELECT pg_try_advisory_xact_lock(…) → 1 row: true"
		upsert  = " | INSERT INTO l VALUES (…) ON DUPLICATE KEY UPDATE "
		either  = " → OK, 1 row added or unchanged"
		ifOver  = "o = IF(e < NOW(), …, o)"
	)
	frozen := func(a string) string {
		return "A acquire ok" + a + "\nlasting pause A\nwait 500\nB acquire ok" + setGet + "nil"
	}
	numbers := func(a, b string) string {
		return "A acquire ok" + session + a + " → 1 row: true\nB acquire ok" + session + b + " → 1 row: true\nA release ok | SELECT pg_advisory_unlock(…) → 1 row: true"
	}
	inTransaction := func(then string) string {
		return "A acquire ok | BEGIN → BEGIN" + xact + then + "\nfault reset s\nB acquire ok | BEGIN → BEGIN" + xact
	}
	cut := func(then string) string {
		return "A acquire ok" + session + " → 1 row: true\nlasting partition A\n" + then + "\nB acquire ok" + session + " → 1 row: true"
	}
	both := func(requests string) string { return "A acquire ok" + requests + "\nB acquire ok" + requests }
	const keptOut = "wait 300\nB acquire fail" + session + " → 1 row: false\nwait 200"
	for name, c := range map[string]struct{ protocol, story, repair string }{
		"no old value is a grant":             {"RESP", frozen(setGet + "nil"), fencing},
		"the old value may be the client's":   {"RESP", frozen(setGet + setGet + "value"), fencing},
		"nil without GET is a refusal":        {"RESP", frozen(" | SET k NX PX 400 → nil"), onlyOnYes},
		"different numbers":                   {"PostgreSQL", numbers(" #1", " #2"), sameName},
		"one number in different requests":    {"PostgreSQL", numbers(" #1", " #1"), ""},
		"a number that is not known":          {"PostgreSQL", numbers(" #1", ""), ""},
		"a rollback":                          {"PostgreSQL", inTransaction(" | ROLLBACK WORK → ROLLBACK"), keepOpen},
		"a rollback to a savepoint":           {"PostgreSQL", inTransaction(" | ROLLBACK TO SAVEPOINT … → ROLLBACK"), ""},
		"a rollback that comes too late":      {"PostgreSQL", inTransaction(" | ROLLBACK → FATAL 57P01"), ""},
		"a chain is a transaction":            {"PostgreSQL", both(" | COMMIT AND CHAIN → COMMIT" + xact), ""},
		"no transaction":                      {"PostgreSQL", both(xact), keepOpen},
		"a transaction of an earlier story":   {"PostgreSQL", "A acquire ok" + xact + "\nfault reset s\nB acquire ok" + xact, ""},
		"a session times out":                 {"PostgreSQL", cut(keptOut), localDeadline},
		"a session ends with its connection":  {"PostgreSQL", cut("wait 500"), ""},
		"a reset ends the session":            {"PostgreSQL", cut(keptOut + "\nfault reset s"), ""},
		"a lease ends":                        {"RESP", "A acquire ok | SET k NX PX 400 → OK\nlasting partition A\nwait 500\nB acquire ok | SET k NX PX 400 → OK", localDeadline},
		"a count of found rows":               {"MySQL", both(upsert + ifOver + either), readOwner},
		"an upsert that never changes a row":  {"MySQL", both(upsert + "name = name" + either), readOwner},
		"an update that changed nothing":      {"MySQL", both(" | UPDATE l SET " + ifOver + " WHERE name = … → OK, 1 row unchanged"), readOwner},
		"the client read the owner back":      {"MySQL", both(upsert + ifOver + either + " | SELECT o FROM l WHERE name = … → 1 row"), ""},
		"an upsert that overwrites the owner": {"MySQL", both(upsert + "o = …" + either), takeIfFree},
	} {
		t.Run(name, func(t *testing.T) {
			if r := judge(t, c.protocol, c.story); r.Story().Advice != c.repair {
				t.Errorf("%s\nrepair %q, want %q", r.Headline(), r.Story().Advice, c.repair)
			}
		})
	}
}

func TestWithoutARuleTheDiagramShowsTheRequests(t *testing.T) {
	d := judge(t, "HTTP", "A acquire ok | PUT /k → 200 OK\nB acquire ok | PUT /k → 200 OK").Diagnosis
	if d == nil || d.Cause != "" || len(d.Wire) != 2 || d.Wire[1] != (reports.Exchange{Time: d.Wire[1].Time, Client: "B", Request: "PUT /k", Answer: "200 OK"}) {
		t.Errorf("%+v", d)
	}
}
