package contents

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
)

// This file follows the definitions in an SQL database, and restores them.

// object is a schema, a table, an index or anything else that a statement defines.
type object struct {
	Title  string // unique in its database, such as "the table public.orders"
	Home   string // the title of its schema; a schema has its own
	Turn   int    // an object usually needs only those with a lower turn
	Create string // "" if lockcheck cannot create it
	Drop   string // "" if Create overwrites it
}

// layout has objects by their titles.
type layout map[string]object

// definer is the part of a database that deals with definitions.
type definer interface {
	// altered reports whether a client may have changed a definition since the previous call. A drain must come first.
	altered(context.Context) (bool, error)
	objects(context.Context) ([]object, error)
	// define runs the Create or the Drop of an object.
	define(ctx context.Context, statements string) error
	// limitWaits sets how long later statements wait for a locked table.
	limitWaits(ctx context.Context, seconds string) error
	// positions returns how far each rising sequence has come. It may leave out those that are locked.
	positions(context.Context) (map[string]int64, error)
	setPosition(ctx context.Context, sequence string, to int64) error
}

// definitions is what a ledger knows about the objects in its database.
type definitions struct {
	marked, current layout
	stale           bool // current is out of date
	differs         bool // current may differ from marked
	// respelled has pairs of a Create that has run, and the server's wording of the result.
	respelled map[[2]string]bool
	transient map[string]bool  // the titles of the objects that a client has dropped between two marks
	reached   map[string]int64 // the highest position of each sequence at any mark
}

// refresh catches up with changed definitions. See database.watch for logRows.
func (l *ledger) refresh(ctx context.Context, logRows bool) (err error) {
	const tries = 3 // a client may drop an object while it is being read
	l.stale = true
	for range tries {
		err = l.watch(ctx, logRows)
		if err == nil {
			err = l.readLayout(ctx)
		}
		if err == nil || errors.Is(err, ErrLocked) {
			break
		}
	}
	l.stale = err != nil
	return err
}

// refreshUnlessLocked leaves the work to a later call if a transaction is in the way, because lockcheck may be holding that one.
func (l *ledger) refreshUnlessLocked(ctx context.Context) error {
	if err := l.limitWaits(ctx, "1"); err != nil {
		return err
	}
	err := unlessLocked(l.refresh(ctx, true))
	return errors.Join(err, l.limitWaits(ctx, lockTimeout))
}

func (l *ledger) readLayout(ctx context.Context) error {
	all, err := l.objects(ctx)
	if err != nil {
		return err
	}
	l.current = layout{}
	l.differs = true
	for _, o := range all {
		l.current[o.Title] = o
	}
	return nil
}

// isAsMarked reports whether an object exists, and has the definition that it had at the mark.
func (d *definitions) isAsMarked(title string) bool {
	was := d.marked[title]
	now, exists := d.current[title]
	isSame := was.Title == now.Title && was.Create == now.Create
	return exists && (isSame || d.respelled[[2]string{was.Create, now.Create}])
}

// unmatched returns the objects of a layout that differ between now and the mark, in the order of their creation.
func (d *definitions) unmatched(in layout) (all []object) {
	if !d.differs {
		return nil
	}
	for title, o := range in {
		if !d.isAsMarked(title) {
			all = append(all, o)
		}
	}
	slices.SortFunc(all, func(a, b object) int { return cmp.Or(cmp.Compare(a.Turn, b.Turn), cmp.Compare(a.Title, b.Title)) })
	return all
}

// cutLayout makes the current layout the marked one. It returns the objects that have gone and come.
func (d *definitions) cutLayout() (gone, came []object) {
	gone = d.unmatched(d.marked)
	came = d.unmatched(d.current)
	for _, o := range gone {
		if _, exists := d.current[o.Title]; !exists {
			d.transient[o.Title] = true
		}
	}
	d.exchangeMarked(gone, came)
	d.differs = false
	return gone, came
}

func (d *definitions) exchangeMarked(out, in []object) {
	for _, o := range out {
		delete(d.marked, o.Title)
	}
	for _, o := range in {
		d.marked[o.Title] = o
	}
	d.differs = d.differs || len(out)+len(in) > 0
}

// surplus returns the objects to drop. Unless exact is set, it spares the leftovers: see [Data.DropLeftovers].
func (d *definitions) surplus(exact bool) []object {
	return slices.DeleteFunc(d.unmatched(d.current), func(o object) bool {
		_, inOldSchema := d.marked[o.Home]
		isLeftover := inOldSchema && !d.transient[o.Title]
		return o.Drop == "" || (isLeftover && !exact)
	})
}

