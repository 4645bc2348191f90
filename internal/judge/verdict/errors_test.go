package verdict

import "testing"

func TestWhatAClientMayReportAfterAnError(t *testing.T) {
	const (
		used   = "1 C acquire ok; 3 B acquire fail; 5 C release ok;"
		hit    = used + "10 A acquire ok; 21-22 error A;"
		throws = "liveness: release throws"
	)
	for name, c := range map[string]struct{ story, want string }{
		"throws after a retry":         {hit + "20-30 A release info; 25 overcame A; 40 B acquire ok", throws},
		"says not held after a retry":  {hit + "20-30 A release fail; 25 overcame A; 40 B acquire ok", throws},
		"succeeds after a retry":       {hit + "20-30 A release ok; 25 overcame A; 40 B acquire ok", "pass"},
		"reports the error":            {hit + "20-30 A release info; 40 B acquire ok", "pass"},
		"overcomes a later error":      {hit + "20-30 A release info; 32-33 error A; 35 overcame A; 40 B acquire ok", "pass"},
		"the retry frees nothing":      {hit + "20-30 A release info; 25 overcame A; 40..300 B acquire fail; 320 B acquire ok", "pass"},
		"retries after its lease":      {hit + "20-400 A release fail; 395 overcame A; 410 B acquire ok", "pass"},
		"another fault hits the retry": {hit + "20-30 A release info; 25 overcame A; 26-27 reset A; 40 B acquire ok", "pass"},
		"the next release fails too":   {hit + "20-30 A release info; 400 A acquire ok; 410 A release info", "liveness: holder refused"},
		"the error is not the set-up":  {used + "10-20 A acquire fail error=READONLY; 12-13 error A; 30 A acquire ok", "pass"},
	} {
		r := judgeMoves(t, "lease", c.story)
		if got := outcome(r); got != c.want {
			t.Errorf("%s: %s (%s), want %s", name, got, r.Headline(), c.want)
		}
	}
}

func TestRenewalsMustGoOnAfterAnError(t *testing.T) {
	const (
		hit   = "1 C acquire ok; 3 B acquire fail; 5 C release ok; 10 A acquire ok; 100-101 error A;"
		taken = "450 B acquire ok; 460 B release ok; 470 A release fail"
	)
	for name, c := range map[string]struct{ can, story, want string }{
		"gives up silently":    {"", hit + "440 gave-up A;" + taken, "mutex: not renewed"},
		"tries again too late": {"", hit + taken, "pass"},
		"reports the loss":     {"lost", hit + "102 lost A; 440 gave-up A;" + taken, "pass"},
		"is also cut off":      {"", hit + "110-445 partition A; 440 gave-up A;" + taken, "pass"},
	} {
		r := judgeMoves(t, "lease keepalive "+c.can, c.story)
		if got := outcome(r); got != c.want {
			t.Errorf("%s: %s (%s), want %s", name, got, r.Headline(), c.want)
		}
	}
}
