package checker

import (
	"fmt"
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/history"
)

// A refused renewal ends A's hold before B gets the lock. A renewal that was never sent does not.
func TestOnlyARenewalThatWasSentIsRefused(t *testing.T) {
	const events = `{"time":1,"process":"A","type":"invoke","f":"acquire"}
		{"time":2,"process":"A","type":"ok","f":"acquire"}
		{"time":3,"process":"A","type":"invoke","f":"renew"}
		{"time":4,"process":"A","type":"fail","f":"renew",%s}
		{"time":5,"process":"B","type":"invoke","f":"acquire"}
		{"time":6,"process":"B","type":"ok","f":"acquire"}`
	for answer, sent := range map[string]bool{
		`"error":"lost after disconnect: session expired"`:         true,
		`"error":"not held after reconnect: gone"`:                 true,
		`"error":"the lock of casino connection-7 is gone"`:        true,
		`"error":"lost while not connected","sent":true`:           true,
		`"error":"disconnect: then connect: timed out"`:            false,
		`"error":"dial tcp4 127.0.0.1:1: i/o timeout"`:             false,
		`"error":"Error: connect ECONNREFUSED 127.0.0.1:1"`:        false,
		`"error":"No connections available"`:                       false,
		`"error":"der Server ist nicht zu erreichen","sent":false`: false,
		`"sent":false`: false,
	} {
		text := fmt.Sprintf(events, answer)
		h, err := history.Decode(strings.NewReader(text), history.ReadOptions{})
		if err != nil {
			t.Fatalf("%s: %v", answer, err)
		}
		if p := Check(h, Options{}).Property(Mutex); (p.Verdict == Held) != sent {
			t.Errorf("%s: mutex is %s: %s", answer, p.Verdict, p.Why)
		}
	}
}
