package checker

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/anishathalye/porcupine"
)

// sharedInput is a step of a hold of a semaphore or a read-write lock, as porcupine sees it.
type sharedInput struct {
	hold         int // index in holds
	enters, ends bool
}

// sharedModel is the lock as a porcupine model. Its state has the indexes of the holds that stand,
// ascending.
func (cs *claims) sharedModel(k *lock) porcupine.Model {
	return porcupine.Model{
		Init:  func() any { return []int(nil) },
		Equal: func(x, y any) bool { return slices.Equal(x.([]int), y.([]int)) },
		Step: func(state, input, _ any) (bool, any) {
			standing, in := state.([]int), input.(sharedInput)
			h := &k.holds[in.hold]
			at, inside := slices.BinarySearch(standing, in.hold)
			if !in.enters {
				if !inside {
					return false, state
				}
				return true, slices.Delete(slices.Clone(standing), at, at+1)
			}
			rivals := map[int32]bool{}
			for _, n := range standing {
				if x := &k.holds[n]; x.process != h.process && !(x.shared && h.shared) {
					rivals[x.process] = true
				}
			}
			if fits := len(rivals) < cs.model.Permits; !fits || in.ends {
				return fits, state
			}
			return true, slices.Insert(slices.Clone(standing), at, in.hold)
		},
		DescribeOperation: func(input, _ any) string {
			in := input.(sharedInput)
			if in.enters {
				return "granted to " + cs.holderName(&k.holds[in.hold])
			}
			return "the hold of " + cs.holderName(&k.holds[in.hold]) + " ends"
		},
		DescribeState: func(state any) string {
			var names []string
			for _, n := range state.([]int) {
				names = append(names, cs.holderName(&k.holds[n]))
			}
			if names == nil {
				return "free"
			}
			return "held by " + strings.Join(names, ", ")
		},
	}
}

// sharedOperations returns the operations for the question whether a property holds on one lock,
// and the violations that the exact checker found. whole is false if there are too many grants, so
// that the operations are only those up to the first violation, or the first ones.
func (cs *claims) sharedOperations(property string, k *lock, j *judged) (ops []porcupine.Operation, found *overlaps, whole bool) {
	endOf, found := holdEnd(beliefEnd), &j.beliefs
	if property == Lease {
		endOf, found = promiseEnd, &j.lease.overlaps
	}
	to := min(len(k.holds), maxPiece, cs.o.budget())
	from := 0
	if found.count > 0 {
		from, to = max(0, found.pair[1]+1-to), found.pair[1]+1
	}
	for i := range k.holds[:to] {
		h := &k.holds[i]
		end, counts := endOf(h)
		brief := end <= h.confirmed
		if !counts || i < from && end <= k.holds[to-1].confirmed || brief && !found.contains(i) {
			continue // the exact checker claims nothing about a hold that may have been over at once
		}
		ops = append(ops, porcupine.Operation{ClientId: int(h.process), Input: sharedInput{i, true, brief}, Call: h.asked, Return: h.confirmed})
		if !brief && end < never {
			ops = append(ops, porcupine.Operation{ClientId: int(h.process), Input: sharedInput{i, false, true}, Call: end, Return: end})
		}
	}
	return ops, found, found.count > 0 || to == len(k.holds)
}

// secondOnShared asks porcupine for its opinion on Mutex or Lease, and records it.
func (cs *claims) secondOnShared(p *Property, js []judged) {
	deadline := time.Now().Add(cs.o.opinion())
	p.Second = &Opinion{Outcome: Agrees}
	for _, i := range cs.worstFirst(p.Name, js) {
		k := &cs.locks[i]
		ops, found, whole := cs.sharedOperations(p.Name, k, &js[i])
		r := porcupine.Unknown
		if left := time.Until(deadline); left > 0 {
			r = porcupine.CheckOperationsTimeout(cs.sharedModel(k), ops, left)
		}
		switch {
		case r == porcupine.Illegal && found.count > 0:
			return
		case r == porcupine.Illegal:
			p.Second = &Opinion{Disagrees, fmt.Sprintf("porcupine finds no order for the grants of %s that a correct lock could have made, but the exact checker does", cs.lockName(k))}
			return
		case r == porcupine.Ok && found.count > 0:
			p.Second = &Opinion{Disagrees, fmt.Sprintf("the exact checker says of %s: %s; porcupine finds an order for its grants that a correct lock could have made", cs.lockName(k), p.Why)}
			return
		case r == porcupine.Unknown || !whole || cs.sample.omitted[p.Name] > 0:
			p.Second = &Opinion{NotDecided, fmt.Sprintf("porcupine did not contradict the verdict, but used up its budget of %d grants and %s", min(maxPiece, cs.o.budget()), cs.o.opinion())}
		}
	}
}

// visualizeShared writes porcupine's page about the first violation of Mutex or Lease.
func (cs *claims) visualizeShared(property string, js []judged, w io.Writer) error {
	for _, i := range cs.worstFirst(property, js) {
		if ops, found, _ := cs.sharedOperations(property, &cs.locks[i], &js[i]); found.count > 0 {
			return cs.draw(property, cs.sharedModel(&cs.locks[i]), ops, w)
		}
	}
	return fmt.Errorf("%s: %w", property, ErrNothingToShow)
}
