package verdict

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/reports"
	"github.com/lockcheck/lockcheck/reports/page"
)

// moves returns the events of a story of moves by the clients A to D, with a lease of 300 ms. Times
// are in milliseconds. Lines are separated by line breaks or semicolons:
//
//	10 A acquire ok                 answered within a millisecond
//	10-460 A acquire ok valid=300   also: read, token=N, lease=MS, key=K, false, error=TEXT, waited
//	10..900 B acquire fail          every 20 ms
//	10-460 pause A                  a fault; also: minority, divides, lags, forgets
//	10-20 hit A release DEL         a move disturbs this call, and ends at 20
//	10 close A                      also: closed, started, lost, crash, crash with heard=MS
//
// The capability "semaphore" means two permits. Grants state what the capabilities promise.
func moves(t *testing.T, capabilities, story string) []history.Event {
	t.Helper()
	const ms = int64(time.Millisecond)
	can, names := strings.Fields(capabilities), []string{"A", "B", "C", "D"}
	var events []history.Event
	note := func(at int64, f string, value any) {
		events = append(events, history.Event{Time: at, Process: history.Harness, Type: history.Info, F: f, Value: record.Encode(value)})
	}
	note(0, history.Run, record.Header{TTL: 300, Moves: true})
	note(0, record.ClientsEvent, map[string][]string{"A": can, "B": can, "C": can, "D": can})
	if slices.Contains(can, "semaphore") {
		note(0, record.PermitsEvent, 2)
	}
	if slices.Contains(can, "keepalive") {
		note(0, history.Keep, map[string]any{"on": names})
	}
	number := func(s string) int64 {
		n, err := strconv.ParseInt(s, 10, 64)
		if err != nil {
			t.Fatal(err)
		}
		return n
	}
	operation := func(from, to int64, f []string) {
		options := map[string]string{}
		for _, s := range f[3:] {
			name, value, _ := strings.Cut(s, "=")
			options[name] = cmp.Or(value, "1")
		}
		call := history.Event{Time: from, Process: f[0], Type: history.Invoke, F: f[1], Key: cmp.Or(options["key"], "k")}
		if call.F == history.Acquire && slices.Contains(can, "shared") {
			call.Value = record.Encode(map[bool]string{true: "read", false: "write"}[options["read"] != ""])
		}
		answer := history.Event{Time: to, Process: f[0], Type: history.Type(f[2]), F: f[1], Key: call.Key, Error: options["error"]}
		if s := options["token"]; s != "" {
			answer.Token = new(number(s))
		}
		switch {
		case options["waited"] != "":
			answer.Until = to
		case answer.Type != history.OK:
		case call.F == history.Check:
			answer.Value = record.Encode(options["false"] == "")
		case call.F == history.Write:
			events = append(events, history.Event{Time: from + 1, Process: history.Resource, Type: history.OK, F: call.F, Key: call.Key, Client: f[0], Token: answer.Token})
		case call.F != history.Release && slices.Contains(can, "lease"):
			answer.TTL = max(1, number(cmp.Or(options["lease"], "300"))*ms-(to-from))
			if slices.Contains(can, "deadline") {
				answer.Until = from + number(cmp.Or(options["valid"], "290"))*ms
			}
		}
		events = append(events, call, answer)
	}
	for line := range strings.Lines(strings.ReplaceAll(story, ";", "\n")) {
		f := strings.Fields(line)
		if len(f) == 0 {
			continue
		}
		first, last, repeated := strings.Cut(f[0], "..")
		if !repeated {
			first, last, _ = strings.Cut(f[0], "-")
		}
		from, to, on := number(first)*ms, number(cmp.Or(last, first))*ms+ms/2, map[string]any{"on": f[2:3]}
		switch {
		case repeated:
			for ; from < to; from += 20 * ms {
				operation(from, from+ms/2, f[1:])
			}
		case slices.Contains(names, f[1]):
			operation(from, to, f[1:])
		case f[1] == history.Lost:
			events = append(events, history.Event{Time: from, Process: f[2], Type: history.Info, F: f[1], Key: "k"})
		case f[1] == "crash":
			note(from, history.Close, on)
			events[len(events)-1].Error, events[len(events)-1].Until = f[2]+" ended", from-1
			if heard, ok := strings.CutPrefix(f[len(f)-1], "heard="); ok {
				events[len(events)-1].Until = number(heard) * ms
			}
		case f[1] == history.Close, f[1] == record.ClosedEvent, f[1] == record.StartedEvent:
			note(from, f[1], on)
		case f[1] == record.TakesEvent:
			note(from, f[1], reports.Gravity(number(f[2])).Takes())
		case f[1] == record.HitEvent:
			note(from, f[1], record.Hit{Client: f[2], Operation: f[3], Command: f[4]})
			note(to, record.MoveEvent, "the next move")
		case f[1] == record.HangEvent:
			note(from, f[1], record.Hang{Client: f[2], Wait: number(f[3])})
		case f[1] == record.OvercameEvent, f[1] == record.GaveUpEvent:
			note(from, f[1], f[2])
		case f[1] == record.StallEvent:
			note(from, f[1], number(f[2])*ms)
		default:
			for _, mark := range []string{"minority", "divides", "lags", "forgets"} {
				on[mark] = slices.Contains(f, mark)
			}
			for at, phase := range map[int64]history.Type{from: history.Invoke, from + 1000: history.OK, to: history.Info} {
				events = append(events, history.Event{Time: at, Process: history.Nemesis, Type: phase, F: f[1], Value: record.Encode(on)})
			}
		}
	}
	slices.SortStableFunc(events, func(x, y history.Event) int { return cmp.Compare(x.Time, y.Time) })
	note(events[len(events)-1].Time, record.EndEvent, true)
	for i := range events {
		events[i].Index = int64(i)
		if i > 0 {
			events[i].Time = max(events[i].Time, events[i-1].Time+1)
		}
	}
	return events
}

