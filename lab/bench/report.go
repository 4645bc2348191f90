package bench

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
)

// Schema is the version of the JSON form of a report.
const Schema = "lockcheck-bench/v1"

// Report holds all measurements of one run.
type Report struct {
	Schema   string     `json:"schema"`
	Made     string     `json:"made"`
	Baseline string     `json:"baseline,omitempty"` // subject that others are compared with
	Locks    []Measure  `json:"locks,omitempty"`
	Costs    []Cost     `json:"costs,omitempty"`
	Work     []Work     `json:"work,omitempty"`
	WorkTime float64    `json:"work_ms,omitempty"`
	Harness  []Overhead `json:"harness,omitempty"`
}

// Cost is what an addition to a lock costs, as ratios between two subjects of one run.
type Cost struct {
	Of      string `json:"of"`
	Subject string `json:"subject"`
	To      string `json:"to"` // subject that it is compared with
	// Latency is the ratio of the median durations of a section, and Rate the ratio of the
	// throughputs, both with one client. Contended is the ratio of the throughputs under
	// contention.
	Latency   float64 `json:"latency"`
	Rate      float64 `json:"rate"`
	Contended float64 `json:"contended_rate"`
}

// DefaultSubjects returns the locks that are measured if the user names none: each lock
// alone, and with the resources that Costs compares.
func DefaultSubjects() []Subject {
	return []Subject{
		{Backend: "redis"}, {Backend: "redis-replicated"}, {Backend: "redis-wait"}, {Backend: "redlock"}, {Backend: "etcd"},
		{Backend: "postgres-session"}, {Backend: "postgres-xact"}, {Backend: "postgres-lease"},
		{Backend: "pgbouncer-session-session"}, {Backend: "pgbouncer-transaction-xact"},
		{Backend: "etcd", Resource: "unfenced"}, {Backend: "etcd", Resource: "fenced"},
		{Backend: "postgres-lease", Resource: "unfenced"}, {Backend: "postgres-lease", Resource: "postgres"},
	}
}

// Costs returns the comparisons for a report. A report contains a comparison only if both
// of its subjects were measured.
func Costs() []Cost {
	return []Cost{
		{Of: "a replica", Subject: "redis-replicated", To: "redis"},
		{Of: "WAIT", Subject: "redis-wait", To: "redis-replicated"},
		{Of: "Redlock, five servers instead of one", Subject: "redlock", To: "redis"},
		{Of: "consensus of three", Subject: "etcd", To: "redis"},
		{Of: "fencing: the token, by the lock", Subject: "postgres-lease", To: "postgres-session"},
		{Of: "fencing: the comparison, by the resource", Subject: "etcd + write fenced", To: "etcd + write unfenced"},
		{Of: "fencing: the comparison, by a database", Subject: "postgres-lease + write postgres", To: "postgres-lease + write unfenced"},
		{Of: "PgBouncer, session pooling", Subject: "pgbouncer-session-session", To: "postgres-session"},
		{Of: "PgBouncer, transaction pooling", Subject: "pgbouncer-transaction-xact", To: "postgres-xact"},
	}
}

// Compare computes the costs from the measurements.
func (r *Report) Compare() {
	r.Costs = nil
	for _, c := range Costs() {
		a, b := r.measure(c.Subject, true), r.measure(c.To, true)
		if a == nil || b == nil {
			continue
		}
		c.Latency, c.Rate = a.P50/b.P50, a.PerSecond/b.PerSecond
		if a, b := r.measure(c.Subject, false), r.measure(c.To, false); a != nil && b != nil {
			c.Contended = a.PerSecond / b.PerSecond
		}
		r.Costs = append(r.Costs, c)
	}
}

// measure returns the measure of a subject, alone or contended; nil if there is none.
func (r *Report) measure(subject string, alone bool) *Measure {
	i := slices.IndexFunc(r.Locks, func(m Measure) bool { return m.Subject == subject && (m.Clients == 1) == alone })
	if i < 0 {
		return nil
	}
	return &r.Locks[i]
}

// table is a table whose first row has the titles.
type table struct {
	caption string
	rows    [][]string
}

