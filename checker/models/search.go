package models

import (
	"fmt"
	"hash/maphash"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/lockcheck/lockcheck/history"
)

const (
	maxOperations = 200_000   // largest number of operations on one key that a search accepts
	maxMemory     = 512 << 20 // bytes that all searches together may keep; porcupine itself limits only its time
	sideBySide    = 64        // keys searched at once, so that a hard key does not block the easy ones
)

// problem holds the operations on one key in the form that porcupine needs. step returns
// whether an operation is possible in a state, and the state after it.
type problem struct {
	ops   []porcupine.Operation
	begin any
	step  func(state, input any) (possible bool, next any)
}

// add adds an operation, which has the position n in its part. If the outcome is unknown,
// the operation returns after the end of the history.
func (p *problem) add(n int, op *history.Op, input any) {
	p.ops = append(p.ops, porcupine.Operation{ClientId: int(op.Process), Input: input, Output: n, Call: op.Call, Return: op.Ret})
}

// fitsInOrder reports whether the operations are possible in the order in which they were added.
func (p *problem) fitsInOrder() bool {
	state := p.begin
	called := int64(math.MinInt64)
	for _, op := range p.ops {
		possible, next := p.step(state, op.Input)
		if !possible || op.Return < called {
			return false
		}
		state = next
		called = max(called, op.Call)
	}
	return true
}

// afterEnd is the state after the end of the history. Everything is possible there, and
// an operation placed there never took effect.
type afterEnd struct{}

// searches limits the time and memory of searches that run side by side.
type searches struct {
	until   time.Time
	memory  atomic.Int64 // bytes in use
	stopped atomic.Bool
}

// run asks porcupine about one key. It returns porcupine.Unknown and the reason if
// porcupine could not decide.
//
// For each possible step, porcupine keeps a set of operations and a state. Once these use
// up the memory limit, the model rejects every further step. That ends the search, and
// its answer is meaningless.
func (s *searches) run(p problem) (porcupine.CheckResult, string) {
	if len(p.ops) > maxOperations {
		return porcupine.Unknown, fmt.Sprintf("%d operations are too many for a search: the limit is %d", len(p.ops), maxOperations)
	}
	if p.fitsInOrder() {
		return porcupine.Ok, "" // starting a search for each of a million short keys would use up the time
	}
	ops := append(p.ops, porcupine.Operation{Call: history.Never - 2, Return: history.Never - 1}) // the end
	each := int64(len(ops)/8 + 200)
	used := atomic.Int64{}
	seed := maphash.MakeSeed()
	model := porcupine.Model{
		Init: func() any { return p.begin },
		Hash: func(state any) uint64 { return maphash.Comparable(seed, state) },
		Step: func(state, input, _ any) (bool, any) {
			if _, ended := state.(afterEnd); ended || input == nil {
				return true, afterEnd{}
			}
			if s.stopped.Load() || s.memory.Load() > maxMemory {
				return false, state
			}
			possible, next := p.step(state, input)
			if possible {
				size := each
				if text, ok := next.(string); ok {
					size += int64(len(text))
				}
				used.Add(size)
				s.memory.Add(size)
			}
			return possible, next
		},
	}
	result := porcupine.CheckOperationsTimeout(model, ops, max(time.Until(s.until), time.Millisecond))
	full := s.memory.Load() > maxMemory
	s.memory.Add(-used.Load())
	switch {
	case result == porcupine.Ok:
		return result, ""
	case full:
		return porcupine.Unknown, fmt.Sprintf("the search among %d operations did not end within %d MB", len(p.ops), maxMemory>>20)
	case result == porcupine.Unknown || s.stopped.Load():
		return porcupine.Unknown, fmt.Sprintf("the search among %d operations did not end in time", len(p.ops))
	}
	return result, ""
}

// answers sums up the results for all keys.
type answers struct {
	informative  int
	illegal      int    // number of illegal keys
	firstIllegal int32  // valid if illegal is not 0
	firstUnknown int32  // valid if why is not ""
	why          string // reason why that key was not decided
}

// add adds the result for a key. Keys may come in any order.
func (a *answers) add(key int32, result porcupine.CheckResult, why string) {
	switch {
	case result == porcupine.Illegal:
		a.illegal++
		if a.illegal == 1 || key < a.firstIllegal {
			a.firstIllegal = key
		}
	case result == porcupine.Unknown && (a.why == "" || key < a.firstUnknown):
		a.firstUnknown = key
		a.why = why
	}
}

// decideAll decides the parts side by side within the time limit. Once one part is illegal,
// the others get at most as much time as has passed by then.
func (d *division) decideAll() (all answers) {
	start := time.Now()
	keys := int32(len(d.whole.h.Keys))
	s := &searches{until: start.Add(d.whole.o.Timeout)}
	var next atomic.Int32
	var workers sync.WaitGroup
	var hurry sync.Once
	var mu sync.Mutex // guards all
	for range min(keys, sideBySide) {
		workers.Go(func() {
			for key := next.Add(1) - 1; key < keys; key = next.Add(1) - 1 {
				p := d.part(key)
				if len(p.ops) == 0 {
					continue
				}
				informative := p.informative()
				result, why := p.decide(s)
				if result == porcupine.Illegal {
					hurry.Do(func() { time.AfterFunc(time.Since(start)+100*time.Millisecond, func() { s.stopped.Store(true) }) })
				}
				mu.Lock()
				all.informative += informative
				all.add(key, result, why)
				mu.Unlock()
			}
		})
	}
	workers.Wait()
	return all
}