func judgeMoves(t *testing.T, capabilities, story string, known ...string) *reports.Run {
	t.Helper()
	r := &reports.Run{Known: known, Events: moves(t, capabilities, story)}
	var text bytes.Buffer
	for _, e := range r.Events {
		fmt.Fprintln(&text, e)
	}
	h, err := history.Decode(&text, history.ReadOptions{})
	if err != nil || len(h.Assumptions) > 0 {
		t.Fatal(err, h.Assumptions)
	}
	Judge(r, h, checker.Options{})
	return r
}

// outcome returns "property: cause" for a run with a violation, and the status for any other run.
func outcome(r *reports.Run) string {
	if r.Status == reports.Violation {
		return r.Primary().Identity()
	}
	return string(r.Status)
}

const (
	held     = "10 A acquire ok; 12 B acquire fail;"
	used     = held + "14 A release ok;"
	replaced = "400 B acquire ok; 402 B release ok;"
	keeper   = "lease keepalive lost"
)

func TestMoves(t *testing.T) {
	const (
		// A dies, and B renews its own grant for two seconds.
		outlived         = "12 B acquire ok; 20-21 kill A; 30..2000 B renew ok;"
		outlivedByReader = "12 B acquire ok read; 20-21 kill A; 30..2000 B renew ok;"
		lostInner        = "14 A acquire ok; 19-21 reset A; 20-3000 A release info;"
		deadHolder       = "liveness: " + checker.KeptForDead
	)
	for _, c := range []struct{ name, can, story, want string }{
		{"nobody contends", "lease", "10 A acquire ok; 20-30 pause B", "inconclusive"},
		{"the holder outlives its lease", "lease", held + replaced + "410 A check ok false; 412 A renew fail; 414 A release fail", "pass"},
		{"the only renewal is late, and raises an error", "lease", held + "400 A renew info", "pass"},
		{"a late write without a token", "lease", held + "400 B acquire ok; 402 B write ok; 404 A write ok", "pass"},
		{"a late write with a token", "lease token", "10 A acquire ok token=1; 400 B acquire ok token=2; 402 B write ok token=2; 404 A write ok token=1", "fence: stale write"},
		{"a deadline after the lease", "lease deadline", "10 A acquire ok valid=500;" + replaced, "mutex: deadline after lease"},
		{"no renewal in the background", keeper, held + replaced, "mutex: not renewed"},
		{"no renewal under a wrong clock", keeper, "2-900 clock A;" + held + replaced, "mutex: not renewed"},
		{"a late holder hides no other", "lease", held + "400-850 latency B; 400-852 B acquire ok; 800 C acquire ok", "mutex: late answer"},
		{"frozen before it could answer", "lease", used + "400-850 pause B; 399-852 B acquire ok; 800 C acquire ok", "pass"},
		{"a lost lock is renewed", "lease", held + "400 B acquire ok; 410 A renew ok", "lease: lost lock renewed"},
		{"two holders of a session", "", "10 A acquire ok; 12 B acquire ok", "mutex: two holders"},

		{"nested", "lease reentrant", held + "20 A acquire ok; 22 A release ok; 24 B acquire fail; 26 A release ok; 28 B acquire ok", "pass"},
		{"nested without a count", "lease reentrant", held + "20 A acquire ok; 22 A release ok; 24 B acquire ok", "lease: freed by inner release"},
		{"a late release is not to blame for an inner one", "lease reentrant", held + "400 B acquire ok; 402 B acquire ok; 404 A release ok; 406 B release ok; 408 C acquire ok", "lease: freed by inner release"},
		{"a late release after an inner one", "lease reentrant", held + "400 B acquire ok; 402 B acquire ok; 404 B release ok; 406 C acquire fail; 408 A release ok; 410 C acquire ok", "release: foreign release"},
		{"slowly nested without a count", "lease reentrant", held + "20-90 A acquire ok; 92 A release ok; 94 B acquire ok", "lease: freed by inner release"},
		{"nested without a count or a lease", "reentrant", held + "20 A acquire ok; 22 A release ok; 24 B acquire ok", "mutex: freed by inner release"},
		{"nested late without a count", keeper + " reentrant", held + "500 A acquire ok; 502 A release ok; 504 B acquire ok", "mutex: freed by inner release"},
		{"a nested grant extends the lease", "lease reentrant", held + "200 A acquire ok; 400 B acquire ok", "lease: granted twice"},
		{"a dead holder has given up its nested lease", keeper + " reentrant", held + "200 A acquire ok; 202 A release ok; 210-220 kill A; 400 B acquire ok; 402 B check ok", "pass"},
		{"a dead holder keeps its outer lease", keeper + " reentrant", held + "200 A acquire ok; 202 A release ok; 210-220 kill A; 250 B acquire ok", "lease: freed by inner release"},
		{"a dead holder keeps an open nested lease", keeper + " reentrant", held + "200 A acquire ok; 210-220 kill A; 400 B acquire ok", "lease: granted twice"},
		{"a nested release costs a living holder its lock", keeper + " reentrant", held + "200 A acquire ok; 202 A release ok; 400 B acquire ok; 410-420 kill A", "lease: freed by inner release"},
		{"a new grant after a loss", "lease deadline reentrant", held + replaced + "410 A acquire ok; 412 A release ok; 414 B acquire ok; 416 A release fail", "pass"},
		{"a new grant after the lease", "lease reentrant", held + "410 A acquire ok; 412 A release ok; 414 B acquire ok; 416 A release fail", "pass"},
		{"the outer hold lasts", keeper + " reentrant", held + "20-30 pause A; 500 A acquire ok; 502 A release ok; 600..3000 B acquire fail", "pass"},
		{"nested after the first deadline", keeper + " deadline reentrant", held + "500 A acquire ok; 502 A release ok; 600..3000 B acquire fail", "pass"},
		{"a new process counts anew", "reentrant", held + "20-30 kill A; 40 started A; 50 A acquire ok; 52 A release ok; 54 B acquire ok", "pass"},

		{"two permits", "lease semaphore", "10 A acquire ok; 12 B acquire ok; 14 C acquire fail; 16 A release ok; 18 C acquire ok", "pass"},
		{"three inside", "lease semaphore", "10 A acquire ok; 200 B acquire ok; 320 C acquire ok; 322 D acquire ok", "lease: too many holders"},
		{"three inside without a lease", "semaphore", "10 A acquire ok; 12 B acquire ok; 14 C acquire ok", "mutex: too many holders"},
		{"a dead holder keeps its permit", "lease semaphore", "10 A acquire ok;" + outlived + "2010 C acquire fail", deadHolder},
		{"a living one has the other permit", "lease semaphore", "10 A acquire ok;" + outlived + "2004 D acquire ok; 2010 C acquire fail", "pass"},
		{"the lease of the dead ends a little late", "lease semaphore", "10 A acquire ok;" + outlived + "1500 C acquire fail", "pass"},
		{"a dead reader keeps a writer out", "lease shared", "10 A acquire ok read;" + outlivedByReader + "2010 B release ok; 2020..2200 C acquire fail", deadHolder},
		{"the last reader leaves slowly", "lease shared", "10 A acquire ok read;" + outlivedByReader + "2010 B release ok; 2020..2140 C acquire fail", "pass"},
		{"the release of the last reader is lost", "lease shared", "10 A acquire ok read;" + outlivedByReader + "2010 B release info; 2020..2200 C acquire fail; 2320 C acquire ok; 2322 C release ok", "pass"},
		{"a permit expires", "lease semaphore", "10 A acquire ok; 200 B acquire ok; 320 C acquire ok; 322 D acquire fail; 324 A check ok false", "pass"},
		{"an expired permit is kept", "lease semaphore", "10 A acquire ok; 200 B acquire ok; 480 C acquire fail; 482 A check ok; 484 A release ok", "pass"},
		{"an expired permit is claimed", "lease semaphore", "10 A acquire ok; 200 B acquire ok; 320 C acquire ok; 324 A check ok", "mutex: unnoticed loss"},
		{"a permit is not renewed", keeper + " semaphore", "10 A acquire ok; 200 B acquire ok; 320 C acquire ok", "mutex: not renewed"},
		{"a nested permit", "lease semaphore reentrant", "10 A acquire ok; 12 A acquire ok; 14 B acquire ok; 16 A release ok; 18 C acquire ok", "lease: too many holders"},
		{"permits never return", "lease semaphore", "10 A acquire ok; 12 B acquire ok; 20..1700 C acquire fail", "liveness: never freed"},
		{"readers share", "lease shared", "10 A acquire ok read; 12 B acquire ok read; 14 C acquire fail; 400 C acquire ok", "pass"},
		{"a writer joins a reader", "lease shared", "10 A acquire ok read; 12 B acquire ok", "lease: writer not alone"},
		{"a reader joins a writer", "shared", "10 A acquire ok; 12 B acquire ok read", "mutex: writer not alone"},
		{"a writer becomes a reader", "lease shared reentrant", "10 A acquire ok; 12 A acquire ok read; 14 A release ok; 16 B acquire ok read", "pass"},
		{"readers have one token", "lease shared token", "10 A acquire ok read token=1; 12 B acquire ok read token=1", "pass"},
		{"writers have one token", "lease shared token", "10 A acquire ok token=1; 12 A release ok; 14 B acquire ok token=1", "token: token repeated"},
		{"a reader is kept out", keeper + " shared", "10 A acquire ok read; 20..1700 B acquire fail read", "liveness: reader refused"},
		{"a writer goes first", keeper + " shared", "10 A acquire ok read; 15-1800 C acquire fail; 20..1700 B acquire fail read", "pass"},

		{"errors after a restart", "lease", used + "20-100 restart n1; 110..6500 A acquire info error=NOSCRIPT", "liveness: endless errors"},
		{"errors in all operations", "lease", held + "14-18 restart n1; 20 A release info; 110..6500 A acquire info", "liveness: endless errors"},
		{"no grant ever after a restart", "lease", "20-100 restart n1; 110..6500 A acquire fail error=ECONNREFUSED", "liveness: endless errors"},
		{"slow recovery", "lease", used + "20-100 restart n1; 110..5000 A acquire info; 5100 A acquire ok", "pass"},
		{"errors that look like refusals", "lease", used + "20-100 partition B; 110..5000 B acquire fail; 5100 B acquire ok", "pass"},
		{"broken connections are found late", "lease", used + "20-100 partition B; 30..90 B acquire info; 9000..9020 B acquire info; 9100 B acquire ok", "pass"},
		{"a broken connection looks like a refusal", "lease", used + "20-21 reset B; 9000 B acquire fail; 9100 B acquire ok", "pass"},
		{"errors while the servers are down", "lease", used + "20-9000 kill n1; 110..8000 A acquire info", "pass"},
		{"errors while a minority is down", "lease", used + "20-9000 kill n1 minority; 110..8000 A acquire info", "liveness: endless errors"},
		{"errors while another holds", keeper, held + "20..9000 B acquire info", "errors: exception"},
		{"errors without a fault or a grant", "lease", "20..3000 B acquire info", "inconclusive"},
		{"a session outlives a partition", "", held + "20-3000 partition A; 30 A release info; 40..2900 B acquire fail", "pass"},
		{"refused after the release", "lease", used + "20..1700 B acquire fail", "liveness: refused after release"},
		{"a dead holder that was long silent", keeper, held + "3000-3005 kill A; 3010 crash A heard=20; 3020..3200 B acquire fail; 3400 B acquire ok", "pass"},
		{"a dead holder with a deadline", keeper + " deadline", held + "500-9000 kill A; 520..2200 B acquire fail", "liveness: never freed"},

		{"released at shutdown", "lease shutdown", held + "20 close A; 22 closed A; 24 B acquire fail; 30 B acquire ok", "pass"},
		{"released at shutdown without a promise", "lease", held + "20 close A; 22 closed A; 30 B acquire ok", "pass"},
		{"kept at shutdown", "lease shutdown", held + "20 close A; 22 closed A; 100 B acquire fail", "liveness: not released at shutdown"},
		{"kept at shutdown without a promise", "lease", held + "20 close A; 22 closed A; 100 B acquire fail", "pass"},
		{"cut off at shutdown", "lease shutdown", held + "15-50 partition A; 20 close A; 22 closed A; 100 B acquire fail", "pass"},
		{"taken after a shutdown", "lease shutdown", held + "20 close A; 22 closed A; 30 C acquire ok; 100 B acquire fail", "pass"},
		{"killed and started again", keeper, held + "20-30 kill A; 25 crash A; 40 started A; 400 B acquire ok; 402 A acquire fail", "pass"},
		{"the new process crashes", keeper, held + "20-30 kill A; 25 crash A; 40 started A; 50 crash A", "error"},

		{"the successor of a client that was shut down fails to start", "lease", used + "20 close A; 22 closed A; 30-90 partition A; 50 crash A; 100 started A", "pass"},

		{"a release frees nothing", "lease", used + "20..300 B acquire fail; 320 B acquire ok", "liveness: not freed by release"},
		{"a release frees no permit", "lease semaphore", "10 A acquire ok; 12 B acquire ok; 13 C acquire fail; 14 A release ok; 16 B release ok; 20..300 C acquire fail", "liveness: not freed by release"},
		{"a release in the background", "lease", used + "20..140 B acquire fail; 160 B acquire ok", "pass"},
		{"a release without an answer", "lease", held + "14 A release info; 20..300 B acquire fail; 320 A acquire ok; 322 A release ok", "pass"},
		{"a release under a fault", "lease", held + "13-16 partition A; 14 A release ok; 20..300 B acquire fail", "pass"},
		{"a release before an unanswered acquire", "lease", used + "16 C acquire info; 20..300 B acquire fail", "errors: exception"},
		{"a release after the lease", "lease", held + "400 A release ok; 410..700 B acquire fail", "pass"},

		{"cut off, and never told", keeper, held + "20-600 partition A; 400 B acquire ok; 610 lost A", "mutex: held on while cut off"},
		{"cut off, and stopped in time", keeper, held + "20-600 partition A; 290 lost A; 400 B acquire ok", "pass"},
		{"cut off without a promise", "lease keepalive", held + "20-600 partition A; 400 B acquire ok", "pass"},
		{"cut off and frozen", keeper, held + "20-600 partition A; 100-500 pause A; 400 B acquire ok; 510 lost A", "pass"},
		{"a reader is cut off", keeper + " shared", "10 A acquire ok read; 20-600 partition A; 400 B acquire ok; 610 lost A", "mutex: held on while cut off"},
		{"a silent session times out", "lost", held + "20-600 partition A; 30..380 B acquire fail; 400 B acquire ok; 610 lost A", "mutex: held on while cut off"},
		{"a session ends with its connection", "lost", held + "20-600 partition A; 22 B acquire fail; 24 B acquire ok; 30 lost A", "pass"},

		{"a waiter gets what is left of a lease", "lease", held + "20-260 B acquire ok; 250 A release ok; 330 C acquire ok", "mutex: lease used up by waiting"},
		{"a waiting writer gets what is left", "lease shared", "10 A acquire ok read; 20-260 B acquire ok; 250 A release ok; 330 C acquire ok", "mutex: lease used up by waiting"},
		{"a waiter outlives a whole lease", "lease", held + "20-260 B acquire ok; 250 A release ok; 560 C acquire ok", "pass"},
		{"a waiter knows what is left", "lease deadline", held + "20-260 B acquire ok; 250 A release ok; 330 C acquire ok", "pass"},

		{"a second release after a lost session", "", held + "20-30 partition A; 40 B acquire ok; 42 B release ok; 44 B release ok; 46 C acquire ok", "pass"},
		{"a second release without a lost session", "", used + "20 B acquire ok; 22 A release ok; 24 C acquire ok", "release: foreign release"},
		{"a new leader restarts the leases", keeper, held + "20-400 partition A divides; 30 A release info; 410..2300 B acquire fail; 2320 B acquire ok; 2322 B release ok", "pass"},
		{"no leader keeps a lock for ever", keeper, held + "20-400 partition A divides; 30 A release info; 410..7100 B acquire fail", "liveness: never freed"},
		{"no election without a split of the servers", keeper, held + "20-400 partition A; 30 A release info; 410..2300 B acquire fail", "liveness: never freed"},
		{"a late grant hides no other flaw", "lease", used + "20-470 latency A; 19-471 A acquire ok; 400 B acquire ok; 480 A release ok; 482 C acquire ok", "lease: granted twice"},

		{"a check from memory", "lease", held + replaced + "410 A check ok", "mutex: unnoticed loss"},
		{"a check from memory, then a renewal", "", held + "20-21 reset A;" + replaced + "410 A check ok; 412 A renew ok", "mutex: unnoticed loss"},
		{"a check after the deadline", "lease deadline", held + replaced + "410 A check ok", "mutex: unnoticed loss"},
		{"a check after a confirmed renewal", "lease", held + replaced + "410 A renew ok; 412 A check ok", "pass"},
		{"a check after an unanswered renewal", "lease", held + "20 A renew ok;" + replaced + "410 A renew info; 412 A check ok", "pass"},
		{"a check while cut off", "", held + "20-500 partition A;" + replaced + "410 A check ok", "pass"},
		{"a check right after a pause", keeper, held + "20-900 pause A; 400 B acquire ok; 905 A check ok; 950 lost A", "pass"},
		{"a check a lease after a pause", keeper, held + "20-390 pause A;" + replaced + "703 A check ok", "mutex: unnoticed loss"},
		{"a check before it can reconnect", keeper, held + "20-390 partition A;" + replaced + "703 A check ok; 1400 lost A", "pass"},
		{"silence after a pause", keeper, held + "20-390 pause A;" + replaced + "1100 A release ok", "mutex: unnoticed loss"},

		{"an open release holds its lock", keeper, held + "19-21 reset A; 20-7000 A release info; 30..7280 B acquire fail; 7320 B acquire ok", "pass"},
		{"renewed after a slow release", keeper, held + "19-21 reset A; 20-7000 A release info; 30..9000 B acquire fail", "liveness: never freed"},
		{"nested in a failed release", keeper + " reentrant", held + "19-21 reset A; 20-3000 A release info; 3010 A acquire ok; 3020 A release ok; 3030..3300 B acquire fail", "pass"},
		{"nested in a failed inner release", keeper + " reentrant", held + lostInner + "3010 A release ok; 3020 A acquire ok; 3030 A release ok; 3040..3300 B acquire fail", "pass"},
		{"long after a failed inner release", keeper + " reentrant", held + lostInner + "3010 A release ok; 3400 A acquire ok; 3410 A release ok; 3420..3700 B acquire fail", "liveness: not freed by release"},
		{"after a good inner release", keeper + " reentrant", held + "14 A acquire ok; 19-21 reset A; 20-3000 A release ok; 3010 A release ok; 3020 A acquire ok; 3030 A release ok; 3040..3300 B acquire fail", "liveness: not freed by release"},
		{"long after a failed release", keeper + " reentrant", held + "19-21 reset A; 20-2000 A release info; 3010 A acquire ok; 3020 A release ok; 3030..3300 B acquire fail", "liveness: not freed by release"},
		{"freed in the end", "lease", held + "20..2000 B acquire fail; 2020 B acquire ok", "liveness: freed late"},
		{"only its owner gets it again", "lease", held + "20..2000 B acquire fail; 2020 A acquire ok", "liveness: never freed"},
		{"only the victim is refused", "lease", used + "20-22 reset B; 30..7000 B acquire fail; 7020 C acquire ok", "liveness: not recovered"},
		{"the next holder had a fault before it first asked for the lock", "lease", used + "17-18 reset C; 20-22 reset B; 30..7000 B acquire fail; 7020 C acquire ok", "liveness: not recovered"},
		{"the next holder may have left the lock behind", "lease", used + "16-19 C acquire fail; 17-18 reset C; 20-22 reset B; 30..7000 B acquire fail; 7020 C acquire ok", "liveness: never freed"},

		{"a renewal stops working", "lease", held + "20 A renew ok; 30 A renew fail", "liveness: holder refused"},
		{"a renewal begins to throw", "lease", held + "20 A renew ok; 30 A renew info", "liveness: holder refused"},
		{"a check stops working", "lease", held + "20 A check ok; 30 A check ok false", "liveness: holder refused"},
		{"a renewal late in the lease", "lease", held + "20 A renew ok; 200 A renew fail", "pass"},
		{"a renewal after a fault", "lease", held + "20 A renew ok; 22-24 reset A; 30 A renew fail", "pass"},

		{"a hang", "lease", used + "20-500 partition B; 19-20000 B acquire info; 19000 hang B 2400", "liveness: call hangs"},
		{"a hang soon after the call's limit", "lease", used + "19-20000 B acquire info; 19000 hang B 10000", "errors: exception"},
		{"a waiter never gets the free lock after a fault", "lease", used + "20-500 partition B; 19-20000 B acquire fail waited", "liveness: never freed"},
		{"a wait that ends soon after a fault", "lease", used + "20-9000 partition B; 19-20000 B acquire fail waited", "pass"},
		{"a hang soon after a fault", "lease", used + "20-9000 partition B; 19-20000 B acquire info; 19000 hang B 0", "pass"},

		{"over after a long wait", "lease deadline", held + "14-402 B acquire ok; 200 A renew ok; 400 A release ok; 404 C acquire ok", "mutex: lease used up by waiting"},
		{"only miscounted after a long wait", "lease deadline", held + "14-402 B acquire ok; 200 A renew ok; 400 A release ok; 404 C acquire fail", "pass"},
		{"over on arrival", "lease deadline", used + "20-470 latency A; 19-471 A acquire ok; 473 B acquire ok", "mutex: expired on arrival"},
		{"over on arrival, as a check shows", "lease deadline", used + "20-470 latency A; 19-471 A acquire ok; 473 A check ok false", "mutex: expired on arrival"},
		{"over on arrival without a deadline", "lease", used + "20-470 latency A; 19-471 A acquire ok; 473 B acquire ok", "mutex: late answer"},
		{"over after a pause", "lease deadline", used + "20-470 pause A; 19-471 A acquire ok; 473 B acquire ok", "pass"},
		{"over on a slow machine", "lease deadline", used + "19-471 A acquire ok; 473 B acquire ok", "pass"},
		{"the wait is not added", "lease deadline", used + "20-470 partition A; 19-471 A acquire ok; 473 B acquire fail", "pass"},
		{"a wait, then a short delay", "lease deadline", used + "220-470 latency A; 19-471 A acquire ok; 530 B acquire ok", "pass"},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := judgeMoves(t, c.can, c.story)
			if got := outcome(r); got != c.want {
				t.Errorf("%s (%s), want %s", got, r.Headline(), c.want)
			}
			for _, p := range r.Ordered() {
				if p.Verdict != checker.Violated {
					continue
				}
				if p.Cause == "" || p.Story == "" || p.Witness == nil || p.Second != nil && p.Second.Outcome != checker.Agrees {
					t.Errorf("incomplete verdict: %+v", p)
				}
				if err := checker.Visualize(r.History, checker.Options{}, p.Name, io.Discard); err != nil && !errors.Is(err, checker.ErrNothingToShow) {
					t.Error(err)
				}
			}
			var text strings.Builder
			if err := errors.Join(reports.Text(&text, r, reports.Options{Width: 100, Verbose: true}), page.Write(io.Discard, r)); err != nil {
				t.Error(err)
			}
			t.Log(text.String())
		})
	}
}

