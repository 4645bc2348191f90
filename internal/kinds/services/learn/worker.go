package learn

import (
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/normalize"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
)

// Worker knows what one item of a worker does to the data, and tells how far a copy has got with an item.
// All lists of calls that its methods take must be interpreted.
type Worker struct {
	Queue *normalize.Queue // nil for other kinds of program, and before the first item
	// Untraced is a call that two undisturbed items have sent, and at which the trace has not stopped. It is nil if there is none.
	Untraced *servicelog.Call

	item normalize.Item  // the first item
	idle normalize.State // what an idle copy changes
	// effectsStay means that only the invariant sees the effects of an item, and that nothing restores them.
	effectsStay bool

	config *program.Config
	known  *Knowledge
	filter *normalize.Filter
	roles  roles
	timers *Timers
	hide   func(string) string
}

func (w *Worker) itemOf(o FirstItem) normalize.Item {
	item := normalize.Item{Loaded: o.Loaded, During: o.During, End: o.Changes, Time: o.Time}
	first := w.roles.interpret(o.Calls).Where(func(c *servicelog.Call) bool { return c.Objects != nil }).First()
	if first != nil {
		item.Taken = first.Objects
		item.Claims = first.Does.Any(fact.Writes)
	}
	for _, c := range w.timers.Polls {
		item.Polled = append(item.Polled, c.Objects...)
	}
	return item
}

// SilenceAfter returns how long a copy must be silent before the first item counts as finished.
// A handler may take seconds, so the time is long until the item has had an effect, and the copy has asked for the next one.
func (w *Worker) SilenceAfter(sofar FirstItem) time.Duration {
	item := w.itemOf(sofar)
	trial := normalize.NewFilter(w.config.Ignore, w.hide) // the model's filter must not learn from half an item
	trial.LearnTimers(w.idle)
	trial.LearnCalls(w.roles.interpret(sofar.Calls))
	for _, changes := range item.During {
		trial.LearnLocks([]normalize.State{sofar.With(changes...)}, sofar.State)
	}
	queue := trial.LearnQueue(item)
	if !trial.HasEffect(item) || owesPoll(sofar.Calls) {
		return min(w.config.Timeout/4, 10*LongSecond)
	}
	leftQueueEarly := slices.ContainsFunc(item.During, func(state normalize.Changes) bool {
		return queue.Finished(state) && trial.HasEffect(normalize.Item{Loaded: state, End: item.End})
	})
	if leftQueueEarly { // wait longer, because no acknowledgement marks the end of the work
		return 2 * LongSecond
	}
	return LateWork
}

// owesPoll reports whether a poll has brought the item, and no such poll has followed. calls must include the background.
func owesPoll(calls servicelog.Calls) bool {
	claim := calls.Where(func(c *servicelog.Call) bool { return c.Polled }).First()
	return claim != nil && !slices.ContainsFunc(calls.After(claim), claim.Repeats)
}

// ShowsEffect reports whether an undisturbed item changes any compared data.
func (w *Worker) ShowsEffect() bool { return w.filter.HasEffect(w.item) }

// HasEffect reports whether changes include compared data beyond what the load writes.
func (w *Worker) HasEffect(changes normalize.Changes) bool {
	return w.filter.HasEffect(normalize.Item{Loaded: w.item.Loaded, End: changes})
}

// BelongsToItems reports whether c must be undone before the next story. The copies' own bookkeeping,
// such as a leader's lease, is kept.
func (w *Worker) BelongsToItems(c contents.Change) bool {
	if w.filter.IsQueueStatus(c) {
		return false
	}
	// If old effects stay, the queue's counters must stay too, or new items would reuse old ids.
	inLastingQueue := w.effectsStay && w.filter.IsQueue(c.Table) && !w.filter.IsBackground(c.Table)
	if inLastingQueue && c.Old != nil {
		return false
	}
	ofItem := slices.ContainsFunc(slices.Concat(w.item.Loaded, w.item.End), func(other contents.Change) bool {
		return other.Table == c.Table && !normalize.OnlyTimes(other) && !other.Expires
	})
	if ofItem {
		return true
	}
	resemblesStatus := slices.ContainsFunc(slices.Concat(w.idle.Changes, w.item.End), func(other contents.Change) bool {
		return other.Table == c.Table && w.filter.IsQueueStatus(other)
	})
	isPolled := slices.Contains(w.item.Polled, c.Table) && !resemblesStatus
	keptByPolls := isPolled && (c.Expires || c.Old != nil)
	return !w.filter.IsBackground(c.Table) && !keptByPolls
}
