package oracle

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/check/evidence"
	"github.com/lockcheck/lockcheck/internal/record"
)

// A sketch is a history in the notation of package spec. Times are in seconds. Clients are named A to E.
//
//	options model=rwlock ttl=5 drift=0.1 bound=3 grace=0.5 strict
//	watched lease=10 can=keepalive,lost permits=2
//	A acquire 0-1 ok lease=10 deadline=9 token=7 value="read" key=other
//	A acquire 0-5 fail waited=5        also: unsent, and known=T for the news of a loss
//	A acquire 0-5 unknown limit=9 thrown=KeyError
//	threw A 5 thrown=KeyError          in the background
//	left A 5 9.9 9.8                   leases that were read from the server, one each second
//	usage A 5 threads=4,36,68 rested=4 also: connections, memory, and the word names
//	idle A 5 uses=128 before=0 after=9 also: named
//	evicted A 5                        also: recreated, swallowed, and liveson with stayed=3
//	A release 2-? unknown              no answer at all
//	A lost 5 known=4
//	partition A 4-9                    also: pause, clock, kill, reset, error; on a server: lag, failover, and the word minority
//	resource 6 accept B token=7        or reject
//	shutdown A 5-6                     also: endmain; with one time: started, crash, hang, overcame, gaveup
//	excused token 0                    the scenario excuses a property
type sketch struct {
	events  []history.Event
	options checker.Options
	lease   int64
}

var mishapEvents = map[string]string{
	"evicted": record.EvictedEvent, "recreated": record.RecreatedEvent, "liveson": record.LivesOnEvent, "swallowed": record.SwallowedEvent,
}

var sketchClients = []string{"A", "B", "C", "D", "E"}

// parseSketch returns the history of a sketch. It panics on a mistake in the sketch.
func parseSketch(text string) (*history.History, checker.Options) {
	s := sketch{options: checker.Options{NoSecondOpinion: true, Timeout: 10 * time.Minute}}
	for line := range strings.Lines(text) {
		if fields := strings.Fields(line); len(fields) > 0 {
			s.read(fields)
		}
	}
	slices.SortStableFunc(s.events, func(x, y history.Event) int { return cmp.Compare(x.Time, y.Time) })
	var lines []byte
	for i := range s.events {
		e := &s.events[i]
		e.Index = int64(i)
		e.Time += int64(i) // no two times are equal
		lines, _ = e.AppendLine(lines)
	}
	h, err := history.Decode(bytes.NewReader(lines), history.ReadOptions{Format: history.FormatJSONL, Size: int64(len(lines))})
	if err != nil || len(h.Assumptions) > 0 {
		panic(fmt.Sprint(err, h.Assumptions, "\n", text))
	}
	return h, s.options
}

func keyOf(h *history.History) int32 { return int32(slices.Index(h.Keys, "k")) }

// words are the named values at the end of a line.
type words map[string]string

func (w words) has(name string) bool {
	_, ok := w[name]
	return ok
}

func (w words) time(name string) int64 { return seconds(cmp.Or(w[name], "0")) }

func (w words) token() *int64 {
	if !w.has("token") {
		return nil
	}
	return new(w.time("token") / int64(time.Second))
}

func (w words) thrown() *history.Exception {
	if !w.has("thrown") {
		return nil
	}
	return &history.Exception{Type: w["thrown"], At: "lock.py:7"}
}

func number64(text string) int64 {
	n, _ := strconv.ParseInt(text, 10, 64)
	return n
}

func seconds(text string) int64 {
	if text == "?" {
		return history.Never
	}
	x, err := strconv.ParseFloat(text, 64)
	if err != nil {
		panic(err)
	}
	return int64(x * float64(time.Second))
}

func interval(text string) (from, to int64) {
	first, last, _ := strings.Cut(text, "-")
	return seconds(first), seconds(cmp.Or(last, first))
}

func (s *sketch) note(at int64, f string, value any) *history.Event {
	s.events = append(s.events, history.Event{Time: at, Process: history.Harness, Type: history.Info, F: f, Value: record.Encode(value)})
	return &s.events[len(s.events)-1]
}

func (s *sketch) read(f []string) {
	w := words{"key": "k"}
	for _, field := range f {
		name, value, _ := strings.Cut(field, "=")
		w[name] = value
	}
	switch {
	case f[0] == "options":
		s.readOptions(w)
	case f[0] == "watched":
		s.readWatched(w)
	case f[0] == "resource":
		outcome := map[string]history.Type{"accept": history.OK, "reject": history.Fail}[f[2]]
		s.events = append(s.events, history.Event{Time: seconds(f[1]), Process: history.Resource, Type: outcome, F: history.Write, Key: w["key"], Client: f[3], Token: w.token()})
	case slices.Contains([]string{"threw", "raced", "left", "usage", "idle"}, f[0]):
		s.readObservation(f, w)
	case mishapEvents[f[0]] != "":
		s.note(seconds(f[2]), mishapEvents[f[0]], record.Mishap{Client: f[1], Control: "E", Stayed: w.time("stayed")}).Key = w["key"]
	case f[1] == history.Lost:
		s.events = append(s.events, history.Event{Time: seconds(f[2]), Process: f[0], Type: history.Info, F: f[1], Key: w["key"], Until: w.time("known")})
	case slices.Contains(sketchClients, f[0]):
		s.readOperation(f, w)
	default:
		from, to := interval(f[2])
		s.readDisturbance(f[0], f[1], evidence.Span{From: from, To: to}, w)
	}
}

