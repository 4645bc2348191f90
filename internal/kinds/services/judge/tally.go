package judge

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/kinds/services/plan"
	"github.com/lockcheck/lockcheck/internal/kinds/services/plan/move"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
	"github.com/lockcheck/lockcheck/reports"
)

// Tally adds up the coverage, the verdicts and the notes of all rounds of a test.
type Tally struct {
	Routes Routes // empty unless the requests are recorded
	Gate   Gate

	config *program.Config
	rules  kindRules
	notes  notes

	planned  map[string]int      // the stories of the usual plan, by theme
	covered  map[string]int      // the planned stories that came to a verdict, by theme
	extra    int                 // the number of stories beyond the usual plan that came to a verdict
	requests []string            // the names of the tested requests
	held     map[string]int      // in how many stories each property held
	causes   map[string][]string // the causes of the violations of each property

	takeovers  worklog.Takeovers
	unfinished []string // the faults after which nobody finished an item

	lastModel  learn.Knowledge
	skipped    []string     // lines for "Not tested" about themes
	untested   []string     // lines for "Not tested" from the models
	unread     []string     // the databases that the program uses, and that nothing checks
	lastRepeat *reports.Run // the latest run that tried to confirm a violation
	doubt      string       // why the current round cannot pass, or ""
}

// NewTally returns an empty tally.
func NewTally(c *program.Config) *Tally {
	return &Tally{
		config:    c,
		rules:     rulesOf(c),
		notes:     notes{remarks: map[string]string{}, excuses: map[string]string{}},
		planned:   map[string]int{},
		covered:   map[string]int{},
		held:      map[string]int{},
		causes:    map[string][]string{},
		takeovers: worklog.Takeovers{},
	}
}

// AddNotes adds what a model has left out of its comparison.
func (t *Tally) AddNotes(n learn.Notes) { t.notes.ofModels = t.notes.ofModels.Merge(n) }

// Doubt notes why the current round cannot pass, unless it already has a reason.
func (t *Tally) Doubt(reason string) { t.doubt = cmp.Or(t.doubt, reason) }

// TakeDoubt returns the doubt about the current round and forgets it, so that a story of another round can be counted.
func (t *Tally) TakeDoubt() string {
	doubt := t.doubt
	t.doubt = ""
	return doubt
}

// TakeoverAfterKill returns the longest time that a copy has needed to take over after a kill, or 0.
func (t *Tally) TakeoverAfterKill() time.Duration { return t.takeovers.Longest(move.Kill) }

// EndRound adds the plan of a round, whose queue must be closed. finished is false if the test ended during the round.
func (t *Tally) EndRound(r plan.Round, q *plan.Queue, finished bool) {
	for theme, n := range q.Planned {
		t.planned[theme] += n
	}
	t.lastModel = q.Plan.Knowledge
	t.skipped = appendNew(t.skipped, q.Untested...)
	t.untested = appendNew(t.untested, q.Plan.Untested...)
	t.unread = appendNew(t.unread, q.Plan.Unread...)
	if q.SkipsRepeats() || q.SkipsHalfway() {
		t.notes.skippedRepeats = true
	}
	if r.HasRoutes() { // apply the doubt to the round's routes, not to the whole test
		if finished && t.doubt == "" {
			t.Routes.noteMeetings(r, q.Plan.Requests)
		}
		t.Routes.end(r, t.doubt, finished)
		t.doubt = ""
	}
}

// Count counts the last trial of a story. It marks the trial as Unproved if the run was inconclusive, or if its
// violation was not confirmed.
func (t *Tally) Count(trial *explore.Trial, r plan.Round, s plan.Story, log *servicelog.Log) {
	t.notes.addRemarks(trial.Run.Remarks)
	if !trial.Run.Status.Conclusive() {
		trial.Fate = explore.Unproved
		return
	}
	t.requests = appendNew(t.requests, log.Names()...)
	if s.Extra {
		t.extra++
	} else {
		t.covered[s.Theme]++
	}
	if trial.Fate == explore.Unconfirmed {
		t.noteUnconfirmed(trial, s, log)
		trial.Fate = explore.Unproved
		return
	}
	t.countVerdicts(trial.Run, log)
	t.countTakeover(trial.Run, log)
	t.notes.addTrial(trial, s, log)
	if trial.Fate == explore.Passed || trial.Fate == explore.Failed {
		t.Gate.count(r, s, trial.Run)
		t.Routes.count(r, trial.Run, log, t.Gate.isExcused)
	}
}

// noteUnconfirmed turns a violation that did not happen again into a note, or into a doubt if it may still be real.
func (t *Tally) noteUnconfirmed(trial *explore.Trial, s plan.Story, log *servicelog.Log) {
	seen := fmt.Sprintf("with %s, %s. ", s.Summary, trial.Run.Primary().Why)
	once := seen + "That did not happen again, "
	switch {
	case trial.Again.Runs == 0:
		t.doubt = seen + "There was no time to confirm that, which may take a whole lease: use a longer --budget"
	case t.lastRepeat.Status != reports.Pass:
		t.Doubt(seen + "The repeat ended differently: " + t.lastRepeat.Story().Text)
	case trial.Run.Harm().Kind == servicelog.Error:
		t.notes.remark("error", once+"so an earlier story may have caused it")
	case t.rules.ticks:
		t.Doubt(once + "and late ticks may explain it: write the scheduled time of the tick into its row")
	case mayBeChance(log) && !log.Had(servicelog.LeaseEndedEarly):
		t.Doubt(once + "and random values may be equal by chance: if these are, name them with --ignore")
	case usesBroker(log):
		t.Doubt(once + "so a broker may have kept a message from an earlier story: drain it with --reset")
	case s.OutlastsLease():
		t.notes.remark("lease", seen+"That did not happen when the story waited for the real end of the lease")
	default:
		t.notes.remark("timer", once+"so a timer in the program may have written those rows")
	}
}

// invariant is the name under which the tally counts the user's invariant as a property.
const invariant = "invariant"

func (t *Tally) countVerdicts(r *reports.Run, log *servicelog.Log) {
	for name, p := range r.Properties {
		t.countVerdict(name, p.Verdict, p.Cause)
	}
	if log.Broken() {
		state := r.Properties[checker.State]
		t.countVerdict(invariant, state.Verdict, state.Cause)
	} else if log.Invariant != nil {
		t.countVerdict(invariant, checker.Held, "")
	}
}

func (t *Tally) countVerdict(property string, v checker.Verdict, cause string) {
	switch v {
	case checker.Held:
		t.held[property]++
	case checker.Violated:
		t.causes[property] = appendNew(t.causes[property], cause)
	}
}

// countTakeover counts a story in which a copy took over, or should have.
func (t *Tally) countTakeover(r *reports.Run, log *servicelog.Log) {
	took, tookOver := log.Takeover()
	if !tookOver && r.Verdict(checker.Liveness) == checker.Violated {
		t.unfinished = append(t.unfinished, log.Fault())
	}
	if tookOver || (t.rules.findsWork && log.Had(move.Cut, move.Freeze)) {
		t.takeovers.Add(log.Fault(), took, tookOver)
	}
	for _, fault := range t.unfinished { // a quick takeover in another story must not hide a missing one
		t.takeovers[fault] = nil
	}
}

// appendNew appends the texts that list does not have yet.
func appendNew(list []string, texts ...string) []string {
	for _, text := range texts {
		if !slices.Contains(list, text) {
			list = append(list, text)
		}
	}
	return list
}
