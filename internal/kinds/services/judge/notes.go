package judge

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/kinds/services/judge/oracle"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/kinds/services/plan"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
)

// notes collects the facts that a report mentions, although they fail nothing.
type notes struct {
	ofModels       learn.Notes
	remarks        map[string]string // the first remark on each topic
	excuses        map[string]string // the first excused difference in each table
	skippedRepeats bool
}

func (n *notes) remark(topic, text string) { n.remarks[topic] = cmp.Or(n.remarks[topic], text) }

// addRemarks adds the remarks of a run. The topic of a remark is its text up to the first colon or parenthesis.
func (n *notes) addRemarks(remarks []string) {
	for _, text := range remarks {
		if excuse, found := strings.CutPrefix(text, oracle.ExcusePrefix); found {
			table, difference, _ := strings.Cut(excuse, ", ")
			n.excuses[table] = cmp.Or(n.excuses[table], difference)
			continue
		}
		topic, _, _ := strings.Cut(strings.ReplaceAll(text, "(", ":"), ":")
		n.remark(topic, text)
	}
}

// addTrial adds the notes on a trial that has a verdict.
func (n *notes) addTrial(trial *explore.Trial, s plan.Story, log *servicelog.Log) {
	neverReturned := trial.Again.Runs > 0 && trial.Again.Hits == 0
	if trial.Fate == explore.Failed && neverReturned && log.Fault() != "" {
		n.remark("rare", worklog.RareNote(s.Summary))
	}
	for _, f := range trial.Run.Findings {
		n.remark(f.Why, f.Why)
	}
}

// lines returns the notes for the report.
func (n *notes) lines() []string {
	lines := slices.Concat(n.ofModels.Lines(), slices.Sorted(maps.Values(n.remarks)))
	if len(n.excuses) > 0 {
		lines = append(lines, "excused: "+strings.Join(slices.Sorted(maps.Values(n.excuses)), "; "))
	}
	if n.skippedRepeats {
		lines = append(lines, "after damage, the stories that would mostly repeat it are left out: repair it, or accept it in a baseline")
	}
	return lines
}
