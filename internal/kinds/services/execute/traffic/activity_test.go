package traffic

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/nemesis/network/proxy"
)

func TestACopyThatSetsUpAConnectionIsNotIdle(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		all := New([]string{"A", "B"}, strings.Clone, func(c servicelog.Call) *servicelog.Call { return &c })
		link := proxy.Link{Source: "A", Target: "postgres"}
		tap := all.Tap(link)
		send := func(up bool, data string) func() { return func() { tap(up, []byte(data)) } }
		const ready = "Z\x00\x00\x00\x05I"
		for _, step := range []struct {
			name   string
			do     func()
			setsUp bool
		}{
			{"startup", send(true, "\x00\x00\x00\x10\x00\x03\x00\x00user\x00u\x00\x00"), true},
			{"its reply", send(false, "R\x00\x00\x00\x08\x00\x00\x00\x00"+ready), false},
			{"a ping", send(true, "Q\x00\x00\x00\x0dSELECT 1\x00"), true},
			{"its reply", send(false, "C\x00\x00\x00\x0dSELECT 1\x00"+ready), false},
			{"a call", send(true, "Q\x00\x00\x00\x0aBEGIN\x00"), false},
			{"its reply", send(false, "C\x00\x00\x00\x0aBEGIN\x00"+ready), false},
			{"terminate", send(true, "X\x00\x00\x00\x04"), false},
			{"a new connection", func() { all.Tap(link) }, true},
			{"a long silence on it", func() { time.Sleep(longestSetup) }, false},
		} {
			step.do()
			a := all.Activity("A", 0)
			b := all.Activity("B", 0)
			if a.SetsUp != step.setsUp || b.SetsUp {
				t.Fatalf("after %s, A has %+v, and B %+v", step.name, a, b)
			}
		}
	})
}
