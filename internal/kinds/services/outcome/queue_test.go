package outcome

import (
	"testing"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

func TestAnAmountInTheRowOfAnItemIsItsEffect(t *testing.T) {
	order := func(state, reads, paid string) Changes {
		return Changes{{Table: "orders", Key: []string{"id"}, New: contents.Row{"id": "1", "state": state, "read_ct": reads, "paid": paid}}}
	}
	f := NewFilter(nil, keepText)
	item := Item{Loaded: order("new", "0", "0"), During: []Changes{order("running", "1", "0"), order("running", "1", "70")}, End: order("done", "1", "70"), Polled: []string{"orders"}}
	q := f.LearnQueue(item)
	for _, c := range []struct {
		changes                    Changes
		differs, pending, finished bool
	}{
		{order("done", "2", "70"), false, false, true},
		{order("done", "2", "140"), true, false, true},
		{order("running", "1", "70"), false, true, false},
		{order("retry", "1", "0"), true, false, false},
	} {
		differs := servicelog.Compare(f.Rows(item.End), f.Rows(c.changes)) != nil
		if pending, finished := q.Pending(c.changes) != nil, q.Finished(c.changes); differs != c.differs || pending != c.pending || finished != c.finished {
			t.Errorf("%v: differs %v, pending %v, finished %v", c.changes[0].New, differs, pending, finished)
		}
	}
}

func TestRareTimersOfAWorkerHaveNoEffect(t *testing.T) {
	version := func(column, was, now string) contents.Change {
		return contents.Change{Table: "version", Old: contents.Row{column: was}, New: contents.Row{column: now}}
	}
	const early, late = "2026-12-28T16:18:04Z", "2026-12-28T16:19:00Z"
	f, end := NewFilter(nil, keepText), Changes{version("maintained_on", early, late), {Table: "sent", New: contents.Row{"to": "ada"}}}
	f.LearnQueue(Item{End: end})
	f.Confine(end)
	if rows := f.Rows(append(end, version("cron_on", early, late), version("rounds", "1", "2"))); len(rows) != 1 || rows[0].Table != "sent" {
		t.Errorf("the effects are %v", rows)
	}
}

func TestATableMayHaveTheNameOfAQueueInAnotherServer(t *testing.T) {
	queued := contents.Change{Server: "redis", Table: "refunds", Key: []string{contents.KeyColumn}, New: contents.Row{contents.KeyColumn: "refunds"}}
	paid := contents.Change{Server: "data", Table: "refunds", New: contents.Row{"amount": "5"}}
	f := NewFilter(nil, func(text string) string { return text })
	f.LearnQueue(Item{Loaded: Changes{queued}, End: Changes{queued, paid}})
	if rows := f.Rows(Changes{queued, paid}); len(rows) != 1 || rows[0].Values["amount"] != "5" {
		t.Errorf("the rows that count are %v", rows)
	}
}