func (s *sketch) readOptions(w words) {
	o := &s.options
	o.Model = w["model"]
	o.TTL = w.time("ttl")
	o.Drift = time.Duration(w.time("drift")).Seconds()
	o.Bound = time.Duration(w.time("bound"))
	o.Grace = time.Duration(w.time("grace"))
	if w.has("strict") {
		o.Convention = checker.FailedIgnored
	}
}

func (s *sketch) readWatched(w words) {
	can := strings.Split(w["can"], ",")
	s.lease = w.time("lease")
	declared := map[string][]string{}
	for _, name := range sketchClients {
		declared[name] = can
	}
	s.note(0, history.Run, record.Header{TTL: w.time("lease") / int64(time.Millisecond), Moves: true})
	s.note(0, history.Clients, declared)
	s.note(0, history.Permits, w.time("permits")/int64(time.Second))
	if slices.Contains(can, "keepalive") {
		s.note(0, history.Keep, on(sketchClients...))
	}
}

func (s *sketch) readOperation(f []string, w words) {
	from, to := interval(f[2])
	call := history.Event{Time: from, Process: f[0], Type: history.Invoke, F: f[1], Key: w["key"]}
	answer := call
	answer.Time = to
	answer.Type = map[string]history.Type{"ok": history.OK, "fail": history.Fail, "unknown": history.Info}[f[3]]
	answer.Thrown = w.thrown()
	call.Until = w.time("limit")
	answer.TTL = w.time("lease")
	answer.Until = max(w.time("deadline"), w.time("waited"), w.time("known"))
	answer.Token = w.token()
	if w.has("value") {
		answer.Value = []byte(w["value"])
	}
	if w.has("unsent") {
		answer.Sent = new(false)
	}
	if call.F == history.Acquire || call.F == history.Write {
		call.Value = answer.Value
	}
	s.events = append(s.events, call)
	if to < history.Never {
		s.events = append(s.events, answer)
	}
}

func (s *sketch) readObservation(f []string, w words) {
	who, at := f[1], seconds(f[2])
	switch f[0] {
	case "threw":
		s.note(at, record.CrashEvent, record.Crash{Client: who, Thrown: w.thrown()})
	case "raced":
		write := record.Access{Writes: true, In: "lock.shuffle", Stack: []string{"lock.shuffle at lock.go:7"}}
		s.note(at, record.RaceEvent, record.Race{Client: who, Accesses: [2]record.Access{write, write}})
	case "left":
		for i, text := range f[3:] {
			least, most := interval(text)
			lease := record.Lease{Client: who, Call: history.Renew, Declared: s.lease, Least: least, Most: most}
			s.note(at+int64(i)*int64(time.Second), record.LeaseEvent, lease).Key = "k"
		}
	case "idle":
		s.note(at, record.IdleEvent, record.Idle{Client: who, Uses: number64(w["uses"]), Before: number64(w["before"]), After: number64(w["after"]), Named: w["named"]})
	default:
		s.note(at, record.UsageEvent, w.usage(who))
	}
}

func (w words) usage(who string) record.Usage {
	u := record.Usage{Client: who, Use: record.Visits}
	if w.has("names") {
		u.Use = record.NewNames
	}
	sample := func(uses int64, text string) record.Sample {
		of := func(resource string) int64 {
			if !w.has(resource) {
				return 0
			}
			return number64(text)
		}
		return record.Sample{Uses: uses, Threads: of("threads"), Connections: of("connections"), Memory: of("memory")}
	}
	uses := int64(0)
	for text := range strings.SplitSeq(w["threads"]+w["connections"]+w["memory"], ",") {
		u.Rounds = append(u.Rounds, sample(uses, text))
		u.Rested = new(sample(uses, cmp.Or(w["rested"], text)))
		uses = max(32, 2*uses)
	}
	return u
}

func (s *sketch) readDisturbance(kind, target string, during evidence.Span, w words) {
	switch kind {
	case "shutdown":
		s.note(during.From, history.Close, on(target))
		s.note(during.To, history.Closed, on(target))
	case "endmain":
		s.note(during.From, history.Close, on(target))
		s.note(during.To, record.GoneEvent, on(target))
	case "started":
		s.note(during.From, history.Started, on(target))
	case "crash":
		e := s.note(during.To, history.Close, on(target))
		e.Until = during.From
		e.Error = target + " ended"
	case "hang":
		s.note(during.From, record.HangEvent, record.Hang{Client: target})
	case "overcame":
		s.note(during.From, record.OvercameEvent, target)
	case "excused":
		s.note(during.From, record.ExcusedEvent, record.Excuse{}).Key = target
	case "gaveup":
		s.note(during.From, record.GaveUpEvent, target)
	default:
		if kind == "error" {
			kind = record.ServerError
		}
		e := history.Event{Process: history.Nemesis, F: kind, Value: record.Encode(map[string]any{"on": []string{target}, "minority": w.has("minority"), "lags": kind == "lag", "forgets": kind == "failover"})}
		for _, e.Type = range []history.Type{history.Invoke, history.OK} {
			e.Time = during.From
			s.events = append(s.events, e)
		}
		if e.Type, e.Time = history.Info, during.To; during.To < history.Never {
			s.events = append(s.events, e)
		}
	}
}
