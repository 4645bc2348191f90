// Package clock gives individual processes their own clock, which can jump, drift
// and strobe while they run. It works for any program, static or not, and
// affects neither the machine's clock nor other processes.
//
// A process that is started with a [Control] as a patch (see
// [github.com/lockcheck/lockcheck/internal/sys/execstop]) finds our functions where
// it looks up the vDSO's clock_gettime, gettimeofday and time. They call the
// kernel's functions and convert the result according to a memory page shared
// with the Control. Everything that the process forks shares the clock.
//
// Limits: linux/amd64 only. It does not change system calls outside the vDSO,
// kernel timers and time-outs, file times, and programs that the process
// executes. [Control.Follows] checks whether a process has the clock.
package clock

import (
	"errors"
	"fmt"
	"math"
	"math/bits"
	"os"
	"sync"
	"sync/atomic"
	"time"
)

// page is the control page. clock_amd64.S has the same layout.
//
// An all-zero row is the true clock, so a new page changes nothing.
type page struct {
	// seq is odd while rows change. Only then does the writer read the true clocks, so the
	// new rows apply from a time after every reading that used the old rows.
	seq  uint32
	_    [60]byte
	rows [rowCount]row
}

type row struct {
	base   int64  // true time from which the row applies, ns
	value  int64  // the row's clock at that time, ns
	rate   fixed  // of the row's clock since base
	period int64  // of the strobe, ns; 0 for none
	swing  int64  // added in every second period, ns
	active uint64 // 0 means the true clock
	_      [16]byte
}

// The rows, one for each clock. CLOCK_REALTIME_COARSE, gettimeofday and time share the
// row of realtime, and CLOCK_MONOTONIC_COARSE shares the row of monotonic. Once changed,
// coarse clocks are as precise as the others.
const (
	realtime = iota
	tai
	monotonic
	raw
	boottime
	rowCount
)

func wallRow(r int) bool { return r <= tai }

// fixed is a rate as a 32.32 fixed point number.
type fixed int64

const one fixed = 1 << 32

func toFixed(rate float64) fixed { return fixed(math.Round(rate * float64(one))) }

// times returns how far a clock with rate f advances during the true time d. Like the
// assembly code, it rounds down and ignores overflows. No valid row causes one.
func (f fixed) times(d int64) int64 {
	hi, lo := bits.Mul64(uint64(d), uint64(f))
	if d < 0 { // f is not negative
		hi -= uint64(f)
	}
	return int64(hi<<32 | lo>>32)
}

// at returns what the row's clock shows at true time t. It mirrors convert in
// clock_amd64.S.
func (r *row) at(t int64) int64 {
	if r.active == 0 {
		return t
	}
	since := t - r.base
	v := r.value + r.rate.times(since)
	if r.period != 0 && since >= 0 && since/r.period%2 == 1 {
		v += r.swing
	}
	return v
}

// steady returns what the row's clock would show at true time t without the strobe.
func (r *row) steady(t int64) int64 {
	still := *r
	still.period = 0
	return still.at(t)
}

// from returns a row that starts at true time t and continues r without the strobe.
func (r *row) from(t int64) row {
	if r.active == 0 {
		return row{base: t, value: t, rate: one, active: 1}
	}
	return row{base: t, value: r.value + r.rate.times(t-r.base), rate: r.rate, active: 1}
}

// Limits for changes of a clock.
const (
	MaxJump   = 10 * 365 * 24 * time.Hour // forward or back
	MaxRate   = 1000.0
	MinRate   = 0.001
	MinPeriod = time.Millisecond
	MaxPeriod = time.Second

	maxValue = int64(230 * 365 * 24 * time.Hour) // leaves room for a strobe
)

// ErrBackwards is the error for an attempt to set a monotonic clock back. Programs rely on
// monotonic clocks: if one went back, the timers of a Go process would freeze, for example.
var ErrBackwards = errors.New("a monotonic clock never goes back")

// Control is the clock of the processes that were started with it. It may be
// used concurrently. A change reaches all these processes at once, and each sees it
// completely or not at all.
//
// There are two families: wall (CLOCK_REALTIME, CLOCK_TAI, gettimeofday, time)
// and monotonic (CLOCK_MONOTONIC, CLOCK_MONOTONIC_RAW, CLOCK_BOOTTIME). Clocks
// of CPU time never change.
type Control struct {
	virtual bool // see NewVirtual

	mu     sync.Mutex
	file   *os.File
	page   *page
	unmap  func() error
	closed bool
}

