package checker

import (
	"cmp"
	"fmt"
	"slices"
	"sort"

	"github.com/lockcheck/lockcheck/checker/models"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/check/group"
)

// Classes of violations of a protected register, which shrinking preserves.
const (
	classLostUpdate = "lost update"
	classStale      = "stale read"
	classUnwritten  = "read of a value that was not written"
	classFuture     = "read before its write"
)

// classStories says what each class means for the data.
var classStories = map[string]string{
	classLostUpdate: "an update was lost",
	classStale:      "a client read a value that had been replaced",
	classUnwritten:  "a client read a value that nobody had written",
	classFuture:     "a client read a value before it was written",
}

// breach is one violation of State with its proof.
type breach struct {
	class string
	why   string
	key   int32
	time  int64
	ops   []int32 // positions in History.Ops
}

// stateCase judges the registers of one history.
type stateCase struct {
	h        *history.History
	zones    *registerZones
	breaches int
	first    *breach
}

func (c *stateCase) found(b breach) {
	c.breaches++
	if c.first == nil || b.time < c.first.time {
		c.first = &b
	}
}

// checkState decides the property State: the register that the lock protects behaves
// as if the sections under the lock ran one at a time.
//
// Within a section, a read and the write that follows it form one update. The update
// is lost if another section's update began from the same value, which had been
// written only once, or if another write came between the two. In addition, all
// reads and writes must fit one register.
//
// CheckModel judges other objects.
func checkState(h *history.History, o Options) Property {
	p, _ := stateOf(h, o, countKinds(h))
	return p
}

func stateOf(h *history.History, o Options, seen *census) (Property, string) {
	p := Property{Name: State, Convention: "register/2"}
	if op := seen.backward; op != nil {
		return undecided(State, fmt.Sprintf("operation at index %d returns before its call", op.Index)), ""
	}
	skip, other := otherObjects(h, seen)
	p.Verdict = NotApplicable
	switch {
	case seen.counts[history.KindRead]+seen.counts[history.KindWrite] == 0 && other == "":
		p.Why = "the history has no register operations"
		return p, ""
	case seen.counts[history.KindRead] == 0 && other == "":
		p.Why = "no read shows what a register held"
		return p, ""
	}
	h = resolve(h)
	c := &stateCase{h: h}
	var open []history.Op // operations on keys that need a search
	reads := 0
	n := 0
	groups := byKey(h)
	var ops []int32
	for key := range h.Keys {
		all := groups.Of(int32(key))
		ops = slices.Grow(ops[:0], len(all))
		for _, i := range all {
			if k := h.Ops[i].Kind; k == history.KindRead || k == history.KindWrite {
				ops = append(ops, i)
			}
		}
		if len(ops) == 0 || skip != nil && skip[key] {
			continue
		}
		n += len(ops)
		for _, i := range ops {
			if h.Ops[i].Kind == history.KindRead && h.Ops[i].Outcome == history.Done {
				reads++
			}
		}
		if !c.register(all, ops) {
			for _, i := range ops {
				if h.Ops[i].Outcome != history.Failed {
					open = append(open, h.Ops[i])
				}
			}
		}
	}
	if b := c.first; b != nil {
		p.Verdict = Violated
		p.Why = b.why
		p.Count = c.breaches
		p.First = b.time
		p.Story = classStories[b.class]
		p.Cause = b.class
		if c.breaches > 1 {
			p.Why += fmt.Sprintf(" (the first of %d violations)", c.breaches)
		}
		p.Witness = &Witness{Why: b.why, Key: h.Keys[b.key], Events: operationsEvents(h, b.ops)}
		return p, b.class
	}
	if len(open) > 0 {
		slices.SortFunc(open, func(a, b history.Op) int { return cmp.Compare(a.Call, b.Call) })
		part := *h
		part.Ops = open
		o.Model = models.Register
		if q, class := checkModel(&part, o); q.Verdict == Violated || q.Verdict == Unknown {
			q.Name = State
			q.Convention = p.Convention
			return q, class
		}
	}
	switch {
	case reads > 0:
		p.Verdict = Held
		p.Why = fmt.Sprintf("%s, %s, fit one register", plural(n, "operation", "operations"), plural(reads, "of them a read", "of them reads"))
	case other != "":
		p.Why = other
	default:
		p.Why = "no read shows what a register held"
	}
	return p, ""
}

