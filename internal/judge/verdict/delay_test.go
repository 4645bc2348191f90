package verdict

import (
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/reports"
)

// The lease of these stories is 300 ms.
func TestTheCalmLeaseDwarfsEveryDelayThatMayExplainAViolation(t *testing.T) {
	const stuck = used + "16 A acquire ok; 18 A release info;"
	for name, c := range map[string]struct {
		can, story string
		leases     time.Duration // the calm lease, as a multiple of the story's
	}{
		"no renewal on a quick machine": {keeper, held + replaced + "500 stall 10", 0},
		"a stall":                       {keeper, held + replaced + "500 stall 100", 8},
		"a stall beyond any lease":      {keeper, held + replaced + "500 stall 9000", 64},
		"a slow call":                   {keeper, held + "20-70 A write ok;" + replaced, 4},
		"a slow call after the flaw":    {keeper, held + replaced + "410 A release fail; 500 C acquire ok; 510-800 C release ok", 0},
		"a slow warm-up":                {keeper, "1-8 C acquire ok key=c; 9-9 C release ok key=c;" + held + replaced, 0},
		"a session that may have ended": {"keepalive", held + replaced + "500 stall 100", 8},
		"two holders at once":           {"keepalive", "10 A acquire ok; 12 B acquire ok; 500 stall 100", 0},
		"granted twice":                 {"lease", held + replaced + "410 B acquire ok; 412 C acquire ok; 500 stall 100", 0},
		"a slow grant":                  {"lease", used + "19-471 A acquire ok; 400 B acquire ok", 32},
		"a grant that a fault held":     {"lease", used + "20-470 latency A; 19-471 A acquire ok; 400 B acquire ok; 500 stall 100", 0},
		"errors on a quick machine":     {"lease", used + "20-100 restart n1; 110..6500 A acquire info error=timeout", 0},
		"errors on a slow machine":      {"lease", used + "20-100 restart n1; 110..6500 A acquire info error=timeout; 6600 stall 40", 4},
		"stuck for good":                {"lease", stuck + "20..2000 B acquire fail; 2100 stall 100", 0},
		"freed late":                    {"lease", stuck + "20..2000 B acquire fail; 2020 B acquire ok", 0},
		"freed late after a stall":      {"lease", stuck + "20..2000 B acquire fail; 2020 B acquire ok; 2100 stall 100", 8},
		"freed late by a slow server":   {"lease", stuck + "20-120 B acquire fail; 140..2000 B acquire fail; 2020 B acquire ok", 8},
		"a fault's own delay":           {"lease", stuck + "19-121 latency B; 20-120 B acquire fail; 140..7100 B acquire fail; 7120 B acquire ok", 0},
		"a refusal that may time out":   {"lease", stuck + "1700-1760 B acquire fail; 2100 stall 100", 8},
		"a late notice":                 {keeper, held + "20-600 partition A; 400 B acquire ok; 410 lost A; 700 stall 20", 2},
	} {
		r := judgeMoves(t, c.can, c.story)
		want := c.leases * 300 * time.Millisecond
		if r.Status != reports.Violation || CalmLease(r) != want || MayBeTooSlow(r) != (want > 0) {
			t.Errorf("%s: got %v, want %v: %s", name, CalmLease(r), want, r.Headline())
		}
	}
}

// lockcheck needed 522 ms to set B's clock, and an idle timeout of 400 ms ended A's session meanwhile.
func TestASlowInjectionIsADelay(t *testing.T) {
	h, err := history.Open("testdata/pgx-slow-fault.jsonl.gz", history.ReadOptions{})
	if err != nil {
		t.Fatal(err)
	}
	r := &reports.Run{TTL: 400 * time.Millisecond}
	Judge(r, h, checker.Options{})
	if r.Status != reports.Violation || CalmLease(r) != 12800*time.Millisecond {
		t.Errorf("got %v: %s", CalmLease(r), r.Headline())
	}
}

func TestOnlyANoticeThatIsLateByTheDelaysIsWithinThem(t *testing.T) {
	const cut = held + "20-600 partition A; 400 B acquire ok;"
	for story, want := range map[string]bool{
		cut + "410 lost A; 700 stall 20": true,
		cut + "410 lost A":               false,
		cut + "590 lost A; 700 stall 20": false,
		held + replaced + "500 stall 99": false,
	} {
		if r := judgeMoves(t, keeper, story); r.Status != reports.Violation || WithinDelay(r) != want {
			t.Errorf("%s: %s, and it is not %v that the delays explain that", story, r.Headline(), want)
		}
	}
}

func TestOnlyAnOverlapThatANoticeEndsNeedsLuck(t *testing.T) {
	const cut = held + "20-600 partition A; 400 B acquire ok;"
	for story, want := range map[string]bool{cut + "410 lost A": true, cut + "700 A release fail": false} {
		if r := judgeMoves(t, keeper, story); r.Status != reports.Violation || NeedsLuck(r) != want {
			t.Errorf("%s: %s, and it is not %v that this needs luck", story, r.Headline(), want)
		}
	}
}
