package verdict

import "testing"

func TestAFailoverExcusesOnlyWhatTheReplicaMissed(t *testing.T) {
	const (
		warm    = "1 D acquire ok key=w token=1; 2 D release ok key=w;"
		behind  = warm + "5-60 partition s lags; 10 A acquire ok token=2; 12 B acquire fail; 50-70 failover s forgets;"
		current = warm + "10 A acquire ok token=2; 12 B acquire fail; 50-70 failover s forgets;"
		taken   = "80 B acquire ok token=3;"
		ending  = "100 A release fail; 102 B release ok"
		twice   = "lease: granted twice"
	)
	for _, c := range []struct {
		name, can, story, want string
		limit                  bool
	}{
		{"a missed grant", "lease", behind + taken + ending, "pass", true},
		{"with a deadline", "lease deadline", behind + taken + ending, "pass", true},
		{"with renewals in the background", keeper, behind + taken + ending, "pass", true},
		{"of a writer", "lease shared", behind + taken + ending, "pass", true},
		{"whose token is repeated", "lease token", behind + "80 B acquire ok token=2; 82 B write ok token=2; 84 A write ok token=2;" + ending, "pass", true},
		{"checked by the clock", "lease check", behind + taken + "90 A check ok;" + ending, "pass", true},
		{"a session", "", current + taken + ending, "pass", true},
		{"nothing lost", "lease", current + "80 B acquire fail; 90 A release ok", "pass", false},

		{"a durable lease", "lease durable", behind + taken + ending, twice, false},
		{"a durable session", "durable", current + taken + ending, "mutex: lost session", false},
		{"a grant that the replica had", "lease", current + taken + ending, twice, false},
		{"a grant before the lag", "lease", "20-60 partition s lags;" + current + taken + ending, twice, false},
		{"a lag that had ended", "lease", "5-40 partition s lags;" + current + taken + ending, twice, false},
		{"a second grant before the crash", "lease", behind + "20 B acquire ok token=3;" + ending, twice, false},
		{"a third grant", "lease", behind + taken + "90 C acquire ok token=4;" + ending, twice, false},
		{"an election", "lease", warm + "10 A acquire ok; 9-70 failover s;" + taken + ending, twice, false},
		{"a renewal of the lost lock", "lease renew", behind + taken + "90 A renew ok;" + ending, "lease: lost lock renewed", false},
		{"a release of the next holder's lock", "lease", behind + taken + "100 A release ok; 102 B release fail", "release: foreign release", false},
		{"a check after the lease", "lease check", behind + taken + "350 A check ok; 360 A release fail; 362 B release ok", "mutex: unnoticed loss", false},
		{"a token from before the lag", "lease token", "3 C acquire ok token=1; 4 C release ok;" + behind + "80 B acquire ok token=1;" + ending, "token: token repeated", false},
	} {
		r := judgeMoves(t, c.can, c.story)
		if got := outcome(r); got != c.want {
			t.Errorf("%s: got %s %v, want %s", c.name, got, r.Reasons, c.want)
		}
		if c.want == "pass" && (len(r.Limits) > 0) != c.limit {
			t.Errorf("%s: the limits are %v", c.name, r.Limits)
		}
	}
}

func TestAFailedAcquireMayCountOnlyForALease(t *testing.T) {
	const failed = used + "20 A acquire info; 30 A acquire ok; 32 A release ok; 200 B acquire fail; 210 A acquire ok; 212 A release ok; 380 B acquire fail;"
	for story, want := range map[string]string{
		"520 B acquire ok; 522 B release ok":                     "errors: exception",
		"390 A acquire ok; 392 A release ok; 560 B acquire fail": "liveness: not freed by release",
	} {
		if got := outcome(judgeMoves(t, "lease reentrant", failed+story)); got != want {
			t.Errorf("%s: got %s, want %s", story, got, want)
		}
	}
}
