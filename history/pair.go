package history

import (
	"bytes"
	"fmt"
	"math"
	"slices"
	"sort"
	"unicode/utf8"
)

// role is the role of a process, derived from its name.
type role uint8

const (
	clientRole role = iota
	remarkRole      // Harness, Nemesis
	resourceRole
)

func roleOf(process string) role {
	switch process {
	case Harness, Nemesis, Observer:
		return remarkRole
	case Resource:
		return resourceRole
	}
	return clientRole
}

// kindOf returns the kind of an operation by its name. It also knows the names that
// other tools use.
func kindOf(f []byte) Kind {
	switch string(f) {
	case Acquire, "lock":
		return KindAcquire
	case Renew:
		return KindRenew
	case Release, "unlock":
		return KindRelease
	case Check:
		return KindCheck
	case Write, "put":
		return KindWrite
	case Read, "get":
		return KindRead
	case "cas":
		return KindCAS
	case "append":
		return KindAppend
	case "add":
		return KindAdd
	case "txn":
		return KindTxn
	}
	return KindOther
}

// pairing builds a History from records: it pairs invocations with completions and
// replaces texts by numbers.
type pairing struct {
	h         *History
	order     order
	size      int64 // of the input in bytes, 0 if not known
	offset    func() int64
	processes *table
	keys      *table
	values    *table
	errors    *table
	clients   []client // by process number
	leases    map[int64]int32
}

// client is the state of a process at one point of the history.
type client struct {
	role   role
	open   int32 // index into Ops, -1 if no operation is open
	called int64 // time that the input gives for the open call
}

func newPairing(format Format, size int64, offset func() int64) *pairing {
	p := &pairing{
		h:         &History{Format: format, Terms: []Term{{}}},
		size:      size,
		offset:    offset,
		processes: newTable(),
		keys:      newTable(),
		values:    newTable(),
		errors:    newTable(""),
		leases:    map[int64]int32{},
	}
	p.order = newOrder(format == FormatJSONL, p.report)
	return p
}

// finish completes the history after the last record.
func (p *pairing) finish(truncated bool) *History {
	p.h.Processes = p.processes.names
	p.h.Keys = p.keys.names
	p.h.Values = p.values.names
	p.h.Errors = p.errors.names
	p.h.Truncated = truncated
	p.h.Timeless = p.order.timed == 0
	return p.h
}

// report is a reporter. It formats only assumptions that it lists, since a hostile
// history can break one on every line.
func (p *pairing) report(a Assumption, format string, args ...any) {
	if p.h.Broken == nil {
		p.h.Broken = map[Code]int64{}
	}
	if p.h.Broken[a.Code]++; p.h.Broken[a.Code] <= MaxAssumptions {
		a.Why = fmt.Sprintf(format, args...)
		p.h.Assumptions = append(p.h.Assumptions, a)
	}
}

func (p *pairing) broken(r *record, index int64, code Code, format string, args ...any) {
	p.report(Assumption{Code: code, Line: r.line, Index: index}, format, args...)
}

// processID returns the number of the process with the given name.
func (p *pairing) processID(name []byte) int32 {
	id := p.processes.id(name)
	if int(id) == len(p.clients) {
		p.clients = appendDoubling(p.clients, client{role: roleOf(string(name)), open: -1})
	}
	return id
}

