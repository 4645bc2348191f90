package services

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/servers/serverstest"
	"github.com/lockcheck/lockcheck/reports"
)

// No statement of these programs stands in their source, so only a stack trace can give its line. The search goes on
// afterwards, and must find nothing that the failures have caused.
func TestAFailedStatementShowsItsLine(t *testing.T) {
	serverstest.Long(t)
	needServers(t)
	t.Parallel()
	for name, c := range map[string]struct {
		route, file string
		change      func(*testing.T, *program.Config)
	}{
		"simple queries": {"register", "app.py", func(*testing.T, *program.Config) {}},
		"MariaDB":        {"top_up", "app.py", func(t *testing.T, c *program.Config) { pyMySQL(t, c); c.Backend = "mariadb" }},
		"prepared statements": {"top_up", "app.mjs", func(t *testing.T, c *program.Config) {
			modulesIn("workers")(t, c)
			c.Command = []string{"node", "app.mjs"}
		}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			spec := specOf(t, "causes", func(config *program.Config) {
				chooseCauses(config, c.route)
				config.Faults, config.Linger = []string{onlyRaces}, 1
				c.change(t, config)
			})
			serverstest.Admit(t)
			result := runTest(t, true, Test, spec)
			if len(result.Findings) != 1 || len(result.Findings[0].Run.Diagnosis.Statements) != 2 || result.Totals[0].Unproved > 0 {
				t.Fatal(len(result.Findings), result.Notes, result.Totals[0].Coverage)
			}
			found := result.Findings[0].Run
			for _, s := range found.Diagnosis.Statements {
				if mark := fmt.Sprintf("%s %ss", c.route, s.Role); filepath.Base(s.File) != c.file || !filepath.IsLocal(s.File) || !strings.HasSuffix(s.Source[s.Line-s.FirstLine], mark) {
					t.Errorf("want the line with %q: %s", mark, reportOf(t, found))
				}
			}
			if page, err := os.ReadFile(found.Page); err != nil || !strings.Contains(string(page), c.route+" reads</span>") {
				t.Errorf("the page lacks the source: %v", err)
			}
		})
	}
}

func TestAFindingFitsOnOneScreen(t *testing.T) {
	const rows = 50
	eachSubject(t, func(x instance) bool { return x.status == reports.Violation }, func(t *testing.T, x instance) {
		result, _ := x.rerun(t)
		var report strings.Builder
		if err := reports.Text(&report, result.Findings[0].Run, reports.Options{Width: 100}); err != nil || strings.Count(report.String(), "\n") > rows {
			t.Errorf("the report has %d lines: %v\n%s", strings.Count(report.String(), "\n"), err, report.String())
		}
	})
}
