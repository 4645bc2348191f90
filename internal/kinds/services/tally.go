package services

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/kinds/services/judge/oracle"
	"github.com/lockcheck/lockcheck/internal/kinds/services/replicas"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
	"github.com/lockcheck/lockcheck/internal/sys/shell"
	"github.com/lockcheck/lockcheck/reports"
)

// tally adds up what the stories of a program have covered and shown.
type tally struct {
	config     *program.Config
	grid       reports.Grid
	beyond     int      // the stories after the usual plan
	requests   []string // the names of those that were tested
	takeovers  worklog.Takeovers
	unfinished []string            // the faults after which nobody finished an item
	held       map[string]int      // by property: in how many stories
	causes     map[string][]string // by property: of its violations
	remarks    map[string]string   // the first of each kind
	excuses    map[string]string   // the first for each table
	ignorable  []string            // the entries of --ignore that would accept findings
	repeat     *reports.Run        // the latest run that tried to confirm a failure
	doubt      string              // why a pass would be wrong, or ""
}

func newTally(c *program.Config) tally {
	return tally{config: c, takeovers: worklog.Takeovers{}, grid: reports.Grid{}, held: map[string]int{}, causes: map[string][]string{}, remarks: map[string]string{}, excuses: map[string]string{}}
}

// count counts the last trial of a story.
func (t *tally) count(trial *explore.Trial, s story, log *servicelog.Log) {
	r, cell := trial.Run, reports.Cell{Move: s.theme}
	remark := func(kind, text string) { t.remarks[kind] = cmp.Or(t.remarks[kind], text) }
	for _, text := range r.Remarks {
		if rest, isExcuse := strings.CutPrefix(text, oracle.ExcusePrefix); isExcuse {
			data, difference, _ := strings.Cut(rest, ", ")
			t.excuses[data] = cmp.Or(t.excuses[data], difference)
			continue
		}
		kind, _, _ := strings.Cut(strings.ReplaceAll(text, "(", ":"), ":")
		remark(kind, text)
	}
	if !r.Status.Conclusive() {
		trial.Fate = explore.Unproved // even as a finding, it covers nothing
		return
	}
	t.requests = slices.Compact(slices.Sorted(slices.Values(append(t.requests, log.Names()...))))
	if s.extra {
		t.beyond++
	} else {
		t.grid[cell] = reports.Share{Covered: t.grid[cell].Covered + 1, Planned: t.grid[cell].Planned}
	}
	if trial.Fate == explore.Unconfirmed {
		switch seen := fmt.Sprintf("with %s, %s", s.summary, r.Primary().Why); {
		case trial.Again.Runs == 0:
			t.doubt = seen + ". There was no time to confirm that, which may take a whole lease: use a longer --budget"
		case t.repeat.Status != reports.Pass:
			t.doubt = cmp.Or(t.doubt, seen+". The repeat ended differently: "+t.repeat.Story().Text)
		case r.Harm().Kind == servicelog.Error:
			remark("error", seen+". That did not happen again, so an earlier story may have caused it")
		case log.Kind == servicelog.Scheduler:
			t.doubt = cmp.Or(t.doubt, seen+". That did not happen again, and late ticks may explain it: write the scheduled time of the tick into its row")
		case mayBeChance(log) && !log.Had(servicelog.LeaseEndedEarly):
			t.doubt = cmp.Or(t.doubt, seen+". That did not happen again, and random values may be equal by chance: if these are, name them with --ignore")
		case usesBroker(log):
			t.doubt = cmp.Or(t.doubt, seen+". That did not happen again, so a broker may have kept a message from an earlier story: drain it with --reset")
		case s.outlasts():
			remark("lease", seen+". That did not happen when the story waited for the real end of the lease")
		default:
			remark("timer", seen+". That did not happen again, so a timer in the program may have written those rows")
		}
		trial.Fate = explore.Unproved
		return
	}
	for name, p := range r.Properties {
		t.countVerdict(name, p.Verdict, p.Cause)
	}
	if state := r.Properties[checker.State]; log.Broken() {
		t.countVerdict(invariant, state.Verdict, state.Cause)
	} else if log.Invariant != nil {
		t.countVerdict(invariant, checker.Held, "")
	}
	if t.countTakeover(r, log); trial.Fate == explore.Failed && trial.Again.Runs > 0 && trial.Again.Hits == 0 && log.Fault() != "" {
		remark("rare", worklog.RareNote(s.summary))
	}
	for _, f := range r.Findings {
		remark(f.Why, f.Why)
	}
}

// invariant stands for the user's invariant among the properties.
const invariant = "invariant"

func (t *tally) countVerdict(name string, v checker.Verdict, cause string) {
	if v == checker.Held {
		t.held[name]++
	} else if v == checker.Violated && !slices.Contains(t.causes[name], cause) {
		t.causes[name] = append(t.causes[name], cause)
	}
}

