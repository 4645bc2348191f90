package reports

import (
	"bufio"
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"
	"sort"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
)

// Diagram draws events as a sequence diagram in text: time on the left, then one column
// each for the first client, the lock service, the other clients and the resource. If rep
// has a violation, it shows the clients of the witness. For a long history, it shows only
// the witness and its surroundings. Events must be in order; rep may be nil.
//
// The picture shows what the history says, in its order, and adds four things:
//   - the end of a lease during which somebody else was granted the lock, at the
//     earliest possible time (invocation of the acquire or renewal, plus TTL);
//   - the departure of a request that was queued while its client was frozen,
//     directly before its effect, without a time;
//   - the end of that client's freeze, directly before that departure and without a
//     time, if the history records it only later;
//   - the requests in o.Diagnosis, each with its answer.
//
// Repeated attempts and renewals fold into one line.
func Diagram(w io.Writer, events []history.Event, rep *checker.Report, o Options) error {
	out := bufio.NewWriter(w)
	buildDiagram(events, rep, o).draw(out)
	return out.Flush()
}

// buildDiagram turns events into rows, which each output format draws in its own way.
func buildDiagram(events []history.Event, rep *checker.Report, o Options) *diagram {
	if rep == nil {
		rep = &checker.Report{}
	}
	if l := worklog.Read(events); l != nil {
		return buildProgramDiagram(l, rep, o)
	}
	if l := servicelog.Read(events); l != nil {
		return buildServiceDiagram(l, rep, o)
	}
	d := newDiagram(events, rep, o)
	d.recordHolds(events)
	for _, e := range events {
		d.addEvent(e)
	}
	d.fold()
	return d
}

// Limits of a drawing.
const (
	maxRows         = 64 // up to this many rows, all are shown
	edgeRows        = 24 // rows shown at each end of a longer history if there is no witness
	contextRows     = 2  // rows shown around each row of a witness
	screenRows      = 24 // more rows than this begin and end near the witness
	maxBufferedRows = 4096
)

// life is the state that a client's lifeline shows.
type life byte

const (
	idle   life = iota
	holds       // the client believes that it holds the lock
	frozen      // the client cannot run
)

// client is the state of a client at one point of the history.
type client struct {
	name   string
	lane   int
	faults []string // faults now in effect on the client
	open   *operation
	grant  int // number of the client's current grant, counted over all clients; 0 for none
	token  *int64
	holds  []checker.Period // the client's holds of the lock that is shown, in order
	// believed[i] is the latest end of belief among holds[:i+1], which may overlap.
	believed []int64
}

// believesAt reports whether the client believes at time t that it holds the lock.
func (c *client) believesAt(t int64) bool {
	n := confirmedBy(c.holds, t)
	return n > 0 && t < c.believed[n-1]
}

// addHold appends the client's next hold.
func (c *client) addHold(p checker.Period) {
	latest := p.Believed
	if n := len(c.believed); n > 0 {
		latest = max(latest, c.believed[n-1])
	}
	c.holds, c.believed = append(c.holds, p), append(c.believed, latest)
}

// confirmedBy returns how many of the ordered holds were confirmed at or before time t.
func confirmedBy(holds []checker.Period, t int64) int {
	return sort.Search(len(holds), func(i int) bool { return holds[i].Confirmed > t })
}

// operation is an invocation that may still be open.
type operation struct {
	history.Event
	client  *client
	grant   int
	token   *int64
	queued  bool // invoked while the client was frozen
	applied bool // the resource has recorded it
	ok      bool // the client was told that it succeeded
	repeats repetition
}

// row is one line of the picture.
type row struct {
	time       int64 // -1 for none
	index      int64 // of the event
	before     int   // operations invoked before the row
	after      int   // operations invoked up to and including the row
	lives      []life
	twoHolders bool // several clients believe that they hold the lock
	essential  bool // part of the witness, or needed to understand it
	decisive   bool // it shows a request of the diagnosis
	marks      []mark
	op         *operation // that the row begins or ends, or nil
	until      int64      // time of the last event that is folded into the row, or 0
}

