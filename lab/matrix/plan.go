package matrix

import (
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/backends/resource"
	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/reports"
	"github.com/lockcheck/lockcheck/scenarios"
)

// DefaultRows names the backends of a table if the user chooses none: locks, and
// techniques that replace a lock.
var DefaultRows = []string{
	"redis", "redis-replicated", "redis-sentinel", "redlock", "etcd", "postgres-session", "postgres-xact", "postgres-lease", "postgres-replicated-lease",
	"idempotency-key", "conditional-write", "unique-constraint", "partitioned",
}

// FullRows names the backends of a full table if the user chooses none. They are the rows of
// docs/choose.md.
var FullRows = slices.Concat(DefaultRows, []string{
	"redis-aof-everysec", "redis-aof-always", "redis-cluster", "nats", "nats-default", "zookeeper", "kubernetes",
	"postgres-async-commit-lease", "postgres-synchronous-lease", "mariadb-session", "mariadb-lease",
})

// Repeat returns the number of runs per trial in a mode.
func Repeat(mode string) int {
	if mode == Full {
		return 5
	}
	return 1
}

// job is a case of which several runs are made. These runs fill some trials of a row.
type job struct {
	row    *Row
	trials []*Trial // trials that share the runs; never empty
}

// Plan adds an empty row to the table for the lock of each case. It returns the cases whose
// runs fill the rows. The caller must run each case t.Repeat times. client is the user's
// client program; "" means the backends' own clients.
func (t *Table) Plan(locks []explore.Case, client string) ([]explore.Case, error) {
	all, err := loadScenarios()
	if err != nil {
		return nil, err
	}
	var cases []explore.Case
	for _, lock := range locks {
		row := newRow(lock.Spec.Backend, all, t.Mode)
		if client != "" {
			row.Name = client + " on " + row.Backend
		}
		t.Rows = append(t.Rows, row)
		for _, trials := range row.Units() {
			c := explore.Case{Scenario: all[trials[0].Scenario], Spec: lock.Spec}
			c.Spec.Resource = trials[0].Resource
			if c.Spec.Backend, err = c.Spec.FindBackend(trials[0].Backend); err != nil {
				return nil, err
			}
			cases = append(cases, c)
			t.jobs = append(t.jobs, job{row, trials})
		}
	}
	return cases, nil
}

// loadScenarios returns the scenarios of all columns, by name.
func loadScenarios() (map[string]*scenarios.Scenario, error) {
	all := map[string]*scenarios.Scenario{}
	for _, c := range Columns() {
		for _, p := range c.plans {
			sc, err := scenarios.Load(p.scenario)
			if err != nil {
				return nil, err
			}
			all[sc.Name] = sc
		}
	}
	return all, nil
}

func newRow(b backends.Backend, all map[string]*scenarios.Scenario, mode string) *Row {
	r := &Row{Name: b.Name, Backend: b.Name, Resource: bestResource(b)}
	for _, c := range Columns() {
		cell := Cell{Column: c.Name}
		for _, p := range c.plans {
			backend := p.backendFor(b, all[p.scenario])
			if backend == "" || p.full && mode != Full {
				continue
			}
			t := &Trial{Scenario: p.scenario, Backend: backend, Resource: r.Resource, Asks: p.asks}
			if p.bare && r.Resource == "fenced" {
				t.Resource = "unfenced"
			}
			cell.Trials = append(cell.Trials, t)
		}
		r.Cells = append(r.Cells, cell)
	}
	return r
}

// bestResource returns the resource that protects the data best with a lock: one that
// compares tokens, or the lock's own database if the lock has no tokens.
func bestResource(b backends.Backend) string {
	if b.Servers != nil && !b.Has(backends.Token) {
		for _, s := range b.Servers(backends.Options{}) {
			for _, name := range resource.Names() {
				if databaseOf(name) == s.Software {
					return name
				}
			}
		}
	}
	return "fenced"
}

// databaseOf returns the software of the database that keeps the resource, or "" if the
// resource is not a database.
func databaseOf(name string) string {
	kind, _ := resource.Find(name) // older tables may have unknown resources
	return kind.Software
}

// Units groups the trials of the row that share their runs.
func (r *Row) Units() [][]*Trial {
	var all [][]*Trial
	for _, c := range r.Cells {
		for _, t := range c.Trials {
			i := slices.IndexFunc(all, func(u []*Trial) bool {
				return t.Scenario == u[0].Scenario && t.Backend == u[0].Backend && t.Resource == u[0].Resource
			})
			if i < 0 {
				all = append(all, nil)
				i = len(all) - 1
			}
			all[i] = append(all[i], t)
		}
	}
	return all
}

// Add adds the next run. The runs must come in the order of the planned cases. Add stores
// the run's folder relative to base.
func (t *Table) Add(r *reports.Run, base string) {
	j := t.jobs[t.added/t.Repeat]
	t.added++
	var asks []Question
	for _, trial := range j.trials {
		asks = append(asks, trial.Asks...)
	}
	o := observe(r, asks, base)
	for _, trial := range j.trials {
		trial.Runs = append(trial.Runs, o)
	}
	if r.Backend == j.row.Backend && o.Status.Conclusive() {
		if j.row.Versions == nil {
			j.row.Versions = map[string]string{}
		}
		for name, v := range r.Versions {
			if !strings.HasPrefix(name, "client ") {
				j.row.Versions[name] = v
			}
		}
	}
}
