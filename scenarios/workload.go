package scenarios

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/lockcheck/lockcheck/internal/sys/registry"
)

// Workload describes the loop that each client of a scenario without steps
// runs: acquire, check, write, work, release, think.
type Workload struct {
	Clients int // named "c1", "c2", ...
	Keys    int // number of locks; each round picks one at random
	// Wait is how long an acquire waits for the lock; 0 is a single try.
	Wait Duration
	// Work is how long a client holds the lock, and Think is how long it pauses afterwards.
	// Both vary at random: Work by Vary percent, Think by 50 percent.
	Work, Think Duration
	Vary        int
	// Join is the time between the starts of the clients; with 0, all start at once.
	Join Duration
	// Renew is the time between renewals while a client works; 0 means no
	// renewals.
	Renew Duration
	// Check makes clients check before each write that they still hold the
	// lock, and give up if not.
	Check bool
	// Body is how clients use the protected object: one of Bodies.
	Body string
	// For limits the duration of the workload, and Operations limits the number of acquires
	// by all clients together. The workload ends at the first limit that it reaches. 0 means
	// no limit.
	For        Duration
	Operations int

	Line int
}

// Bodies returns the values that Workload.Body may have: "write" writes at the
// beginning and at the end of the work; "rmw" reads at the beginning and writes
// at the end.
func Bodies() []string { return []string{"write", "rmw"} }

// Injection is an entry of a scenario's nemesis: a fault, and the moments at
// which it begins and ends.
type Injection struct {
	Fault string
	// On lists the fault's targets: names of clients or servers, or roles,
	// which are resolved at the moment of injection.
	On   []string
	With map[string]string // parameters; a time may be written as "1.5 ttl"

	// At is when the fault begins, counted from the start of the workload or of the steps.
	At Duration
	// When, one of Moments, makes the fault begin on an event instead of at a fixed time.
	// Nth says which event of that kind, counted from 1.
	When string
	Nth  int
	// By, if set, names the client whose events count. Those of other clients do not.
	By string
	// Answers, if set, delays the fault until that many servers have answered the acquire.
	Answers int
	// After is the time from the event to the beginning of the fault.
	After Duration

	// For is how long the fault lasts. If neither For nor Until is set, the fault ends with
	// the workload or the steps.
	For Duration
	// Until, one of Ends, makes the fault end earlier: on the first such event that no
	// target of the fault caused.
	Until string

	Line int
}

// Moments returns the events on which a fault may begin. If the event is an answer
// (grant, check) or the moment before a request (before-...), the client waits until the
// fault is in effect. If the event is a request (acquire, renew, write, release, or any
// operation), the client sends it without waiting. "lost" is the notice to a client that
// it lost the lock, and "leader" is a change of the cluster's leader.
func Moments() []string {
	return []string{
		"grant", "acquire", "renew", "check", "write", "release", "operation", "lost", "leader",
		"before-acquire", "before-renew", "before-check", "before-read", "before-write", "before-release",
	}
}

// Ends returns the events on which a fault may end: a lock was granted, a renewal,
// a write or a release succeeded, or the leader changed.
func Ends() []string { return []string{"grant", "renew", "write", "release", "leader"} }

const defaultVary = 20

// clientName returns the name of the i-th client of a workload, from 1.
func clientName(i int) string { return "c" + strconv.Itoa(i) }

func workloadFields(w *Workload) []field {
	w.Wait, w.Vary = Duration{TTLs: 2}, defaultVary
	return []field{
		{"clients", "the number of clients. They are named `c1`, `c2` and so on", true, number(&w.Clients)},
		{"keys", "the number of locks that the clients compete for. The default is `1`", false, number(&w.Keys)},
		{"wait", "how long an acquire waits for the lock. With `0s`, it tries only once. The default is `2 ttl`", false, duration(&w.Wait)},
		{"work", "how long a client holds the lock each time. The default is `0s`", false, duration(&w.Work)},
		{"vary", "the random variation of the duration `work`, in percent. The default is `20`", false, number(&w.Vary)},
		{"think", "how long a client waits between a release and its next acquire. By default, it does not wait", false, duration(&w.Think)},
		{"join", "the time between the start of one client and the start of the next. By default, all clients start at once", false, duration(&w.Join)},
		{"renew", "the time between two renewals while a client holds the lock. By default, clients are not told to renew", false, duration(&w.Renew)},
		{"check", "if `true`, a client checks before each write that it still holds the lock. If it has lost the lock, it does not write", false, boolean(&w.Check)},
		{"body", "what a client does while it holds the lock. With `write` (the default), the client writes, waits for the duration `work`, and writes again. With `rmw` (read-modify-write), the client reads, waits for the duration `work`, and writes", false, word(&w.Body, Bodies())},
		{"for", "how long the workload runs", false, duration(&w.For)},
		{"operations", "the maximum number of acquires, counted over all clients", false, number(&w.Operations)},
	}
}