// mark is an arrow or a note in a row. If the lanes from and to differ, it is an arrow
// between them. Otherwise it is a note at that lane. labels holds the texts to choose
// from, the longest first. The first one that fits is drawn.
type mark struct {
	from, to int
	labels   []string
	style    style
	unknown  bool // outcome unknown: the arrow is dotted
	lost     bool // the message was lost: the arrow ends on the way, with the label behind it
	sign     rune // drawn on the lifeline, 0 for none
	wide     bool // the note may cover other lifelines
	whole    bool // no label may be cut: if none fits on the arrow, the label stands at the sender, across other lanes
	wire     bool // a request on the wire; the labels are the request and its answer
}

type diagram struct {
	o             Options
	rep           *checker.Report
	glyphs        glyphs
	shownKey      string         // lock that is shown
	witness       map[int64]bool // events of the witnesses
	clients       map[string]*client
	lanes         []string // titles; lane 1 is the lock service, or the object if there is no lock
	resourceLane  int      // lane of the resource, -1 for none
	hiddenClients map[string]bool
	freezes       map[string]bool // faults that keep clients from running
	shared        bool            // several clients may hold the lock, so only the times in crowds are marked
	crowds        []checker.Overlap
	pause         *record.Pause // of one thread, or nil
	ofProgram     bool          // the lanes are copies of a whole program, and all rows are shown
	ofService     bool          // that program is a service

	rows         []row
	ops          int
	grants       int
	dropped      bool                 // rows were dropped
	exchanges    []Exchange           // not drawn yet, in order
	expiries     []expiry             // not drawn yet, in order
	newestWriter int                  // newest grant with a write that the resource accepted
	writes       map[int64]*operation // shown writes not yet applied, by index
	records      bool                 // the resource records what it applies
	last         int64
}

