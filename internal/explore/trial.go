package explore

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"time"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/judge/verdict"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/reports"
	"github.com/lockcheck/lockcheck/scenarios"
)

// Case is what one run plays, and on what.
type Case struct {
	Scenario *scenarios.Scenario
	Spec     run.Spec
	Player   run.Player

	Title     string // for the display of progress; "" means the scenario, the backend and the resource
	Client    string // name of the client, if the cases have different clients
	Repeat    int    // number of the repeat, from 0
	Generated bool   // no file and no name stands for the scenario
	Minimal   bool   // it has hardly any needless part, so a slow failure is not shrunk
	Optional  bool   // the search goes on if the case cannot be played
	Takes     reports.Gravity
	Data      any // for the kind
}

func (c Case) String() string {
	s := cmp.Or(c.Title, fmt.Sprintf("%s on %s, %s", c.Scenario.Name, c.Spec.Backend.Name, run.ResourceOf(c.Spec.Backend, c.Spec.Resource)))
	if c.Spec.Variant != "" {
		s += ", variant " + c.Spec.Variant
	}
	if c.Client != "" {
		s = c.Client + ": " + s
	}
	return s
}

// Trial is one play of a case.
type Trial struct {
	Case
	Fresh bool // it repeats a failure, so it must share no process with earlier cases
	Warm  bool // it may share them all the same; see Quorum.Warm
	Alone bool // no other case is in progress
	// WithPast is the case together with what its processes played before, or nil. Kind.Play may set it.
	WithPast *Case
	// Shared is true if the trial shared its servers with other trials. Kind.Play may set this field.
	Shared bool

	Run  *reports.Run  // nil if the case could not be played
	Took time.Duration // from the proposal on
	Judgement
	Assessment

	Fate    Fate
	Again   reports.Rate // of its failure in the repeats of the whole case, if it was examined
	Finding *Finding     // the one that this trial has led to, or nil

	played   *run.Played
	err      error
	known    bool // it shows only flaws that the baseline has
	kept     bool // it has a folder for good
	held     bool // the search still needs its run
	complete bool // its history lists the messages
	progress Follower

	meanwhile func(work func()) // nil unless the trial is being explained

	calmLease  time.Duration   // see verdict.CalmLease
	isReplay   bool            // it is the replay of another trial's failure, so the kind does not know it
	reviewed   bool            // its failure has had its replays
	returnedAt []time.Duration // the leases of those that showed the failure again
	unreplayed string          // why they did not refute it
	attempt
}

// Assessment is what a run means for the search.
type Assessment struct {
	// Symptom says how the run failed, without names and times, or is "". A failure has returned if
	// another run has the same symptom.
	Symptom string
	Group   string // trials of one group are one finding; "" means Symptom
	Doubts  Doubt
	Certain bool // the failure is a finding as it is
	// Needs is how often the failure must return to be a finding, although it misses a quorum.
	Needs int
	Fatal bool // no case follows
}

// Never is the Assessment.Needs of a failure that counts only if it meets the quorums.
const Never = math.MaxInt

func (a Assessment) group() string { return cmp.Or(a.Group, a.Symptom) }

// Fate says how a trial counts.
type Fate int

// Fates of trials.
const (
	Dropped     Fate = iota // it does not count
	Passed                  // or it has only known flaws
	Failed                  // in the way of a finding
	Unproved                // it has no verdict
	Unconfirmed             // it has a violation that did not return, and that the machine may explain
)

// Symptoms of runs that violate nothing, and yet do not pass.
const (
	Crash        = "crash"
	Error        = string(reports.Error)
	Inconclusive = string(reports.Inconclusive)
)

// symptomOf returns the usual symptom of a run. known means that it has none because the baseline knows its flaws.
func symptomOf(r *reports.Run) (symptom string, known bool) {
	flaw, known := verdict.FirstFlaw(r)
	switch {
	case !r.Status.Conclusive() && len(verdict.Crashes(r)) > 0:
		return Crash, false
	case known, r.Status == reports.Pass:
		return "", known
	case flaw != nil && r.Status == reports.Violation:
		return flaw.Identity(), false
	}
	return string(r.Status), false
}