func injectionFields(i *Injection) []field {
	return []field{
		{"fault", "the fault to inject, such as `pause`", true, text(&i.Fault)},
		{"on", "the targets of the fault. A target is the name of a client or a server, the word `resource`, or one of the roles `holder`, `waiter`, `random`, `all`, `clients`, `servers`, `leader`, `primary`, `followers`, `majority` and `minority`", true, names(&i.On, nil)},
		{"with", "the parameters of the fault. You can write a time as a multiple of the lease, as in `{jump: 2 ttl}`", false, table(&i.With, nil, nil)},
		{"at", "the fault begins this long after the start of the workload or the steps", false, duration(&i.At)},
		{"when", "the event at which the fault begins", false, word(&i.When, Moments())},
		{"nth", "which occurrence of the `when` event begins the fault. With `2`, the fault begins the second time that the event occurs. The default is `1`", false, number(&i.Nth)},
		{"by", "a client's name. Only this client's events can begin the fault", false, text(&i.By)},
		{"answers", "how many servers must reply to an acquire before the fault begins. This field needs `when: acquire`. For example, with `answers: 3`, the fault begins when three servers have replied. The third reply and all later replies reach the client only after the fault is in effect", false, number(&i.Answers)},
		{"after", "the delay between the `when` event and the start of the fault", false, duration(&i.After)},
		{"for", "how long the fault lasts. By default, it lasts until the workload ends", false, duration(&i.For)},
		{"until", "the event that ends the fault. For example, with `until: write`, the fault ends when a client has written successfully. An event does not end the fault if it comes from one of the fault's targets. With `until: leader`, the fault ends when the servers have a new leader. If you also set `for`, the fault lasts at most that long", false, word(&i.Until, Ends())},
	}
}

// workload checks the workload and the nemesis, and fills in defaults.
func (v *validator) workload() {
	s := v.scenario
	w := s.Workload
	w.Keys = max(w.Keys, 1)
	if w.Body == "" {
		w.Body = Bodies()[0]
	}
	for _, n := range []struct {
		name  string
		value int
		most  int
	}{{"clients", w.Clients, maxWorkloadClients}, {"keys", w.Keys, maxKeys}, {"operations", w.Operations, maxOperations}, {"vary", w.Vary, maxVary}} {
		if n.value > n.most {
			v.errorf(w.Line, "%q is %d: at most %d", n.name, n.value, n.most)
		}
	}
	if w.Clients < 1 {
		v.errorf(w.Line, "\"clients\" is %d: a workload needs at least one", w.Clients)
	}
	if w.For.IsZero() && w.Operations == 0 {
		v.errorf(w.Line, "a workload needs an end: add \"for\" or \"operations\"")
	}
	s.Clients = nil
	for i := range min(w.Clients, maxWorkloadClients) {
		s.Clients = append(s.Clients, clientName(i+1))
	}
}

func (v *validator) injection(i *Injection) {
	if len(i.On) == 0 {
		v.errorf(i.Line, "what does the fault %s act on? Add \"on\"", quote(i.Fault))
	}
	for _, t := range []struct {
		name  string
		given bool
	}{{"nth", i.Nth != 0}, {"by", i.By != ""}, {"after", !i.After.IsZero()}} {
		if t.given && i.When == "" {
			v.errorf(i.Line, "%q belongs to an entry with \"when\"", t.name)
		}
	}
	if i.When != "" && !i.At.IsZero() {
		v.errorf(i.Line, "an entry begins \"at\" a time or \"when\" something happens, not both")
	}
	if i.By != "" && !slices.Contains(v.scenario.Clients, i.By) {
		v.errorf(i.Line, "unknown client %s%s", quote(i.By), registry.Hint(i.By, v.scenario.Clients))
	}
	if i.Answers != 0 && i.When != "acquire" {
		v.errorf(i.Line, "\"answers\" belongs to an entry with \"when: acquire\": it counts the responses to an acquire")
	}
	if i.Answers != 0 && !i.After.IsZero() {
		v.errorf(i.Line, "an entry has \"answers\" or \"after\", not both: responses are delayed until the fault is in effect")
	}
	if i.When != "" && i.Nth == 0 {
		i.Nth = 1
	}
}

// String returns the entry as one line in the syntax of scenario files.
func (i Injection) String() string {
	pairs := []string{"fault: " + i.Fault, "on: " + list(i.On)}
	if len(i.With) > 0 {
		pairs = append(pairs, "with: "+flow(i.With))
	}
	add := func(name string, d Duration) {
		if !d.IsZero() {
			pairs = append(pairs, name+": "+d.String())
		}
	}
	add("at", i.At)
	if i.When != "" {
		pairs = append(pairs, "when: "+i.When, fmt.Sprintf("nth: %d", max(i.Nth, 1)))
	}
	if i.By != "" {
		pairs = append(pairs, "by: "+i.By)
	}
	if i.Answers != 0 {
		pairs = append(pairs, fmt.Sprintf("answers: %d", i.Answers))
	}
	add("after", i.After)
	add("for", i.For)
	if i.Until != "" {
		pairs = append(pairs, "until: "+i.Until)
	}
	return join(pairs)
}