// add processes one record. It returns an error if the record cannot be read.
func (p *pairing) add(r *record) error {
	if p.order.needsNormalizing(r) {
		p.order.normalize(r)
	}
	names := len(p.processes.names) + len(p.keys.names)
	if uint64(r.ttl) > maxTime || uint64(r.until) > maxTime {
		return fmt.Errorf("ttl %d, until %d: want 0 to %d ns", r.ttl, r.until, int64(maxTime))
	}
	id := p.processID(r.process)
	typ := Type(r.typ)
	called := int64(math.MinInt64)
	if c := &p.clients[id]; c.open >= 0 && typ != Invoke && !isRemark(typ, r.f) {
		called = c.called
	}
	index, time, duplicate, err := p.order.assign(r, called)
	if err != nil {
		return err
	}
	if duplicate && p.isDuplicate(r, id, index) {
		p.broken(r, index, DuplicateEvent, "index %d occurs again", index)
		return nil
	} else if duplicate {
		p.broken(r, index, ReusedIndex, "index %d occurs again, with another event", index)
		return nil
	}
	p.h.Events++
	switch {
	case !p.order.native || p.h.Misordered != "":
	case r.hasTime && r.time < p.order.stated && len(p.clients) > 1: // the lines of one process are in order anyway
		p.h.Misordered = fmt.Sprintf("line %d has an earlier time than a line before it", r.line)
	case r.otherTime:
		p.h.Misordered = fmt.Sprintf(`line %d has no "time", and fields such as "timestamp" are ignored`, r.line)
	}
	if r.unterminated {
		p.broken(r, index, Unterminated, "the line does not end with a line break, so a part of it may be missing")
	}
	switch p.clients[id].role {
	case remarkRole:
		p.h.Other = append(p.h.Other, r.event(index, time))
		return nil
	case resourceRole:
		return p.addResourceEvent(r, index, time)
	}
	switch typ {
	case Invoke:
		p.addInvocation(r, id, index, time)
	case OK, Fail, Info:
		p.addCompletion(r, id, index, time)
	default:
		p.broken(r, index, UnknownType, "type %s", quoted(r.typ))
	}
	if names < len(p.processes.names)+len(p.keys.names) && (bytes.ContainsRune(r.process, utf8.RuneError) || bytes.ContainsRune(r.key, utf8.RuneError)) {
		p.broken(r, index, UnreadableName, "process %s, key %s", quoted(r.process), quoted(r.key))
	}
	return nil
}

// isDuplicate reports whether an event equals the earlier one with the same index. It
// compares only events of clients, since others do not show who held a lock.
func (p *pairing) isDuplicate(r *record, id int32, index int64) bool {
	if p.clients[id].role != clientRole {
		return true
	}
	if typ := Type(r.typ); isRemark(typ, r.f) {
		return slices.ContainsFunc(p.h.Notices, func(n Notice) bool { return int64(n.Index) == index && n.Process == id })
	}
	ops := p.h.Ops
	after := sort.Search(len(ops), func(i int) bool { return int64(ops[i].Index) > index })
	for i := after - 1; i >= max(after-100, 0); i-- { // usually fewer than 100 are open at once
		op, eventType := &ops[i], Invoke
		eventTime := op.Call
		if int64(op.RetIndex) == index {
			eventType, eventTime = [...]Type{Unknown: Info, Done: OK, Failed: Fail}[op.Outcome], op.Ret
		} else if int64(op.Index) != index {
			continue
		}
		return op.Process == id && eventType == Type(r.typ) && op.Kind == kindOf(r.f) && (!r.hasTime || eventTime == r.time || eventTime == Never)
	}
	return false
}

// isRemark reports whether a client's event stands alone, so that it does not complete
// the open operation.
func isRemark(typ Type, f []byte) bool {
	return typ == Info && (string(f) == Lost || string(f) == Skip)
}

func (p *pairing) addResourceEvent(r *record, index, time int64) error {
	typ := Type(r.typ)
	if typ != OK && typ != Fail {
		p.h.Other = append(p.h.Other, r.event(index, time))
		return nil
	}
	a := Applied{
		Time:     time,
		Token:    r.token,
		HasToken: r.hasToken,
		Client:   p.processID(r.client),
		Key:      p.keys.id(r.key),
		Op:       -1,
		Index:    int32(index),
		Value:    p.valueID(r.value),
		Kind:     kindOf(r.f),
		Accepted: typ == OK,
	}
	if r.hasOp {
		if r.op < 0 || r.op >= math.MaxInt32 {
			return fmt.Errorf("op %d is not the index of an event", r.op)
		}
		a.Op = int32(r.op)
	}
	p.h.Applied = extend(p, p.h.Applied, a)
	return nil
}

func (p *pairing) valueID(b []byte) int32 {
	if b == nil {
		return -1
	}
	return p.values.id(b)
}

