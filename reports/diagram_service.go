package reports

import (
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

// mostUnfolded is the number of calls up to which the diagram of a finding shows all of them.
const mostUnfolded = 10

// serviceDiagram builds the sequence diagram of a service's run. It has the lanes of a program, and one
// for the outside API. With a diagnosis, it folds the calls that the diagnosis does not name.
type serviceDiagram struct {
	*programDiagram
	story *servicelog.Log
	holds []servicelog.Hold
	held  map[string]bool // the copies whose first hold is drawn
}

func buildServiceDiagram(l *servicelog.Log, rep *checker.Report, o Options) *diagram {
	d := serviceDiagram{newProgramDiagram(l.Data, rep, o), l, l.Calls.Holds(), map[string]bool{}}
	d.ofService = true
	d.addCompanions()
	if slices.ContainsFunc(l.Calls, func(c *servicelog.Call) bool { return c.Server == servicelog.API }) {
		d.lanes = append(d.lanes, "API")
	}
	for _, r := range l.Requests {
		d.wideNote(r.Sent, r.Copy, plain, l.Label(r.Index))
		if word := map[servicelog.Kind]string{servicelog.Service: "response: ", servicelog.Job: "ends: "}[l.Kind]; word != "" {
			d.wideNote(r.Answered, r.Copy, map[servicelog.Outcome]style{servicelog.Done: good, servicelog.Unknown: cold}[r.Outcome], word+r.String())
		}
	}
	for _, c := range l.Calls {
		d.addCall(c)
	}
	for _, i := range l.Incidents {
		d.wideNote(i.Time, i.Copy, cold, strings.ToUpper(i.Kind))
	}
	d.sortMoments()
	return d.finish(d.livesAt)
}

// addCompanions adds a lane for each companion that has sent a call. All lanes then have the names of their services.
func (d serviceDiagram) addCompanions() {
	for _, name := range d.story.Calls.Companions() {
		d.lane[name], d.lanes = len(d.lanes), append(d.lanes, d.o.sanitize(name))
	}
	if d.story.Service == "" {
		return
	}
	for _, name := range []string{"A", "B"} {
		d.lanes[d.lane[name]] = d.o.sanitize(d.story.Service + " " + name)
	}
	servers := map[int][]string{}
	for _, c := range d.story.Calls {
		if _, isCompanion := d.lane[c.Server]; !isCompanion && c.Server != servicelog.API && !slices.Contains(servers[d.laneOf(c)], c.Server) {
			servers[d.laneOf(c)] = append(servers[d.laneOf(c)], c.Server)
		}
	}
	for lane, names := range servers {
		if len(names) == 1 {
			d.lanes[lane] = d.o.sanitize(strings.TrimPrefix(names[0], "data-"))
		}
	}
}

// laneOf returns the lane of a call's server.
func (d serviceDiagram) laneOf(c *servicelog.Call) int {
	switch lane, isCompanion := d.lane[c.Server]; {
	case c.Server == servicelog.API:
		return len(d.lanes) - 1
	case isCompanion:
		return lane
	case c.Data && d.resourceLane >= 0:
		return d.resourceLane
	}
	return service
}

func (d serviceDiagram) wideNote(time int64, name string, s style, text string) {
	d.note(time, name, s, d.plainEllipses(text))
	d.moments[len(d.moments)-1].wide = true
}

var roleWords = map[servicelog.Role]string{servicelog.Locks: "lock granted", servicelog.Denied: "lock refused", servicelog.Unlocks: "unlock"}

func (d serviceDiagram) addCall(c *servicelog.Call) {
	m := moment{time: c.At(), request: true, mark: mark{from: d.lane[c.Copy], to: d.laneOf(c), unknown: c.Lost || c.Answered == 0, whole: true}}
	m.labels = d.labelsOf(c)
	var named []Exchange
	if d.o.Diagnosis != nil {
		named = d.o.Diagnosis.Wire
	}
	i := slices.IndexFunc(named, func(x Exchange) bool { return x.Time == c.At() && x.Request == c.Text })
	switch {
	case i >= 0 && named[i].Harmful:
		m.style, m.request = bad, false
	case i >= 0, c.Failed && c.ServerError() != "":
		m.request = false
	case named != nil && len(d.story.Calls) > mostUnfolded:
		m.hidden = true
	}
	if c.HeldUntil != 0 && !d.held[c.Copy] { // later holds only keep the order, or follow from a fault
		if d.held[c.Copy] = true; c.From() == c.HeldUntil {
			d.wideNote(c.Sent, c.Copy, cold, "delayed: "+c.Short())
		} else {
			d.wideNote(c.Answered, c.Copy, cold, "response delayed: "+c.Short())
		}
	}
	if !m.hidden || c.Role != servicelog.Begins { // its COMMIT says enough, and a fold would take a line too
		d.moments = append(d.moments, m)
	}
}

// labelsOf returns the texts for the arrow of a call. Even the shortest has its table or key, and its answer.
func (d serviceDiagram) labelsOf(c *servicelog.Call) (labels []string) {
	before, after := "", ""
	switch word := roleWords[c.Role]; {
	case c.ServerError() != "":
		after = ": " + string(c.ServerError())
	case word != "" && !c.Failed && c.Answered != 0:
		before = word + ": "
	case c.Answer != "" && c.Answer != "response" && !strings.HasPrefix(c.Name, c.Answer):
		after = ": " + c.Answer
		if verb, _, _ := strings.Cut(c.Name, " "); c.IsSQL() && strings.HasPrefix(c.Answer, verb+" ") && c.Role == servicelog.Writes { // such as "INSERT 0 1"
			after = ": " + c.Answer[strings.LastIndex(c.Answer, " ")+1:] + " changed"
		}
	}
	for _, text := range []string{c.Brief(), c.Short(), strings.NewReplacer("SELECT … FROM", "SELECT", "INSERT INTO", "INSERT").Replace(c.Short())} {
		labels = append(labels, d.o.sanitize(d.plainEllipses(before+text+after)))
	}
	return labels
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
