package learn

import (
	"slices"
	"strconv"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

// isHarmful reports whether the deferred work of o has multiplied or lost an effect. For example, two withdrawals both
// pass the balance check while their debits are queued, or a second item overwrites the first.
// Merging two effects is harmless, and so is a request that cancels the work of another.
func (d *Deferrals) isHarmful(o Deferred) bool {
	order := o.Order()
	before := d.filter.Rows(o.Queued)
	after := d.view(o).Rows
	var usual [][]servicelog.Row
	for _, serial := range d.serials.results(order) {
		usual = append(usual, serial.Rows)
	}
	isSameTwice := len(order) == 2 && order[0] == order[1]
	for _, work := range servicelog.Compare(before, after) {
		if o.isInQueueServer(work.Table) {
			continue
		}
		if multiplies(work, usual) || (isSameTwice && d.losesOne(work, order[0])) {
			return true
		}
	}
	return false
}

// isInQueueServer reports whether table is in a server without SQL from which the run has fetched work.
// A queue in Redis counts its items in keys of its own, and those counts are no effect of the work.
func (o Deferred) isInQueueServer(table string) bool {
	return slices.ContainsFunc(o.Changes, func(c contents.Change) bool {
		fetches := func(poll *servicelog.Call) bool { return poll.Polled && !poll.IsSQL() && poll.Server == c.Server }
		return c.Table == table && slices.ContainsFunc(o.Calls, fetches)
	})
}

// multiplies reports whether work has gone further than every serial run in usual: it has added more rows,
// made more API calls, or moved a number further. work.Serial has the rows before the work, and work.Now those after it.
func multiplies(work servicelog.Difference, usual [][]servicelog.Row) bool {
	most := countNew(work.Serial, work.Table)
	for _, rows := range usual {
		most = max(most, countNew(rows, work.Table))
	}
	if countNew(work.Now, work.Table) > most {
		return true
	}
	return slices.ContainsFunc(work.Extra, func(r servicelog.Row) bool { return overshoots(r, work.Missing, usual) })
}

// losesOne reports whether sending request twice has changed work.Table only once, although a serial run changes it twice.
func (d *Deferrals) losesOne(work servicelog.Difference, request int) bool {
	if countNew(work.Serial, work.Table) > 0 { // ignore a table that may be the queue, which is free to merge items
		return false
	}
	isElsewhere := func(r servicelog.Row) bool { return r.Table != work.Table }
	endsLike := func(order ...int) bool {
		rows := slices.DeleteFunc(slices.Clone(d.serials.Rows(order...)), isElsewhere)
		return servicelog.Compare(rows, work.Now) == nil
	}
	return endsLike(request) && !endsLike(request, request)
}

func countNew(rows []servicelog.Row, table string) (n int) {
	for _, r := range rows {
		if r.Table == table && (r.Change == servicelog.Added || r.Change == servicelog.Called) {
			n++
		}
	}
	return n
}

// overshoots reports whether queued work has moved a number in r outside the range of the serial runs in usual.
// For example, if a balance starts at 100 and the serial runs leave 30, then -40 overshoots and 50 does not.
// queued has the rows before the work. A value that is already there is not the work's doing.
func overshoots(r servicelog.Row, queued []servicelog.Row, usual [][]servicelog.Row) bool {
	for column, was := range r.Was {
		now, err := strconv.ParseFloat(r.Values[column], 64)
		hasSameValue := func(q servicelog.Row) bool { return q.Values[column] == r.Values[column] }
		if err != nil || slices.ContainsFunc(queued, hasSameValue) {
			continue
		}
		values := numbersIn(slices.Concat(usual...), r.Table, column)
		if start, err := strconv.ParseFloat(was, 64); err == nil {
			values = append(values, start)
		}
		if values != nil && (now < slices.Min(values) || now > slices.Max(values)) {
			return true
		}
	}
	return false
}

func numbersIn(rows []servicelog.Row, table, column string) (numbers []float64) {
	for _, r := range rows {
		if number, err := strconv.ParseFloat(r.Values[column], 64); err == nil && r.Table == table {
			numbers = append(numbers, number)
		}
	}
	return numbers
}