// NewVirtual returns the clock of a server in virtual time, which reads it with [Control.Now].
// The clock shows the true time until a fault changes it. It needs no Close, and works on all
// platforms.
func NewVirtual() *Control { return &Control{virtual: true, page: &page{}} }

// now returns the true time of a row's clock.
func (c *Control) now(row int) (int64, error) {
	if c.virtual {
		return time.Now().UnixNano(), nil
	}
	return now(row)
}

// Close frees the control. Processes that were started with it keep their clock.
func (c *Control) Close() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return nil
	}
	c.closed = true
	return errors.Join(c.unmap(), c.file.Close())
}

// Jump advances the clocks by wall and mono, which may be 0. Only wall may be
// negative.
func (c *Control) Jump(wall, mono time.Duration) error {
	if mono < 0 {
		return fmt.Errorf("monotonic clock jump %v: %w", mono, ErrBackwards)
	}
	for _, d := range []time.Duration{wall, mono} {
		if d.Abs() > MaxJump {
			return fmt.Errorf("clock jump %v: must be at most %v", d, MaxJump)
		}
	}
	return c.change(func(i int, old row, t int64) row {
		d := mono
		if wallRow(i) {
			d = wall
		}
		if d == 0 {
			return old
		}
		next := old.from(t)
		next.value += int64(d)
		return next
	})
}

// Rate sets how fast the clocks run from now on: 1 is the true rate, 1.1 gains 100 ms per
// second. It ends a strobe of the wall clock.
func (c *Control) Rate(wall, mono float64) error {
	for _, r := range []float64{wall, mono} {
		if !(r >= MinRate && r <= MaxRate) { // also NaN
			return fmt.Errorf("clock rate %v: must be from %v to %v", r, MinRate, MaxRate)
		}
	}
	return c.change(func(i int, old row, t int64) row {
		rate := toFixed(mono)
		if wallRow(i) {
			rate = toFixed(wall)
		}
		if old.active == 0 && rate == one {
			return old
		}
		next := old.from(t)
		next.rate = rate
		return next
	})
}

// Strobe makes the wall clock jump once per period: first by swing, which may be
// negative, then back, and so on. The first jump comes one period from now. Monotonic
// clocks cannot strobe, see [ErrBackwards].
func (c *Control) Strobe(period, swing time.Duration) error {
	if period < MinPeriod || period > MaxPeriod {
		return fmt.Errorf("strobe period %v: must be from %v to %v", period, MinPeriod, MaxPeriod)
	}
	if swing == 0 || swing.Abs() > MaxJump {
		return fmt.Errorf("strobe distance %v: must not be 0 and must be at most %v", swing, MaxJump)
	}
	return c.change(func(i int, old row, t int64) row {
		if !wallRow(i) {
			return old
		}
		next := old.from(t)
		next.period, next.swing = int64(period), int64(swing)
		return next
	})
}

// Reset makes the wall clock true again. A monotonic clock that was changed
// cannot be set back: it continues from its current value at the true rate.
func (c *Control) Reset() error {
	return c.change(func(i int, old row, t int64) row {
		if wallRow(i) || old.active == 0 {
			return row{}
		}
		next := old.from(t)
		next.rate = one
		return next
	})
}

// change replaces each row by the result of next, which gets the row and the
// true time of its clock.
func (c *Control) change(next func(i int, old row, t int64) row) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return os.ErrClosed
	}
	atomic.AddUint32(&c.page.seq, 1)
	// Readers spin until the function returns, so do no more than necessary.
	defer atomic.AddUint32(&c.page.seq, 1)
	rows := c.page.rows
	for i := range rows {
		t, err := c.now(i)
		if err != nil {
			return err
		}
		rows[i] = next(i, rows[i], t)
		if v := rows[i].value; v < 0 || v > maxValue {
			return fmt.Errorf("a clock would show %v after its start: it must be from 0 to %v", time.Duration(v), time.Duration(maxValue))
		}
	}
	c.page.rows = rows
	return nil
}

// Now returns what the clocks show.
func (c *Control) Now() (wall time.Time, mono time.Duration, err error) {
	rows, err := c.rows()
	if err != nil {
		return time.Time{}, 0, err
	}
	w, err := c.now(realtime)
	if err != nil {
		return time.Time{}, 0, err
	}
	m, err := c.now(monotonic)
	if err != nil {
		return time.Time{}, 0, err
	}
	return time.Unix(0, rows[realtime].at(w)), time.Duration(rows[monotonic].at(m)), nil
}

func (c *Control) rows() ([rowCount]row, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return [rowCount]row{}, os.ErrClosed
	}
	return c.page.rows, nil
}
