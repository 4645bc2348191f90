package logs

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/reports"
)

// simulation is hosts that take turns with a correct lock, and log with their own clocks.
type simulation struct {
	hosts, holds, keys int
	skew               time.Duration
	pastTense          bool          // the hosts log only "acquired" and "released"
	overlap            time.Duration // of the last hold but one with the last
}

func (s simulation) logs(random *rand.Rand) [][]line {
	upTo := func(d time.Duration) time.Duration { return time.Duration(random.Int64N(int64(d) + 1)) }
	logs, offsets := make([][]line, s.hosts), make([]time.Duration, s.hosts)
	for i := range offsets {
		offsets[i] = upTo(s.skew)
	}
	var now time.Duration
	hold := func(host int, key string, length time.Duration) {
		log := func(typ, f string) {
			now += upTo(300 * time.Microsecond)
			l := line{now + offsets[host], fmt.Sprint("web-", host), typ, f, key}
			switch {
			case !s.pastTense:
			case typ == "ok" == (f == "acquire"):
				l.typ, l.f = "", f+"d"
			default:
				return
			}
			logs[host] = append(logs[host], l)
		}
		log("invoke", "acquire")
		log("ok", "acquire")
		now += length
		log("invoke", "release")
		log("ok", "release")
	}
	for range s.holds {
		hold(random.IntN(s.hosts), fmt.Sprint("job-", random.IntN(s.keys)), upTo(time.Millisecond))
	}
	if s.overlap > 0 {
		hold(0, "job-0", 3*s.overlap)
		now -= s.overlap
		hold(1, "job-0", 3*s.overlap)
	}
	return logs
}

// Times in milliseconds have many ties, and the clocks differ.
func TestSimulatedHosts(t *testing.T) {
	for seed := range uint64(300) {
		random := rand.New(rand.NewPCG(seed, 0))
		s := simulation{hosts: 2 + random.IntN(3), holds: 40, keys: 1 + random.IntN(2), pastTense: seed%2 == 0}
		allowed := []reports.Status{reports.Pass}
		var o Options
		if seed%3 == 1 {
			s.skew, allowed = 5*time.Millisecond, append(allowed, reports.Inconclusive)
			o.Checker.Skew = s.skew
		}
		if seed%5 == 0 {
			s.overlap, allowed = 2*s.skew+3*time.Millisecond, []reports.Status{reports.Violation}
		}
		var files []string
		for _, lines := range s.logs(random) {
			if seed%7 == 0 {
				random.Shuffle(len(lines), func(i, j int) { lines[i], lines[j] = lines[j], lines[i] })
			}
			files = append(files, table(lines, millis))
		}
		if r, text := judge(t, o, files...); !slices.Contains(allowed, r.Status) {
			t.Errorf("seed %d, %+v: %s, want %v: %s", seed, s, r.Status, allowed, text)
		}
	}
}
