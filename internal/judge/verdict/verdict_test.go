package verdict

import (
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/reports"
)

// judged judges a run of the clients A and B with a requested lease of 100 ms. Each line of the
// story has a time in milliseconds, a process, an operation, a type, and further fields as JSON.
// The operations of clients take a microsecond.
func judged(t *testing.T, capabilities, story string) *reports.Run {
	t.Helper()
	can, _ := json.Marshal(strings.Fields(capabilities))
	story = fmt.Sprintf("0 harness run info \"value\":{\"ttl_ms\":100,\"bound_ms\":400}\n1 harness clients info \"value\":{\"A\":%s,\"B\":%[1]s}\n%s\n9999 harness end info", can, story)
	var b strings.Builder
	for line := range strings.Lines(story) {
		f := strings.Fields(line)
		if len(f) == 0 {
			continue
		}
		ms, _ := strconv.Atoi(f[0])
		const event = `{"time":%d,"process":%q,"f":%q,"type":%q,"key":"k"%s}` + "\n"
		if len(f[1]) == 1 && f[2] != history.Lost {
			fmt.Fprintf(&b, event, ms*1e6, f[1], f[2], history.Invoke, "")
		}
		fmt.Fprintf(&b, event, ms*1e6+1000, f[1], f[2], f[3], strings.TrimSuffix(","+strings.Join(f[4:], " "), ","))
	}
	h, err := history.Decode(strings.NewReader(b.String()), history.ReadOptions{})
	if err != nil {
		t.Fatal(err)
	}
	r := &reports.Run{}
	Judge(r, h, checker.Options{})
	return r
}

const (
	contend  = "10 A acquire ok \"ttl\":100000000\n11 B acquire fail\n"
	takeOver = "120 B acquire ok \"ttl\":100000000\n121 B release ok\n"
	frozen   = "20 nemesis pause invoke \"value\":{\"on\":[\"A\"]}\n21 nemesis pause ok \"value\":{\"on\":[\"A\"]}\n"
	thawed   = "130 nemesis pause info \"value\":{\"on\":[\"A\"]}\n"
	dies     = "40 harness close info \"value\":{\"on\":\"A\"},\"error\":\"A ended\"\n"

	renews         = "3 harness keep info \"value\":{\"on\":[\"A\"]}\n"
	ifLeased       = "2 harness excused info \"key\":\"mutex\",\"value\":{\"leased\":true}\n"
	ifUnnoticeable = "2 harness excused info \"key\":\"mutex\",\"value\":true\n"
)