func (p *pairing) addInvocation(r *record, id int32, index, time int64) {
	c := &p.clients[id]
	if c.open >= 0 {
		p.broken(r, index, StillOpen, "process %s has event %d open",
			quoted(r.process), p.h.Ops[c.open].Index)
	}
	op := Op{
		Call:     time,
		Ret:      Never,
		Token:    r.token,
		HasToken: r.hasToken,
		Process:  id,
		Key:      p.keys.id(r.key),
		Index:    int32(index),
		RetIndex: -1,
		Value:    -1,
		Kind:     kindOf(r.f),
	}
	if op.Kind == KindOther {
		p.broken(r, index, UnknownF, "operation %s", quoted(r.f))
	}
	if op.Kind != KindRead { // the value of a read is known only when it returns
		op.Value = p.valueID(r.value)
	}
	if op.Kind == KindAcquire && r.until > 0 {
		p.h.waits = appendDoubling(p.h.waits, wait{index: op.Index, until: r.until})
	}
	c.open, c.called = int32(len(p.h.Ops)), r.time
	if !r.hasTime {
		c.called = math.MinInt64
	}
	p.h.Ops = extend(p, p.h.Ops, op)
}

func (p *pairing) addCompletion(r *record, id int32, index, time int64) {
	if isRemark(Type(r.typ), r.f) {
		if string(r.f) == Lost {
			p.h.Notices = append(p.h.Notices, Notice{
				Time: time, Until: r.until, Process: id, Key: p.keys.id(r.key), Index: int32(index), Inferred: string(r.error) == Inferred,
			})
		} else {
			p.h.Other = append(p.h.Other, r.event(index, time))
		}
		return
	}
	c := &p.clients[id]
	if c.open < 0 {
		p.broken(r, index, NoInvocation, "process %s has no open operation", quoted(r.process))
		return
	}
	op := &p.h.Ops[c.open]
	c.open = -1
	if key := p.keys.names[op.Key]; len(r.key) > 0 && key != string(r.key) {
		if key != "" {
			p.broken(r, index, Mismatch, "key %s, but event %d of process %s has key %s",
				quoted(r.key), op.Index, quoted(r.process), quoted(key))
			return
		}
		op.Key = p.keys.id(r.key)
	}
	if kindOf(r.f) != op.Kind {
		p.broken(r, index, Mismatch, "operation %s does not complete event %d of process %s",
			quoted(r.f), op.Index, quoted(r.process))
		return
	}
	op.RetIndex = int32(index)
	if r.hasToken {
		op.Token, op.HasToken = r.token, true
	}
	if len(r.error) > 0 {
		op.Error = p.errors.id(r.error)
	}
	switch Type(r.typ) {
	case OK:
		op.Ret, op.Outcome = time, Done
		if r.value != nil {
			op.Value = p.values.id(r.value)
		}
		op.Term = p.termID(r)
	case Fail:
		op.Ret, op.Outcome, op.Term = time, Failed, p.termID(r)
		op.Delivery = r.delivery
	default:
		p.h.unclear = append(p.h.unclear, completion{index: op.RetIndex, time: time, thrown: r.thrown})
	}
}

// termID returns the index in History.Terms of what an answer promised. It looks up only
// terms without a deadline, since deadlines hardly ever repeat.
func (p *pairing) termID(r *record) int32 {
	t := Term{TTL: r.ttl, Until: r.until}
	if t == (Term{}) {
		return 0
	}
	if t.Until == 0 {
		if n, found := p.leases[t.TTL]; found {
			return n
		}
	}
	p.h.Terms = extend(p, p.h.Terms, t)
	n := int32(len(p.h.Terms) - 1)
	if t.Until == 0 {
		p.leases[t.TTL] = n
	}
	return n
}

// extend appends v to one of the large slices of a history. When the slice is full,
// extend estimates from the size of the input how much room the whole history needs, so
// that a large history is neither copied nor held twice. If the size is unknown, extend
// doubles the capacity; the unused part takes up no real memory.
func extend[T any](p *pairing, s []T, v T) []T {
	if len(s) < cap(s) {
		return append(s, v)
	}
	n := len(s)
	more := max(1<<10, n)
	if done := p.offset(); n >= 1<<10 && p.size > done && done > 0 {
		rest := float64(n) * float64(p.size-done) / float64(done)
		more = max(1<<10, int(rest*1.02))
	}
	return append(append(make([]T, 0, n+more), s...), v)
}
