package models

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"math"
	"slices"
	"sort"
	"strings"

	"github.com/lockcheck/lockcheck/history"
)

// lossesAsChecks turns every report of a loss into an operation of KindCheck, which ends
// the holds of its process. Loss notices, failed renewals, failed releases and checks
// answered false are such reports. Only releases keep the outcome Failed. After a
// reported loss, an extra release by the process proves nothing. lossesAsChecks drops all
// operations that lock models do not need. ops are those on one key, and notices has the
// positions of its notices in History.Notices.
func lossesAsChecks(h *history.History, ops []history.Op, notices []int32, strict bool) []history.Op {
	type client struct {
		holds     int   // grants that the client can still release
		knowsLoss bool  // the client was told that it lost the lock
		answered  int64 // when its last grant was answered
	}
	clients := map[int32]client{}
	for _, i := range notices {
		n := &h.Notices[i]
		ops = append(ops, history.Op{Kind: history.KindOther, Process: n.Process, Key: n.Key, Call: n.Time, Ret: n.Time, Index: n.Index, RetIndex: -1, Value: -1})
	}
	slices.SortStableFunc(ops, func(a, b history.Op) int { return cmp.Compare(a.Call, b.Call) })
	kept := ops[:0]
	for _, op := range ops {
		c := clients[op.Process]
		failed := op.Outcome == history.Failed
		news := false
		switch op.Kind {
		case history.KindOther: // a notice
			news = true
			op.Outcome = history.Done
			if c.answered > op.Call { // the notice overtook the answer, or belongs to an earlier grant
				op.Outcome = history.Unknown
				op.Ret = history.Never
			}
		case history.KindAcquire:
			c.holds = max(c.holds, 0) + 1
			if op.Outcome == history.Done {
				c.answered = op.Ret
			}
		case history.KindRelease:
			if op.Outcome == history.Done {
				c.holds--
				if c.holds < 0 && c.knowsLoss {
					op.Outcome = history.Failed
				}
			}
			news = op.Outcome == history.Failed && (!failed || !strict)
		case history.KindRenew:
			news = failed
			op.Outcome = history.Done
		case history.KindCheck:
			news = op.Outcome == history.Done && op.Value >= 0 && h.Values[op.Value] == "false"
		}
		if news {
			op.Kind = history.KindCheck
			c.knowsLoss = true
			c.holds = 0
		}
		changes := op.Kind == history.KindAcquire || op.Kind == history.KindRelease
		if news || !failed && changes {
			kept = append(kept, op)
			clients[op.Process] = c
		}
	}
	return kept
}

// lockInput is an operation on a lock.
type lockInput struct {
	kind     history.Kind // KindAcquire, KindRelease, or KindCheck for a reported loss
	turn     int32        // numbers the unanswered acquires on a mutex, and separately the unanswered releases, from 1; 0 for other operations
	id       string       // its process and its position among the operations, four bytes each
	shared   bool         // the operation is by a reader
	stated   bool         // the operation says whether it is by a reader
	refused  bool         // a release that failed
	token    int64
	hasToken bool
}

// lockState is the state of a lock. grants holds the ids of the acquires that hold the
// lock, ascending.
type lockState struct {
	grants string
	shared bool                           // the holders are readers
	token  int64                          // token of the last grant that had one
	blank  bool                           // the present holder's token is unknown
	lostBy string                         // the last holder, if only a reported loss ended its hold
	turns  [history.KindRelease + 1]int32 // for a mutex: how many acquires and releases without an answer took effect
}

// heldOrFree is the value of lockState.grants for a mutex that may be held or free.
const heldOrFree = "\xff\xff\xff\xff\xff\xff\xff\xff"

