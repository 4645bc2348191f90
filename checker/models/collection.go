package models

import (
	"encoding/json"
	"fmt"
	"math"
	"slices"

	"github.com/anishathalye/porcupine"

	"github.com/lockcheck/lockcheck/history"
)

// collection decides sets and lists that only grow, with each element added once. The
// reads reveal the order of the elements and the place of each read. Every operation is
// placed as early as its call and the operations before it allow. The order is possible
// if this places every operation before its return.
func (p part) collection() (porcupine.CheckResult, string) {
	adds := map[string]int{} // by element: position of the operation that added it
	type content struct {
		op       int
		elements []string
	}
	var reads []content
	for i := range p.ops {
		op := &p.ops[i]
		text := p.text(&p.ops[i])
		switch {
		case op.Outcome == history.Failed:
		case op.Kind != history.KindRead:
			if _, twice := adds[text]; twice {
				return porcupine.Unknown, fmt.Sprintf("%s was added twice, and reads do not say which of the two they saw", text)
			}
			adds[text] = i
		case op.Outcome == history.Done:
			var raw []json.RawMessage
			if json.Unmarshal([]byte(text), &raw) != nil {
				return porcupine.Unknown, fmt.Sprintf("the read at index %d did not return a list: %s", op.Index, text)
			}
			c := content{op: i}
			for _, e := range raw {
				c.elements = append(c.elements, string(e))
			}
			reads = append(reads, c)
		}
	}
	slices.SortStableFunc(reads, func(a, b content) int { return len(a.elements) - len(b.elements) })
	now := int64(math.MinInt64)
	// place puts operations after those already placed. If their order is free,
	// the order of their calls is best.
	place := func(ops ...int) bool {
		for _, i := range ops {
			if p.ops[i].Ret < now {
				return false
			}
			now = max(now, p.ops[i].Call)
		}
		return true
	}
	var before []string
	last := map[string]int{} // by element: the last read that contained it, counted from 1
	for n, r := range reads {
		var added []int
		for i, e := range r.elements {
			add, known := adds[e]
			switch {
			case !known || last[e] == n+1:
				return porcupine.Illegal, "" // nobody added it, or it occurs twice
			case last[e] == 0:
				added = append(added, add)
			case p.m.Name == List && (i >= len(before) || before[i] != e):
				return porcupine.Illegal, ""
			}
			last[e] = n + 1
		}
		if p.m.Name == Set {
			slices.Sort(added)
		}
		if len(r.elements) != len(before)+len(added) || !place(added...) || !place(r.op) {
			return porcupine.Illegal, ""
		}
		before = r.elements
	}
	var unread []int
	for e, i := range adds {
		if last[e] == 0 && p.ops[i].Outcome == history.Done {
			unread = append(unread, i)
		}
	}
	slices.Sort(unread)
	if !place(unread...) {
		return porcupine.Illegal, ""
	}
	return porcupine.Ok, ""
}