func TestPatience(t *testing.T) {
	for _, c := range []struct {
		can, story string
		broken     bool
	}{
		{"lease", held + "98-99 kill A; 20..80 C acquire info", false},
		{keeper, held + "98-99 kill A", false},
		{keeper, held + "20-99 pause A; 30-99 A release info", false},
		{"", held + "20-99 partition A; 30 A release info", true},
		{"lease", used + "20-99 restart n1; 30..90 C acquire info", true},
	} {
		last := 100 + int(Patience(300*time.Millisecond, c.broken).Milliseconds())
		for _, answer := range []string{"fail", "info"} {
			tries := fmt.Sprintf(";100..%d B acquire %s; %d B acquire %[2]s", last-1, answer, last)
			waits := ""
			for at := 100; at < last+301; at += 301 {
				waits += fmt.Sprintf(";%d-%d B acquire %s", at, at+300, answer)
			}
			for _, asks := range []string{tries, waits} {
				if r := judgeMoves(t, c.can, c.story+asks); r.Status != reports.Violation || r.Primary().Name != checker.Liveness {
					t.Errorf("%s%s: %s", c.story, asks, r.Headline())
				}
			}
		}
	}
}

func TestKnownCauses(t *testing.T) {
	const (
		late = held + "20-470 latency C; 19-471 C acquire ok; 400 B acquire ok; 480 B release ok; 482 C release fail;"
		both = late + "490 A check ok"
	)
	for _, c := range []struct{ story, known, want string }{
		{late, "mutex", "pass"},
		{late, "mutex: late answer", "pass"},
		{late, "mutex: unnoticed loss", "mutex: late answer"},
		{both, "mutex: late answer", "mutex: unnoticed loss"},
		{both, "mutex: unnoticed loss", "mutex: late answer"},
		{both, "mutex: late answer,mutex: unnoticed loss", "pass"},
		{"10 A acquire ok; 12 B acquire ok", "lease: granted twice", "pass"},
	} {
		r := judgeMoves(t, "lease", c.story, strings.Split(c.known, ",")...)
		if got := outcome(r); got != c.want || slices.Contains(r.Known, checker.Mutex) != (got == "pass") {
			t.Errorf("%s, with %s known: %s, and %v known; want %s", c.story, c.known, got, r.Known, c.want)
		}
	}
}