func newDiagram(events []history.Event, rep *checker.Report, o Options) *diagram {
	d := &diagram{
		o: o, rep: rep, glyphs: unicodeGlyphs, resourceLane: -1,
		witness: map[int64]bool{}, clients: map[string]*client{}, hiddenClients: map[string]bool{}, freezes: map[string]bool{}, writes: map[int64]*operation{},
	}
	if o.ASCII {
		d.glyphs = asciiGlyphs
	}
	if o.Diagnosis != nil {
		d.exchanges = o.Diagnosis.Wire
	}
	names := d.addReleasers(events, d.addSenders(d.fromWitnesses(), events))
	names = d.addPaused(events, names)
	hasLock, hasResource := false, false
	seen := map[string]bool{}
	var inOrder, proving []string
	for _, e := range events {
		switch {
		case e.Process == history.Resource:
			d.records, hasResource = true, true
		case isClient(e.Process):
			hasResource = hasResource || isObjectOperation(e.F)
			hasLock = hasLock || !isObjectOperation(e.F)
			if d.shownKey == "" {
				d.shownKey = e.Key
			}
			if !seen[e.Process] {
				seen[e.Process] = true
				inOrder = append(inOrder, e.Process)
			}
			if d.witness[e.Index] && len(proving) < 4 && !slices.Contains(proving, e.Process) {
				proving = append(proving, e.Process)
			}
		}
	}
	if len(names) == 0 {
		names = proving // nobody held a lock: show the clients of the witness
	}
	for _, name := range inOrder {
		if len(names) < 2 && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	// Sort the clients by their first event.
	sort.SliceStable(names, func(i, j int) bool { return slices.Index(inOrder, names[i]) < slices.Index(inOrder, names[j]) })
	if len(names) == 0 {
		d.lanes = append(d.lanes, "no client") // the run ended before any client acted
	}
	middle := "lock service"
	if hasResource && !hasLock && !d.records {
		middle, d.resourceLane = "object", service
	}
	for i, name := range names {
		if i == 1 {
			d.lanes = append(d.lanes, middle)
		}
		d.clients[name] = &client{name: name, lane: len(d.lanes)}
		d.lanes = append(d.lanes, "client "+o.sanitize(name))
	}
	if len(names) < 2 {
		d.lanes = append(d.lanes, middle)
	}
	if hasResource && d.resourceLane < 0 {
		d.resourceLane = len(d.lanes)
		d.lanes = append(d.lanes, "resource")
	}
	for _, name := range declaredClients(events) { // a fault on a process also names its threads that did nothing
		seen[name] = true
	}
	for name := range seen {
		if d.clients[name] == nil {
			d.hiddenClients[name] = true
		}
	}
	return d
}

// fromWitnesses collects the events of all witnesses on the lock of the first
// violation. It returns their clients.
func (d *diagram) fromWitnesses() []string {
	var names []string
	for _, p := range d.rep.Properties {
		if p.Verdict != checker.Violated || p.Witness == nil || d.shownKey != "" && p.Witness.Key != d.shownKey {
			continue
		}
		var holders []string
		for _, h := range p.Witness.Holds {
			if !slices.Contains(holders, h.Process) {
				holders = append(holders, h.Process)
			}
		}
		if names == nil {
			names = holders
			d.shownKey = p.Witness.Key
		}
		for _, name := range holders {
			if !slices.Contains(names, name) && len(names) < 4 {
				names = append(names, name)
			}
		}
		for _, index := range p.Witness.Events {
			d.witness[index] = true
		}
	}
	return names
}

// addReleasers adds to names the clients whose release may have freed the lock before it was
// granted a second time.
func (d *diagram) addReleasers(events []history.Event, names []string) []string {
	lease := d.rep.Property(checker.Lease)
	if lease == nil || lease.Cause != checker.GrantedTwice || lease.Witness.Key != d.shownKey {
		return names
	}
	first, second := lease.Witness.Holds[0].From, lease.Witness.Holds[1].From
	releases := map[string]int64{} // for each client, the index of its last release that may have taken effect between the two grants
	for _, e := range events {
		switch {
		case e.F != history.Release || e.Key != d.shownKey:
		case e.Type == history.Invoke && e.Time < second:
			releases[e.Process] = e.Index
		case e.Type == history.Fail || e.Type == history.OK && e.Time < first:
			delete(releases, e.Process)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(releases)) {
		if !slices.Contains(names, name) && len(names) < 4 {
			names = append(names, name)
			d.witness[releases[name]] = true
		}
	}
	return names
}

// declaredClients returns the clients that lockcheck has started.
func declaredClients(events []history.Event) []string {
	var capabilities map[string][]string
	if i := slices.IndexFunc(events, func(e history.Event) bool { return e.Process == history.Harness && e.F == record.ClientsEvent }); i >= 0 {
		_ = json.Unmarshal(events[i].Value, &capabilities) // a value that cannot be read declares none
	}
	return slices.Collect(maps.Keys(capabilities))
}

func isClient(process string) bool {
	return process != history.Harness && process != history.Nemesis && process != history.Resource && process != history.Observer
}

const service = 1 // lane of the lock service

func (d *diagram) addEvent(e history.Event) {
	d.addExchanges(e.Time)
	d.addExpiries(e.Time)
	d.last = max(d.last, e.Time)
	switch {
	case e.Process == history.Nemesis:
		d.addFault(e)
	case e.Process == history.Resource:
		d.addResourceEvent(e)
	case e.Process == history.Harness:
		d.addPause(e)
	case isClient(e.Process):
		// A check is drawn and counted when it completes.
		if e.Type == history.Invoke && (e.F != history.Check || d.clients[e.Process] == nil) {
			d.ops++
		}
		if c := d.clients[e.Process]; c != nil && (!d.isElsewhere(e) || d.witness[e.Index]) {
			d.addClientEvent(c, e)
		}
	}
}

// addRow appends a row for the event with the current state.
func (d *diagram) addRow(e history.Event, time int64, marks ...mark) {
	r := row{time: time, index: e.Index, before: d.ops, after: d.ops, essential: d.witness[e.Index], marks: marks}
	if isClient(e.Process) && (e.Type == history.Invoke) != (e.F == history.Check) {
		r.before--
	}
	r.lives = make([]life, len(d.lanes))
	eventTime, believe := e.Time, 0
	for _, c := range d.clients {
		switch {
		case d.frozen(c):
			r.lives[c.lane] = frozen
		case c.believesAt(eventTime):
			r.lives[c.lane] = holds
		}
		if c.believesAt(eventTime) {
			believe++
		}
	}
	r.twoHolders = believe > 1 && (!d.shared || slices.ContainsFunc(d.crowds, func(o checker.Overlap) bool { return o.From <= eventTime && eventTime <= o.To }))
	d.rows = append(d.rows, r)
	if len(d.rows) >= maxBufferedRows {
		d.dropHiddenRows()
	}
}

// dropHiddenRows drops rows that will not be drawn, so that memory does not grow with the
// history: those far from the witness or, without one, in the middle.
func (d *diagram) dropHiddenRows() {
	half := len(d.rows) / 2
	near := make([]bool, len(d.rows))
	for i, r := range d.rows {
		near[i] = near[i] || i < edgeRows || i >= half
		for j := max(0, i-contextRows); r.essential && j <= min(i+contextRows, len(d.rows)-1); j++ {
			near[j] = true
		}
	}
	kept := d.rows[:0]
	for i, r := range d.rows {
		if near[i] {
			kept = append(kept, r)
		}
	}
	clear(d.rows[len(kept):])
	d.rows, d.dropped = kept, true
}

func (d *diagram) addClientEvent(c *client, e history.Event) {
	if e.Type == history.Invoke {
		d.addInvocation(c, e)
		return
	}
	if e.F == history.Lost {
		m := mark{from: c.lane, to: c.lane, labels: []string{"told: lock lost", "lost"}, style: bad}
		if e.Error == history.Inferred {
			m.labels, m.style = []string{"the hold's log ends", "log ends"}, faint
		}
		d.addRow(e, e.Time, m)
		return
	}
	op := c.open
	if op == nil || op.F != e.F {
		return // a remark, or the end of an operation that began before the first event shown
	}
	c.open = nil
	d.addCompletion(op, e)
	if e.Type == history.Fail || !d.records {
		delete(d.writes, op.Index) // the resource will not record it
	}
}

func (d *diagram) addInvocation(c *client, e history.Event) {
	op := &operation{Event: e, client: c, grant: c.grant, token: c.token, queued: d.frozen(c)}
	c.open = op
	if e.Token != nil {
		op.token = e.Token
	}
	if e.F == history.Write {
		d.writes[e.Index] = op
	}
	switch {
	case e.Error == history.Inferred:
	case op.queued && e.F != history.Check:
		d.addRow(e, e.Time, mark{from: c.lane, to: c.lane, labels: []string{e.F + " is queued", e.F + " queued", "queued"}, style: cold})
	case e.F == history.Check: // the client itself answers it
	default:
		d.addRequest(op, e, e.Time)
	}
}

// isObjectOperation reports whether an operation acts on the protected object rather than
// on the lock.
func isObjectOperation(f string) bool {
	switch f {
	case history.Acquire, history.Renew, history.Release, history.Check, history.Lost:
		return false
	}
	return true
}

// isRead reports whether f names a read, in our own histories or in imported ones.
func isRead(f string) bool { return f == history.Read || f == "get" }

// addRequest draws the arrow of an invocation.
func (d *diagram) addRequest(op *operation, e history.Event, time int64) {
	f := d.o.sanitize(op.F)
	if op.Error == history.AlreadyHeld {
		f = history.Renew
	}
	m := mark{from: op.client.lane, to: service, labels: []string{f}}
	if isObjectOperation(op.F) {
		m.to = d.resourceLane
	} else if d.isElsewhere(op.Event) {
		m.labels = []string{f + " " + d.o.sanitize(op.Key), f + " another lock", f + " other"}
	}
	switch v := d.formatValue(op.Value); {
	case op.F == history.Write && op.token != nil:
		t := fmt.Sprint(*op.token)
		m.labels = []string{f + " " + v + ", token " + t, f + ", token " + t, f + " #" + t, f}
	case op.F == history.Write, isObjectOperation(op.F) && !isRead(op.F) && len(op.Value) > 0:
		m.labels = []string{f + " " + v, f}
	}
	d.addRow(e, time, m)
	d.rows[len(d.rows)-1].op = op
}

// isElsewhere reports whether an event concerns another lock than the one that is shown.
func (d *diagram) isElsewhere(e history.Event) bool { return e.Key != "" && e.Key != d.shownKey }

// formatValue formats a written or read value.
func (d *diagram) formatValue(raw json.RawMessage) string {
	if len(raw) == 0 {
		return "nothing"
	}
	return d.o.truncate(d.o.sanitize(string(raw)), 28)
}

func (d *diagram) addCompletion(op *operation, e history.Event) {
	c := op.client
	if e.F == history.Check {
		d.addCheck(op, e)
		return
	}
	if op.queued {
		d.addThaw(c, e)
	}
	if op.queued && !op.applied {
		if e.Type != history.OK && isObjectOperation(e.F) {
			// Nobody else saw the request, so nobody knows where it got lost.
			d.addRow(e, e.Time, mark{from: c.lane, to: c.lane, lost: true, style: d.outcomeStyle(e.Type),
				labels: []string{op.F, d.outcomeWithReason(e)}, unknown: e.Type == history.Info})
			return
		}
		d.addRequest(op, e, -1)
	}
	if e.Type == history.OK && (e.F == history.Acquire || e.F == history.Renew) && !d.isElsewhere(e) {
		d.recordGrant(c, e)
	}
	reply := mark{from: service, to: c.lane, style: d.outcomeStyle(e.Type), unknown: e.Type == history.Info}
	switch {
	case e.F == history.Write && op.applied:
		if e.Type == history.OK || e.Type == history.Fail {
			op.ok = e.Type == history.OK
			return // the resource's own record has already drawn the answer
		}
		d.addRow(e, e.Time, mark{from: c.lane, to: c.lane, labels: []string{d.outcomeWithReason(e)}, style: bad, wide: true})
		return
	case isObjectOperation(e.F):
		reply.from = d.resourceLane
	}
	switch {
	case e.Type != history.OK:
		reply.labels = []string{d.outcomeWithReason(e), outcomeWord(e)}
	case e.Error == history.AlreadyHeld:
		reply.labels = []string{"renewed", "ok"}
	case e.F == history.Acquire && e.Token != nil:
		t := fmt.Sprint(*e.Token)
		reply.labels = []string{"granted, token " + t, "ok, token " + t, "ok #" + t, "ok"}
	case e.F == history.Acquire:
		reply.labels = []string{"granted", "ok"}
	case e.F == history.Renew:
		reply.labels = []string{"renewed", "ok"}
	case e.F == history.Release:
		reply.labels = []string{"released", "ok"}
	case isRead(e.F), e.F == "txn":
		reply.labels = []string{d.formatValue(e.Value), "ok"}
	case e.F == history.Write && d.records:
		op.ok = true
		reply.labels = []string{"ok, not applied yet", "ok, not applied", "ok"}
	default:
		reply.labels = []string{"ok"}
	}
	d.addRow(e, e.Time, reply)
	d.rows[len(d.rows)-1].op, op.repeats = op, repetitionOf(c, e)
	if op.Error == history.Inferred {
		d.rows[len(d.rows)-1].before-- // the row stands for the whole operation
	}
}

// frozen reports whether a fault keeps a client from running.
func (d *diagram) frozen(c *client) bool {
	return slices.ContainsFunc(c.faults, func(fault string) bool { return d.freezes[fault] })
}

// addThaw draws that a frozen client runs again, as e proves. It does nothing if the
// client is not frozen.
func (d *diagram) addThaw(c *client, e history.Event) {
	if !d.frozen(c) {
		return
	}
	c.faults = slices.DeleteFunc(c.faults, func(f string) bool { return d.freezes[f] })
	d.addRow(e, -1, mark{from: c.lane, to: c.lane, labels: []string{"RESUMED"}, style: cold})
}

// recordGrant records a grant or a renewal.
func (d *diagram) recordGrant(c *client, e history.Event) {
	if e.F == history.Acquire {
		d.grants++
		c.grant, c.token = d.grants, nil
	}
	if e.Token != nil {
		c.token = e.Token
	}
}

func (d *diagram) addCheck(op *operation, e history.Event) {
	c := op.client
	label := "check: " + outcomeWord(e)
	switch {
	case e.Type != history.OK:
	case string(e.Value) == "true":
		label = "check: I hold"
	case string(e.Value) == "false":
		label = "check: I do not hold"
	default:
		label = "check: " + d.formatValue(e.Value)
	}
	d.ops++
	d.addRow(e, e.Time, mark{from: c.lane, to: c.lane, labels: []string{label, "check"}})
}

func (d *diagram) outcomeStyle(t history.Type) style {
	if t == history.OK {
		return plain
	}
	return cold
}

// outcomeWord returns the outcome of a failed or unknown operation in one word.
func outcomeWord(e history.Event) string {
	switch {
	case e.Type == history.Info:
		return "unknown"
	case e.F == history.Acquire:
		return "refused"
	}
	return "failed"
}

// outcomeWithReason returns the outcome with its reason.
func (d *diagram) outcomeWithReason(e history.Event) string {
	if e.Error == "" {
		return outcomeWord(e)
	}
	return outcomeWord(e) + ": " + d.o.sanitize(e.Error)
}

// addResourceEvent draws a request that the resource applied or rejected.
func (d *diagram) addResourceEvent(e history.Event) {
	if e.Key != "" && e.Key != d.shownKey {
		return
	}
	op := d.causeOf(e)
	verdict := mark{from: d.resourceLane, to: d.resourceLane, labels: []string{"ACCEPTED"}, style: good}
	if e.Type == history.Fail {
		verdict.labels = []string{"REJECTED"}
	}
	if e.F == history.Write && op != nil {
		switch {
		case e.Type == history.Fail:
			if op.grant < d.newestWriter {
				verdict.labels = []string{"REJECTED (stale)", "REJECTED"}
			}
		case op.grant < d.newestWriter:
			// Only the checker decides whether that is a violation.
			if p := d.rep.Property(checker.Fence); p != nil && p.Verdict == checker.Violated {
				verdict.labels, verdict.style = []string{"ACCEPTED (stale)", "STALE"}, bad
			}
		default:
			d.newestWriter = op.grant
		}
	}
	if e.F == history.Read {
		return // the answer to the client shows the same
	}
	if op == nil {
		who := e.Client
		if who == "" {
			who = "an unknown client"
		}
		verdict.labels = []string{d.o.sanitize(who) + "'s " + d.o.sanitize(e.F) + " " + verdict.labels[0], verdict.labels[0]}
		if e.Client == "" || d.clients[e.Client] != nil {
			d.addRow(e, e.Time, verdict)
		}
		return
	}
	op.applied = true
	delete(d.writes, op.Index)
	if op.client.open != op {
		// The client had got its answer earlier. A write in a transaction, for example,
		// is applied only when the transaction commits.
		write := d.o.sanitize(op.client.name) + "'s " + d.o.sanitize(op.F)
		verdict.labels = []string{write + " " + d.formatValue(op.Value) + " " + verdict.labels[0], write + " " + verdict.labels[0], verdict.labels[0]}
		d.addRow(e, e.Time, verdict)
		return
	}
	if op.queued {
		d.addThaw(op.client, e)
		d.addRequest(op, e, -1)
	}
	verdict.to = op.client.lane
	d.addRow(e, e.Time, verdict)
	d.rows[len(d.rows)-1].essential = d.rows[len(d.rows)-1].essential || d.witness[op.Index]
}

// causeOf returns the write of a shown client that caused the resource's event.
func (d *diagram) causeOf(e history.Event) *operation {
	if e.Op != nil {
		return d.writes[*e.Op]
	}
	if c := d.clients[e.Client]; c != nil && c.open != nil && c.open.F == e.F {
		return c.open
	}
	return nil
}

func (d *diagram) addFault(e history.Event) {
	fault := record.FaultKind(e)
	kind := d.o.sanitize(fault)
	label := map[history.Type]string{history.OK: kind + " begins", history.Info: kind + " ends"}[e.Type]
	if e.Type == history.OK && e.FreezesClients() {
		d.freezes[fault] = true
	}
	if d.freezes[fault] {
		label = map[history.Type]string{history.OK: "PAUSED", history.Info: "RESUMED"}[e.Type]
	}
	switch e.Type {
	case history.Fail:
		d.addRow(e, e.Time, mark{from: service, to: service, labels: []string{kind + " failed: " + d.o.sanitize(e.Error), kind + " failed"}, style: bad, wide: true})
	case history.OK, history.Info:
		var marks []mark
		var servers []string
		for _, name := range e.Targets() {
			c := d.clients[name]
			switch {
			case c == nil && !d.hiddenClients[name]:
				servers = append(servers, d.o.sanitize(name))
			case c == nil, slices.Contains(c.faults, fault) == (e.Type == history.OK):
				// The client is not shown, or the event changes nothing for it.
			default:
				c.faults = slices.DeleteFunc(c.faults, func(f string) bool { return f == fault })
				if e.Type == history.OK {
					c.faults = append(c.faults, fault)
				}
				marks = append(marks, mark{from: c.lane, to: c.lane, labels: []string{label, kind}, style: cold})
			}
		}
		if len(servers) > 0 {
			marks = append(marks, mark{from: service, to: service, labels: []string{label + ": " + strings.Join(servers, ", "), label, kind}, style: cold})
		}
		if len(marks) == 0 {
			return
		}
		d.addRow(e, e.Time, marks...)
	default: // injection begins: the fault is drawn once it is in effect
		return
	}
	d.rows[len(d.rows)-1].essential = len(d.witness) > 0
}

// expiry is the end of a lease, or of a client's own deadline, to be drawn.
type expiry struct {
	client *client
	time   int64
	lease  bool
}

// recordHolds records who held the lock, and chooses the lease ends to draw: those of
// clients that still believed that they held the lock when another client got it.
func (d *diagram) recordHolds(events []history.Event) {
	h, err := history.FromEvents(events)
	if err != nil {
		return // an unreadable history shows no holds
	}
	held := checker.Holds(h, checker.Options{})
	all := held.Periods
	d.shared = checker.ModelOf(h).Shared()
	d.crowds = slices.DeleteFunc(held.Overlaps, func(o checker.Overlap) bool { return h.Keys[all[o.B].Key] != d.shownKey })
	all = slices.DeleteFunc(all, func(p checker.Period) bool { return h.Keys[p.Key] != d.shownKey })
	for i := range all {
		p := &all[i]
		c := d.clients[h.Processes[p.Process]]
		if c == nil {
			continue
		}
		c.addHold(*p)
		later := all[confirmedBy(all, p.Confirmed):]
		outlived := slices.ContainsFunc(later[:confirmedBy(later, p.Believed-1)], func(o checker.Period) bool {
			return !o.Resumed && o.Process != p.Process && d.clients[h.Processes[o.Process]] != nil
		})
		if outlived && p.Expiry > 0 {
			d.expiries = append(d.expiries, expiry{c, p.Expiry, true})
		}
		if p.End == checker.EndDeadline {
			d.expiries = append(d.expiries, expiry{c, p.Believed, false})
		}
	}
	slices.SortStableFunc(d.expiries, func(x, y expiry) int {
		return cmp.Or(cmp.Compare(x.time, y.time), cmp.Compare(x.client.lane, y.client.lane))
	})
}

// addExpiries draws the leases and deadlines that ended before the given time.
func (d *diagram) addExpiries(time int64) {
	for ; len(d.expiries) > 0 && d.expiries[0].time < time; d.expiries = d.expiries[1:] {
		x := d.expiries[0]
		e := history.Event{Index: -1, Time: x.time, Type: history.Info, Process: history.Harness}
		name := d.o.sanitize(x.client.name)
		m := mark{from: x.client.lane, to: x.client.lane, labels: []string{name + "'s own deadline", "deadline"}, style: cold, sign: d.glyphs.expiry}
		if x.lease {
			m.from, m.to, m.labels = service, service, []string{name + "'s lease ends", "lease ends"}
		}
		d.addRow(e, x.time, m)
		d.rows[len(d.rows)-1].essential = len(d.witness) > 0
	}
}

// meanings returns what the legend says about a thick lifeline, and about the mark for two of them.
func (d *diagram) meanings() (one, two string) {
	switch {
	case d.ofService:
		return "relies on a lock", "both rely on a lock"
	case d.ofProgram:
		return "works", "both work"
	case d.shared:
		return "believes it holds", "too many believe they hold"
	}
	return "believes it holds", "two believe they hold"
}

func milliseconds(ns int64) string { return fmt.Sprintf("%.1f", float64(ns)/float64(time.Millisecond)) }
