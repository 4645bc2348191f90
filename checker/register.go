package checker

import (
	"cmp"
	"fmt"
	"slices"
	"sort"

	"github.com/lockcheck/lockcheck/history"
)

// cluster is a written value: its write and the reads that returned it.
type cluster struct {
	lo, hi      int64 // earliest return, latest call
	called      int64 // call of the write
	tried       int64 // earliest call of a write that failed
	first, last int32 // positions of the operations that set lo and hi; -1 for the initial write
	write       int32 // position of the write; -1 for the initial value, -2 for none
	reads       int32
	written     int32 // number of times it was written, including as the initial value
	based       int32 // number of updates based on it
	update      int32 // 1 + index of the last update based on it
	epoch       int32
	unknown     bool // the write may not have happened
}

// zone is a time interval of a value. The register must hold the value throughout a
// forward zone (first return to last call), and at some instant of a backward zone
// (last call to first return).
type zone struct {
	lo, hi int64
	value  int32 // index into clusters
}

const (
	initialWrite = -1
	noWrite      = -2
)

// registerZones judges registers whose written values are unique, like those of the
// workload "rmw" (scenarios/ci/contention.yaml). The history is linearizable if and
// only if no two forward zones overlap and no backward zone lies within a forward
// one (Gibbons and Korach, SIAM J. Comput. 26(4), 1997). Zones come almost in order,
// so the check takes almost linear time.
//
// One registerZones judges all keys, one after the other. It keeps one cluster per value.
type registerZones struct {
	h           *history.History
	null        int32     // index of "null" in Values, or len(Values)
	clusters    []cluster // by index of the value
	epoch       int32
	initialRead bool    // the initial value of the key was read
	gone        int64   // first return of a write; after it, the key no longer holds its initial value
	order       []int32 // values of the key, ordered by their first operations
	zones       []zone  // shared storage: forward grows from its start, backward from its end
	forward     []zone  // ascending
	backward    []zone  // roughly descending
}

func newRegisterZones(h *history.History) *registerZones {
	z := &registerZones{h: h, null: int32(slices.Index(h.Values, "null")), clusters: make([]cluster, len(h.Values)+1)}
	if z.null < 0 {
		z.null = int32(len(h.Values))
	}
	return z
}

// value returns the index of the value that an operation wrote or read. An operation
// without a value wrote or read null.
func (z *registerZones) value(o *history.Op) int32 {
	if o.Value < 0 {
		return z.null
	}
	return o.Value
}

func (z *registerZones) cluster(v int32) *cluster {
	c := &z.clusters[v]
	if c.epoch != z.epoch {
		*c = cluster{lo: history.Never + 1, hi: -history.Never, write: noWrite, tried: history.Never, epoch: z.epoch}
	}
	return c
}

// gather collects the reads and writes of one key. It returns false if the register
// held a value twice, because zones cannot decide that case.
//
// The initial value is null if null was read before it was written. Otherwise it is the
// first value that was read before it was written. A rejected write of the value proves
// nothing.
func (z *registerZones) gather(ops []int32) (unique bool) {
	h := z.h
	unique = true
	z.epoch++
	z.gone = history.Never
	if n := min(len(ops), len(z.clusters)); cap(z.order) < n {
		z.order = make([]int32, 0, n)
	}
	order := z.order[:0]
	for _, i := range ops {
		o := &h.Ops[i]
		if o.Kind == history.KindRead && o.Outcome != history.Done {
			continue
		}
		v := z.value(o)
		c := z.cluster(v)
		if o.Outcome == history.Failed {
			c.tried = min(c.tried, o.Call)
			continue
		}
		if c.hi == -history.Never {
			order = append(order, v)
		}
		if o.Kind == history.KindWrite {
			z.gone = min(z.gone, o.Ret)
			c.written++
			if c.written > 1 {
				unique = false
			} else {
				c.write = i
				c.called = o.Call
				c.unknown = o.Outcome == history.Unknown
			}
		} else {
			c.reads++
		}
		if o.Ret < c.lo || c.hi == -history.Never {
			c.lo = o.Ret
			c.first = i
		}
		if o.Call > c.hi {
			c.hi = o.Call
			c.last = i
		}
	}
	z.order = order
	initial := z.initial(order)
	z.initialRead = initial >= 0
	if z.initialRead {
		c := z.cluster(initial)
		c.written++
		if c.written > 1 {
			return false
		}
		c.write = initialWrite
		c.called = -history.Never
		c.lo = -history.Never
		c.first = initialWrite
	}
	return unique
}

