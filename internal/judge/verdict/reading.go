package verdict

import (
	"fmt"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/reports"
)

// Reading says how a history was read from logs, and what they leave open. The zero value stands
// for a history that lockcheck recorded.
type Reading struct {
	Notes  []string // what was assumed
	Gaps   []string // what may hide a violation, so that the logs cannot pass
	Unread []string // what may also fake a violation, so that the logs neither pass nor fail
	// OnlyMutex means that the logs lack the times of requests, which the other properties need.
	OnlyMutex bool
	// Clocks means that the times may come from several clocks.
	Clocks bool
	// Resolution is the precision of the client whose times are coarsest, such as 1 ms. It is 0 for
	// exact times.
	Resolution time.Duration
	// Tick is the largest round duration of which all times are multiples.
	Tick time.Duration
	// Origin returns the file and line of the event with an index. It is nil if events were not moved.
	Origin func(index int64) string
}

// Options returns o with the logs' resolution added to the skew, and without a lease if none can be judged.
func (r *Reading) Options(o checker.Options) checker.Options {
	if r.OnlyMutex {
		o.TTL = 0 // a lease counts from the request
	}
	if o.Skew > 0 {
		o.Skew += r.Resolution
	}
	// The order within a step is unknown. A whole step counts, although events of equal times were
	// moved apart by some nanoseconds.
	step := max(r.Resolution, r.Tick)
	o.Skew = max(o.Skew, step-step/100)
	return o
}

// qualify withdraws the verdicts that the logs cannot support, and returns the notes for the report.
func (r *Reading) qualify(rep *checker.Report, h *history.History, o checker.Options) (notes []string) {
	if r.OnlyMutex {
		rep.Findings = nil
	}
	for i := range rep.Properties {
		p := &rep.Properties[i]
		switch {
		case r.OnlyMutex && p.Name != checker.Mutex && p.Name != checker.Linearizable:
			*p = checker.Property{Name: p.Name, Convention: p.Convention, Verdict: checker.NotApplicable, Why: "the log does not say when requests were sent"}
		case len(r.Unread) > 0 && (p.Verdict == checker.Violated || p.Verdict == checker.Held):
			*p = checker.Property{Name: p.Name, Convention: p.Convention, Verdict: checker.Unknown, Why: "it cannot be judged until all lines are understood"}
		case r.OnlyMutex && p.Name == checker.Mutex && p.Verdict == checker.Violated:
			p.FollowsFrom = ""
			p.Why, _, _ = strings.Cut(p.Why, "; ") // the rest says who is to blame
		}
	}
	if p := rep.Root(func(string) bool { return true }); p != nil && p.Witness != nil {
		notes = r.evidence(p.Witness)
		if r.Clocks && !h.Timeless {
			p.Skew = checker.SkewToExplain(h, o, p)
			if p.Skew == 0 {
				notes = append(notes, "no difference between the hosts' clocks would explain this")
			}
		}
	}
	for i := range rep.Properties {
		if p := &rep.Properties[i]; r.Clocks && p.Skew > 0 {
			notes = append(notes, skewNote(p))
		}
	}
	return append(notes, r.Notes...)
}

func skewNote(p *checker.Property) string {
	what := "this violation of " + p.Name
	if p.Count > 1 {
		what = fmt.Sprintf("this one of %s of %s", reports.Counted(p.Count, "violation"), p.Name)
	}
	if p.Verdict != checker.Violated {
		return fmt.Sprintf("clocks that differ by %v would explain what the times show of %s", p.Skew, p.Name)
	}
	return fmt.Sprintf("clocks that differ by %v would explain %s; --skew says how far they can differ", p.Skew, what)
}

// evidence names the lines of a witness.
func (r *Reading) evidence(w *checker.Witness) []string {
	const most = 12
	if r.Origin == nil || len(w.Events) == 0 {
		return nil
	}
	var lines []string
	for _, index := range w.Events {
		if line := r.Origin(index); len(lines) == 0 || line != lines[len(lines)-1] {
			lines = append(lines, line)
		}
		if len(lines) > most {
			lines[most] = "and more"
			break
		}
	}
	return []string{"the evidence is in " + strings.Join(lines, ", ")}
}
