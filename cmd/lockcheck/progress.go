package main

import (
	"fmt"
	"os"
	"time"

	"github.com/lockcheck/lockcheck/internal/logs"
)

const (
	progressAfter = time.Second            // shorter reads show no progress
	progressEvery = 200 * time.Millisecond // minimum time between updates
)

// progress shows on the terminal how much of a large file has been read, with an
// estimate of the time left. The caller must call done after reading.
func (a *app) progress(o *logs.Options, size int64) (done func()) {
	width, tty := terminal(a.stderr)
	if !tty || a.quiet || os.Getenv("TERM") == "dumb" || size == 0 {
		return func() {}
	}
	start := time.Now()
	var last time.Time
	shown := false
	clearLine := func() { fmt.Fprintf(a.stderr, "\r%*s\r", width-1, "") }
	o.Progress = func(n int64) {
		now := time.Now()
		if now.Sub(start) < progressAfter || now.Sub(last) < progressEvery {
			return
		}
		last, shown = now, true
		left := time.Duration(float64(now.Sub(start)) * float64(size-n) / float64(max(n, 1)))
		fmt.Fprintf(a.stderr, "\rreading: %d %%, %v left ", 100*n/size, left.Round(time.Second))
	}
	return func() {
		if shown {
			clearLine()
		}
	}
}
