package normalize

import (
	"fmt"
	"testing"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

func TestAnAmountInTheRowOfAnItemIsItsEffect(t *testing.T) {
	order := func(state, reads, paid string) Changes {
		return Changes{{Table: "orders", Key: []string{"id"}, New: contents.Row{"id": "1", "state": state, "read_ct": reads, "paid": paid}}}
	}
	f := NewFilter(nil, keepText)
	item := Item{
		Loaded: order("new", "0", "0"),
		During: []Changes{order("running", "1", "0"), order("running", "1", "70")},
		End:    order("done", "1", "70"),
		Polled: []string{"orders"},
	}
	q := f.LearnQueue(item)
	for _, c := range []struct {
		changes                    Changes
		differs, pending, finished bool
	}{
		{changes: order("done", "2", "70"), differs: false, pending: false, finished: true},
		{changes: order("done", "2", "140"), differs: true, pending: false, finished: true},
		{changes: order("running", "1", "70"), differs: false, pending: true, finished: false},
		{changes: order("retry", "1", "0"), differs: true, pending: true, finished: false},
	} {
		differs := servicelog.Compare(f.Rows(stateOf(item.End)), f.Rows(stateOf(c.changes))) != nil
		pending := q.Pending(c.changes) != nil
		finished := q.Finished(c.changes)
		if differs != c.differs || pending != c.pending || finished != c.finished {
			t.Errorf("%v: differs %v, pending %v, finished %v", c.changes[0].New, differs, pending, finished)
		}
	}
}

func TestOnlyEvidenceOrAPresetMakesBookkeeping(t *testing.T) {
	loaded := changes("pgboss.job: id=1 state=new\njobs: id=1 n=0")
	end := changes("pgboss.job: id=1 state=done\njobs: id=1 n=1\npgboss.archive: id=1\njob_attempts: id=1\nretry: id=1")
	f := NewFilter(nil, keepText)
	f.LearnQueue(Item{Loaded: loaded, End: end, Polled: []string{"job"}})
	got := fmt.Sprint(len(f.Rows(stateOf(end))), f.Omissions().Lines())
	want := "3 [not compared: pgboss.archive, pgboss.job (preset pg-boss)]"
	if got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestATableMayHaveTheNameOfAQueueInAnotherServer(t *testing.T) {
	queued := contents.Change{
		Server: "redis",
		Table:  "refunds",
		Key:    []string{contents.KeyColumn},
		New:    contents.Row{contents.KeyColumn: "refunds"},
	}
	paid := contents.Change{Server: "data", Table: "refunds", New: contents.Row{"amount": "5"}}
	f := NewFilter(nil, func(text string) string { return text })
	f.LearnQueue(Item{Loaded: Changes{queued}, End: Changes{queued, paid}, Polled: []string{"refunds"}})
	if rows := f.Rows(stateOf(Changes{queued, paid})); len(rows) != 1 || rows[0].Values["amount"] != "5" {
		t.Errorf("the rows that count are %v", rows)
	}
}
