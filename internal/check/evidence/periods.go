package evidence

import (
	"cmp"
	"iter"
	"slices"
	"sort"
)

// Span is a closed interval of time.
type Span struct{ From, To int64 }

// Meets reports whether two spans have an instant in common.
func (s Span) Meets(other Span) bool { return s.From <= other.To && s.To >= other.From }

// Period is a span that belongs to something, such as a hold or an operation.
type Period struct {
	Span
	Of int // the caller's number for that
}

// Periods answers questions about many periods without looking at each. The zero value has no period.
type Periods struct {
	all    []Period // ordered by From
	latest []int32  // latest[i] is the first of all[:i+1] that ends last
}

// NewPeriods returns an index of periods. It sorts and keeps the slice.
func NewPeriods(all []Period) Periods {
	slices.SortStableFunc(all, func(x, y Period) int { return cmp.Compare(x.From, y.From) })
	p := Periods{all, make([]int32, len(all))}
	for i := 1; i < len(all); i++ {
		p.latest[i] = p.latest[i-1]
		if all[i].To > all[p.latest[i]].To {
			p.latest[i] = int32(i)
		}
	}
	return p
}

func (p *Periods) begunBy(t int64) int {
	return sort.Search(len(p.all), func(i int) bool { return p.all[i].From > t })
}

// Latest returns the period that ends last, among those that have begun by t. If none has, To and Of are -1.
func (p *Periods) Latest(t int64) Period {
	n := p.begunBy(t)
	if n == 0 {
		return Period{Span{-1, -1}, -1}
	}
	return p.all[p.latest[n-1]]
}

// Meeting yields the periods that meet a span, the one that begins last first.
func (p *Periods) Meeting(s Span) iter.Seq[Period] {
	return func(yield func(Period) bool) {
		for i := p.begunBy(s.To) - 1; i >= 0 && p.all[p.latest[i]].To >= s.From; i-- {
			if p.all[i].To >= s.From && !yield(p.all[i]) {
				return
			}
		}
	}
}
