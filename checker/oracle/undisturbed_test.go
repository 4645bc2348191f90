package oracle

import (
	"slices"
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/judge/verdict"
	"github.com/lockcheck/lockcheck/reports"
)

// flawsOf returns the signatures of the flaws in a sketch, whose lines may also end with semicolons.
func flawsOf(text string, r *reports.Run) string {
	h, o := parseSketch(strings.ReplaceAll(text, ";", "\n"))
	verdict.Judge(r, h, o)
	var all []string
	for _, p := range verdict.Flaws(r) {
		if !slices.Contains(r.Known, p.Name) {
			all = append(all, p.Signature())
		}
	}
	return strings.Join(all, "; ")
}

func TestTheRulesForAnUndisturbedClient(t *testing.T) {
	const (
		waits  = "watched lease=9 can=wait; A acquire 0-1 ok lease=9; "
		keeps  = "watched lease=10 can=keepalive,lost,check; A acquire 0-1 ok lease=10; "
		renews = "watched lease=10 can=renew; A acquire 0-1 ok lease=10; A renew 2-3 ok lease=10; "
		used   = "watched lease=10; A acquire 0-1 ok lease=10; A release 2-3 ok; "
		evicts = "evict n1 4-4.9; evicted A 5; "
		stuck  = waits + "A release 3-4 ok; B acquire 2-42 fail limit=42 waited=42; C acquire 2.5-43 ok lease=9 limit=44; "
	)
	for _, c := range []struct{ name, sketch, want string }{
		{"two waiters block each other", stuck, "liveness: no progress (no call)"},
		{"they do so during a fault", stuck + "partition C 3-41", ""},
		{"they do so long after a fault", stuck + "reset C 3-4", "liveness: no progress (no call)"},
		{"a waiter gets the lock when the lease ends", waits + "B acquire 2-14 ok lease=9 limit=70", ""},

		{"a wait ends at once", waits + "B acquire 2-3 fail limit=70", "wait: gave up early (acquire)"},
		{"it skips its last poll", waits + "B acquire 2-5 fail limit=6", ""},
		{"its client does not declare that it waits", "watched lease=9; A acquire 0-1 ok lease=9; B acquire 2-3 fail limit=70", ""},
		{"its client shuts down", waits + "B acquire 2-3 fail limit=70; shutdown B 2.5-4", ""},
		{"a wait ignores its limit", waits + "B acquire 2-10 ok lease=9 limit=3", "wait: overdue (acquire)"},
		{"a try waits", waits + "B acquire 2-7 fail limit=2", "wait: overdue (acquire)"},
		{"the history states no limit", waits + "B acquire 2-7 fail", ""},
		{"a first grant is slow", "watched lease=9 can=wait; A acquire 0-5 ok lease=9 limit=0.1", ""},
		{"a release wakes nobody", waits + "B acquire 2-10 ok lease=9 limit=70; A release 3-4 ok", "wait: slow hand-over (no call)"},
		{"a waiter polls", waits + "B acquire 2-6 ok lease=9 limit=70; A release 3-4 ok", ""},
		{"it polls slowly at a short lease", "watched lease=1 can=wait; A acquire 0-0.1 ok lease=1; B acquire 0.2-1.6 ok lease=1 limit=8; A release 0.3-0.4 ok", ""},

		{"a keeper is told of a loss", keeps + "A lost 60", "hold: lost without a fault (no call)"},
		{"its check says so", keeps + "A check 60-61 ok value=false", "hold: lost without a fault (no call)"},
		{"its release says so", keeps + "A release 60-61 fail", "hold: lost without a fault (no call)"},
		{"it was cut off", keeps + "partition A 5-9; A lost 60", ""},
		{"its clock is wrong", "watched lease=10 can=keepalive,lost; clock A 0-99; A acquire 40-41 ok lease=10; A lost 60", ""},
		{"another client has died", keeps + "B acquire 2-3 fail; kill B 5-6; A lost 9", "hold: lost without a fault (no call)"},
		{"it shuts down", keeps + "shutdown A 5-7; A lost 6", ""},
		{"a lease runs out", "watched lease=10 can=lost; A acquire 0-1 ok lease=10; A lost 9", ""},
		{"a lease is reported lost at once", "watched lease=10 can=lost; A acquire 0-1 ok lease=10; A lost 2", "hold: lost without a fault (no call)"},
		{"a notice follows a release", keeps + "A release 2-3 ok; A lost 4", "hold: notice after release (no call)"},
		{"a renewal was overtaken", keeps + "overtaking A 1.9-2.5; A release 2-3 ok; A lost 4", "hold: notice after release (no call)"},
		{"it was held back for long", keeps + "overtaking A 1.9-12.5; A release 12-13 ok; A lost 14", ""},
		{"the lease was over before the release", "watched lease=10 can=lost; A acquire 0-1 ok lease=10; A release 12-13 ok; A lost 14", ""},
		{"nobody watched the run", "A acquire 0-1 ok; A release 2-3 ok; A lost 4", ""},

		{"a renewal extends nothing", renews + "left A 4 7", "hold: lease too short (renew)"},
		{"the reading is not exact", renews + "left A 4 7-9.9", ""},
		{"a renewal adds up", renews + "left A 4 18; B acquire 17-18 fail", "hold: lease too long (renew)"},
		{"its lock then seems stuck", renews + "left A 4 90; B acquire 40-41 fail", "hold: lease too long (renew)"},
		{"the expiry only cleans up", renews + "left A 4 3600; B acquire 14-15 ok lease=10; C acquire 17-18 fail", ""},
		{"the server rounds up", "watched lease=0.4 can=renew; A acquire 0-0.1 ok lease=0.4; left A 0.2 1; B acquire 0.9-1 fail", ""},
		{"a lease shrinks", keeps + "left A 5 9.9 9.8 9.7 9.6 9.5 9.4 9.3 9.2 9.1", "hold: lease shrinks (renew)"},
		{"it shrinks until it is short", keeps + "left A 5 7.4 7 6 5 4 3 2.5 2 1", "hold: lease shrinks (renew)"},
		{"some renewals are late", keeps + "left A 5 9.9 9.8 9.9 9.6 9.9 9.9 9.3 9.2 9.9", ""},
		{"the machine gets busy", keeps + "left A 5 9.9 9.9 9.9 9.5 9.4 9.5 9.5 9.5 9.4", ""},

		{"an evicted lock is renewed", renews + evicts + "A renew 6-7 ok lease=10", "hold: renewed after eviction (renew)"},
		{"the renewal is refused", renews + evicts + "A renew 6-7 fail; A release 7-8 fail; B acquire 8-9 ok lease=10", ""},
		{"it began before the eviction", renews + "A renew 3.5-7 ok lease=10; " + evicts, ""},
		{"it belongs to a new grant", renews + evicts + "A release 6-7 fail; A acquire 7-8 ok lease=10; A renew 8-9 ok lease=10", ""},
		{"a release claims success", renews + evicts + "A release 6-7 ok", ""},
		{"it promises to confirm", "watched lease=10 can=confirms; A acquire 0-1 ok lease=10; " + evicts + "A release 6-7 ok", "hold: released after eviction (release)"},
		{"the entry comes back", keeps + evicts + "recreated A 15", "hold: entry re-created (renew)"},
		{"the holder is told of that", keeps + evicts + "A lost 4.5; recreated A 15", ""},
		{"its check says so too", keeps + evicts + "A check 14-14.5 ok value=false; recreated A 15", ""},

		{"a lock keeps its process alive", keeps + "endmain A 2-32; B acquire 29-30 fail; liveson A 31 stayed=25", "liveness: outlives its program (no call)"},
		{"the control has only just ended", keeps + "endmain A 2-32; B acquire 29-30 fail; liveson A 31 stayed=5", ""},
		{"the control lives on too", keeps + "endmain A 2-32; B acquire 29-30 fail", ""},
		{"the lock outlasts the process", keeps + "endmain A 2-3; B acquire 29-30 fail", "liveness: never freed (no call)"},
		{"the library releases on its way out", keeps + "endmain A 2-5; B acquire 3-4 ok lease=10", ""},

		{"a refusal throws", used + "B acquire 4-5 unknown thrown=KeyError", "errors: exception KeyError (acquire)"},
		{"an old kit names no type", used + "B acquire 4-5 unknown", "errors: exception (acquire)"},
		{"an old kit doubts a second release", used + "A release 4-5 unknown", ""},
		{"a holder's call throws", used + "A acquire 4-5 ok lease=10; A release 6-7 unknown thrown=KeyError", "errors: exception KeyError (release)"},
		{"a fault has cost the holder its lock", keeps + "pause A 2-20; A release 60-61 unknown thrown=NoQuorum", ""},
		{"the holder has renewed since", renews + "reset A 4-5; A renew 30-31 ok lease=10; A renew 32-33 unknown thrown=KeyError", "errors: exception KeyError (renew)"},
		{"many leases need no connections", used + "A acquire 4-4.1 ok lease=10 key=a; A acquire 4.2-4.3 ok lease=10 key=b; A acquire 4.4-4.5 ok lease=10 key=c; " +
			"A acquire 4.6-4.7 ok lease=10 key=d; A acquire 5-6 unknown thrown=KeyError", "errors: exception KeyError (acquire)"},
		{"a broken connection shows late", used + "reset A 4-5; A acquire 60-61 unknown thrown=EOFError", ""},
		{"the client had recovered", used + "reset A 4-5; A acquire 50-51 ok lease=10; A release 52-53 ok; A acquire 60-61 unknown thrown=EOFError", "errors: exception EOFError (acquire)"},
		{"a wait ends in doubt at its limit", waits + "B acquire 2-5.1 unknown limit=5", ""},
		{"it does so long before its limit", waits + "B acquire 2-3 unknown limit=5", "errors: exception (acquire)"},
		{"another client shows the timeout", used + "A acquire 4-4.3 unknown thrown=Timeout; B acquire 5-5.6 unknown thrown=Timeout; overtaking B 5.1-5.5", ""},
		{"its timeout is another exception", used + "A acquire 4-4.3 unknown thrown=KeyError; B acquire 5-5.6 unknown thrown=Timeout; overtaking B 5.1-5.5", "errors: exception KeyError (acquire)"},
		{"a holder's limit explains no other refusal", "watched lease=5; B acquire 0-1 ok lease=5 key=b; A acquire 59-60 ok lease=5; B acquire 60-61 fail key=b; A acquire 61-62 fail key=b", "liveness: never freed (no call)"},
		{"nor one after its release", "watched lease=5; B acquire 0-1 ok lease=5 key=b; A acquire 57-58 ok lease=5; A release 58-59 ok; A acquire 60-61 fail key=b", "liveness: never freed (no call)"},
		{"a thread crashes", keeps + "threw A 4 thrown=KeyError", "errors: thread crash KeyError (no call)"},
		{"it does so under a fault", keeps + "reset A 2-3; threw A 4 thrown=KeyError", ""},
		{"it does so at shutdown", keeps + "shutdown A 3-5; threw A 4 thrown=KeyError", ""},
		{"a cancellation is swallowed", used + "A acquire 4-5 ok lease=10; swallowed A 5.1; A release 6-7 ok", "errors: cancellation swallowed (acquire)"},
		{"no fault excuses that", keeps + "reset A 2-3; A release 4-5 unknown thrown=KeyError; swallowed A 5.1", "errors: cancellation swallowed (release)"},

		{"a thread for each use", used + "usage A 9 threads=4,36,68,132,260,516", "leaks: threads grow (no call)"},
		{"a connection now and then", used + "usage A 9 connections=1,2,2,3,5,9,17,33,65", "leaks: connections grow (no call)"},
		{"a pool of 200", used + "usage A 9 threads=4,36,68,132,204,204", ""},
		{"threads that end by themselves", used + "usage A 9 threads=4,36,68,132,260,516 rested=20", ""},
		{"a few threads of the runtime", used + "usage A 9 threads=4,5,6,7,8,9,10,11,14", ""},
		{"200 bytes for each use", used + "usage A 9 memory=0,6400,12800,25600,51200,102400,204800,409600,819200", "leaks: memory grows (no call)"},
		{"200 bytes for each name", used + "usage A 9 names memory=0,6400,12800,25600,51200,102400,204800,409600,819200", ""},
		{"2 kB for each name", used + "usage A 9 names memory=0,64000,128000,256000,512000,1024000,2048000,4096000,8192000", "leaks: memory grows (no call)"},
		{"a compiler warms up", used + "usage A 9 memory=0,500000,900000,1200000,1500000,1800000,2100000,2400000,2700000", ""},
		{"renewals go on", used + "idle A 50 uses=128 before=3 after=387", "leaks: traffic after release (no call)"},
		{"one of them does", used + "idle A 50 uses=128 after=2 named=PEXPIRE", "leaks: traffic after release (no call)"},
		{"a client always polls", used + "idle A 50 uses=128 before=200 after=210", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			if got := flawsOf(c.sketch, &reports.Run{}); got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

func TestAnExceptionIsAcceptedByItsType(t *testing.T) {
	const one = "watched lease=10; A acquire 0-1 ok lease=10; A release 2-3 ok; B acquire 4-5 unknown thrown=KeyError; "
	known := []string{"errors: exception KeyError"}
	if got := flawsOf(one, &reports.Run{Known: known}); got != "" {
		t.Errorf("the accepted type gives %q", got)
	}
	if got := flawsOf(one+"B acquire 6-7 unknown thrown=TypeError", &reports.Run{Known: known}); got != "errors: exception TypeError (acquire)" {
		t.Errorf("another type after the accepted one gives %q", got)
	}
	if got := flawsOf(one, &reports.Run{Gate: []string{checker.Mutex, checker.Liveness}}); got != "" {
		t.Errorf("a gate without the property gives %q", got)
	}
}

func TestAHistoryWithoutTheEvidenceGetsNotApplicable(t *testing.T) {
	for sketch, names := range map[string][]string{
		"A acquire 0-1 ok lease=9\nB acquire 2-3 fail limit=70":                  {checker.Wait, checker.Holding, checker.Errors, checker.Leaks},
		"watched lease=9 can=wait\nA acquire 0-1 ok lease=9\nB acquire 2-3 fail": {checker.Wait, checker.Leaks},
		"watched lease=9\nA acquire 0-1 ok lease=9\nusage A 9 threads=1,33,65":   {checker.Leaks},
	} {
		report := checker.Check(parseSketch(sketch))
		for _, name := range names {
			if p := report.Property(name); p.Verdict != checker.NotApplicable {
				t.Errorf("%s\n%s is %s", sketch, name, says(p))
			}
		}
	}
}
