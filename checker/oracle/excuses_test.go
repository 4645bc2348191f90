package oracle

import (
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/internal/check/excuse"
	"github.com/lockcheck/lockcheck/internal/judge/verdict"
	"github.com/lockcheck/lockcheck/reports"
)

var update = flag.Bool("update", false, "write the table of excuses into the manual")

// excuseCases has two stories for each row of the table: a correct lock that needs the excuse, and the row's broken lock.
var excuseCases = map[string]struct{ property, correct, broken string }{
	"frozen-waiter": {"mutex", `
		watched lease=10
		A acquire 0-16 ok lease=10
		pause A 1-15
		B acquire 12-13 ok lease=10`, `
		watched lease=10
		A acquire 0-16 ok lease=10
		partition A 1-15
		B acquire 12-13 ok lease=10`},
	"busy-holder": {"mutex", `
		watched lease=10
		A acquire 0-1 ok lease=10
		B acquire 12-13 ok lease=10`, `
		watched lease=10
		A acquire 0-1 ok lease=10 deadline=15
		B acquire 12-13 ok lease=10`},
	"disturbed-holder": {"mutex", `
		watched lease=10 can=keepalive
		A acquire 0-1 ok lease=10
		partition A 2-30
		B acquire 12-13 ok lease=10
		A check 32-33 ok value=true`, `
		watched lease=10 can=keepalive
		A acquire 0-1 ok lease=10
		partition A 2-30
		B acquire 12-13 ok lease=10
		A check 52-53 ok value=true`},
	"outage": {"liveness", `
		watched lease=5
		A acquire 0-1 ok lease=5
		partition n1 2-40
		B acquire 30-31 fail`, `
		watched lease=5
		A acquire 0-1 ok lease=5
		partition n1 2-60 minority
		B acquire 20-21 fail
		B acquire 30-31 fail`},
	"stranded-grant": {"liveness", `
		watched lease=5
		A acquire 0-1 ok lease=5
		A release 2-3 unknown
		C acquire 20-28 fail
		partition C 21-27
		B acquire 30-31 fail`, `
		watched lease=5
		A acquire 0-1 ok lease=5
		partition A 2-40
		B acquire 30-31 fail`},
	"disturbance": {"liveness", `
		watched lease=10
		A acquire 0-1 ok lease=10
		A release 2-3 ok
		pause C 2.5-4
		B acquire 9-10 fail`, `
		watched lease=10
		pause C 1-4
		A acquire 30-31 ok lease=10
		A release 32-33 ok
		B acquire 39-40 fail`},
	"recovery": {"hold", `
		watched lease=5 can=keepalive,lost
		reset A 2-3
		A acquire 4-5 ok lease=5
		A lost 9`, `
		watched lease=5 can=keepalive,lost
		reset A 2-3
		A acquire 14-15 ok lease=5
		A lost 19`},
	"cancelled": {"errors", `
		watched lease=10 can=wait
		A acquire 0-1 ok lease=10
		B acquire 2-3.1 unknown limit=3 thrown=Timeout
		B acquire 4-5.1 fail limit=5`, `
		watched lease=10 can=wait
		A acquire 0-1 ok lease=10
		B acquire 2-3.1 unknown limit=3 thrown=TypeError
		B acquire 4-5.1 unknown limit=5 thrown=TypeError`},
	"timeout": {"errors", `
		watched lease=10
		A acquire 0-0.4 unknown thrown=Timeout
		overtaking A 0.1-0.3
		B acquire 0.2-0.25 ok lease=10
		A acquire 1-1.6 unknown thrown=Timeout
		overtaking A 1.1-1.5`, `
		watched lease=10
		A acquire 0-0.4 unknown thrown=DuplicateKey
		overtaking A 0.1-0.3
		B acquire 0.2-0.25 ok lease=10
		A acquire 1-1.6 fail
		overtaking A 1.1-1.5`},
	"capacity": {"errors", `
		watched lease=10
		A acquire 0-1 ok key=a
		A acquire 1-2 ok key=b
		A acquire 2-3 ok key=c
		A acquire 3-4 ok key=d
		B acquire 5-6 unknown thrown=TooManyClients`, `
		watched lease=10
		A acquire 0-1 ok key=a
		A acquire 1-2 ok key=b
		A acquire 2-3 ok key=c
		A acquire 3-4 ok key=d
		A release 4-4.1 ok key=a
		A release 4.2-4.3 ok key=b
		A release 4.4-4.5 ok key=c
		A release 4.6-4.7 ok key=d
		B acquire 5-6 unknown thrown=TooManyClients`},
	"own-limit": {"liveness", `
		watched lease=5
		B acquire 0-1 ok lease=5 key=b
		A acquire 59-60 ok lease=5
		A acquire 60-61 fail key=b`, `
		watched lease=5
		B acquire 0-1 ok lease=5 key=b
		A acquire 49-50 ok lease=5
		A acquire 50-51 fail key=b
		A acquire 54-55 fail key=b
		A acquire 58-59 fail key=b`},
	"unanswered-request": {"liveness", `
		watched lease=5
		A acquire 0-1 ok lease=5
		reset C 19-20
		C acquire 20-21 unknown
		B acquire 30-31 fail`, `
		watched lease=5
		A acquire 0-1 ok lease=5
		C acquire 20-21 unknown
		B acquire 30-31 fail
		B acquire 50-51 fail`},
	"reconnecting": {"liveness", `
		watched lease=5
		A acquire 0-1 ok lease=5
		reset B 20-21
		B acquire 30-31 fail`, `
		watched lease=5
		A acquire 0-1 ok lease=5
		reset B 20-21
		B acquire 30-31 fail
		B acquire 40-41 fail`},
	"rival": {"liveness", `
		watched lease=10
		A acquire 0-1 ok lease=10
		A release 2-3 ok
		C acquire 9-9.5 fail
		B acquire 9.1-10 fail`, `
		watched lease=10
		A acquire 0-1 ok lease=10
		A release 2-3 ok
		B acquire 8.5-8.6 fail
		B acquire 9-10 fail`},
	"miscount": {"liveness", `
		watched lease=10 can=reentrant
		A acquire 0-1 ok lease=10
		A release 2-3 unknown
		A acquire 4-5 ok lease=10
		A release 6-7 ok
		B acquire 13-14 fail`, `
		watched lease=10 can=reentrant
		A acquire 0-1 unknown
		A acquire 20-21 ok lease=10
		A release 22-23 ok
		B acquire 29-30 fail`},
	"no-token": {"fence", `
		watched lease=2
		A acquire 0-1 ok lease=2
		B acquire 4-5 ok lease=2
		resource 6 accept B
		resource 7 accept A`, `
		watched lease=2 can=token
		A acquire 0-0.1 ok lease=2 token=1
		B acquire 4-4.1 ok lease=2 token=2
		resource 6 accept B token=2
		resource 7 accept A token=1`},
	"many-writers": {"", `
		watched lease=20 can=semaphore,token permits=2
		A acquire 0-1 ok lease=20 token=1
		B acquire 2-3 ok lease=20 token=2
		A read 4-5 ok value=0
		B read 6-7 ok value=0
		A write 8-9 ok value=1
		B write 10-11 ok value=2`, `
		watched lease=20 can=semaphore permits=2
		A acquire 0-1 ok lease=20
		B acquire 2-3 ok lease=20
		C acquire 4-5 ok lease=20`},
	excuse.Failover: {"", `
		watched lease=20
		lag n2 1-6
		A acquire 2-3 ok lease=20
		failover n1 4-6
		B acquire 7-8 ok lease=20`, `
		watched lease=20
		lag n2 1-6
		A acquire 2-3 ok lease=20
		failover n1 4-6
		B acquire 7-8 ok lease=20
		A release 9-10 ok
		C acquire 11-12 ok lease=20`},
	excuse.Scenario: {"", `
		watched lease=10
		excused token 0
		A acquire 0-1 ok lease=10 token=2
		A release 2-3 ok
		B acquire 4-5 ok lease=10 token=1`, `
		watched lease=10
		excused token 0
		A acquire 0-1 ok lease=10 token=2
		B acquire 4-5 ok lease=10 token=1`},
}

