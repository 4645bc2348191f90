package checker

import (
	"slices"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/check/evidence"
)

// nameLocks fills in missing keys in a history whose acquires have keys. A loss
// notice applies to all locks of its client, any other operation to the lock that
// the client used last.
func nameLocks(h *history.History) *history.History {
	blank := int32(slices.Index(h.Keys, ""))
	if blank < 0 || len(h.Keys) == 1 {
		return h
	}
	n := naming{blank: blank, used: make([][]int32, len(h.Processes)), unread: h.Notices}
	named := *h
	copied := false
	for i := range h.Ops {
		op := &h.Ops[i]
		n.readNotices(op.Call)
		key := n.keyOf(op)
		if key == op.Key {
			continue
		}
		if !copied {
			named.Ops = slices.Clone(h.Ops)
			copied = true
		}
		named.Ops[i].Key = key
	}
	n.readNotices(history.Never)
	named.Notices = n.notices
	return &named
}

// naming is one pass over a history that lacks some keys.
type naming struct {
	blank int32
	// used has the locks that each client has used since its last notice without a key, the most
	// recent one last. That notice has ended its holds of all other locks.
	used    [][]int32
	unread  []history.Notice
	notices []history.Notice // with keys
}

func (n *naming) keyOf(op *history.Op) int32 {
	used := n.used[op.Process]
	switch {
	case !evidence.OnLock(op):
	case op.Key == n.blank && op.Kind != history.KindAcquire && len(used) > 0:
		return used[len(used)-1]
	case len(used) == 0 || used[len(used)-1] != op.Key:
		n.used[op.Process] = append(used, op.Key)
	}
	return op.Key
}

func (n *naming) readNotices(until int64) {
	for ; len(n.unread) > 0 && n.unread[0].Time <= until; n.unread = n.unread[1:] {
		notice := n.unread[0]
		used := n.used[notice.Process]
		if notice.Key != n.blank || len(used) == 0 {
			n.notices = append(n.notices, notice)
			continue
		}
		last := used[len(used)-1]
		slices.Sort(used)
		for _, notice.Key = range slices.Compact(used) {
			n.notices = append(n.notices, notice)
		}
		n.used[notice.Process] = append(used[:0], last)
	}
}
