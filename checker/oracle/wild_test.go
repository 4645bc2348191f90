package oracle

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
)

// wild writes a random sketch. No service made it: each time, outcome and optional field is drawn, so most of these
// histories are only possible with a broken lock.
type wild struct {
	r     *rand.Rand
	lines []string
	now   float64
	busy  map[string]float64 // by client: when its last call is answered
	holds map[string]bool    // by client: whether its last acquire or release suggests that it has the lock
	token int
	value int // the last written one

	watched, leases, deadlines, tokens, data, resource bool
	readers, mixed, twoKeys                            bool
	faults                                             float64 // the chance of one before each call
}

const wildLease = 4

func (w *wild) chance(p float64) bool { return w.r.Float64() < p }

func pick[T any](r *rand.Rand, all ...T) T { return all[r.IntN(len(all))] }

func (w *wild) add(format string, args ...any) {
	w.lines = append(w.lines, fmt.Sprintf(format, args...))
}

// pause returns a time that is usually short, and sometimes several leases.
func (w *wild) pause() float64 {
	return 0.001 + w.r.Float64()*pick(w.r, 0.3, 0.3, 0.3, 1, 1, 4, 4, 12)
}

// wildSketch returns the sketch of a seed. It has at most six grants, because the fast checker tries all orders
// of only so many.
func wildSketch(seed uint64) string {
	r := oracleSource(seed)
	w := &wild{r: r, now: 1, busy: map[string]float64{}, holds: map[string]bool{}}
	w.leases = w.chance(0.75)
	w.deadlines = w.chance(0.25)
	w.tokens = w.chance(0.5)
	w.mixed = w.chance(0.3)
	w.data = w.chance(0.15)
	w.resource = w.chance(0.25)
	w.twoKeys = w.chance(0.1)
	w.faults = pick(r, 0, 0, 0.1, 0.3)
	w.begin()
	clients := sketchClients[:2+r.IntN(3)]
	grants := 0
	for calls := 2 + r.IntN(10); calls > 0 && grants < 6; calls-- {
		w.now += w.pause()
		if w.chance(w.faults) {
			w.disturb(pick(r, clients...))
		}
		who := pick(r, clients...)
		w.now = max(w.now, min(w.busy[who]+0.001, w.now+20))
		if w.now > w.busy[who] && w.act(who) {
			grants++
		}
	}
	if w.chance(0.1) {
		w.observe(pick(r, clients...))
	}
	if w.chance(0.1) {
		w.mishap(pick(r, clients...))
	}
	return strings.Join(w.lines, "\n")
}

// mishap writes what lockcheck has seen after an eviction, or after the end of a main thread.
func (w *wild) mishap(who string) {
	at := w.r.Float64() * w.now
	switch pick(w.r, "evicted", "evicted", "recreated", "liveson", "swallowed", "raced") {
	case "raced":
		w.add("raced %s %.4f", who, at)
	case "evicted":
		w.add("evicted %s %.4f", who, at)
	case "swallowed":
		w.add("swallowed %s %.4f", who, at)
	case "recreated":
		w.add("evicted %s %.4f", who, at)
		w.add("recreated %s %.4f", who, at+w.pause())
	default:
		w.add("liveson %s %.4f stayed=%.4f", who, w.now+20, w.now+20-at)
	}
}

// observe writes something that lockcheck has measured of a client.
func (w *wild) observe(who string) {
	what := pick(w.r, "threw", "left", "left", "left", "usage", "idle")
	values := map[string][]string{
		"threw": {"", "thrown=KeyError"},
		"left":  {"3.9-4", "1", "9", "9", "4 3.9 3.8 3.7 3.6 3.5 3.4 3.3 3.2"},
		"usage": {"threads=1,33,65,129,257,513", "connections=1,9,9"},
		"idle":  {"uses=128 after=3", "uses=128 after=300", "uses=128 after=1 named=GET"},
	}
	w.add("%s %s %.4f %s", what, who, w.r.Float64()*w.now, pick(w.r, values[what]...))
}

// begin draws the kind of run, the kind of lock, and the options.
func (w *wild) begin() {
	kind := pick(w.r, "", "", "", "reentrant", "reentrant", "shared", "semaphore", "shared,reentrant")
	w.readers = strings.HasPrefix(kind, "shared")
	w.watched = w.chance(0.6)
	options := "options"
	if w.watched {
		can := slices.DeleteFunc([]string{"keepalive", "lost", "check", "shutdown", "wait", "renew", "confirms"}, func(string) bool { return w.chance(0.5) })
		w.add("watched lease=%d permits=2 can=%s", wildLease, strings.Join(append(can, kind), ","))
	} else {
		models := map[string]string{"": pick(w.r, "", "", "mutex"), "reentrant": "reentrant-mutex", "semaphore": "semaphore:2"}
		model, exclusive := models[kind]
		if !exclusive {
			model = "rwlock"
		}
		options += " model=" + model
	}
	for _, option := range []string{"ttl=3", "drift=0.1", "bound=2", "grace=0.2", "strict"} {
		if w.chance(0.08) {
			options += " " + option
		}
	}
	w.add("%s", options)
}

