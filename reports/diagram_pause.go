package reports

import (
	"path"
	"slices"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/record"
)

// addPaused adds to names the two clients of the last pause before the end of the witness. The pause and their calls
// during it become part of the witness.
func (d *diagram) addPaused(events []history.Event, names []string) []string {
	end := int64(-1)
	for index := range d.witness {
		end = max(end, index)
	}
	for _, p := range record.Pauses(events) {
		if p.From.Index < end {
			d.pause = &p
		}
	}
	p := d.pause
	if p == nil {
		return names
	}
	d.witness[p.From.Index] = true
	d.witness[p.To.Index] = true
	for _, name := range []string{p.Client, p.Other} {
		if !slices.Contains(names, name) {
			names = append(names, name)
		}
		var call *history.Event
		for i, e := range events {
			switch {
			case e.Process != name:
			case e.Type == history.Invoke:
				call = &events[i]
			case call != nil && call.Index < p.To.Index && e.Index > p.From.Index:
				d.witness[call.Index] = true
				d.witness[e.Index] = true
			}
		}
	}
	return names
}

// addPause draws an event if it begins or ends that pause.
func (d *diagram) addPause(e history.Event) {
	p := d.pause
	if p == nil || e.Index != p.From.Index && e.Index != p.To.Index {
		return
	}
	place := d.o.sanitize(path.Base(p.Line))
	labels := []string{"thread " + d.o.sanitize(p.Thread) + " PAUSED before " + place, "PAUSED before " + place, "PAUSED"}
	if e.Index != p.From.Index {
		labels = []string{"RESUMED"}
	}
	lane := d.clients[p.Client].lane
	d.addRow(e, e.Time, mark{from: lane, to: lane, labels: labels, style: cold, wide: true})
}
