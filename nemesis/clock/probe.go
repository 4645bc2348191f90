package clock

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"time"
	_ "unsafe" // for go:linkname

	"github.com/lockcheck/lockcheck/internal/sys/execstop"
	"github.com/lockcheck/lockcheck/internal/sys/selfexec"
)

// probeRole is the role of a process that reports its clocks and the true time.
const probeRole = "clock-probe"

func init() { selfexec.Register(probeRole, probeMain) }

// sample is one reading of a clock, in ns. It consists of the time that the clock showed,
// and the true time before and after the reading. The true times come from system calls,
// which a Control never changes.
type sample struct {
	Before int64 `json:"before"`
	Shown  int64 `json:"shown"`
	After  int64 `json:"after"`
}

// sampled is the output of the probe: readings of both families, in order.
type sampled struct {
	Wall []sample `json:"wall"`
	Mono []sample `json:"mono"`
}

const looks = 64 // minimum number of readings per clock

// nanotime returns CLOCK_MONOTONIC as this process sees it. The time package only reveals
// the difference between two readings.
//
//go:linkname nanotime runtime.nanotime
func nanotime() int64

// probeLimit limits how long the probe waits to see both positions of a
// strobe, which it may miss for a while on a busy machine.
const probeLimit = 20 * time.Second

// probeMain reads the clocks at regular intervals. args holds two numbers of ns: how long to
// read, and the distance of the wall clock's strobe, or 0. probeMain continues until it has
// seen both positions of the strobe.
func probeMain(args []string) int {
	fail := func(err error) int {
		fmt.Fprintln(os.Stderr, probeRole+":", err)
		return 1
	}
	if len(args) != 2 {
		return fail(errors.New("want two arguments: how long to look, and a swing to look for, both in ns"))
	}
	span, err1 := strconv.ParseInt(args[0], 10, 64)
	swing, err2 := strconv.ParseInt(args[1], 10, 64)
	if err := errors.Join(err1, err2); err != nil {
		return fail(err)
	}
	start, err := now(monotonic)
	if err != nil {
		return fail(err)
	}
	var s sampled
	var least, most int64 // offset of the wall clock
	for i := int64(0); i < looks || most-least < swing/2; i++ {
		// The kernel measures this sleep with the true clock. The clock of this process may
		// run too fast or too slow.
		if err := sleepUntil(start + span*i/(looks-1)); err != nil {
			return fail(err)
		}
		if t, err := now(monotonic); err != nil || t > start+int64(probeLimit) {
			return fail(errors.Join(err, fmt.Errorf("not done after %v", probeLimit)))
		}
		for _, clock := range []struct {
			row  int
			show func() int64
			to   *[]sample
		}{
			{realtime, func() int64 { return time.Now().UnixNano() }, &s.Wall},
			{monotonic, nanotime, &s.Mono},
		} {
			look, err := lookAt(clock.row, clock.show)
			if err != nil {
				return fail(err)
			}
			*clock.to = append(*clock.to, look)
		}
		last := s.Wall[len(s.Wall)-1]
		if off := last.Shown - last.Before; i == 0 {
			least, most = off, off
		} else {
			least, most = min(least, off), max(most, off)
		}
	}
	if err := json.NewEncoder(os.Stdout).Encode(s); err != nil {
		return fail(err)
	}
	return 0
}

// blurred is the shortest duration of a reading that may miss a strobe. A reading takes
// that long if a busy machine interrupts this process.
const blurred = MinPeriod / 2

// lookAt reads a clock, and repeats blurred readings.
func lookAt(row int, show func() int64) (sample, error) {
	for range 100 {
		before, err1 := now(row)
		shown := show()
		after, err2 := now(row)
		if err := errors.Join(err1, err2); err != nil {
			return sample{}, err
		}
		if after-before < int64(blurred) {
			return sample{before, shown, after}, nil
		}
	}
	return sample{}, fmt.Errorf("each of 100 readings took more than %v: the machine is too busy", blurred)
}

// probe starts a process with the clock c. This process reads its clocks repeatedly for the
// time span. probe returns an error unless every reading matches c to the nanosecond. That
// tests the whole path from the Control to a program. The returned proof describes the
// clocks of the family f.
func (c *Control) probe(ctx context.Context, span time.Duration, f Family) (string, error) {
	wrap := func(err error) error { return fmt.Errorf("clock probe: %w", err) }
	rows, err := c.rows()
	if err != nil {
		return "", wrap(err)
	}
	var s sampled
	swing := time.Duration(rows[realtime].swing).Abs()
	err = execstop.Probe(ctx, c, &s, probeRole, strconv.FormatInt(int64(span), 10), strconv.FormatInt(int64(swing), 10))
	if err != nil {
		return "", wrap(err)
	}
	if len(s.Wall) < looks || len(s.Mono) < looks {
		return "", wrap(fmt.Errorf("it read the clocks %d and %d times, want at least %d", len(s.Wall), len(s.Mono), looks))
	}
	wall, err := judge(&rows[realtime], s.Wall)
	if err != nil {
		return "", wrap(fmt.Errorf("wall: %w", err))
	}
	mono, err := judge(&rows[monotonic], s.Mono)
	if err != nil {
		return "", wrap(fmt.Errorf("monotonic: %w", err))
	}
	switch f {
	case Wall:
		return "wall " + wall, nil
	case Monotonic:
		return "monotonic " + mono, nil
	default:
		return "wall " + wall + ", monotonic " + mono, nil
	}
}

// judge compares samples with the row and describes them: the offset from the
// true time, the rate, and the strobe, if any.
func judge(r *row, samples []sample) (string, error) {
	seen := map[int64]bool{} // positions of the strobe
	for _, s := range samples {
		position, err := positionOf(r, s)
		if err != nil {
			return "", err
		}
		seen[position] = true
	}
	if r.period != 0 {
		if len(seen) < 2 {
			return "", errors.New("the strobe was not seen in both positions")
		}
		return fmt.Sprintf("strobes by %v every %v", time.Duration(r.swing), time.Duration(r.period)), nil
	}
	first, last := sharpest(samples[:len(samples)/4]), sharpest(samples[len(samples)*3/4:])
	offset := time.Duration(first.Shown - first.Before)
	rate := float64(last.Shown-first.Shown) / float64(last.Before-first.Before)
	return fmt.Sprintf("%+.3fs at rate %.3f", offset.Seconds(), rate), nil
}

// positionOf returns what the strobe of r added to the reading s, or an error if r cannot have
// shown s. The strobe may jump during a reading, but only once: see blurred.
func positionOf(r *row, s sample) (int64, error) {
	lo, hi := r.steady(s.Before), r.steady(s.After)
	for _, position := range []int64{r.at(s.Before) - lo, r.at(s.After) - hi} {
		if lo+position <= s.Shown && s.Shown <= hi+position {
			return position, nil
		}
	}
	return 0, fmt.Errorf("shows %v, want %v to %v", time.Duration(s.Shown), time.Duration(r.at(s.Before)), time.Duration(r.at(s.After)))
}

// sharpest returns the sample whose reading took the shortest time.
func sharpest(samples []sample) sample {
	return slices.MinFunc(samples, func(a, b sample) int { return cmp.Compare(a.After-a.Before, b.After-b.Before) })
}
