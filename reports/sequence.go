package reports

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/history"
)

// longPause is the shortest time without events that the diagram of a service mentions.
const longPause = int64(500 * time.Millisecond)

// step is a row that is shown, and what is missing before it.
type step struct {
	row
	omitted int   // operations omitted before the row, -1 if only other rows were omitted
	idle    int64 // a long time without events before the row, or 0
}

// steps returns the rows that are shown. rest is the number of operations after the
// last one.
func (d *diagram) steps() (all []step, rest int) {
	keep := d.visibleRows()
	prev := -1
	var span int64
	if len(d.rows) > 0 {
		span = d.rows[len(d.rows)-1].time - d.rows[0].time
	}
	for i, r := range d.rows {
		if !keep[i] {
			continue
		}
		s := step{row: r, omitted: r.before}
		if prev >= 0 {
			s.omitted -= d.rows[prev].after
		}
		if prev >= 0 && prev == i-1 && !d.dropped && s.omitted < leastFolded {
			s.omitted = 0 // a line for every probe of a hidden client would bury the story
		}
		if s.omitted <= 0 && prev < i-1 {
			s.omitted = -1
		}
		if prev >= 0 && s.omitted == 0 && r.time >= 0 && d.rows[prev].time >= 0 && span > 0 {
			if idle := r.time - max(d.rows[prev].time, d.rows[prev].until); idle > span/10 && (!d.ofService || idle > longPause) {
				s.idle = idle
			}
		}
		all = append(all, s)
		prev = i
	}
	if prev >= 0 {
		rest = d.ops - d.rows[prev].after
	}
	return all, rest
}

// later says how long nothing happened before a step.
func (d *diagram) later(s step) string {
	if d.o.Timeless {
		return ""
	}
	return milliseconds(s.idle) + " ms later"
}

// label returns the full text of a mark, for formats without a width limit.
func (m mark) label() string {
	if m.wire {
		return m.labels[0] + m.labels[1]
	}
	if m.lost {
		return m.labels[0] + ": " + m.labels[1]
	}
	return m.labels[0]
}

// Mermaid writes the diagram as a Mermaid sequence diagram, for documents and pull
// requests. It shows the same as Diagram.
func Mermaid(w io.Writer, events []history.Event, rep *checker.Report, o Options) error {
	d := buildDiagram(events, rep, o)
	out := bufio.NewWriter(w)
	fmt.Fprintln(out, "sequenceDiagram")
	if len(d.rows) == 0 {
		fmt.Fprintln(out, "    participant L0 as the history has no client operations")
		return out.Flush()
	}
	for lane := range d.lanes {
		fmt.Fprintf(out, "    participant L%d as %s\n", lane, mermaidText(d.title(lane)))
	}
	last := len(d.lanes) - 1
	steps, rest := d.steps()
	_, two := d.meanings()
	both := false
	for _, s := range steps {
		if s.omitted != 0 {
			fmt.Fprintf(out, "    Note over L0,L%d: %s\n", last, mermaidText(d.omission(s.omitted)))
		}
		if s.twoHolders != both {
			both = s.twoHolders
			if both {
				fmt.Fprintf(out, "    rect rgba(209, 36, 47, 0.15)\n    Note over L0,L%d: %s\n", last, two)
			} else {
				fmt.Fprintln(out, "    end")
			}
		}
		for _, m := range s.marks {
			text := m.label()
			if s.time >= 0 {
				text = milliseconds(s.time) + " ms: " + text
			}
			switch {
			case m.lost, m.wire, m.from == m.to:
				fmt.Fprintf(out, "    Note over L%d: %s\n", m.from, mermaidText(text))
			case m.unknown:
				fmt.Fprintf(out, "    L%d-->>L%d: %s\n", m.from, m.to, mermaidText(text))
			default:
				fmt.Fprintf(out, "    L%d->>L%d: %s\n", m.from, m.to, mermaidText(text))
			}
		}
	}
	if both {
		fmt.Fprintln(out, "    end")
	}
	if rest > 0 {
		fmt.Fprintf(out, "    Note over L0,L%d: %s\n", last, mermaidText(d.omission(rest)))
	}
	return out.Flush()
}

