package verdict

import (
	"testing"

	"github.com/lockcheck/lockcheck/reports"
)

const (
	lostRelease = held + "19-30 hit A release DEL; 20-22 reset A; 19-25 A release info;"
	stuckForB   = "600..9000 B acquire fail"
)

func TestDecidingCall(t *testing.T) {
	const (
		harmlessHit = "1-8 hit D acquire SET; 2-3 reset D; 1-4 D acquire fail;"
		lateGrant   = "20-470 latency A; 19-471 A acquire ok; 400 B acquire ok"
	)
	for _, c := range []struct{ name, can, story, want string }{
		{"a lost release", keeper, lostRelease + stuckForB, "liveness: never freed (release: DEL)"},
		{"after a harmless fault", keeper, harmlessHit + lostRelease + stuckForB, "liveness: never freed (release: DEL)"},
		{"a fault after the violation", keeper, lostRelease + stuckForB + "; 9100-9110 hit C acquire SET", "liveness: never freed (release: DEL)"},
		{"a lost grant", "lease", used + "19-30 hit C acquire SET; 20-22 reset C; 19-25 C acquire info;" + stuckForB, "liveness: never freed (acquire: SET)"},
		{"an orphan behind the holder", "lease", held + "19-30 hit C acquire SET; 20-22 reset C; 19-25 C acquire info; 40 A release ok;" + stuckForB, "liveness: never freed (acquire: SET)"},
		{"a release while cut off", keeper, held + "20-400 partition A; 30 A release info;" + stuckForB, "liveness: never freed (release)"},
		{"a waiter is cut off", "lease", held + "20-400 partition C; 15-390 C acquire fail; 30 A release ok;" + stuckForB, "liveness: never freed (acquire)"},
		{"a dead holder", "lease", held + "20-21 kill A;" + stuckForB, "liveness: never freed (no call)"},
		{"a dead holder after a harmless fault", "lease", harmlessHit + held + "20-21 kill A;" + stuckForB, "liveness: never freed (no call)"},
		{"only the victim is refused", "lease", used + "19-25 hit B acquire INSERT; 20-22 reset B; 30..7000 B acquire fail; 7020 C acquire ok", "liveness: not recovered (acquire: INSERT)"},

		{"a refused renewal", "lease", held + "20 A renew ok; 30 A renew fail; 32 A release ok", "liveness: holder refused (renew)"},
		{"a refused check", "lease", held + "20 A check ok; 30 A check ok false; 32 A release ok", "liveness: holder refused (check)"},
		{"a hang", "lease", used + "20-500 partition B; 19-20000 B acquire info; 19000 hang B 2400", "liveness: call hangs (acquire)"},

		{"a late grant", "lease", used + lateGrant, "mutex: late answer (acquire)"},
		{"a late grant at any command", "lease", used + "19-480 hit A acquire Txn;" + lateGrant, "mutex: late answer (acquire)"},
		{"no exclusion", "lease", harmlessHit + "10 A acquire ok; 12 B acquire ok", "lease: granted twice (no call)"},
		{"a renewal frees the lock", "lease", harmlessHit + held + "20 A renew ok; 30 B acquire ok", "lease: granted twice (renew)"},
		{"an overtaken renewal", "lease", held + "20-26 A renew ok; 21-25 overtaking A; 30 B acquire ok", "lease: granted twice (renew)"},
		{"a restart after a renewal", "lease", held + "20 A renew ok; 22-28 restart redis; 30 B acquire ok", "lease: granted twice (no call)"},
		{"an error counts as a grant", "lease", held + "19-30 hit B acquire SET; 20-22 reset B; 19-25 B acquire ok", "lease: granted twice (acquire: SET)"},
	} {
		r := judgeMoves(t, c.can, c.story)
		if r.Status != reports.Violation {
			t.Errorf("%s: %s", c.name, r.Headline())
		} else if got := r.Primary().Signature(); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}

func TestAKnownCallAcceptsNoOther(t *testing.T) {
	for known, want := range map[string]reports.Status{
		"liveness":                             reports.Pass,
		"liveness: never freed":                reports.Pass,
		"liveness: never freed (release: DEL)": reports.Pass,
		"liveness: never freed (acquire: DEL)": reports.Violation,
		"liveness: never freed (release)":      reports.Violation,
		"liveness: never freed (no call)":      reports.Violation,
		"liveness: freed late (release: DEL)":  reports.Violation,
	} {
		if r := judgeMoves(t, keeper, lostRelease+stuckForB, known); r.Status != want {
			t.Errorf("with %q: %s, want %s", known, r.Status, want)
		}
	}
}