// restoreWithLayout restores the definitions, and the rows that which chooses.
func (l *ledger) restoreWithLayout(ctx context.Context, exact bool, which func(Change) bool) error {
	if err := l.discover(ctx); err != nil {
		return err
	}
	layoutErr := l.restoreLayout(ctx, exact)
	if errors.Is(layoutErr, ErrLocked) {
		return layoutErr
	}
	err := restore(ctx, l, which)
	// An old constraint may need the old rows, and a new constraint may refuse them.
	mayHelp := layoutErr != nil || (err != nil && len(l.surplus(true)) > 0)
	if !mayHelp || errors.Is(err, ErrLocked) {
		return err
	}
	if err := l.restoreLayout(ctx, true); err != nil {
		return err
	}
	return restore(ctx, l, which)
}

func (l *ledger) restoreLayout(ctx context.Context, exact bool) error {
	if l.stale {
		if err := l.refresh(ctx, true); err != nil {
			return err
		}
	}
	lacksSome := len(l.unmatched(l.marked)) > 0
	if !lacksSome && len(l.surplus(exact)) == 0 {
		return nil
	}
	l.stale = true
	if err := l.dropSurplus(ctx, exact || lacksSome); err != nil { // a leftover may have taken a name that is needed
		return err
	}
	created, failure := l.createMissing(ctx)
	if err := l.refresh(ctx, true); err != nil {
		return err
	}
	for _, o := range created {
		l.respelled[[2]string{o.Create, l.current[o.Title].Create}] = true
	}
	return cmp.Or(failure, l.raiseSequences(ctx))
}

// dropSurplus takes several rounds, because a drop may change other objects, as that of a type removes columns.
func (l *ledger) dropSurplus(ctx context.Context, exact bool) error {
	const mostRounds = 5
	for round := 1; ; round++ {
		surplus := l.surplus(exact)
		if len(surplus) == 0 {
			return nil
		}
		for _, o := range surplus {
			err := l.define(ctx, o.Drop) // it fails if the object has gone with an earlier one
			if errors.Is(err, ErrLocked) || round == mostRounds {
				return fmt.Errorf("drop %s: %w", o.Title, cmp.Or(err, errors.New("it keeps coming back")))
			}
		}
		if err := l.readLayout(ctx); err != nil {
			return err
		}
		exact = exact || len(l.unmatched(l.marked)) > 0
	}
}

// createMissing repeats the statements that fail while others succeed, because objects need each other in any order.
func (l *ledger) createMissing(ctx context.Context) (created []object, failure error) {
	missing := l.unmatched(l.marked)
	for {
		var failed []object
		failure = nil
		for _, o := range missing {
			switch err := l.create(ctx, o); {
			case err == nil:
				created = append(created, o)
			case errors.Is(err, ErrLocked):
				return created, err
			default:
				failed = append(failed, o)
				failure = cmp.Or(failure, fmt.Errorf("%s was dropped or changed, and cannot be created again: %w", o.Title, err))
			}
		}
		if len(failed) == len(missing) {
			return created, failure
		}
		missing = failed
	}
}

func (l *ledger) create(ctx context.Context, o object) error {
	if o.Create == "" {
		return errors.New("lockcheck does not save the definition of such an object")
	}
	return l.define(ctx, o.Create)
}

func (l *ledger) notePositions(ctx context.Context) error {
	positions, err := l.positions(ctx)
	for name, at := range positions {
		l.reached[name] = max(l.reached[name], at)
	}
	return unlessLocked(err)
}

// raiseSequences keeps a sequence that was restarted or created anew from repeating the ids of restored rows.
func (l *ledger) raiseSequences(ctx context.Context) error {
	positions, err := l.positions(ctx)
	for _, name := range slices.Sorted(maps.Keys(positions)) {
		if err == nil && max(0, positions[name]) < l.reached[name] {
			err = l.setPosition(ctx, name, l.reached[name])
		}
	}
	return err
}

// DropLeftovers makes each later restore of the current point drop its leftovers. It reports whether that changes anything.
//
// A leftover is a table or another object that was added to one of the point's schemas later, and that no client has
// dropped. By default it stays, without its rows, because a service that creates a table on first use does so only once.
func (d *Data) DropLeftovers() bool {
	if d.at == nil || d.at.exact {
		return false
	}
	d.at.exact = slices.ContainsFunc(d.stores, func(s namedStore) bool {
		l, isLedger := s.store.(*ledger)
		return isLedger && len(l.surplus(true)) > len(l.surplus(false))
	})
	return d.at.exact
}

// Backdate makes restores of earlier points keep the schemas and other objects that are new at p. Their rows are still removed.
// Passing false for on cancels that. If p has new objects and has dropped or altered none, Backdate restores p and reports true.
func (d *Data) Backdate(ctx context.Context, p *Point, on bool) (found bool, _ error) {
	for i, change := range p.differences {
		sql, isSQL := change.(ledgerDifference)
		onlyCreates := len(sql.came) > 0 && len(sql.gone) == 0
		if isSQL && onlyCreates {
			sql.backdated = on
			p.differences[i] = sql
			found = true
		}
	}
	if !found {
		return false, nil
	}
	return true, d.Return(ctx, p)
}
