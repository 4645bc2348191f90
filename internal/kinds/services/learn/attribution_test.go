package learn

import (
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

func TestWhichCallsBelongToARequest(t *testing.T) {
	const late = int64(time.Second)
	sent := Request{Request: servicelog.Request{Copy: First, Sent: 10, Answered: 20}}
	lateAtFirst := servicelog.Calls{{Command: "INSERT:mails"}}
	for name, c := range map[string]struct {
		call            servicelog.Call
		outside, recurs bool
	}{
		"during the request":  {call: servicelog.Call{Copy: First, Sent: 15, Command: "INSERT:mails"}},
		"before the request":  {call: servicelog.Call{Copy: First, Sent: 5}, outside: true},
		"from the other copy": {call: servicelog.Call{Copy: Second, Sent: 15}, outside: true},
		"the same late write": {call: servicelog.Call{Copy: First, Sent: late, Command: "INSERT:mails"}, outside: true, recurs: true},
		"another late write":  {call: servicelog.Call{Copy: First, Sent: late, Command: "DELETE:carts"}, outside: true},
		"queued work":         {call: servicelog.Call{Copy: "worker", Sent: late}, outside: true, recurs: true},
	} {
		c.call.Role = servicelog.Writes
		calls := servicelog.Calls{&c.call}
		if HasCallsOutside(sent, calls) != c.outside || LateWorkRecurs(lateAtFirst, sent, calls) != c.recurs {
			t.Errorf("%s: want outside %v and recurs %v", name, c.outside, c.recurs)
		}
	}
}
