package checker

import (
	"fmt"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/check/group"
)

// Shrunk is the smallest part of a history that still violates a property.
type Shrunk struct {
	Property string
	// Verdict is the verdict on the part that was kept.
	Verdict Property
	// Events are the indexes of the events to keep, ascending: those of the kept
	// sections, and all that are not operations (header, faults, remarks).
	Events []int64
	// Sections is the number of sections that were kept. Before is their number in the whole
	// history.
	Sections, Before int
	// Minimal means that this kind of violation disappears if any one section is
	// removed. It is false if time ran out, or if sections were kept because
	// removing them could invent a violation.
	Minimal bool
	// Checks is the number of parts that were checked.
	Checks int
}

// Shrink reduces a history that violates a property to a minimal one. The
// property is a name of Report.Properties, or Linearizable for o.Model.
//
// Shrink removes whole sections: a grant with its renewals, checks, reads,
// writes, notices and release. Removing single operations would invent
// violations: a hold without its release excludes all later ones. A part counts
// only if it violates the property in the same way, for example by an overlap.
// Where removing a write could turn a good read into a bad one, Shrink removes
// only reads and keeps whatever changes the object.
//
// Shrink first tries the sections of the witness, which usually suffice, then those of
// its key, then all, by delta debugging (Zeller and Hildebrandt, IEEE TSE 28(2), 2002).
// o.Timeout bounds the time; when it expires, Shrink returns the best part so far with
// Minimal false. It returns an error if the property is unknown or not violated.
func Shrink(h *history.History, o Options, property string) (*Shrunk, error) {
	o.NoSecondOpinion = true
	s := &shrinking{h: h, o: o, property: property, deadline: time.Now().Add(o.timeout())}
	whole, class, err := judge(h, o, property)
	if err != nil {
		return nil, err
	}
	if whole.Verdict != Violated {
		return nil, fmt.Errorf("nothing to shrink: the property %s is %s: %s", property, whole.Verdict, whole.Why)
	}
	s.class = class
	s.divide()
	pinned, free := s.pin(s.startingPart(whole))
	kept := s.reduce(pinned, free)
	out := &Shrunk{Property: property, Sections: len(kept), Before: len(s.sections), Checks: s.checks}
	part := s.part(kept)
	out.Verdict, _, err = judge(part, o, property)
	out.Minimal = !s.expired() && (len(pinned) == 0 || len(kept) == 1)
	out.Events = eventIndexes(part)
	return out, err
}

// judge checks one property and returns the class of its violation.
func judge(h *history.History, o Options, property string) (Property, string, error) {
	switch property {
	case Linearizable:
		p, class := checkModel(h, o.withSkew(0))
		return despiteSkew(h, o, p), class, nil
	case State:
		p, class := stateOf(h, o, countKinds(h))
		return despiteSkew(h, o, p), class, nil
	}
	p := Check(h, o).Property(property)
	if p == nil {
		return Property{}, "", fmt.Errorf("unknown property %q, or one that does not apply to this history", property)
	}
	return *p, "", nil
}

// section is a set of events that are kept or removed together.
type section struct {
	key      int32
	released bool
}

type shrinking struct {
	h        *history.History
	o        Options
	property string
	class    string
	deadline time.Time
	sections []section
	// ops, applied and notices have the events of each section, as positions in the history's slices.
	ops, applied, notices group.Groups
	checks                int
	// writers lists, by key and value, the sections that wrote the value. It is nil if the
	// property is not about data.
	writers map[[2]int32][]int32
}

func (s *shrinking) expired() bool { return time.Now().After(s.deadline) }