func judgeSketch(text string) *reports.Run {
	h, o := parseSketch(text)
	r := &reports.Run{}
	verdict.Judge(r, h, o)
	return r
}

func TestEachExcuseCoversItsCaseAndHidesNoBrokenLock(t *testing.T) {
	for _, row := range excuse.Table {
		t.Run(row.Name, func(t *testing.T) {
			c, known := excuseCases[row.Name]
			if !known {
				t.Fatal("the excuse has no stories")
			}
			r := judgeSketch(c.correct)
			var used []string
			for _, p := range r.Ordered() {
				used = append(used, strings.Split(p.Excuses, ", ")...)
			}
			if len(r.Violated()) > 0 || !slices.Contains(used, row.Name) {
				t.Errorf("the correct lock violates %q, and uses the excuses %q", r.Violated(), used)
			}
			var text strings.Builder
			if err := reports.Text(&text, r, reports.Options{}); err != nil || !strings.Contains(text.String(), row.Name) {
				t.Errorf("the report does not name the excuse: %v\n%s", err, &text)
			}
			r = judgeSketch(c.broken)
			if r.Status != reports.Violation || c.property != "" && !slices.Contains(r.Violated(), c.property) {
				t.Errorf("%s: the status is %s, and it violates %q", row.MustNotHide, r.Status, r.Violated())
			}
		})
	}
}

func TestTheManualHasTheTableOfExcuses(t *testing.T) {
	const file = "../../docs/reference/properties.md"
	const begin, end = "<!-- `go test ./checker/oracle -run Manual -update` writes this table. -->\n\n", "\n<!-- End of the table. -->"
	table := "| excuse | rules | what earns it | whom it covers | for how long | what it must not hide |\n|---|---|---|---|---|---|\n"
	for _, row := range excuse.Table {
		rules := slices.Clone(row.Properties)
		for rule := range row.Covers {
			rules = append(rules, string(rule))
		}
		slices.Sort(rules)
		table += fmt.Sprintf("| `%s` | %s | %s | %s | %s | %s |\n", row.Name, strings.Join(rules, ", "), row.Fault, row.Whom, row.Lasts, row.MustNotHide)
	}
	page, err := os.ReadFile(file)
	before, rest, _ := strings.Cut(string(page), begin)
	old, after, found := strings.Cut(rest, end)
	switch {
	case err != nil || !found:
		t.Fatalf("%s has no table: %v", file, err)
	case *update:
		if err := os.WriteFile(file, []byte(before+begin+table+end+after), 0o644); err != nil {
			t.Fatal(err)
		}
	case old != table:
		t.Errorf("%s is out of date: run this test with -update", file)
	}
}
