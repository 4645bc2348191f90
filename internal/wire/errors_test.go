package wire_test

import (
	"testing"

	"github.com/lockcheck/lockcheck/internal/wire"
	"github.com/lockcheck/lockcheck/scenarios"
)

func TestWhenAClientHasOvercomeAnError(t *testing.T) {
	const busy, one = "-BUSY\r\n", ":1\r\n"
	del, publish := resp("DEL k"), resp("PUBLISH c x")
	for name, c := range map[string]struct {
		chunks []string
		want   bool
	}{
		"it repeats the request":       {[]string{del, busy, del, one, publish, one}, true},
		"it gives up":                  {[]string{del, busy}, false},
		"it deletes another key":       {[]string{del, busy, resp("DEL other"), one}, false},
		"it had sent both before":      {[]string{del + del, busy + one}, false},
		"the repetition has no answer": {[]string{del, busy, del}, false},
		"a later request has none":     {[]string{del, busy, del, one, publish}, false},
		"a later request fails":        {[]string{del, busy, del, one, publish, busy}, false},
	} {
		conn := connect(wire.Options{Followed: true})
		f := conn.Follow("A", scenarios.Message{To: "s", Command: "DEL", Number: 1})
		go func() { (<-f.Hit).Release() }()
		conn.do("release", c.chunks...)
		conn.do("check", del, one) // too late to count
		f.End()
		if got := f.Overcame(); got != c.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}