// divide assigns every operation, notice and applied request to a section: the
// one that its process has open on its key, or a new one.
func (s *shrinking) divide() {
	h := s.h
	type place struct{ process, key int32 }
	open := map[place][]int32{}  // indexes of sections, the innermost last
	byIndex := map[int32]int32{} // section of each invocation, for applied requests
	// These have the section of each event.
	ofOp := make([]int32, len(h.Ops))
	ofApplied := make([]int32, len(h.Applied))
	ofNotice := make([]int32, len(h.Notices))
	m, err := ParseModel(s.o.Model)
	ofObject := s.property == Linearizable && err == nil && !m.Lock()
	if s.property == State || ofObject {
		s.writers = map[[2]int32][]int32{}
	}
	add := func(key int32) int32 {
		s.sections = append(s.sections, section{key: key})
		return int32(len(s.sections) - 1)
	}
	current := func(process, key int32) int32 {
		if st := open[place{process, key}]; len(st) > 0 {
			return st[len(st)-1]
		}
		return add(key)
	}
	notices := h.Notices
	applied := make([]int32, 0, len(h.Applied)) // applied requests that do not name their operation
	for i := range h.Applied {
		if h.Applied[i].Op < 0 {
			applied = append(applied, int32(i))
		}
	}
	until := func(t int64) {
		for ; len(notices) > 0 && notices[0].Time <= t; notices = notices[1:] {
			ofNotice[len(h.Notices)-len(notices)] = current(notices[0].Process, notices[0].Key)
		}
		for ; len(applied) > 0 && h.Applied[applied[0]].Time <= t; applied = applied[1:] {
			a := &h.Applied[applied[0]]
			ofApplied[applied[0]] = current(a.Client, a.Key)
		}
	}
	for i := range h.Ops {
		o := &h.Ops[i]
		until(o.Call)
		owner := place{o.Process, o.Key}
		var n int32
		switch {
		case o.Kind == history.KindAcquire && o.Outcome == history.Failed:
			n = add(o.Key)
		case o.Kind == history.KindAcquire:
			st := open[owner]
			if k := len(st); k > 0 && s.sections[st[k-1]].released {
				st = st[:k-1]
			}
			n = add(o.Key)
			open[owner] = append(st, n)
		default:
			n = current(o.Process, o.Key)
			if o.Kind == history.KindRelease {
				s.sections[n].released = true
				if st := open[owner]; o.Outcome == history.Done && len(st) > 1 {
					open[owner] = st[:len(st)-1]
				} else if o.Outcome == history.Done {
					delete(open, owner)
				}
			}
		}
		ofOp[i] = n
		if len(h.Applied) > 0 {
			byIndex[o.Index] = n
		}
		if s.writers != nil && o.Kind == history.KindWrite && o.Outcome != history.Failed {
			v := [2]int32{o.Key, o.Value}
			s.writers[v] = append(s.writers[v], n)
		}
	}
	until(history.Never)
	for i := range h.Applied {
		a := &h.Applied[i]
		if a.Op < 0 {
			continue
		}
		n, ok := byIndex[a.Op]
		if !ok {
			n = add(a.Key)
		}
		ofApplied[i] = n
	}
	bySection := func(of []int32) group.Groups {
		return group.By(len(of), len(s.sections), func(i int) int32 { return of[i] })
	}
	s.ops = bySection(ofOp)
	s.applied = bySection(ofApplied)
	s.notices = bySection(ofNotice)
}

// startingPart returns the first of these parts that violates the property: the sections
// of the witness, the sections on the same key near its time, all sections on that key,
// all sections.
func (s *shrinking) startingPart(p Property) []int32 {
	all := make([]int32, len(s.sections))
	for i := range all {
		all[i] = int32(i)
	}
	if p.Witness == nil || len(p.Witness.Events) == 0 {
		return all
	}
	events := p.Witness.Events
	named := func(i int32) bool {
		in := func(index int32) bool {
			_, ok := slices.BinarySearch(events, int64(index))
			return index >= 0 && ok
		}
		for _, k := range s.ops.Of(i) {
			if in(s.h.Ops[k].Index) || in(s.h.Ops[k].RetIndex) {
				return true
			}
		}
		for _, k := range s.applied.Of(i) {
			if in(s.h.Applied[k].Index) {
				return true
			}
		}
		for _, k := range s.notices.Of(i) {
			if in(s.h.Notices[k].Index) {
				return true
			}
		}
		return false
	}
	sameKey := func(i int32) bool { return s.h.Keys[s.sections[i].key] == p.Witness.Key }
	near := func(i int32) bool {
		if !sameKey(i) {
			return false
		}
		for _, k := range s.ops.Of(i) {
			o := &s.h.Ops[k]
			if int64(o.Index) <= events[len(events)-1] && (o.RetIndex < 0 || int64(o.RetIndex) >= events[0]) {
				return true
			}
		}
		return false
	}
	for _, choose := range []func(int32) bool{named, near, sameKey} {
		var part []int32
		for _, i := range all {
			if choose(i) {
				part = append(part, i)
			}
		}
		if len(part) > 0 && len(part) < len(all) && s.violates(part) {
			return part
		}
	}
	return all
}

