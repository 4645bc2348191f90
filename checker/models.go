package checker

import (
	"fmt"

	"github.com/anishathalye/porcupine"

	"github.com/lockcheck/lockcheck/checker/models"
	"github.com/lockcheck/lockcheck/history"
)

// Linearizable is the name of the property that CheckModel decides: some order
// of the operations on each key respects real time, and an object of the model
// would have given the same answers in that order.
const Linearizable = "linearizable"

// Model names a kind of lock or object.
type Model = models.Model

// ModelOf returns the kind of lock that the clients of a history declared, or else the plain
// mutex. A lock that is also a read-write lock or a semaphore is returned as that.
func ModelOf(h *history.History) Model { return Options{}.read(h).Kind }

// Classes of violations of a model, which shrinking preserves.
const (
	classOverlap = "overlap"
	classSearch  = "no order of the operations"
)

// Models lists the models, locks first.
func Models() []Info {
	var all []Info
	for _, m := range models.All() {
		all = append(all, Info(m))
	}
	return all
}

// ParseModel reads a model's name; the empty name means "mutex".
func ParseModel(s string) (Model, error) { return models.Parse(s) }

// CheckModel decides whether a history fits o.Model. The property's name is
// always Linearizable. If the model does not parse, or the history breaks an
// assumption of the checker, the verdict is Unknown with the reason.
func CheckModel(h *history.History, o Options) Property {
	p, _, _ := judge(h, o, Linearizable)
	return p
}

// checkModel does the same as CheckModel without o.Skew, and also returns the violation's class, which
// shrinking preserves.
func checkModel(h *history.History, o Options) (Property, string) {
	m, err := ParseModel(o.Model)
	if err != nil {
		return undecided(Linearizable, err.Error()), ""
	}
	if m.Name == models.Lease {
		return checkLeaseModel(h, o), Lease
	}
	r := models.Check(h, m, models.Options{Initial: o.Initial, Strict: o.strict(), Timeout: o.timeout()})
	p := Property{Name: Linearizable, Convention: m.Name + "/2"}
	if m.Lock() {
		p.Convention = o.convention(m.Name, "2")
	}
	switch {
	case r.Outcome == porcupine.Illegal:
		p.Verdict = Violated
		p.Count = r.Keys
		p.First = r.Last.Ret
		p.Why = illegal(h, m, &r)
		p.Cause = classSearch
		p.Witness = &Witness{Why: p.Why, Key: h.Keys[r.Last.Key], Events: r.Events}
		if m.Lock() && !r.Strangers {
			p.Cause = classOverlap
			return p, classOverlap
		}
		return p, classSearch
	case r.Outcome == porcupine.Unknown:
		p.Verdict = Unknown
		p.Why = "not decided: " + r.Why
	case r.Operations == 0:
		p.Verdict = Unknown
		p.Why = "the history has no " + m.String() + " operations"
	case r.Informative == 0 && m.Lock():
		p.Verdict = NotApplicable
		p.Why = "no acquire in the history succeeded"
	case r.Informative == 0:
		p.Verdict = NotApplicable
		p.Why = "no read or comparison shows what the " + m.String() + " held"
	case m.Lock():
		p.Verdict = Held
		p.Why = fmt.Sprintf("%s one %s", plural(r.Informative, "grant fits", "grants fit"), m)
	default:
		p.Verdict = Held
		p.Why = fmt.Sprintf("%s, %s, fit one %s", plural(r.Operations, "operation", "operations"), plural(r.Informative, "of them a read", "of them reads"), m)
	}
	return p, ""
}

// illegal describes the operation that does not fit into any order.
func illegal(h *history.History, m Model, r *models.Result) string {
	op := &r.Last
	what := [...]string{"operation", "acquire", "renewal", "release", "loss report", "write", "read", "compare and set", "append", "add", "transaction"}[op.Kind]
	if op.Value >= 0 && !m.Lock() {
		what += " of " + shorten(h.Values[op.Value])
	}
	why := fmt.Sprintf("the %s by process %s (%s to %s) contradicts the model %s in every order of the operations on %s since %s",
		what, h.Processes[op.Process], formatTime(h, op.Call), formatTime(h, op.Ret), m, objectName(h, op.Key), formatTime(h, r.From))
	if !r.Whole {
		why += ", no matter what came before"
	}
	return why
}

// checkLeaseModel takes the verdict from the property Lease, which checks the same
// promise.
func checkLeaseModel(h *history.History, o Options) Property {
	o.Model = ""
	p := Check(h, o).Property(Lease)
	if p == nil {
		return undecided(Linearizable, "the property lease was not judged")
	}
	q := *p
	q.Name = Linearizable
	return q
}

// verdictsByModel returns the verdicts on a lock that several clients may hold at once, from its
// model alone. The model knows no leases, but lets one client hold several permits.
func verdictsByModel(h *history.History, o Options, m Model) []Property {
	p := CheckModel(h, o)
	p.Name = Mutex
	ps := []Property{p}
	for _, name := range []string{Lease, Token, Fence, Release, Liveness} {
		ps = append(ps, needsOneHolder(name, o, m))
	}
	for _, name := range []string{Wait, Holding, Errors, Leaks} {
		ps = append(ps, Property{Name: name, Convention: o.convention(name, "1"), Verdict: NotApplicable, Why: notWatched})
	}
	return ps
}

// needsOneHolder returns the verdict on a property that says nothing about the model.
func needsOneHolder(name string, o Options, m Model) Property {
	return Property{Name: name, Convention: o.convention(name, "1"), Verdict: NotApplicable, Why: "it is a property of a lock with one holder, and a " + m.String() + " may have several"}
}

func countGrants(h *history.History) (n int) {
	for i := range h.Ops {
		if op := &h.Ops[i]; op.Kind == history.KindAcquire && op.Outcome == history.Done {
			n++
		}
	}
	return n
}

func undecided(name, why string) Property {
	return Property{Name: name, Verdict: Unknown, Why: why}
}
