package moves

import (
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/internal/record"
)

// On a busy machine, 4,096 uses take too long. A client that leaks a thread with each use needs far fewer.
func TestAnExperimentGoesOnIfItCanDecideInTime(t *testing.T) {
	for name, c := range map[string]struct {
		after  record.Sample
		perUse time.Duration
		want   time.Duration
	}{
		"a thread for each slow use":     {record.Sample{Uses: 32, Threads: 32}, 200 * time.Millisecond, longestExperiment},
		"a connection for each slow use": {record.Sample{Uses: 32, Connections: 32}, 200 * time.Millisecond, longestExperiment},
		"one thread in many slow uses":   {record.Sample{Uses: 32, Threads: 1}, 200 * time.Millisecond, growingExperiment},
		"one thread in many quick uses":  {record.Sample{Uses: 32, Threads: 1}, 10 * time.Millisecond, longestExperiment},
		"a thread for each second":       {record.Sample{Uses: 32, Threads: 32}, time.Second, growingExperiment},
	} {
		usage := &record.Usage{Rounds: []record.Sample{{}, c.after}}
		if got := patience(usage, c.perUse); got != c.want {
			t.Errorf("%s: the experiment may last for %v, want %v", name, got, c.want)
		}
	}
}