// register judges one register. all holds the key's operations; ops holds only its reads
// and writes. register returns false if only a search can decide whether they fit. This
// is the case if the register held a value twice, or may have done so because nobody read
// the initial value.
func (c *stateCase) register(all, ops []int32) bool {
	if c.zones == nil {
		c.zones = newRegisterZones(c.h)
	}
	unique := c.zones.gather(ops)
	before := c.breaches
	us := updates(c.h, all)
	c.lostUpdates(us, unique)
	if c.breaches > before || !unique {
		return c.breaches > before
	}
	var misfits []breach
	c.zones.check(func(b breach) { misfits = append(misfits, b) })
	if len(misfits) > 0 && !c.zones.initialRead {
		return false
	}
	for _, b := range misfits {
		c.found(b)
	}
	if len(misfits) == 0 {
		c.overwritten(us, ops)
	}
	return true
}

// update is a write in a section, and the earlier operation that told its process
// what the register held.
type update struct{ base, write int32 } // positions in Ops

// updates pairs each write to a key with the operation that it is based on. Both are in
// the same section, which lasts from a successful acquire to the invocation of the
// release. A write is based on the read or write before it, unless that operation had not
// returned when the write was called.
func updates(h *history.History, all []int32) []update {
	last := map[int32]int32{} // for each process in a section: its last read or write if that shows what the register holds, else -1
	var out []update
	for _, i := range all {
		o := &h.Ops[i]
		base, inside := last[o.Process]
		switch {
		case o.Kind == history.KindAcquire && o.Outcome == history.Done:
			last[o.Process] = -1
		case o.Kind == history.KindAcquire, o.Kind == history.KindRelease:
			delete(last, o.Process)
		case !inside || o.Outcome == history.Failed:
		case o.Kind == history.KindRead && o.Outcome == history.Done:
			last[o.Process] = i
		case o.Kind == history.KindWrite:
			if base >= 0 && h.Ops[base].Ret < o.Call {
				out = append(out, update{base, i})
			}
			last[o.Process] = -1
			if o.Outcome == history.Done {
				last[o.Process] = i
			}
		}
	}
	return out
}

// lostUpdates reports lost updates. Each time the register holds a value, at most one
// update can be based on it. If there are more updates than that, one of them was lost.
// It counts only updates that certainly happened.
func (c *stateCase) lostUpdates(us []update, unique bool) {
	h := c.h
	z := c.zones
	for n, u := range us {
		b := &h.Ops[u.write]
		if b.Outcome != history.Done && (!unique || z.cluster(z.value(b)).reads == 0) {
			continue // the update may not have happened
		}
		v := z.value(&h.Ops[u.base])
		x := z.cluster(v)
		x.based++
		if x.written > 0 && x.based > x.written {
			w := us[x.update-1]
			a := &h.Ops[w.write]
			mayBeFirst := a.Call <= z.gone && a.Call <= h.Ops[u.base].Ret
			if !z.initialRead && mayBeFirst {
				continue // the initial value may equal v, which was then written again between the two updates
			}
			c.found(breach{class: classLostUpdate, key: b.Key, time: max(a.Call, b.Call), ops: []int32{w.base, w.write, u.base, u.write},
				why: fmt.Sprintf("an update of %s is lost: process %s wrote %s (invoked at %s) and process %s wrote %s (invoked at %s), both from %s, which they had seen at %s and %s",
					objectName(h, b.Key), h.Processes[a.Process], z.text(z.value(a)), formatTime(h, a.Call), h.Processes[b.Process], z.text(z.value(b)), formatTime(h, b.Call),
					z.text(v), formatTime(h, h.Ops[w.base].Ret), formatTime(h, h.Ops[u.base].Ret))})
		}
		x.update = int32(n + 1)
	}
}

// overwritten reports the updates during which another write was certainly called and
// answered. If every write is an update, overwritten does nothing, because lostUpdates
// already finds lost updates by their values.
func (c *stateCase) overwritten(us []update, ops []int32) {
	h := c.h
	var writes []int32 // writes that happened, in the order of their calls
	for _, i := range ops {
		if o := &h.Ops[i]; o.Kind == history.KindWrite && o.Outcome == history.Done {
			writes = append(writes, i)
		}
	}
	confirmed := 0
	for _, u := range us {
		if h.Ops[u.write].Outcome == history.Done {
			confirmed++
		}
	}
	if confirmed == len(writes) {
		return
	}
	soonest := slices.Clone(writes) // soonest[k] is the write in writes[k:] that returned first
	for k := len(writes) - 2; k >= 0; k-- {
		if h.Ops[soonest[k+1]].Ret < h.Ops[soonest[k]].Ret {
			soonest[k] = soonest[k+1]
		}
	}
	for _, u := range us {
		from := &h.Ops[u.base]
		w := &h.Ops[u.write]
		k := sort.Search(len(writes), func(k int) bool { return h.Ops[writes[k]].Call > from.Ret })
		if w.Outcome != history.Done || k == len(writes) || h.Ops[soonest[k]].Ret >= w.Call {
			continue
		}
		x := &h.Ops[soonest[k]]
		c.found(breach{class: classLostUpdate, key: w.Key, time: w.Call, ops: []int32{u.base, soonest[k], u.write},
			why: fmt.Sprintf("a write to %s is lost: process %s wrote %s from %s to %s, after process %s had seen %s at %s and before it wrote %s at %s",
				objectName(h, w.Key), h.Processes[x.Process], c.zones.text(c.zones.value(x)), formatTime(h, x.Call), formatTime(h, x.Ret),
				h.Processes[w.Process], c.zones.text(c.zones.value(from)), formatTime(h, from.Ret), c.zones.text(c.zones.value(w)), formatTime(h, w.Call))})
	}
}