// tables returns the report as tables.
func (r *Report) tables() []table {
	var all []table
	for _, alone := range []bool{true, false} {
		t := table{caption: "One client, a lock that nobody else wants"}
		base := r.measure(r.Baseline, alone)
		for _, m := range r.Locks {
			if (m.Clients == 1) != alone {
				continue
			}
			if !alone {
				t.caption = fmt.Sprintf("%d clients, one lock; latency includes the wait", m.Clients)
			}
			toBaseline := "-"
			if base != nil {
				toBaseline = ratio(m.PerSecond / base.PerSecond)
			}
			t.rows = append(t.rows, []string{m.Subject, perSecond(m.PerSecond), toBaseline, micros(m.P50), micros(m.P99)})
		}
		if len(t.rows) > 0 {
			t.rows = slices.Insert(t.rows, 0, []string{"lock", "sections/s", "speed (" + cmp.Or(r.Baseline, "none") + " = 1)", "p50", "p99"})
			all = append(all, t)
		}
	}
	if len(r.Costs) > 0 {
		t := table{caption: "What safety costs: ratios within this run", rows: [][]string{{"of", "compared", "latency", "throughput", "contended"}}}
		for _, c := range r.Costs {
			t.rows = append(t.rows, []string{c.Of, c.Subject + " / " + c.To, ratio(c.Latency), ratio(c.Rate), ratio(c.Contended)})
		}
		all = append(all, t)
	}
	if len(r.Work) > 0 {
		t := table{caption: fmt.Sprintf("Work of %.0f ms under one lock: at most %.0f sections a second", r.WorkTime, 1000/r.WorkTime), rows: [][]string{{"clients", "sections/s"}}}
		for _, w := range r.Work {
			t.rows = append(t.rows, []string{fmt.Sprint(w.Clients), fmt.Sprintf("%.2f", w.PerSecond)})
		}
		all = append(all, t)
	}
	if len(r.Harness) > 0 {
		all = append(all, overheadTable(r.Harness))
	}
	return all
}

func overheadTable(all []Overhead) table {
	t := table{caption: "What the harness adds; each client has its own lock", rows: [][]string{{"lock", "clients", "bare/s", "harness/s", "ratio", "bare p50", "harness p50"}}}
	for _, o := range all {
		t.rows = append(t.rows, []string{
			o.Backend, fmt.Sprint(o.Clients), perSecond(o.Bare.PerSecond), perSecond(o.Through.PerSecond), ratio(o.Ratio), micros(o.Bare.P50), micros(o.Through.P50),
		})
	}
	return t
}

// Text writes the report for a terminal.
func (r *Report) Text(w io.Writer) error {
	var b strings.Builder
	for n, t := range r.tables() {
		if n > 0 {
			b.WriteString("\n")
		}
		fmt.Fprintln(&b, t.caption)
		widths := make([]int, len(t.rows[0]))
		for _, row := range t.rows {
			for i, cell := range row {
				widths[i] = max(widths[i], len([]rune(cell)))
			}
		}
		for _, row := range t.rows {
			for i, cell := range row {
				pad := strings.Repeat(" ", widths[i]-len([]rune(cell)))
				if left(t.rows[0][i]) {
					cell += pad
				} else {
					cell = pad + cell
				}
				b.WriteString("  " + cell)
			}
			b.WriteString("\n")
		}
	}
	_, err := io.WriteString(w, b.String())
	return err
}

// left reports whether a column holds text, which is left-aligned.
func left(title string) bool { return title == "lock" || title == "of" || title == "compared" }

// Markdown writes the report as tables of Markdown.
func (r *Report) Markdown(w io.Writer) error {
	var b strings.Builder
	for n, t := range r.tables() {
		if n > 0 {
			b.WriteString("\n")
		}
		fmt.Fprintf(&b, "%s:\n\n", t.caption)
		for i, row := range t.rows {
			fmt.Fprintf(&b, "| %s |\n", strings.Join(row, " | "))
			if i == 0 {
				b.WriteString("|")
				for _, title := range row {
					b.WriteString(map[bool]string{true: "---|", false: "---:|"}[left(title)])
				}
				b.WriteString("\n")
			}
		}
	}
	_, err := io.WriteString(w, b.String())
	return err
}

// JSON writes the report for programs.
func (r *Report) JSON(w io.Writer) error {
	r.Schema = Schema
	enc := json.NewEncoder(w)
	enc.SetEscapeHTML(false)
	enc.SetIndent("", " ")
	return enc.Encode(r)
}

func perSecond(v float64) string {
	if v < 100 {
		return fmt.Sprintf("%.1f", v)
	}
	return fmt.Sprintf("%.0f", v)
}

func ratio(v float64) string {
	if v == 0 {
		return "-"
	}
	return fmt.Sprintf("%.2f", v)
}

// micros formats a time in microseconds for people.
func micros(us float64) string {
	switch {
	case us < 1000:
		return fmt.Sprintf("%.0f µs", us)
	case us < 1e6:
		return fmt.Sprintf("%.1f ms", us/1e3)
	}
	return fmt.Sprintf("%.1f s", us/1e6)
}