func (s *shrinking) violates(kept []int32) bool {
	if !s.closed(kept) {
		return false
	}
	s.checks++
	p, class, err := judge(s.part(kept), s.o, s.property)
	return err == nil && p.Verdict == Violated && class == s.class
}

// pin divides a part into sections that must stay and sections that may go.
func (s *shrinking) pin(part []int32) (pinned, free []int32) {
	switch s.class {
	case classSearch, classUnwritten:
	default:
		return nil, part
	}
	changes := func(o *history.Op) bool {
		switch o.Kind {
		case history.KindWrite, history.KindCAS, history.KindAppend, history.KindAdd, history.KindTxn:
			return o.Outcome != history.Failed
		case history.KindAcquire, history.KindRelease:
			return s.property == Linearizable && o.Outcome != history.Failed
		}
		return false
	}
	for _, i := range part {
		if slices.ContainsFunc(s.ops.Of(i), func(k int32) bool { return changes(&s.h.Ops[k]) }) {
			pinned = append(pinned, i)
		} else {
			free = append(free, i)
		}
	}
	return pinned, free
}

// closed reports whether a part includes the writes of all values that it reads.
// Otherwise a value could be taken for the initial one. For a lost update, that
// is harmless if the value was written only once.
func (s *shrinking) closed(kept []int32) bool {
	if s.writers == nil {
		return true
	}
	var isKept map[int32]bool
	for _, i := range kept {
		for _, k := range s.ops.Of(i) {
			o := &s.h.Ops[k]
			if o.Kind != history.KindRead || o.Outcome != history.Done {
				continue
			}
			writers := s.writers[[2]int32{o.Key, o.Value}]
			if len(writers) == 0 || s.class == classLostUpdate && len(writers) == 1 {
				continue
			}
			if isKept == nil {
				isKept = make(map[int32]bool, len(kept))
				for _, j := range kept {
					isKept[j] = true
				}
			}
			for _, w := range writers {
				if !isKept[w] {
					return false
				}
			}
		}
	}
	return true
}

// reduce removes free sections until none can be removed. It starts with large
// pieces and halves their size. At size one it repeats until a round removes
// nothing. The result includes the pinned sections.
func (s *shrinking) reduce(pinned, free []int32) []int32 {
	for size := max(len(free)/2, 1); ; {
		removed := false
		for from := 0; from < len(free); {
			if s.expired() {
				return slices.Concat(pinned, free)
			}
			to := min(from+size, len(free))
			rest := slices.Concat(free[:from], free[to:])
			if part := slices.Concat(pinned, rest); len(part) > 0 && s.violates(part) {
				free = rest
				removed = true
				continue
			}
			from = to
		}
		switch {
		case size > 1:
			size = max(size/2, 1)
		case !removed:
			return slices.Concat(pinned, free)
		}
	}
}

// part returns the history that consists of the given sections.
func (s *shrinking) part(kept []int32) *history.History {
	var ops, applied, notices []int32
	for _, i := range kept {
		ops = append(ops, s.ops.Of(i)...)
		applied = append(applied, s.applied.Of(i)...)
		notices = append(notices, s.notices.Of(i)...)
	}
	slices.Sort(ops)
	slices.Sort(applied)
	slices.Sort(notices)
	p := *s.h
	p.Ops = make([]history.Op, len(ops))
	for k, i := range ops {
		p.Ops[k] = s.h.Ops[i]
	}
	p.Applied = make([]history.Applied, len(applied))
	for k, i := range applied {
		p.Applied[k] = s.h.Applied[i]
	}
	p.Notices = make([]history.Notice, len(notices))
	for k, i := range notices {
		p.Notices[k] = s.h.Notices[i]
	}
	return &p
}

// eventIndexes lists the indexes of all events of a history.
func eventIndexes(h *history.History) []int64 {
	out := make([]int64, 0, 2*len(h.Ops)+len(h.Applied)+len(h.Notices)+len(h.Other))
	for i := range h.Ops {
		out = append(out, int64(h.Ops[i].Index))
		if h.Ops[i].RetIndex >= 0 {
			out = append(out, int64(h.Ops[i].RetIndex))
		}
	}
	for i := range h.Applied {
		out = append(out, int64(h.Applied[i].Index))
	}
	for i := range h.Notices {
		out = append(out, int64(h.Notices[i].Index))
	}
	for i := range h.Other {
		out = append(out, h.Other[i].Index)
	}
	slices.Sort(out)
	return slices.Compact(out)
}