func TestMayHideStuckLock(t *testing.T) {
	const (
		// A's acquire takes the lock, but a reset loses the answer. B is then refused.
		left   = used + "21-23 reset A; 20-22 A acquire fail error=EOF; 30..200 B acquire fail;"
		slowly = "220-420 B acquire fail;"
		freed  = "700 B acquire ok; 702 C acquire fail; 704 B release ok;"
	)
	for name, c := range map[string]struct {
		can, story string
		want       bool
	}{
		"a slow server":           {keeper, left + slowly + freed, true},
		"a stall of lockcheck":    {keeper, left + freed + "800 stall 100", true},
		"no delay":                {keeper, left + freed, false},
		"no background renewals":  {"lease", left + slowly + freed, false},
		"only a holder refuses":   {keeper, used + freed + "800 stall 100", false},
		"only a fault refuses":    {keeper, used + "21-23 reset A; 20-22 A acquire fail error=EOF;" + freed + "800 stall 100", false},
		"a client that recovers":  {keeper, used + "20-30 partition B; 31-420 B acquire fail error=timeout;" + freed, false},
		"a holder of another key": {keeper, left + "18 D acquire ok key=other; 600 D release ok key=other;" + slowly + freed, true},
	} {
		if r := judgeMoves(t, c.can, c.story); r.Status != reports.Pass || MayHideStuckLock(r.History) != c.want {
			t.Errorf("%s: got status %s and MayHideStuckLock = %v, want pass and %v", name, r.Status, MayHideStuckLock(r.History), c.want)
		}
	}
}

