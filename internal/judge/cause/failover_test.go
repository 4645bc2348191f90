package cause

import (
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/judge/verdict"
	"github.com/lockcheck/lockcheck/reports"
)

func TestRecordingsOfReplicatedRedis(t *testing.T) {
	for name, want := range map[string]struct{ cause, repair string }{
		// redis-py in the scenario redis-cluster-failover, whose first server only votes
		"cluster-failover": {"The server redis-3 failed over", durableLock},
		// Redisson 4.8.0: A try, A re-enter, A release (withhold before EVALSHA)
		"released-twice": {"one release counted twice", rememberRelease},
		// Redisson 3.19.1: lag, A try, A carry-on
		"unconfirmed-count": {"counted too many acquires", cleanUpAcquire},
		// Redisson 4.8.0 on Cluster, just after a failover: lag, A try, A carry-on
		"resent-acquire": {"one acquire counted twice", idempotent},
		// Redisson 4.8.0 with Sentinels: A try (error READONLY at EVALSHA), A carry-on
		"read-only-count": {"had answered READONLY", cleanUpAcquire},
	} {
		r := judgeRedis(t, name)
		if d := Find(r); d == nil || !strings.Contains(d.Cause, want.cause) || d.Repair != want.repair {
			t.Errorf("%s: got %+v, want %q", name, d, want)
		}
	}
}

// The acquire of read-only-count fails several leases after its error. Here its client does not carry on.
func TestAFailedAcquireMayKeepTheLockForALeaseAfterItsEnd(t *testing.T) {
	if r := judgeRedis(t, "read-only-leftover"); r.Status != reports.Pass {
		t.Error(r.Headline())
	}
}

func judgeRedis(t *testing.T, name string) *reports.Run {
	t.Helper()
	h, err := history.Open("testdata/redis/"+name+".jsonl.gz", history.ReadOptions{})
	if err != nil {
		t.Fatal(err)
	}
	r := &reports.Run{}
	verdict.Judge(r, h, checker.Options{})
	return r
}
