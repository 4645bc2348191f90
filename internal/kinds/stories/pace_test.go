package stories

import (
	"testing"
	"time"
)

// The clients of this machine need a processor for the whole time of each operation.
func TestThePaceFitsClientsThatKeepTheProcessorsBusy(t *testing.T) {
	const lease, processors, most = 400 * time.Millisecond, 2, 18
	for alone, want := range map[time.Duration][2]int{
		time.Millisecond:       {most, most},
		20 * time.Millisecond:  {5, 8},
		100 * time.Millisecond: {2, 4},
	} {
		p, now := newPace(lease, timing{typical: alone}, processors), time.Now()
		for story := range 200 {
			stories := p.limit(most)
			if stories < want[0] || stories > want[1] {
				t.Fatalf("an operation takes %v: after %d stories the limit is %d, want %d to %d", alone, story, stories, want[0], want[1])
			}
			now = now.Add(6 * lease)
			p.adapt(p.lags(lease, timing{typical: alone * time.Duration(stories) / processors}), most, now)
		}
	}
}

func TestOneStallLowersThePaceOnce(t *testing.T) {
	p, now := newPace(time.Second, timing{}, 2), time.Now()
	for range 16 {
		p.adapt(p.lags(time.Second, timing{longest: time.Second}), 16, now)
	}
	if got := p.limit(16); got != 12 {
		t.Errorf("%d stories at a time", got)
	}
}
