package traffic

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/nemesis/network/proxy"
)

func TestTheItemOfAWorkerIsParkedUntilItIsAdmitted(t *testing.T) {
	for name, end := range map[string]func(*testing.T, *Traffic, func() bool){
		"by a story": func(_ *testing.T, all *Traffic, _ func() bool) { all.Admit("worker") },
		"before its client gives up": func(t *testing.T, all *Traffic, _ func() bool) {
			time.Sleep(servicelog.LongestParking + time.Millisecond)
			if !all.Park() {
				t.Error("Park does not tell of that work")
			}
		},
		"after a restore": func(t *testing.T, all *Traffic, passed func() bool) {
			unpin := all.Pin()
			time.Sleep(3 * servicelog.LongestParking)
			if passed() {
				t.Error("the item has passed a pin")
			}
			unpin()
			time.Sleep(servicelog.LongestParking)
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				all := New([]string{"A", "B"}, strings.Clone, func(c servicelog.Call) *servicelog.Call { return &c })
				all.Join("worker")
				all.FollowQueues(servicelog.Queues{Followed: true, Defers: true})
				tap := all.Tap(proxy.Link{Source: "worker", Target: "redis"})
				through := make(chan struct{})
				tap(true, []byte("*3\r\n$5\r\nBLPOP\r\n$4\r\njobs\r\n$1\r\n0\r\n"))
				all.Begin()
				all.Park()
				stops, _ := tap(false, []byte("*2\r\n$4\r\njobs\r\n$1\r\n7\r\n"))
				if len(stops) != 1 {
					t.Fatalf("the item meets %d stops", len(stops))
				}
				go func() {
					stops[0].During(nil)
					close(through)
				}()
				passed := func() bool {
					synctest.Wait()
					select {
					case <-through:
						return true
					default:
						return false
					}
				}
				if passed() || len(all.Held("worker")) > 0 || len(all.Calls(true)) > 0 || !all.Parked("worker", true) {
					t.Fatal("the item is not parked, or the story shows it already")
				}
				end(t, all, passed)
				if calls := all.Calls(false); !passed() || len(calls) != 1 || !calls[0].Polled || calls[0].HeldUntil != 0 {
					t.Errorf("the admitted item has the calls %+v", calls)
				}
			})
		})
	}
}