// countTakeover counts a story in which a copy took over, or in which one should have.
func (t *tally) countTakeover(r *reports.Run, log *servicelog.Log) {
	took, ok := log.Takeover()
	if r.Verdict(checker.Liveness) == checker.Violated && !ok {
		t.unfinished = append(t.unfinished, log.Fault())
	}
	if ok || log.Kind.FindsWork() && log.Had(replicas.Cut, replicas.Freeze) {
		t.takeovers.Add(log.Fault(), took, ok)
	}
	for _, fault := range t.unfinished { // a quick takeover at another call must not hide this one
		t.takeovers[fault] = nil
	}
}

func (t *tally) notes() []string {
	notes := slices.Sorted(maps.Values(t.remarks))
	if len(t.excuses) > 0 {
		notes = append(notes, "excused: "+strings.Join(slices.Sorted(maps.Values(t.excuses)), "; "))
	}
	if names := slices.Compact(slices.Sorted(slices.Values(slices.Concat(t.config.Ignore, t.ignorable)))); t.ignorable != nil {
		list, _ := json.Marshal(names) // it is valid YAML too
		notes = append(notes, "if the differences in this data do no harm, put this line into lockcheck.yaml: ignore: "+strings.ReplaceAll(string(list), `","`, `", "`))
	}
	return notes
}

// conclude adds the coverage to the total, and why the stories prove too little.
func (t *tally) conclude(total *explore.Total, gate, unread []string, outOfTime bool) {
	maps.DeleteFunc(t.grid, func(_ reports.Cell, s reports.Share) bool { return s.Planned == 0 })
	themes := themesOf(t.config.Kind)
	total.Grid, total.Missing, total.ByStory = t.grid, map[string]int{}, true
	total.Beyond, total.Requests = t.beyond, t.requests
	total.Legend = explore.Legend{Title: "Stories", Row: "story", Plain: "played", Cell: "how many of the planned stories came to a verdict", Rows: themes}
	var never []string
	for _, theme := range themes {
		share := t.grid[reports.Cell{Move: theme.Name}]
		if total.Planned, total.Covered = total.Planned+share.Planned, total.Covered+share.Covered; share.Covered < share.Planned {
			total.Missing[theme.Name] = share.Planned - share.Covered
		}
		// What a worker or a scheduler sent in one story, it need not send in the sequel.
		// In an application, stories without a verdict cost only their route.
		optional := t.config.Kind.FindsWork() && (theme.Name == halfway || theme.Name == lateHalf) || t.config.Records()
		if share.Covered == 0 && share.Planned > 0 && !optional {
			never = append(never, theme.Name)
		}
	}
	reason := ""
	switch {
	case t.doubt != "":
		reason = t.doubt
	case total.Failed > 0: // the search has left out stories because of its finding
	case unread != nil:
		reason = fmt.Sprintf("the %s uses %s, which lockcheck cannot read, so damage there would not show. Check that data with --invariant, and restore it with --reset. "+
			"If it has only locks or caches, add --ignore %s", t.config.Kind, strings.Join(unread, " and "), shell.Quote(strings.Join(unread, ",")))
	case t.grid[reports.Cell{Move: overtake}].Planned == 0:
		reason = "the requests send nothing through the proxies, so only chance could make them overlap: give the program {url}, {data.url} or {api}"
	case len(gate) > 0 && !slices.Contains(gate, checker.State) && !slices.Contains(gate, checker.Liveness):
		reason = "no story tested a property of --gate: a " + t.config.Kind.String() + " has state and liveness"
	case t.takeovers.Unmoved(t.config.TTL) != "" && t.causes[checker.Liveness] == nil:
		reason = t.takeovers.Unmoved(t.config.TTL)
	case never != nil && outOfTime:
		reason = "the budget ended before a story of these kinds had a verdict: " + strings.Join(never, "; ")
	case never != nil:
		reason = "no story of these kinds proved anything: " + strings.Join(never, "; ")
	}
	if reason != "" {
		total.Reasons = slices.Insert(total.Reasons, 0, reason)
	}
}

func (t *tally) answers(unread []string) (all []explore.Answer) {
	questions := t.config.Kind.Questions()
	if q := worklog.InvariantQuestion; t.config.Invariant != "" && !t.config.IsService() {
		q.Property = invariant
		questions = slices.Insert(questions, 1, q)
	}
	for _, q := range questions {
		a := explore.Answer{Question: q.Text, Answer: "not tested"}
		if causes := t.causes[q.Property]; causes != nil {
			a.Answer = q.Violated + ": " + strings.Join(causes, ", ")
		} else if q.Property != checker.Liveness && (t.doubt != "" || unread != nil) {
			a.Answer = "not known"
		} else if n := t.held[q.Property]; n > 0 {
			a.Answer = q.Held + ", in " + reports.Stories(n)
		}
		all = append(all, a)
	}
	if !t.config.IsService() {
		all = append(all, explore.Answer{Question: worklog.TakeoverQuestion.Text, Answer: t.takeovers.String()})
	}
	return all
}