func TestCrowded(t *testing.T) {
	for _, c := range []struct {
		can, story string
		want       bool
	}{
		{"", held, true},
		{"semaphore", "10 A acquire ok; 12 B acquire ok; 14 A release ok; 16 C acquire ok", false},
		{"semaphore", "10 A acquire ok; 12 B acquire ok; 14 C acquire fail", true},
		{"shared", "10 A acquire ok read; 12 B acquire ok read", false},
		{"shared", "10 A acquire ok read; 12 B acquire fail", true},
		{"reentrant", "10 A acquire ok; 12 A acquire ok; 14 A release ok; 16 B acquire fail", true},
	} {
		if r := judgeMoves(t, c.can, c.story); r.Status != reports.Pass || Crowded(r.History) != c.want {
			t.Errorf("%s: %s, and crowded is not %v", c.story, r.Headline(), c.want)
		}
	}
}

func TestFaultsAtMessagesNeedNoExcuses(t *testing.T) {
	r := judgeMoves(t, "lease", held+"20-390 pause A;"+replaced)
	for _, header := range []record.Header{{TTL: 300}, {TTL: 300, Messages: true}} {
		r.History.Other[0].Value = record.Encode(header)
		if Judge(r, r.History, checker.Options{}); (r.Status == reports.Pass) != header.Messages {
			t.Errorf("%+v: %s", header, r.Headline())
		}
	}
}