// check judges the gathered key and reports each breach to found.
func (z *registerZones) check(found func(breach)) {
	h := z.h
	order := z.order
	if cap(z.zones) < len(order) {
		z.zones = make([]zone, len(order))
	}
	zones := z.zones[:len(order)]
	n := 0
	m := len(order)
	for _, v := range order {
		c := &z.clusters[v]
		switch {
		case c.write == noWrite:
			o := &h.Ops[c.first]
			who := "but nobody had written it"
			if c.tried <= o.Ret {
				who = "but only a write that failed had tried to write it"
			}
			found(breach{class: classUnwritten, key: o.Key, time: o.Ret, ops: []int32{c.first},
				why: fmt.Sprintf("process %s read %s from %s at %s, %s", h.Processes[o.Process], z.text(v), objectName(h, o.Key), formatTime(h, o.Ret), who)})
		case c.reads > 0 && c.write >= 0 && c.lo < c.called:
			o := &h.Ops[c.first]
			found(breach{class: classFuture, key: o.Key, time: o.Ret, ops: []int32{c.first, c.write},
				why: fmt.Sprintf("process %s read %s from %s at %s, before its write was invoked at %s", h.Processes[o.Process], z.text(v), objectName(h, o.Key), formatTime(h, o.Ret), formatTime(h, c.called))})
		case c.reads == 0 && c.unknown:
			// Nobody read it, so the write may not have happened.
		case c.lo < c.hi:
			zones[n] = zone{c.lo, c.hi, v}
			n++
		default:
			m--
			zones[m] = zone{c.hi, c.lo, v}
		}
	}
	z.forward = zones[:n]
	z.backward = zones[m:]
	sortZones(z.forward)
	widest := 0
	for k := 1; k < n; k++ {
		if z.forward[widest].hi > z.forward[k].lo {
			found(z.overlapBreach(z.forward[widest], z.forward[k]))
		}
		if z.forward[k].hi > z.forward[widest].hi {
			widest = k
		}
	}
	z.reportContained(found)
}

// initial returns the value that was read before anybody had written it, or -1.
func (z *registerZones) initial(order []int32) int32 {
	first := func(c *cluster) bool { return c.reads > 0 && (c.write == noWrite || c.lo < c.called) }
	if first(z.cluster(z.null)) {
		return z.null
	}
	best := int32(-1)
	for _, v := range order {
		if c := &z.clusters[v]; first(c) && (best < 0 || c.lo < z.clusters[best].lo) {
			best = v
		}
	}
	return best
}

func (z *registerZones) text(v int32) string {
	if int(v) == len(z.h.Values) {
		return "null"
	}
	return shorten(z.h.Values[v])
}

func (z *registerZones) overlapBreach(a, b zone) breach {
	h := z.h
	x := z.cluster(a.value)
	y := z.cluster(b.value)
	late := &h.Ops[x.last]
	bre := breach{class: classStale, key: late.Key, time: late.Call, ops: z.proof(x, y)}
	bre.why = fmt.Sprintf("process %s still read %s from %s at %s, although clients had seen %s at %s and then %s at %s",
		h.Processes[late.Process], z.text(a.value), objectName(h, late.Key), formatTime(h, late.Call), z.text(a.value), formatTime(h, a.lo), z.text(b.value), formatTime(h, b.lo))
	return bre
}

// proof returns the operations that bound the clusters.
func (z *registerZones) proof(cs ...*cluster) []int32 {
	var ops []int32
	for _, c := range cs {
		for _, i := range []int32{c.write, c.first, c.last} {
			if i >= 0 {
				ops = append(ops, i)
			}
		}
	}
	slices.Sort(ops)
	return slices.Compact(ops)
}

// reportContained reports the backward zones that lie inside a forward zone. Both lists
// are almost in order, so each search starts where the last one ended.
func (z *registerZones) reportContained(found func(breach)) {
	n := len(z.forward)
	j := n
	for _, b := range z.backward {
		// j becomes the number of forward zones that begin before b.
		for steps := 0; j < n && z.forward[j].lo < b.lo; j++ {
			steps++
			if steps > 64 {
				j = sort.Search(n, func(k int) bool { return z.forward[k].lo >= b.lo })
				break
			}
		}
		for steps := 0; j > 0 && z.forward[j-1].lo >= b.lo; j-- {
			steps++
			if steps > 64 {
				j = sort.Search(n, func(k int) bool { return z.forward[k].lo >= b.lo })
				break
			}
		}
		if j == 0 || z.forward[j-1].hi <= b.hi {
			continue
		}
		f := z.forward[j-1]
		x := z.cluster(f.value)
		y := z.cluster(b.value)
		late := &z.h.Ops[x.last]
		found(breach{class: classStale, key: late.Key, time: late.Call, ops: z.proof(x, y),
			why: fmt.Sprintf("process %s still read %s from %s at %s, although clients had seen %s at %s, and %s was written between %s and %s",
				z.h.Processes[late.Process], z.text(f.value), objectName(z.h, late.Key), formatTime(z.h, late.Call), z.text(f.value), formatTime(z.h, f.lo), z.text(b.value), formatTime(z.h, b.lo), formatTime(z.h, b.hi))})
	}
}

// sortZones sorts by lo. Insertion takes linear time if the zones are almost sorted.
// If they are not, a general sort takes over.
func sortZones(s []zone) {
	budget := 8*len(s) + 64
	for i := 1; i < len(s); i++ {
		x := s[i]
		j := i
		for ; j > 0 && s[j-1].lo > x.lo; j-- {
			s[j] = s[j-1]
			budget--
		}
		s[j] = x
		if budget < 0 {
			slices.SortFunc(s, func(a, b zone) int { return cmp.Compare(a.lo, b.lo) })
			return
		}
	}
}
