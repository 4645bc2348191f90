package verdict

import (
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/reports"
)

func TestWhoIsToBlameForACrash(t *testing.T) {
	fault := func(kind string) string {
		return strings.NewReplacer("pause", kind, "20 ", "80 ", "21 ", "81 ", "130 ", "82 ").Replace(frozen + thawed)
	}
	const failure = `"error":"client A ended by itself (exit status 1: ReplyError: READONLY)"`
	ends := func(thrower string) string {
		return `90 harness close info "value":{"on":"A","uncaught":"` + thrower + `"},` + failure + "\n"
	}
	lastingErrors := strings.ReplaceAll(frozen+thawed, "pause", "errors")
	counted := func(n string) string {
		return strings.TrimSuffix(lastingErrors, "}\n") + `,"proof":"errors so far: ` + n + "\"}\n"
	}
	endsLate := strings.Replace(ends("library"), "90 ", "200 ", 1)
	const keeps, declare = "lease keepalive", `declare the capability "exits"`
	for _, c := range []struct {
		name, can, story string
		want             reports.Status
		says             string
	}{
		{"an error of the server", keeps, fault("error") + ends("library"), reports.Violation, "ended A's whole process (exit status 1: ReplyError: READONLY)"},
		{"errors for a short time", keeps, fault("errors") + ends("library"), reports.Violation, "after errors from the server"},
		{"errors for a whole lease", keeps, lastingErrors + endsLate, reports.Error, declare},
		{"eleven errors in a whole lease", keeps, counted("11") + endsLate, reports.Error, declare},
		{"one error, and a slow exit", keeps, counted("1") + endsLate, reports.Violation, "after one error from the server"},
		{"a broken connection", keeps, fault("reset") + ends("library"), reports.Violation, `Library crashes its process: after the fault "reset"`},
		{"a pause after the release", keeps, "12 A release ok\n" + fault("pause") + ends("library"), reports.Violation, "Library crashes"},
		{"a holder may have lost its lock", keeps, fault("pause") + ends("library"), reports.Error, declare},
		{"a lease was running out", "lease", fault("error") + ends("library"), reports.Error, declare},
		{"an exit without an exception", keeps, fault("error") + ends(""), reports.Error, declare},
		{"a declared exit", keeps + " exits", fault("error") + ends("library"), reports.Pass, ""},
		{"the adapter's exception", keeps, fault("error") + ends("adapter"), reports.Error, "The adapter has thrown"},
		{"the adapter lets it through", keeps, fault("error") + "90 A release info " + failure + "\n" + ends("library"), reports.Error, "the adapter must catch it"},
		{"no fault", keeps, ends("library"), reports.Violation, "although no fault had touched A"},
		{"a fault on another client", keeps, strings.ReplaceAll(fault("error"), "A", "B") + ends("library"), reports.Violation, "although no fault had touched A"},
		{"a server that ends by itself", keeps, ends("library") + `91 harness error info "error":"server redis ended"`, reports.Error, "server redis ended"},
		{"a panic during a call", keeps, "90 A release info " + failure + "\n" + ends("panic"), reports.Violation, "an uncaught exception in the library"},
	} {
		r := judged(t, c.can, contend+c.story)
		told := r.Headline() + strings.Join(r.Remarks, " ")
		if r.Status != c.want || !strings.Contains(told, c.says) {
			t.Errorf("%s: %s (%s), want %s and %q", c.name, r.Status, told, c.want, c.says)
		}
		if c.want != reports.Pass && strings.Contains(told, "exits") != (c.says == declare) {
			t.Errorf("%s: wrong advice in %s", c.name, told)
		}
		if c.want == reports.Violation && len(Crashes(r)) > 0 {
			t.Errorf("%s: the finding is also listed as a failure", c.name)
		}
	}

	history := judged(t, keeps, contend+fault("error")+ends("library")).History
	gated := &reports.Run{Gate: []string{checker.Lease}}
	if Judge(gated, history, checker.Options{}); gated.Status != reports.Error {
		t.Errorf("a gate without liveness turns the crash into %s", gated.Status)
	}
	known := &reports.Run{Known: []string{"liveness: " + checker.Crashed}}
	if Judge(known, history, checker.Options{}); known.Status != reports.Pass {
		t.Errorf("a baseline that knows the crash gives %s", known.Headline())
	}
}

func TestAMoveThatIsMissedOftenIsToldOnce(t *testing.T) {
	const keep, write = "20 harness missed info \"error\":\"move A keep (why)\"\n", "20 harness missed info \"error\":\"move A write (why)\"\n"
	r := judged(t, "lease", contend+keep+write+keep+keep)
	if want := "as written: move A keep (why), 3 times; move A write (why)"; !strings.HasSuffix(r.Headline(), want) {
		t.Errorf("%s, want %s", r.Headline(), want)
	}
}