// title returns a lane's title with its name, e.g. "lock service (redis)".
func (d *diagram) title(lane int) string {
	what := ""
	switch lane {
	case d.resourceLane:
		what = d.o.sanitize(d.o.Resource)
	case service:
		what = d.o.sanitize(d.o.Service)
	}
	if what == "" {
		return d.lanes[lane]
	}
	return d.lanes[lane] + " (" + what + ")"
}

func (d *diagram) omission(n int) string {
	if n <= 0 {
		return "…"
	} else if d.ofService {
		return "… " + Counted(n, "call") + " …"
	}
	return "… " + Counted(n, "operation") + " …"
}

// mermaidText escapes all characters with a special meaning.
func mermaidText(s string) string {
	var b strings.Builder
	for _, r := range s {
		switch {
		case r >= '0' && r <= '9', r >= 'a' && r <= 'z', r >= 'A' && r <= 'Z', strings.ContainsRune(" .,:_-()'…", r):
			b.WriteRune(r)
		default:
			fmt.Fprintf(&b, "#%d;", r)
		}
	}
	return b.String()
}

// Sequence is the JSON form of a diagram.
type Sequence struct {
	Lanes []string      `json:"lanes"`
	Rows  []SequenceRow `json:"rows"`
	Rest  int           `json:"omitted_after,omitempty"`
	Run   *Run          `json:"run,omitempty"`
}

// SequenceRow holds what happened at one time.
type SequenceRow struct {
	TimeMS  *float64       `json:"time_ms"` // null if the time is unknown
	Event   *int64         `json:"event"`   // index; null for rows without an event, such as the end of a lease
	Omitted int            `json:"omitted_before,omitempty"`
	Holds   []string       `json:"holds,omitempty"`  // lanes that believe that they hold the lock
	Frozen  []string       `json:"frozen,omitempty"` // lanes that cannot run
	Both    bool           `json:"both,omitempty"`   // several lanes believe that they hold the lock
	Marks   []SequenceMark `json:"marks"`
}

// SequenceMark is a message between two lanes, or a note if From equals To.
type SequenceMark struct {
	From    string `json:"from"`
	To      string `json:"to"`
	Text    string `json:"text"`
	Unknown bool   `json:"unknown,omitempty"` // the outcome is unknown
}

// SequenceJSON writes the diagram, and the run if it is not nil, as one JSON object.
func SequenceJSON(w io.Writer, r *Run, events []history.Event, rep *checker.Report, o Options) error {
	d := buildDiagram(events, rep, o)
	seq := Sequence{Lanes: d.lanes, Rows: []SequenceRow{}, Run: r}
	steps, rest := d.steps()
	seq.Rest = rest
	for _, s := range steps {
		row := SequenceRow{Omitted: max(s.omitted, 0), Both: s.twoHolders, Marks: []SequenceMark{}}
		if s.time >= 0 {
			t := float64(s.time) / 1e6
			row.TimeMS = &t
		}
		if s.index >= 0 {
			row.Event = &s.index
		}
		for lane, l := range s.lives {
			switch l {
			case holds:
				row.Holds = append(row.Holds, d.lanes[lane])
			case frozen:
				row.Frozen = append(row.Frozen, d.lanes[lane])
			}
		}
		for _, m := range s.marks {
			row.Marks = append(row.Marks, SequenceMark{d.lanes[m.from], d.lanes[m.to], m.label(), m.unknown})
		}
		seq.Rows = append(seq.Rows, row)
	}
	enc := json.NewEncoder(w)
	enc.SetEscapeHTML(false)
	enc.SetIndent("", "  ")
	return enc.Encode(seq)
}