func TestAFailureTakesWhatCameBeforeIt(t *testing.T) {
	for story, want := range map[string]reports.Gravity{
		"1 takes 0; 10 A acquire ok; 12 B acquire ok; 20 takes 2":                       reports.NoFault,
		"1 takes 0; 10 A acquire ok; 15 takes 1; 16-18 reset A; 20 B acquire ok":        reports.OrdinaryFault,
		"1 takes 0; 15 takes 2;" + held + "400 B acquire ok; 410 A renew ok":            reports.LongDelay,
		"1 takes 1;" + used + "20-470 latency A; 19-471 A acquire ok; 400 B acquire ok": reports.Narrow,
	} {
		if r := judgeMoves(t, "lease", story); r.Gravity() != want || r.Takes != want.Takes() {
			t.Errorf("%s: %s takes %q", story, r.Headline(), r.Takes)
		}
	}
	if r := judgeMoves(t, "lease", "1 takes 1;"+used); r.Takes != "" {
		t.Errorf("a pass takes %q", r.Takes)
	}
}

// The checker judges locks in parallel. `make race` finds what the judges share by mistake.
func TestStoriesOnManyKeys(t *testing.T) {
	const keys = 200
	for _, can := range []string{"lease", "lease token lost keepalive reentrant", "lease shared", "lease semaphore"} {
		var story strings.Builder
		for n := range keys {
			for _, op := range []struct {
				at   int
				text string
			}{{10, "A acquire ok token=1"}, {400, "B acquire ok token=2"}, {402, "C acquire ok token=3"}, {404, "A write ok token=1"}, {406, "A check ok"}, {408, "A renew ok"}, {410, "A release ok"}} {
				fmt.Fprintf(&story, "%d %s key=k%d;", 500*n+op.at, op.text, n)
			}
		}
		if r := judgeMoves(t, can, story.String()); r.Properties[checker.Lease].Count < keys {
			t.Errorf("%s: %s", can, r.Properties[checker.Lease].Why)
		}
	}
}

