package holds

// Latest has the latest of some times, and the latest that has another owner. Each time comes with an item. Usually the
// owner is a client, and the item is a hold. Two times are enough, since a client never waits for its own hold.
type Latest struct {
	first, second         int64 // the later one first; -1 for none
	firstItem, secondItem int32
	owner                 int32 // of first
}

// NoLatest has no time yet.
var NoLatest = Latest{first: -1, second: -1, firstItem: None, secondItem: None, owner: None}

// With returns the result of adding a time.
func (l Latest) With(t int64, owner, item int32) Latest {
	switch {
	case owner == l.owner && t > l.first:
		return Latest{t, l.second, item, l.secondItem, owner}
	case owner == l.owner:
		return l
	case t > l.first:
		return Latest{t, l.first, item, l.firstItem, owner}
	case t > l.second:
		return Latest{l.first, t, l.firstItem, item, l.owner}
	}
	return l
}

// OfOthers returns the latest time that has another owner, and its item.
func (l Latest) OfOthers(owner int32) (t int64, item int32) {
	if owner == l.owner {
		return l.second, l.secondItem
	}
	return l.first, l.firstItem
}