func TestJudge(t *testing.T) {
	const pass, violation, inconclusive, failed = reports.Pass, reports.Violation, reports.Inconclusive, reports.Error
	for _, c := range []struct {
		name, can, story string
		want             reports.Status
		says             string
	}{
		{"contended", "lease", contend, pass, ""},
		{"not contended", "", "10 A acquire ok\n11 A release ok\n12 B acquire ok", inconclusive, "did not contend"},
		{"no traffic", "lease", contend + `20 harness traffic info "value":{"A":0,"B":0}`, inconclusive, "no client used the servers"},
		{"a missed fault", "lease", contend + `20 harness missed info "error":"no pause"`, inconclusive, "no pause"},
		{"a write that goes nowhere", "lease", contend + "20 A write ok", inconclusive, "the resource accepted nothing"},
		{"a check that is never true", "lease", contend + `20 A check ok "value":false`, violation, "check found its lock gone"},
		{"a renewal that is refused at once", "lease", contend + "20 A renew fail", violation, "renewal found its lock gone"},
		{"a loss because the server has ended", "lease", contend + "20 A renew fail\n" + `21 harness error info "error":"server redis ended"`, failed, "server redis ended"},
		{"a renewal without an outcome", "lease", contend + "20 A renew info", inconclusive, "no renew succeeded"},
		{"a renewal that is refused after the lease", "lease", contend + "200 A renew fail", pass, ""},
		{"a renewal that fails under a fault", "lease", contend + frozen + "30 A renew info", pass, ""},
		{"an overlap because renewals raise an error", "lease", contend + "20 A renew info \"error\":\"typo\"\n" + takeOver, inconclusive, "typo"},
		{"a lease in microseconds", "lease", "10 A acquire ok \"ttl\":100000000000\n" + takeOver, inconclusive, "is the unit right?"},
		{"a deadline in seconds", "lease deadline", "10 A acquire ok \"ttl\":100000000,\"until\":11000000\n12 B acquire fail", inconclusive, "valid_ms"},
		{"a declared token is missing", "lease token", contend, inconclusive, "carry none"},
		{"never granted", "", "10 A acquire fail \"error\":\"no table\"\n900 A acquire fail", inconclusive, "no table"},
		{"a key on another node", "lease", contend + `2000 B acquire fail "error":"MOVED 1 127.0.0.1:1"`, inconclusive, "MOVED"},
		{"never freed", "lease", contend + `2000 B acquire fail "error":"busy"`, violation, "never freed"},
		{"never freed after the very first acquire", "", "10 A acquire info\n" + frozen + thawed + "900 B acquire fail\n1800 B acquire fail", violation, "never freed"},

		{"a crash under a fault", "lease", contend + frozen + dies, failed, `declare the capability "exits"`},
		{"a declared exit", "lease exits", contend + frozen + dies, pass, ""},
		{"an exit without a loss", "lease exits", contend + dies, failed, "had not lost a lock"},
		{"killed", "lease", contend + strings.ReplaceAll(frozen, "pause", "kill") + dies, pass, ""},

		{"a semaphore without permits", "lease semaphore", contend + "12 B acquire ok \"ttl\":100000000", inconclusive, "no number of permits"},
		{"a lease ends", "lease", ifLeased + contend + takeOver, pass, ""},
		{"a lock without a lease ends", "", ifLeased + "10 A acquire ok\n120 B acquire ok", violation, "Double holder"},
		{"an undisturbed client fails to renew", "lease keepalive", ifUnnoticeable + renews + contend + takeOver, violation, "Double holder"},
		{"a frozen client notices its loss", "lease keepalive lost", ifUnnoticeable + renews + contend + frozen + takeOver + thawed + "140 A lost info\n400 A release fail", pass, ""},
		{"a frozen client overlooks its loss", "lease keepalive lost", ifUnnoticeable + renews + contend + frozen + takeOver + thawed + "400 A release ok", violation, "still believed"},
	} {
		if r := judged(t, c.can, c.story); r.Status != c.want || !strings.Contains(r.Headline(), c.says) {
			t.Errorf("%s: %s (%s), want %s and %q", c.name, r.Status, r.Headline(), c.want, c.says)
		}
	}
}

func TestMayBeTooSlow(t *testing.T) {
	const stalled = "500 harness stall info \"value\":40000000\n"
	for _, c := range []struct {
		name, can, story string
		want             bool
	}{
		{"the lease ran out", "lease", contend + takeOver, true},
		{"a fault is to blame", "lease", contend + frozen + takeOver + stalled, false},
		{"the lease ran out before the fault", "lease keepalive", contend + strings.ReplaceAll(frozen, "2", "11") + takeOver + stalled, true},
		{"the fault hit only the next holder", "lease", contend + strings.NewReplacer("A", "B", "pause", "clock").Replace(frozen) + takeOver, true},
		{"the service is to blame", "lease", contend + "90 B acquire ok \"ttl\":100000000\n" + stalled, false},
		{"no renewal on a quick machine", "lease keepalive", contend + takeOver, false},
		{"no renewal on a slow machine", "lease keepalive", contend + takeOver + stalled, true},
		{"granted twice at once", "", "10 A acquire ok\n11 B acquire ok\n" + stalled, false},
	} {
		if r := judged(t, c.can, c.story); r.Status != reports.Violation || MayBeTooSlow(r) != c.want {
			t.Errorf("%s: %s, and too slow is not %v", c.name, r.Headline(), c.want)
		}
	}
}
