package run

import (
	"testing"

	"github.com/lockcheck/lockcheck/history"
)

func TestASceneIsAHistoryOfItsOwn(t *testing.T) {
	s := scene{stem: "new"}
	for _, e := range []history.Event{
		{Index: 10, Time: 90, Process: "A", Type: history.Info, F: history.Lost},
		{Index: 11, Time: 100, Process: history.Harness, Type: history.Info, F: history.Run},
		{Index: 12, Time: 110, Process: "A", Type: history.Info, F: history.Lost, Key: "old-a"},
		{Index: 13, Time: 120, Process: "A", Type: history.Invoke, F: history.Write, Key: "new-a", Until: 150},
		{Index: 14, Time: 130, Process: history.Resource, Type: history.OK, F: history.Write, Key: "new-a", Op: new(int64(13))},
	} {
		s.add(e)
	}
	const want = `{"index":0,"time":0,"process":"harness","type":"info","f":"run"}
{"index":1,"time":20,"process":"A","type":"invoke","f":"write","key":"new-a","until":50}
{"index":2,"time":30,"process":"resource","type":"ok","f":"write","key":"new-a","op":1}
`
	if got := s.text.String(); got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
}
