// Package bubble runs functions in virtual time.
package bubble

import (
	"errors"
	"fmt"
	"regexp"
	"runtime"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// grace is how much virtual time goroutines have to end after f returns, for example for a
// last attempt to connect. After that, virtual time stands still.
const grace = time.Minute

// ErrStopped is the reason why a run in virtual time cannot end.
var ErrStopped = errors.New("virtual time stands still, because a goroutine waits for a mutex, " +
	"and the one that holds the mutex waits for a message or a timer: test this with locktest.Run, in real time")

// ErrLeft is the reason why virtual time ended before all goroutines did.
var ErrLeft = errors.New("goroutines of the lock still run: it needs a method Close() error that ends all goroutines that it has started")

const (
	// patience is the least real time between two checks of a run that has not ended.
	patience = 200 * time.Millisecond
	// rest is the least pause after a check, as a multiple of its duration. A check stops all goroutines,
	// so frequent checks can starve the runs on a slow machine.
	rest = 20
)

// Run calls f in a new bubble of package testing/synctest, where time jumps ahead whenever
// all goroutines wait. It returns when all goroutines that f has started have ended. If they
// never will, it abandons them and returns [ErrLeft], or [ErrStopped] if f has not returned.
// Run also returns an error if the race detector finds a data race. An error from [Fail] replaces
// all of these.
func Run(f func()) (err error) {
	begun, ended := make(chan string, 1), make(chan error, 1)
	go func() {
		err := errors.New("the race detector found a data race") // a race ends this goroutine before run returns
		defer func() { ended <- err }()
		err = run(f, begun)
	}()
	bubble := <-begun
	defer func() {
		if failure, ok := failures.LoadAndDelete(bubble); ok {
			err = failure.(error)
		}
	}()
	checks := time.NewTimer(patience)
	defer checks.Stop()
	for before := ""; ; {
		select {
		case err := <-ended:
			return err
		case <-checks.C:
			began := time.Now()
			waits := waitsForMutex(bubble)
			checks.Reset(max(patience, rest*time.Since(began)))
			if waits != "" && before != "" { // a goroutine outside may hold a mutex for a moment
				return fmt.Errorf("%w\n\n%s", ErrStopped, waits)
			}
			before = waits
		}
	}
}

// failures has the first error from Fail, by the name of the bubble.
var failures sync.Map

// Fail makes the [Run] that has started the calling goroutine return err, unless it has failed
// before. The goroutines go on. Outside of a bubble, Fail does nothing.
func Fail(err error) {
	if _, bubble := header(stacks(false)); bubble != "" {
		failures.LoadOrStore(bubble, err)
	}
}

// run sends the name of the bubble to begun as soon as it exists.
func run(f func(), begun chan<- string) (err error) {
	var bubble string
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("%w (%v)", ErrLeft, p)
			if remaining := goroutines(bubble); len(remaining) > 0 {
				err = fmt.Errorf("%w\n\n%s", err, remaining[0])
			}
		}
	}()
	// synctest needs a testing.T, but lockcheck also simulates locks outside of tests.
	synctest.Test(new(testing.T), func(*testing.T) {
		_, bubble = header(stacks(false))
		begun <- bubble
		f()
		time.Sleep(grace)
	})
	return nil
}

// waitsForMutex returns the stack of a goroutine that waits for a mutex, if all others in the
// bubble wait too. Otherwise it returns "".
func waitsForMutex(bubble string) (stack string) {
	for _, g := range goroutines(bubble) {
		state, _ := header(g)
		switch {
		case strings.HasPrefix(state, "sync.Mutex.") || strings.HasPrefix(state, "sync.RWMutex."):
			stack = g
		case !strings.Contains(state, "(durable)"):
			return "" // it runs, or will run without the help of others
		}
	}
	return stack
}

// goroutines returns the stacks of the goroutines in a bubble.
func goroutines(bubble string) (all []string) {
	for stack := range strings.SplitSeq(stacks(true), "\n\n") {
		if _, in := header(stack); in == bubble {
			all = append(all, stack)
		}
	}
	return all
}

// headerStart matches the first line of a stack up to the bubble. Labels of pprof may follow,
// with any text in them.
var headerStart = regexp.MustCompile(`^goroutine [^[]*\[([^]{]*), synctest bubble (\d+)`)

// header returns the state of a goroutine and the name of its bubble, or "" twice if it is in none.
func header(stack string) (state, bubble string) {
	m := headerStart.FindStringSubmatch(stack)
	if m == nil {
		return "", ""
	}
	return m[1], m[2]
}

// stacks returns the stack of this goroutine or, if all is set, of all goroutines.
func stacks(all bool) string {
	size := 1 << 12
	if all {
		size *= runtime.NumGoroutine() // each attempt walks all stacks
	}
	for ; ; size *= 4 {
		b := make([]byte, size)
		if n := runtime.Stack(b, all); n < size {
			return string(b[:n])
		}
	}
}
