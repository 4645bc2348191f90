package contents

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
)

// prover is a store that may miss changes.
type prover interface {
	// prove compares the whole store with the changes that it knows. It reports whether it had missed some.
	prove(context.Context) (missed bool, err error)
}

// Prove checks against all data that each change since the mark has been seen, and so that each undo was complete.
// Other clients may write meanwhile. A table or a key with a missed change is read each time from then on, and
// missed says that earlier results of [Data.Changes] may have lacked it. Where that is impossible, the error names it.
//
// Prove includes [Data.Discover].
func (d *Data) Prove(ctx context.Context) (missed bool, err error) {
	err = d.each("follow", func(s namedStore) error {
		p, ok := s.store.(prover)
		if !ok {
			return nil
		}
		found, err := p.prove(ctx)
		missed = missed || found
		return err
	})
	return missed, err
}

// Discover follows the tables that were created after the mark. Their rows count as changes.
func (d *Data) Discover(ctx context.Context) error {
	return d.each("follow", func(s namedStore) error {
		if l, ok := s.store.(*ledger); ok {
			return l.discover(ctx)
		}
		return nil
	})
}

// Undo undoes the changes for which a function returns true. If it returns nil, those rows are as at the mark, or
// another client has written them again. It leaves sequences as they are, because clients may have reserved their values.
//
// If the function accepts a change of the table [Schema], Undo restores the definitions too. See [Data.DropLeftovers].
func (d *Data) Undo(ctx context.Context, which func(Change) bool) error {
	return d.each("restore", func(s namedStore) error {
		if _, isWhole := s.store.(*snapshot); isWhole {
			return nil
		}
		isChosen := func(c Change) bool { return which(d.complete(c, s)) }
		if l, isLedger := s.store.(*ledger); isLedger && isChosen(Change{Table: Schema}) {
			return l.restoreWithLayout(ctx, d.at != nil && d.at.exact, isChosen)
		}
		return restore(ctx, s.store, isChosen)
	})
}

// restore takes several rounds, because a timer may write between a look and its undo.
func restore(ctx context.Context, s store, which func(Change) bool) error {
	const usualRounds, mostRounds = 4, 12
	var failure error
	for round, proved := 0, false; ; round++ {
		left, err := s.changes(ctx)
		if left = slices.DeleteFunc(left, func(c Change) bool { return !which(c) }); err != nil || len(left) == 0 {
			return err
		}
		stuck := slices.IndexFunc(left, func(c Change) bool { return c.stuck })
		switch p, canProve := s.(prover); {
		case round >= usualRounds && stuck < 0 && failure == nil:
			return nil
		case round >= mostRounds:
			return cmp.Or(failure, fmt.Errorf("the table %s still differs after its rows were written back: a trigger or a rule may change them", left[max(stuck, 0)].Table))
		case round > 0 && stuck >= 0 && canProve && !proved: // the change itself may be out of date
			if _, err := p.prove(ctx); err != nil {
				return err
			}
			proved = true
		default:
			if failure = s.undo(ctx, left); errors.Is(failure, ErrLocked) {
				return failure
			}
		}
	}
}
