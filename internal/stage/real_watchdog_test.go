package stage

import (
	"strings"
	"testing"
	"time"
)

func TestStalls(t *testing.T) {
	const ms = time.Millisecond
	type tick struct{ mono, wall time.Duration }
	for _, tt := range []struct {
		name  string
		ticks []tick
		want  string // part of the doubt; "" if there is none
	}{
		{"all is well", []tick{{10 * ms, 10 * ms}, {21 * ms, 21 * ms}, {30 * ms, 30 * ms}}, ""},
		{"late, but less than a lease", []tick{{10 * ms, 10 * ms}, {100 * ms, 100 * ms}, {110 * ms, 110 * ms}}, ""},
		{"often late, never for a lease", []tick{{90 * ms, 90 * ms}, {180 * ms, 180 * ms}, {270 * ms, 270 * ms}}, ""},
		{"stopped for a lease", []tick{{10 * ms, 10 * ms}, {140 * ms, 140 * ms}}, "did not run for 120ms"},
		{"clock set back", []tick{{10 * ms, -990 * ms}, {20 * ms, -980 * ms}}, "-1.000 s"},
		{"suspended", []tick{{10 * ms, 60010 * ms}}, "+60.000 s"},
		{"clock slewed", []tick{{20 * ms, 20*ms + 10*time.Microsecond}, {40 * ms, 40*ms + 20*time.Microsecond}}, ""},
		{"clock set there and back", []tick{{10 * ms, 1010 * ms}, {20 * ms, 20 * ms}}, "+1.000 s"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			s := stalls{every: 10 * ms, ttl: 100 * ms}
			for _, k := range tt.ticks {
				s.tick(k.mono, k.wall)
			}
			got := s.doubt()
			if (got == "") != (tt.want == "") || !strings.Contains(got, tt.want) {
				t.Errorf("the doubt is %q, want %q", got, tt.want)
			}
		})
	}
}

// A slewed clock ends leases early by exactly what it gained since the grant.
// Earlier gains, and losses, do not count.
func TestClocksThatGain(t *testing.T) {
	const ms = time.Millisecond
	for _, tt := range []struct {
		name string
		fast func(mono time.Duration) time.Duration // how far the clock is ahead
		want time.Duration
	}{
		{"steady", func(time.Duration) time.Duration { return 0 }, 0},
		{"ahead, but steady", func(time.Duration) time.Duration { return 40 * ms }, 0},
		{"4.5 ms a second too fast", func(mono time.Duration) time.Duration { return mono * 45 / 10000 }, 4500 * time.Microsecond},
		{"too slow", func(mono time.Duration) time.Duration { return -mono / 100 }, 0},
		{"set by 20 ms once", func(mono time.Duration) time.Duration { return 20 * ms * (mono / (5 * time.Second)) }, 20 * ms},
	} {
		t.Run(tt.name, func(t *testing.T) {
			s := stalls{every: 50 * ms, ttl: time.Second}
			for mono := 50 * ms; mono < 10*time.Second; mono += 50 * ms {
				s.tick(mono, mono+tt.fast(mono))
			}
			if s.gained != tt.want || (s.drift() == nil) != (tt.want == 0) {
				t.Errorf("gained %v, want %v; event %v", s.gained, tt.want, s.drift())
			}
		})
	}
}

// Real ticks come late, so no two of them are exactly a lease apart.
func TestTheGainBetweenTicksCounts(t *testing.T) {
	const ms = time.Millisecond
	s := stalls{every: 30 * ms, ttl: 600 * ms}
	for mono := time.Duration(0); mono < 3*time.Second; mono += 32 * ms {
		s.tick(mono, mono+mono/40)
	}
	if s.gained < 15*ms || s.gained > 16*ms {
		t.Errorf("gained %v, want 15 to 16 ms", s.gained)
	}
}