// assess makes the usual assessment of the trial's run.
func (t *Trial) assess() {
	r := t.Run
	t.Assessment = Assessment{Fatal: r.Unusable}
	t.Symptom, t.known = symptomOf(r)
	// The call is no part of the symptom, so that shrinking can drop a fault which the failure does not need.
	if flaw, _ := verdict.FirstFlaw(r); flaw != nil && flaw.Call != "" && t.Symptom == flaw.Identity() {
		t.Group = flaw.Signature()
	}
	mustRepeat := verdict.MustRepeat(r) && !t.isVirtual()
	if mustRepeat {
		t.Needs = 1
	}
	if !t.isVirtual() {
		t.calmLease = verdict.CalmLease(r)
	}
	unexpected := t.Doubtful && !t.OK
	hadNeighbours := !t.Alone && !t.isVirtual()
	for doubt, applies := range map[Doubt]bool{
		ProvedLittle: !r.Status.Conclusive() && !t.known,
		Disturbed:    unexpected && hadNeighbours || mustRepeat,
		Slow:         verdict.MayBeTooSlow(r),
		Stalled:      r.Status == reports.Inconclusive && verdict.Stall(r.History) >= r.TTL/2,
	} {
		if applies {
			t.Doubts |= doubt
		}
	}
	if !t.isVirtual() && (t.Doubts&Slow != 0 || !t.hasVerdict()) {
		t.Needs = Never
	}
}

// clearSlow notes that the trial's failure has also shown in a run whose delays cannot explain it.
func (t *Trial) clearSlow() {
	t.calmLease = 0
	t.Doubts &^= Slow
}

// NeedsNeighbours reports whether the trial's failure never returned on servers of its own, so that another case
// may have caused it. It is a failure all the same, but its story may not show why. If a slow machine may explain
// the failure, its replays decide instead.
func (t *Trial) NeedsNeighbours() bool {
	neverReturned := t.Again.Runs > 0 && t.Again.Hits == 0
	return t.Shared && neverReturned && t.Finding == nil && t.calmLease == 0
}

// isVirtual reports whether a case runs in virtual time, where no machine is slow and no run disturbs another.
func (c Case) isVirtual() bool { return c.Spec.Runtime == run.VirtualRuntime }

// hasVerdict reports whether the run has passed or has shown a flaw, even if it was cut off.
func (t *Trial) hasVerdict() bool {
	return t.Run != nil && (t.Run.Status.Conclusive() || t.Symptom == Crash)
}

// Err returns why the case could not be played, or nil.
func (t *Trial) Err() error { return t.err }

// Observe shows an event in the display of progress. It is for a Kind.Play whose runs do not do that themselves.
func (t *Trial) Observe(e history.Event) { t.progress.Observe(e) }

// Note adds an event to the history of a trial that has no folder yet. See [run.Played].
func (t *Trial) Note(name string, value any) { t.played.Note(name, value) }

// Keep writes the run's folder, and replaces Run with the run as it is stored. It does so only once.
func (t *Trial) Keep() error {
	if t.kept {
		return nil
	}
	t.kept = true
	r, err := t.played.Keep()
	if err == nil {
		t.Run = r
	}
	return err
}

// Discard removes the run's folder, and those of the trials that it replaces, unless they were kept.
func (t *Trial) Discard() (err error) {
	if t == nil || t.held {
		return nil
	}
	for _, earlier := range t.replaces {
		err = errors.Join(err, earlier.Discard())
	}
	if t.played != nil && !t.kept {
		err = errors.Join(err, t.played.Discard())
	}
	return err
}

// Finding is a failure that counts. Its trial has a folder, and is as small as the search could confirm.
type Finding struct {
	*Trial
	reports.Rate      // of the failure in repeated runs
	Confirmed    bool // the repeats met their quorum
}

// Property returns the violated property, or "" if the run failed in another way.
func (f *Finding) Property() string {
	if f.Run.Status != reports.Violation {
		return ""
	}
	return f.Run.Primary().Name
}

// Source returns the scenario file of the finding.
func (f *Finding) Source() []byte {
	if f.Scenario.Source == nil {
		return scenarios.MovesFile(f.Scenario)
	}
	return f.Scenario.Source
}
