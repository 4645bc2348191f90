package reports

import (
	"cmp"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
)

// mostProgramRows limits the diagram of a program. It leaves out the requests that are farthest
// from anything else that happened.
const mostProgramRows = 48

// moment is a row of a program's diagram.
type moment struct {
	time int64
	mark
	request   bool // it is an ordinary request, which may be left out
	hidden    bool
	continued bool // it belongs to the row before, and shows no time
}

// programDiagram builds the sequence diagram of a program's run: a lane for each copy and server, and
// an arrow for each request.
type programDiagram struct {
	*diagram
	log     *worklog.Log
	lane    map[string]int
	moments []moment
	quiet   []worklog.Execution // their requests are left out
}

// newProgramDiagram returns a diagram without rows. data is the software of the second server, or "".
func newProgramDiagram(data string, rep *checker.Report, o Options) *programDiagram {
	o.Resource = data
	d := &programDiagram{
		diagram: &diagram{o: o, rep: rep, glyphs: unicodeGlyphs, resourceLane: -1, ofProgram: true, lanes: []string{"replica A", "server", "replica B"}},
		lane:    map[string]int{"A": 0, "B": 2},
	}
	if o.ASCII {
		d.glyphs = asciiGlyphs
	}
	if data != "" {
		d.resourceLane, d.lanes[service], d.lanes = len(d.lanes), "lock", append(d.lanes, "data")
	}
	return d
}

func buildProgramDiagram(l *worklog.Log, rep *checker.Report, o Options) *diagram {
	d := newProgramDiagram(l.Data, rep, o)
	d.log = l
	d.addExecutions()
	d.addWork()
	d.addRequests()
	d.addFault()
	d.addChecks()
	d.sortMoments()
	d.endAtOverlap()
	return d.finish(d.livesAt)
}

func (d *programDiagram) sortMoments() {
	slices.SortStableFunc(d.moments, func(a, b moment) int { return cmp.Compare(a.time, b.time) })
}

// finish turns the sorted moments into rows.
func (d *programDiagram) finish(livesAt func(time int64) (lives []life, both bool)) *diagram {
	d.thin()
	for i, m := range d.moments {
		before := d.ops
		alone := i > 0 && i+1 < len(d.moments) && !d.moments[i-1].hidden && !d.moments[i+1].hidden // a gap takes a line too
		if m.request {
			d.ops++
		}
		if !m.hidden || alone {
			r := row{time: m.time, index: -1, before: before, after: d.ops, marks: []mark{m.mark}}
			if r.lives, r.twoHolders = livesAt(m.time); m.continued {
				r.time = -1
			}
			d.rows = append(d.rows, r)
		}
	}
	return d.diagram
}

func (d *programDiagram) note(time int64, name string, s style, labels ...string) {
	for i := range labels {
		labels[i] = d.o.sanitize(labels[i])
	}
	lane := d.lane[name] // notes about no copy begin at the left
	d.moments = append(d.moments, moment{time: time, mark: mark{from: lane, to: lane, labels: labels, style: s, wide: lane == 0}})
}

// addExecutions draws when each copy started and ended. If a copy ran several times in a row without
// working, only the last run is drawn, and also the first if it began before the fault was healed.
func (d *programDiagram) addExecutions() {
	all := d.log.Executions
	isTry := func(i int, like worklog.Execution) bool {
		return i >= 0 && i < len(all) && all[i].Copy == like.Copy && all[i].To != history.Never && all[i].Succeeded() == like.Succeeded() &&
			(!like.Succeeded() || d.log.Evidence != "" && !d.log.Worked(like.Copy, all[i].From, all[i].To))
	}
	for i, x := range all {
		afterFault := d.log.Fault != nil && x.From > d.log.Fault.To
		if isTry(i, x) && isTry(i+1, x) && (isTry(i-1, x) || afterFault) {
			d.quiet = append(d.quiet, x)
			continue
		}
		if i == len(all)-1 && afterFault && x.Succeeded() {
			d.quiet = append(d.quiet, x) // it only shows that a later run succeeds
		}
		d.note(x.From, x.Copy, plain, "starts")
		switch {
		case x.Succeeded():
			d.note(x.To, x.Copy, plain, "ends with status 0", "ends")
		case x.To != history.Never:
			d.note(x.To, x.Copy, cold, "ends: "+x.Failure)
		}
	}
}

func (d *programDiagram) addWork() {
	for _, s := range d.log.Stretches {
		if s.From == s.To {
			continue
		}
		d.note(s.From, s.Copy, good, "WORKS")
		if last := d.log.Recovery; last == nil || s.To < last.Time {
			d.note(s.To, s.Copy, plain, "last sign of work", "stops")
		}
	}
}

