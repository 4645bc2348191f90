package stories

import (
	"errors"
	"fmt"
	"os"
	"time"
)

const (
	idleWindow = 500 * time.Millisecond // over which the idle time is measured
	leastIdle  = 0.4                    // the machine is saturated if, on average, fewer processors are idle
)

// processors tells whether the machine has processor time to spare. The zero value is ready for use.
type processors struct {
	looked    time.Time
	idle      time.Duration // the total at that time
	saturated bool
}

// areSaturated reports whether the processors have recently been fully busy. It returns false without /proc/stat.
func (p *processors) areSaturated() bool {
	if time.Since(p.looked) < idleWindow {
		return p.saturated
	}
	if idle, err := idleTime(); err == nil {
		p.note(time.Now(), idle)
	}
	return p.saturated
}

// note takes a reading of idleTime. Without a recent reading to compare with, the processors count as saturated.
func (p *processors) note(now time.Time, idle time.Duration) {
	passed := now.Sub(p.looked)
	stale := passed > 4*idleWindow
	p.saturated = stale || float64(idle-p.idle) < leastIdle*float64(passed)
	p.looked = now
	p.idle = idle
}

// idleTime returns the sum of the idle times of all processors since Linux has booted.
func idleTime() (time.Duration, error) {
	const tick = 10 * time.Millisecond
	text, err := os.ReadFile("/proc/stat")
	if err != nil {
		return 0, err
	}
	var user, nice, system, idle int64
	if _, err := fmt.Sscanf(string(text), "cpu %d %d %d %d", &user, &nice, &system, &idle); err != nil {
		return 0, err
	}
	if idle == 0 { // some sandboxes show only zeros
		return 0, errors.ErrUnsupported
	}
	return time.Duration(idle) * tick, nil
}
