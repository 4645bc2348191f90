package reports

import (
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

// serviceDiagram builds the sequence diagram of a service's run. It has the lanes of a program, and one
// for the outside API.
type serviceDiagram struct {
	*programDiagram
	story *servicelog.Log
	holds []servicelog.Hold
}

func buildServiceDiagram(l *servicelog.Log, rep *checker.Report, o Options) *diagram {
	d := serviceDiagram{newProgramDiagram(l.Data, rep, o), l, l.Calls.Holds()}
	d.ofService = true
	if slices.ContainsFunc(l.Calls, func(c *servicelog.Call) bool { return c.Server == servicelog.API }) {
		d.lanes = append(d.lanes, "API")
	}
	for _, r := range l.Requests {
		d.wideNote(r.Sent, r.Copy, plain, l.Titles[r.Index])
		if word := map[servicelog.Kind]string{servicelog.Service: "answer: ", servicelog.Job: "ends: "}[l.Kind]; word != "" {
			d.wideNote(r.Answered, r.Copy, map[servicelog.Outcome]style{servicelog.Done: good, servicelog.Unknown: cold}[r.Outcome], word+r.String())
		}
	}
	for _, c := range l.Calls {
		if _, hasLane := d.lane[c.Copy]; hasLane { // the copies of further programs have none
			d.addCall(c)
		}
	}
	for _, i := range l.Incidents {
		d.wideNote(i.Time, i.Copy, cold, strings.ToUpper(i.Kind))
	}
	d.sortMoments()
	return d.finish(d.livesAt)
}

func (d serviceDiagram) wideNote(time int64, name string, s style, text string) {
	d.note(time, name, s, d.plainEllipses(text))
	d.moments[len(d.moments)-1].wide = true
}

var roleWords = map[servicelog.Role]string{servicelog.Locks: "lock granted", servicelog.Denied: "lock refused", servicelog.Unlocks: "unlock"}

func (d serviceDiagram) addCall(c *servicelog.Call) {
	name := d.o.sanitize(d.plainEllipses(c.Name))
	m := moment{time: c.At(), request: true, mark: mark{from: d.lane[c.Copy], to: service, labels: []string{name}, unknown: c.Lost || c.Answered == 0}}
	switch word := roleWords[c.Role]; {
	case word != "" && !c.Failed && c.Answered != 0:
		m.labels, m.request = []string{word + ": " + name, word}, c.Role == servicelog.Denied
	case c.Answer != "" && c.Answer != "response" && !strings.HasPrefix(c.Name, c.Answer):
		m.labels = []string{name + ": " + d.o.sanitize(c.Answer), name}
	}
	if c.Server == servicelog.API {
		m.to = len(d.lanes) - 1
	} else if c.Data && d.resourceLane >= 0 {
		m.to = d.resourceLane
	}
	if c.HeldUntil != 0 {
		if m.style, m.request = cold, false; c.From() == c.HeldUntil {
			d.wideNote(c.Sent, c.Copy, cold, "held back: "+c.Name)
		} else {
			d.wideNote(c.Answered, c.Copy, cold, "answer held back: "+c.Name)
		}
	}
	guilty := d.o.Diagnosis != nil && slices.ContainsFunc(d.o.Diagnosis.Wire, func(x Exchange) bool { return x.Time == c.At() && x.Request == c.Text })
	if guilty {
		m.style, m.request = bad, false
	}
	if d.moments = append(d.moments, m); guilty {
		d.unfold(c)
	}
}

// unfold writes a whole statement below its arrow.
func (d serviceDiagram) unfold(c *servicelog.Call) {
	const mostLines = 4
	lines := wrap(d.o.sanitize(d.plainEllipses(c.Text)), d.o.width()-firstLane-rightSide)
	if len(lines) > mostLines { // the conditions are at the end
		lines = slices.Concat([]string{lines[0], d.glyphs.ellipsis}, lines[len(lines)-2:])
	}
	for _, line := range lines {
		m := moment{time: c.At(), continued: true, mark: mark{labels: []string{line, ""}, style: bad, wire: true}}
		if len(lines) == 1 {
			m.from, m.to = d.lane[c.Copy], d.lane[c.Copy]
		}
		d.moments = append(d.moments, m)
	}
}

// livesAt returns the state of each lane, and whether both copies rely on a lock.
func (d serviceDiagram) livesAt(time int64) (lives []life, both bool) {
	lives = make([]life, len(d.lanes))
	for _, h := range d.holds {
		if h.From <= time && time <= h.To {
			lives[d.lane[h.Copy]] = holds
		}
	}
	return lives, lives[d.lane["A"]] == holds && lives[d.lane["B"]] == holds
}