func (w *wild) disturb(who string) {
	from := w.now - 0.0005
	to := from + w.pause()
	switch kind := pick(w.r, "pause", "partition", "partition", "clock", "error", "kill", "shutdown", "endmain", "crash", "server", "lost", "lost"); kind {
	case "lost":
		w.add("%s lost %.4f%s", who, from, w.known(from))
	case "server":
		w.add("partition n1 %.4f-%.4f %s", from, to, pick(w.r, "", "minority"))
	case "kill", "shutdown", "endmain", "crash":
		w.add("%s %s %.4f-%.4f", kind, who, from, from+0.1)
		w.add("started %s %.4f", who, from+0.2)
		w.holds[who] = false
	case "error":
		w.add("error %s %.4f-%.4f", who, from+0.001, from+0.002)
		w.add("%s %s %.4f", pick(w.r, "overcame", "gaveup"), who, to)
	default:
		w.add("%s %s %.4f-%.4f", kind, who, from, to)
	}
}

// hit writes a fault that hits a call of a client, and ends just before the answer.
func (w *wild) hit(who string, answered float64) {
	kind := pick(w.r, "partition", "pause", "error", "error")
	w.add("%s %s %.4f-%.4f", kind, who, w.now+0.0002, answered-0.0004)
	if kind == "error" {
		w.add("overcame %s %.4f", who, answered-0.0002)
	}
}

// known returns the words for news that a client may have had before lockcheck did.
func (w *wild) known(received float64) string {
	if w.chance(0.8) {
		return ""
	}
	return fmt.Sprintf(" known=%.4f", received-w.r.Float64()*0.5)
}

// act writes one call of a client, and reports whether it is a grant.
func (w *wild) act(who string) (granted bool) {
	f := pick(w.r, "acquire", "acquire", "acquire", "acquire", "acquire", "release", "renew", "check")
	if w.holds[who] {
		f = pick(w.r, "acquire", "release", "release", "release", "renew", "check")
	}
	if w.data && w.chance(0.6) {
		f = pick(w.r, "read", "write")
	}
	outcome := pick(w.r, "ok", "ok", "ok", "ok", "ok", "fail", "fail", "unknown")
	end := w.now + w.pause()
	if w.chance(w.faults) { // a fault during the call
		w.hit(who, end)
	}
	w.busy[who] = end
	line := fmt.Sprintf("%s %s %.4f-%.4f %s", who, f, w.now, end, outcome)
	if outcome == "unknown" && w.chance(0.2) {
		line = fmt.Sprintf("%s %s %.4f-? unknown", who, f, w.now)
		w.busy[who] = 1e9
		w.add("hang %s %.4f", who, w.now+pick(w.r, 10.0, 20))
	}
	granted = outcome == "ok" && (f == "acquire" || f == "renew")
	if granted {
		line += w.terms(f, end)
	}
	if w.twoKeys && w.chance(0.3) {
		line += " key=other"
	}
	w.add("%s%s", line, w.details(f, outcome, end))
	w.holds[who] = granted || w.holds[who] && f != "release"
	if w.resource && !w.data && w.chance(0.5) {
		w.add("resource %.4f %s %s%s", end+w.pause(), pick(w.r, "accept", "accept", "accept", "reject"), who, w.someToken())
	}
	return granted
}

func (w *wild) states() bool { return !w.mixed || w.chance(0.6) }

func (w *wild) terms(f string, end float64) (words string) {
	if w.leases && w.states() {
		words += " lease=" + pick(w.r, "4", "4", "4", "3.9", "1", "0.000000001")
	}
	if w.deadlines && w.states() {
		words += fmt.Sprintf(" deadline=%.4f", pick(w.r, w.now, end)+w.r.Float64()*wildLease)
	}
	if w.tokens && f == "acquire" && w.states() {
		w.token += pick(w.r, 1, 1, 1, 1, 2, 0, -1)
		words += fmt.Sprint(" token=", 10+w.token)
	}
	return words
}

func (w *wild) someToken() string {
	if !w.tokens || !w.states() {
		return ""
	}
	return fmt.Sprint(" token=", 10+w.token-pick(w.r, 0, 0, 0, 1))
}

func (w *wild) details(f, outcome string, end float64) (words string) {
	switch {
	case f == "acquire" && w.readers:
		words = pick(w.r, ` value="read"`, ` value="write"`)
	case f == "check" && outcome == "ok":
		words = pick(w.r, " value=true", " value=true", " value=false")
	case f == "write":
		w.value++
		return fmt.Sprint(" value=", w.value, w.someToken())
	case f == "read":
		return fmt.Sprint(" value=", max(0, w.value-pick(w.r, 0, 0, 0, 1, 2)))
	}
	if f == "acquire" && w.chance(0.6) {
		words += fmt.Sprintf(" limit=%.4f", w.now+pick(w.r, 0, 1, end-w.now, 30))
	}
	if outcome == "unknown" && w.chance(0.5) {
		words += " thrown=KeyError"
	}
	switch {
	case outcome != "fail":
	case w.chance(0.15):
		words += " unsent"
	case f == "acquire" && w.chance(0.3):
		words += fmt.Sprintf(" waited=%.4f", end-0.0005)
	case f != "acquire":
		words += w.known(end)
	}
	return words
}