func (d *programDiagram) addRequests() {
	for _, q := range d.log.Requests {
		nameless := q.Command == "" && q.HeldUntil == 0
		if nameless || slices.ContainsFunc(d.quiet, func(x worklog.Execution) bool { return x.Copy == q.Copy && x.From <= q.Time && q.Time <= x.To }) {
			continue
		}
		name := d.o.sanitize(q.Label())
		m := moment{time: q.Time, request: true, mark: mark{from: d.lane[q.Copy], to: service, labels: []string{name}}}
		if q.Data && d.resourceLane >= 0 {
			m.to = d.resourceLane
		}
		if f := d.log.Fault; f != nil && f.Kind == worklog.Cut && f.On == q.Copy && !q.Data && f.From < q.Time && q.Time < f.To {
			m.unknown = true
		} else if q.Answer != "" && q.Answer != "response" && !strings.HasPrefix(q.Name, q.Answer) {
			m.labels = []string{name + ": " + d.o.sanitize(q.Answer), name}
		}
		if q.HeldUntil != 0 && d.log.Fault != nil {
			m.style = cold
			if worklog.Lasts(d.log.Fault.Kind) {
				d.note(q.Time, q.Copy, cold, "delayed: "+q.Name, "held: "+q.Name)
				m.time = q.HeldUntil
			}
			m.request = false
		}
		d.moments = append(d.moments, m)
	}
}

func (d *programDiagram) addFault() {
	f := d.log.Fault
	if f == nil || f.Kind == worklog.Overtaking {
		return
	}
	begins, ends := strings.ToUpper(worklog.FaultWord(f.Kind)), "connected again"
	switch f.Kind {
	case worklog.Freeze:
		begins = "PAUSED"
		ends = "RESUMED"
	case worklog.Cut:
		begins = "PARTITIONED"
	}
	d.note(f.From, f.On, cold, begins)
	if worklog.Lasts(f.Kind) && f.To != history.Never {
		d.note(f.To, f.On, cold, ends)
	}
}

func (d *programDiagram) addChecks() {
	if c := d.log.Recovery; c != nil && c.Failure != "" {
		d.note(c.Time, "", bad, "STUCK: "+c.Failure)
	}
	if c := d.log.Invariant; c != nil && c.Failure != "" {
		d.note(c.Time, "", bad, "INVARIANT BROKEN: "+c.Failure)
	} else if c != nil {
		d.note(c.Time, "", good, "the invariant holds")
	}
}

// endAtOverlap leaves out what follows an overlap that counts, except for failed checks.
func (d *programDiagram) endAtOverlap() {
	overlaps := d.log.Overlaps()
	if i := slices.IndexFunc(overlaps, worklog.Overlap.Counts); i >= 0 {
		d.moments = slices.DeleteFunc(d.moments, func(m moment) bool { return m.time > overlaps[i].WentOn && m.style != bad })
	}
}

// thin hides repeated requests. If there are still too many rows, it hides the requests that are
// farthest from any other kind of row.
func (d *programDiagram) thin() {
	var shown []*moment
	var others []int // indexes in shown
	for i := range d.moments {
		m := &d.moments[i]
		if m.hidden {
			continue
		}
		if last := len(shown) - 1; m.request && last >= 0 && shown[last].from == m.from && slices.Equal(shown[last].labels, m.labels) {
			m.hidden = true
			continue
		}
		if !m.request {
			others = append(others, len(shown))
		}
		shown = append(shown, m)
	}
	if len(shown) <= mostProgramRows {
		return
	}
	distances := make([]int, len(shown))
	for i := range shown {
		distances[i] = len(shown)
		for _, other := range others {
			distances[i] = min(distances[i], max(i-other, other-i))
		}
	}
	limit := max(1, slices.Sorted(slices.Values(distances))[mostProgramRows])
	for i, m := range shown {
		m.hidden = distances[i] >= limit
	}
}

// livesAt returns the state of each lane, and whether two copies work.
func (d *programDiagram) livesAt(time int64) (lives []life, both bool) {
	lives = make([]life, len(d.lanes))
	for _, s := range d.log.Stretches {
		if s.From <= time && time <= s.To && s.From < s.To {
			lives[d.lane[s.Copy]] = holds
		}
	}
	if f := d.log.Fault; f != nil && f.Kind == worklog.Freeze && f.From <= time && time < f.To {
		lives[d.lane[f.On]] = frozen
	}
	return lives, lives[d.lane["A"]] == holds && lives[d.lane["B"]] == holds
}
