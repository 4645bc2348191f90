package client

import (
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/history"
)

func TestTheHistorySaysWhetherARequestWasSent(t *testing.T) {
	invoked := history.Event{Time: 1, Process: "A", Type: history.Invoke, F: history.Renew}
	for answer, want := range map[string]history.Delivery{
		`{"id":1,"type":"fail","sent":false}`: history.NotSent,
		`{"id":1,"type":"fail","sent":true}`:  history.Sent,
		`{"id":1,"type":"fail"}`:              history.MaybeSent,
		`{"id":1,"type":"info","sent":false}`: history.MaybeSent,
	} {
		r, err := Parse([]byte(answer))
		if err != nil {
			t.Fatal(err)
		}
		if err := Validate(NotOK, []byte(answer)); err != nil {
			t.Errorf("%s: %v", answer, err)
		}
		completed := completionEvent(invoked, r, 0, 2)
		completed.Index, completed.Time = 1, 2
		h, err := history.Decode(strings.NewReader(invoked.String()+"\n"+completed.String()+"\n"), history.ReadOptions{})
		if err != nil {
			t.Fatal(err)
		}
		if got := h.Ops[0].Delivery; got != want {
			t.Errorf("%s: the delivery is %d, want %d", answer, got, want)
		}
	}
	if _, err := Parse([]byte(`{"id":1,"type":"fail","sent":"no"}`)); err == nil || err.Error() != `"sent" must be true or false` {
		t.Errorf("a text in the field gives %v", err)
	}
}
