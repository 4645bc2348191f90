package checker

import (
	"strings"
	"testing"
)

// A symptom with many possible reasons gets no advice, whatever happened to the data.
func TestAdviceOnlyIfTheCauseTellsIt(t *testing.T) {
	safe := Property{Name: Fence, Verdict: Held, Story: "A's late write was rejected"}
	for cause, advised := range map[string]bool{OutlivedLease: false, GrantedTwice: false, ForeignRelease: false, InnerRelease: true} {
		broken := Property{Name: Mutex, Verdict: Violated, Story: "A and B both believed that they held the lock", Cause: cause, Culprit: "A"}
		r := &Report{Properties: []Property{broken, safe}}
		s := r.Story(&r.Properties[0], func(string) bool { return true })
		if !s.DataSafe || (s.Advice != "") != advised {
			t.Errorf("%s: data safe %v, advice %q", cause, s.DataSafe, s.Advice)
		}
	}
}

func TestNumbersInHeadlines(t *testing.T) {
	const twice = "A acquire 0-1 ok ttl=1000\nB acquire 31-32 ok ttl=1000\n"
	for _, c := range []struct{ property, then, want string }{
		{Lease, "A lost 37.7", "968.0 ms before A's lease ended"},
		{Lease, "A release 37.7-38 fail", "968.0 ms before A's lease ended"},
		{Lease, "A renew 37-38 fail", "968.0 ms before A's lease ended"},
		{Lease, "A release 37.7-38 ok", "5.7 ms before A released it"},
		{Mutex, "A lost 40\nB release 50-51 ok", "for 8.0 ms"},
		{Mutex, "B release 50-51 ok\nA release 60-61 fail", "for 18.0 ms"},
		{Mutex, "B write 39-40 ok", "for at least 8.0 ms"},
		{Mutex, "B release 50-51 ok", "for at least 18.0 ms"},
		{Mutex, "fault 10-55 A\nB release 50-51 ok\nA lost 56", "for at least 18.0 ms"},
	} {
		if got := Check(read(t, twice+c.then), Options{}).Property(c.property).Story; !strings.Contains(got, c.want) {
			t.Errorf("after %q: %q, want %q", c.then, got, c.want)
		}
	}
}
