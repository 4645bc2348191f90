package contents

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"

	"go.etcd.io/etcd/api/v3/mvccpb"
)

// Point is a state of the data. It keeps only how that state differs from the one before.
type Point struct {
	parent      *Point // nil for the first
	depth       int
	differences []difference
	reversed    bool // the differences lead from this point to its parent
	exact       bool // see Data.DropLeftovers
}

// difference is what has changed in one store between two marks.
type difference interface {
	// moveMark moves the store's mark from the earlier state to the later one, or back. It leaves the data alone.
	moveMark(forward bool)
	changes() []Change
}

// Save makes the current data the mark, and returns it as a point. Its cost grows only with the changes since the last
// mark. d must be from [Open].
func (d *Data) Save(ctx context.Context) (*Point, error) {
	p := &Point{parent: d.at}
	if d.at != nil {
		p.depth = d.at.depth + 1
		p.exact = d.at.exact
	}
	d.at = p
	found, failures := make([]difference, len(d.stores)), make([]error, len(d.stores))
	var cutting sync.WaitGroup // a recorded request waits for this
	for i, s := range d.stores {
		cutting.Go(func() {
			if found[i], failures[i] = s.cut(ctx); failures[i] != nil {
				failures[i] = fmt.Errorf("follow the data in %s: %w", s.server, failures[i])
			}
		})
	}
	cutting.Wait()
	p.differences = slices.DeleteFunc(found, func(d difference) bool { return d == nil })
	return p, errors.Join(failures...)
}

// Return makes a point the mark, and restores its data.
func (d *Data) Return(ctx context.Context, to *Point) error {
	var ahead []*Point
	for from, next := d.at, to; from != next; {
		if from.depth > next.depth {
			from.moveMark(false)
			from = from.parent
		} else {
			ahead, next = append(ahead, next), next.parent
		}
	}
	for _, p := range slices.Backward(ahead) {
		p.moveMark(true)
	}
	d.at = to
	if err := d.Undo(ctx, func(Change) bool { return true }); err != nil {
		return err
	}
	return d.each("restore", func(s namedStore) error {
		if l, isLedger := s.store.(*ledger); isLedger {
			return l.raiseSequences(ctx)
		}
		return nil
	})
}

func (p *Point) moveMark(forward bool) {
	for _, d := range p.differences {
		d.moveMark(forward != p.reversed)
	}
}

// Without returns the data of p without the changes that have led to an earlier point. Nothing else may have
// changed those rows in between.
func (p *Point) Without(earlier *Point) *Point {
	return &Point{parent: p, depth: p.depth + 1, differences: earlier.differences, reversed: true, exact: p.exact}
}

// Changes returns the changes that have led to a point from [Data.Save]. They do not name their servers.
func (p *Point) Changes() (all []Change) {
	for _, d := range p.differences {
		all = append(all, d.changes()...)
	}
	return all
}

type ledgerDifference struct {
	ledger     *ledger
	versions   []version
	gone, came []object
	backdated  bool // see Data.Backdate
}

func (l *ledger) cut(ctx context.Context) (difference, error) {
	_, err := l.readLog(ctx)
	err = errors.Join(err, l.notePositions(ctx))
	d := ledgerDifference{ledger: l}
	d.gone, d.came = l.cutLayout()
	for _, versions := range l.versions {
		for _, v := range versions {
			d.versions = append(d.versions, *v)
		}
	}
	clear(l.versions)
	if len(d.versions)+len(d.gone)+len(d.came) == 0 {
		return nil, err
	}
	return d, err
}

func (d ledgerDifference) moveMark(forward bool) {
	if forward {
		d.ledger.exchangeMarked(d.gone, d.came)
	} else if !d.backdated {
		d.ledger.exchangeMarked(d.came, d.gone)
	}
	for _, v := range d.versions {
		v.places = nil // each restore moves the row
		if forward {
			v.count = -v.count
		}
		d.ledger.add(v)
	}
}

func (d ledgerDifference) changes() []Change {
	later := newLedger(d.ledger.database)
	for _, v := range d.versions {
		later.add(v)
	}
	return later.pairVersions(nil)
}

type redisDifference struct {
	store    *redisStore
	was, now map[redisKey]redisValue
}

func (r *redisStore) cut(ctx context.Context) (difference, error) {
	values, err := r.read(ctx)
	d := redisDifference{r, map[redisKey]redisValue{}, values}
	for key := range values {
		d.was[key] = r.marked[key]
	}
	maps.Copy(r.marked, values)
	if clear(r.touched); len(values) == 0 {
		return nil, err
	}
	return d, err
}

func (d redisDifference) moveMark(forward bool) {
	values := d.was
	if forward {
		values = d.now
	}
	for key, v := range values {
		d.store.marked[key], d.store.touched[key] = v, true
	}
}

func (d redisDifference) changes() (all []Change) {
	for key, now := range d.now {
		all = append(all, now.since(d.was[key], key)...)
	}
	return all
}

type etcdDifference struct {
	store *etcdStore
	keys  map[string]*etcdKey
}

func (e *etcdStore) cut(ctx context.Context) (difference, error) {
	err := e.listen(ctx)
	if len(e.touched) == 0 {
		return nil, err
	}
	defer clear(e.touched)
	return etcdDifference{e, maps.Clone(e.touched)}, err
}

func (d etcdDifference) moveMark(forward bool) {
	for name, key := range d.keys {
		ends := []*mvccpb.KeyValue{key.now, key.was}
		if forward {
			slices.Reverse(ends)
		}
		if d.store.touched[name] == nil { // the key is as at the old mark
			d.store.touched[name] = &etcdKey{now: ends[0]}
		}
		d.store.touched[name].was = ends[1]
	}
}

func (d etcdDifference) changes() (all []Change) {
	for name, key := range d.keys {
		like := Change{Table: Pattern(name), Key: []string{KeyColumn}, Expires: key.was.GetLease() != 0 || key.now.GetLease() != 0, source: name}
		all = append(all, pair(like, etcdRows(key.was), etcdRows(key.now))...)
	}
	return all
}
