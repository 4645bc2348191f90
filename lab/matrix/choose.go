package matrix

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/scenarios"
)

// advice lists, for each column in the tables of docs/choose.md, the column of the matrix
// and the questions that decide the result.
var advice = []struct {
	column  string
	asks    []Question
	picture string // ends the name of its pictures
}{
	{fencing, []Question{LateWrite}, "frozen-holder"},
	{failover, []Question{LateWrite, GrantedEarly}, "server-fails"},
	{power, []Question{LateWrite, GrantedEarly}, "power-failure"},
	{timing, []Question{LateWrite, GrantedEarly}, "clocks-jump"}, // only questions about clocks, because the first column covers pauses
}

// adviceLine matches a line of docs/choose.md whose first cell begins with the anchor of a row of the matrix.
var adviceLine = regexp.MustCompile(`(?m)^(\| <a name="([^"]*)"></a>[^|]*\|).*$`)

// Advise fills in the tables of docs/choose.md. The page has the first cell of each line,
// which names a row of the matrix. Advise writes the other cells. It also returns the
// run for each picture on the page, by the picture's address.
func (t *Table) Advise(page string) (filled string, pictures map[string]Run, err error) {
	all, err := loadScenarios()
	if err != nil {
		return "", nil, err
	}
	pictures = map[string]Run{}
	filled = adviceLine.ReplaceAllStringFunc(page, func(line string) string {
		m := adviceLine.FindStringSubmatch(line)
		i := slices.IndexFunc(t.Rows, func(r *Row) bool { return anchor(r.Name) == m[2] })
		if i < 0 {
			err = fmt.Errorf("the table has no row for the anchor %s", m[2])
			return line
		}
		r := t.Rows[i]
		line = m[1] + " " + r.Words + " |"
		if r.Verdict == Fenced || r.Verdict == SameDatabase {
			line = m[1] + " **" + r.Words + "** |"
		}
		for _, c := range advice {
			a := r.gravest(c.column, c.asks)
			if a.Finding == "" {
				line += " not tested |"
				continue
			}
			picture := fmt.Sprintf("runs/%s-%s.svg", m[2], c.picture)
			pictures[picture] = a.Run
			finding := a.Finding
			if c.column == failover && a.Sense == Good && r.onlyRestarted(all) {
				finding += " (restart only)"
			}
			line += fmt.Sprintf(" [%s %s](%s) |", map[Sense]string{Good: "✓", Bad: "✕"}[a.Sense], finding, picture)
		}
		return line
	})
	return filled, pictures, err
}

// gravest returns the first bad answer to one of the questions in a column. If there is
// none, it returns the first good answer, or the zero Answer.
func (r *Row) gravest(column string, asks []Question) Answer {
	var good Answer
	for _, t := range r.Cell(column).Trials {
		for i, a := range t.Answers() {
			switch {
			case !slices.Contains(asks, t.Asks[i]):
			case a.Sense == Bad:
				return a
			case a.Sense == Good && good.Finding == "":
				good = a
			}
		}
	}
	return good
}

// onlyRestarted reports whether the lock was tested with servers that restart, but never
// with a failover to another server.
func (r *Row) onlyRestarted(all map[string]*scenarios.Scenario) bool {
	return !slices.ContainsFunc(r.Cell(failover).Trials, func(t *Trial) bool {
		return t.Conclusive() > 0 && !slices.ContainsFunc(all[t.Scenario].Faults(), func(f scenarios.FaultUse) bool { return f.Fault == "restart" })
	})
}

// anchor returns the address of a lock's line in a page.
func anchor(name string) string {
	return strings.ReplaceAll(regexp.MustCompile(`[^a-z0-9 _-]`).ReplaceAllString(strings.ToLower(name), ""), " ", "-")
}