func TestAGrantDuringAShutdownEndsWithIt(t *testing.T) {
	const rest = "20-50 B acquire ok; 30 close B; 60 closed B; 70 C acquire ok; 72 C release ok"
	for release, want := range map[string]string{"40 A release ok;": "pass", "55 A release ok;": "mutex: two holders"} {
		if got := outcome(judgeMoves(t, "wait", held+release+rest)); got != want {
			t.Errorf("%s got %s, want %s", release, got, want)
		}
	}
}

func TestAReconnectionIsNoDelayOfTheMachine(t *testing.T) {
	for story, want := range map[string]bool{
		"10 A acquire ok; 20-500 pause A; 510-1510 A release ok": false,
		"10 A acquire ok; 20-500 pause B; 510-1510 A release ok": true,
	} {
		if delay := LongestDelay(judgeMoves(t, "lease", story).History); (delay >= time.Second) != want {
			t.Errorf("%s: %v", story, delay)
		}
	}
}

func TestALatePermitIsNotBlamedOnAHolderThatRenews(t *testing.T) {
	const late = "20-470 partition B; 19-471 B acquire ok;"
	for story, want := range map[string]string{
		"10 A acquire ok;" + late + "400 C acquire ok":           checker.LateAnswer,
		"10 A acquire ok; 12 C acquire ok;" + late:               checker.NotRenewed, // both permits were taken when B asked
		"10 A acquire ok; 400 C acquire ok; 19-471 B acquire ok": checker.NotRenewed, // B has only waited
	} {
		r := judgeMoves(t, "lease keepalive semaphore", story)
		if r.Status != reports.Violation || r.Primary().Cause != want {
			t.Errorf("%s: %s, want %s", story, r.Headline(), want)
		}
	}
}
