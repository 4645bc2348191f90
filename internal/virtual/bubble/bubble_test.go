package bubble_test

import (
	"context"
	"errors"
	"runtime/pprof"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/internal/virtual/bubble"
)

func TestRun(t *testing.T) {
	for _, test := range []struct {
		name string
		f    func()
		want string // part of the error
	}{
		{"ends", func() { time.Sleep(24 * time.Hour) }, ""},
		{"fails", func() {
			go bubble.Fail(errors.New("first in bubble_test.go"))
			time.Sleep(time.Second)
			bubble.Fail(errors.New("second"))
			select {}
		}, "first"},
		{"leaves a goroutine", func() { go func() { select {} }() }, "ends all goroutines"},
		{"waits for a mutex", func() {
			var mu sync.Mutex
			mu.Lock()
			time.AfterFunc(time.Second, mu.Unlock)
			mu.Lock()
		}, "waits for a mutex"},
		{"waits for a mutex, with labels", func() {
			var mu sync.Mutex
			mu.Lock()
			time.AfterFunc(time.Second, mu.Unlock)
			pprof.Do(context.Background(), pprof.Labels("job", "[a], synctest bubble 0]:"), func(context.Context) { mu.Lock() })
		}, "waits for a mutex"},
		{"leaves a goroutine with labels", func() {
			go pprof.Do(context.Background(), pprof.Labels("job", "a"), func(context.Context) { select {} })
		}, "ends all goroutines"},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			err := bubble.Run(test.f)
			if (err != nil) != (test.want != "") || err != nil && !strings.Contains(err.Error(), test.want) {
				t.Errorf("error %v, want %q in it", err, test.want)
			}
			if test.want == "waits for a mutex" && !errors.Is(err, bubble.ErrStopped) {
				t.Errorf("%v is not ErrStopped", err)
			}
			if err != nil && !strings.Contains(err.Error(), "bubble_test.go") {
				t.Errorf("%v does not say where", err)
			}
		})
	}
}