// lock translates the operations on a lock, or says why it cannot. A release without an
// acquire shows that its process held the lock since before the record began.
func (p part) lock() (q problem, why string) {
	begin := lockState{token: math.MinInt64, blank: true}
	if p.m.Name == Mutex {
		begin.grants = heldOrFree
	}
	q.begin = begin
	q.step = p.m.stepLock
	holds := map[int32]int{}    // by process: the number of its holds
	released := map[int32]int{} // by process: the position of its last release
	for i := range p.ops {
		if op := &p.ops[i]; op.Kind == history.KindRelease && op.Outcome == history.Done {
			released[op.Process] = i
		}
	}
	var turns [history.KindRelease + 1]int32
	for i := range p.ops {
		op := &p.ops[i]
		mode := p.text(&p.ops[i])
		if p.m.Name != RWLock || mode == "false" {
			mode = "null"
		}
		if mode != `"read"` && mode != `"write"` && mode != "null" {
			return q, fmt.Sprintf("the operation at index %d has the value %s; for a read-write lock, it must be \"read\" or \"write\"", op.Index, mode)
		}
		id := func(place int) string {
			return string(binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint32(nil, uint32(op.Process)), uint32(place)))
		}
		turn := int32(0)
		if p.m.Name == Mutex && op.Outcome == history.Unknown && op.Kind != history.KindCheck {
			n := &turns[op.Kind]
			*n++
			turn = *n
		}
		mayNotCount := op.Kind == history.KindAcquire && op.Outcome == history.Unknown && p.m.Name != Mutex
		switch {
		case mayNotCount && released[op.Process] < i:
			continue // without a later release, it need not have been granted
		case op.Kind == history.KindAcquire:
			holds[op.Process]++
		case op.Kind == history.KindCheck:
			holds[op.Process] = 0
		case op.Outcome != history.Done || p.m.Name == Mutex:
		case holds[op.Process] > 0:
			holds[op.Process]--
		default:
			before := history.Op{Process: op.Process, Call: -history.Never, Ret: p.ops[0].Call - 1}
			q.add(-1, &before, &lockInput{kind: history.KindAcquire, id: id(0), shared: mode != `"write"`})
		}
		q.add(i, op, &lockInput{
			kind: op.Kind, turn: turn, id: id(i + 1), shared: mode == `"read"`, stated: mode != "null", refused: op.Outcome == history.Failed,
			token: op.Token, hasToken: op.HasToken && op.Outcome == history.Done,
		})
	}
	return q, ""
}

// stepLock is the step function of all lock models. A release ends an earlier grant of
// the same process. In the model mutex, it ends the grant of any process.
func (m Model) stepLock(state, input any) (bool, any) {
	s := state.(lockState)
	in := input.(*lockInput)
	if in.turn > 0 {
		// Any client may release a mutex, so it does not matter which unanswered
		// operations took effect. Trying them in one order is enough.
		n := &s.turns[in.kind]
		*n++
		if *n != in.turn {
			return false, state
		}
	}
	position := 8 * sort.Search(len(s.grants)/8, func(i int) bool { return s.grants[8*i:] >= in.id })
	before := s.grants[:position]
	after := s.grants[position:]
	fits := in.kind == history.KindAcquire || !in.stated || in.shared == s.shared
	earlier := func() bool { return fits && len(before) > 0 && before[position-8:position-4] == in.id[:4] }
	switch {
	case in.kind == history.KindAcquire:
		if s.grants == heldOrFree {
			s.grants = ""
			before = ""
			after = ""
		}
		if mine := earlier() || strings.HasPrefix(after, in.id[:4]); !m.grants(&s, in, mine) {
			return false, state
		}
		s.grants = before + in.id + after
		s.shared = in.shared
		s.lostBy = ""
	case in.refused && m.Name == Mutex && s.grants != "":
		s.grants = heldOrFree // the lock was free, or the release was never sent
	case in.kind == history.KindCheck:
		for ; earlier(); position -= 8 {
			before = before[:position-8]
			s.lostBy = in.id[:4]
		}
		s.grants = before + after
	case earlier():
		s.grants = before[:position-8] + after
	case m.Name == Mutex && s.grants != "":
		s.grants = ""
	default:
		return false, state
	}
	s.shared = s.shared && s.grants != ""
	return true, s
}

// grants reports whether a lock can be granted, and records the token. mine means
// that the requester already holds it.
func (m Model) grants(s *lockState, in *lockInput, mine bool) bool {
	reentrant := m.Name == Reentrant || m.Name == ReentrantFenced
	readsBeside := m.Name == RWLock && s.shared && in.shared
	hasPermit := m.Name == Semaphore && len(s.grants) < 8*m.Permits
	shares := readsBeside || hasPermit
	reenters := reentrant && mine
	free := s.grants == "" || reenters || shares
	if !free || m.Name != Fenced && m.Name != ReentrantFenced {
		return free
	}
	switch nested := mine && !s.blank; {
	case !in.hasToken:
		s.blank = s.blank || !mine
	case m.Name == ReentrantFenced && in.token == s.token && s.lostBy == in.id[:4]: // the report of the loss may have been wrong
	case nested && in.token != s.token, !nested && in.token <= s.token:
		return false
	default:
		s.token = in.token
		s.blank = false
	}
	return true
}