// resolve settles the outcome of unknown writes with the resource's log. An accepted
// write happened no later than the time in the log, and a rejected write did not happen.
// If every line of the log names its request, a write that is missing there did not
// happen either.
func resolve(h *history.History) *history.History {
	if len(h.Applied) == 0 {
		return h
	}
	logged := make(map[int32]*history.Applied, len(h.Applied))
	whole := make([]bool, len(h.Keys))
	for i := range h.Applied {
		whole[h.Applied[i].Key] = true
	}
	for i := range h.Applied {
		a := &h.Applied[i]
		if a.Op < 0 {
			whole[a.Key] = false
			continue
		}
		if old := logged[a.Op]; old == nil || a.Accepted {
			logged[a.Op] = a
		}
	}
	var out *history.History
	for i := range h.Ops {
		op := &h.Ops[i]
		if op.Outcome != history.Unknown || op.Kind != history.KindWrite {
			continue
		}
		a := logged[op.Index]
		if a == nil && !whole[op.Key] {
			continue
		}
		if out == nil {
			c := *h
			c.Ops = append([]history.Op(nil), h.Ops...)
			out = &c
		}
		op = &out.Ops[i]
		if a != nil && a.Accepted {
			op.Outcome = history.Done
			op.Ret = max(a.Time, op.Call)
		} else {
			op.Outcome = history.Failed
		}
	}
	if out == nil {
		return h
	}
	return out
}

// otherObjects reports the keys that State cannot judge, because they are not registers
// or because an unknown operation may have written them. why gives the reason. skip is
// nil if there are none.
func otherObjects(h *history.History, seen *census) (skip []bool, why string) {
	judged := map[history.Kind]string{
		history.KindCAS: "cas-register", history.KindAppend: "kv or list", history.KindAdd: "counter or set", history.KindTxn: "multi-register",
	}
	if seen.counts[history.KindOther]+seen.counts[history.KindCAS]+seen.counts[history.KindAppend]+seen.counts[history.KindAdd]+seen.counts[history.KindTxn] == 0 {
		return nil, ""
	}
	skip = make([]bool, len(h.Keys))
	for i := range h.Ops {
		op := &h.Ops[i]
		model, known := judged[op.Kind]
		if !known && op.Kind != history.KindOther {
			continue
		}
		if why == "" && known {
			why = "the object is not a plain register: --model " + model + " judges it"
		} else if why == "" {
			why = fmt.Sprintf("the operation at index %d is of an unknown kind, and may have changed the register", op.Index)
		}
		skip[op.Key] = true
		if h.Keys[op.Key] == "" {
			for k := range skip {
				skip[k] = true // the operation does not name its key
			}
			break
		}
	}
	return skip, why
}

// census counts the operations of a history by kind.
type census struct {
	counts   [16]int     // operations by their kind
	backward *history.Op // an operation that returns before its call, or nil
}

func (n *census) add(op *history.Op) {
	n.counts[op.Kind&15]++
	if op.Ret < op.Call && n.backward == nil {
		n.backward = op
	}
}

func countKinds(h *history.History) *census {
	var n census
	for i := range h.Ops {
		n.add(&h.Ops[i])
	}
	return &n
}

// byKey returns the positions of the operations that State needs, grouped by key and in
// the order of their calls.
func byKey(h *history.History) group.Groups {
	return group.By(len(h.Ops), len(h.Keys), func(i int) int32 {
		switch op := &h.Ops[i]; op.Kind {
		case history.KindAcquire, history.KindRelease, history.KindRead, history.KindWrite:
			return op.Key
		}
		return group.None
	})
}

// operationsEvents returns the indexes of the events of some operations, ascending.
func operationsEvents(h *history.History, ops []int32) []int64 {
	var events []int64
	for _, i := range ops {
		events = append(events, operationEvents(&h.Ops[i])...)
	}
	slices.Sort(events)
	return slices.Compact(events)
}
