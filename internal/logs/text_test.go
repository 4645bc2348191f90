package logs

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/reports"
)

var shopRules = []string{"value acquired=got lock {key}", "value released=freed lock {key}"}

// textLayouts has the lines of loggers and collectors. «» enclose the layout of a time.
var textLayouts = map[string]string{
	"Python":            "«2006-01-02 15:04:05,000» - shop.locks - INFO - MESSAGE",
	"Spring":            "«2006-01-02T15:04:05.000Z07:00»  INFO 1 --- [shop] [   scheduling-1] c.a.lock.LockService     : MESSAGE",
	"Logback":           "«15:04:05.000» [main thread] INFO  com.acme.Leader - MESSAGE",
	"WildFly":           "«15:04:05,000» INFO  [a.B] (Server Thread Pool -- 7) MESSAGE",
	"Rails":             "I, [«2006-01-02T15:04:05.000000» #12]  INFO -- : MESSAGE",
	"Serilog":           "[«15:04:05» INF] MESSAGE",
	"Monolog":           `[«2006-01-02T15:04:05.000000-07:00»] app.INFO: MESSAGE {"pid":1} []`,
	"loguru":            "«2006-01-02 15:04:05.000» | INFO     | worker | MESSAGE",
	"Tomcat":            "«02-Jan-2006 15:04:05.000» INFO [main] a.B.run MESSAGE",
	"java.util.logging": "«Jan 02, 2006 3:04:05 PM» a.B run\nINFO: MESSAGE",
	".NET":              "«2006-01-02 15:04:05» info: Shop.Worker[0]\n      MESSAGE",
	"klog":              "I«0102 15:04:05.000000»       1 leaderelection.go:258] MESSAGE",
	"klog with fields":  `I«0102 15:04:05.000000»       1 main.go:25] "MESSAGE" value="a b" token=f00`,
	"zap":               "«2006-01-02T15:04:05.000Z0700»\t\x1b[34mINFO\x1b[0m\tshop\tMESSAGE\t{\"time\": 3}",
	"Go's time":         "«2006-01-02 15:04:05.999 -0700 -07» MESSAGE",
	"date":              "«Mon Jan _2 15:04:05 MST 2006» MESSAGE",
	"time at the end":   "MESSAGE [«2006-01-02 15:04:05»]",
	"logfmt":            `level=info ts=«2006-01-02T15:04:05.000Z» msg="MESSAGE" host=HOST`,
	"kubectl":           "[pod/HOST/app] «2006-01-02T15:04:05.000000000Z» «15:04:05.000» INFO MESSAGE",
	"stern":             "HOST app «2006/01/02 15:04:05» MESSAGE",
	"compose":           `HOST  | {"time":"«2006-01-02T15:04:05.000Z»","msg":"MESSAGE"}`,
	"compose in colour": "\x1b[36mHOST\u00a0 |\x1b[0m «15:04:05»\u00a0MESSAGE",
	"grep":              "HOST.log:«2006-01-02 15:04:05» MESSAGE",
	"syslog":            "«Jan _2 15:04:05» HOST shop[12]: «2006-01-02 15:04:05,000» INFO: MESSAGE",
	"rsyslog":           "«2006-01-02T15:04:05.000000-07:00» HOST shop: MESSAGE",
	"RFC 5424":          "<34>1 «2006-01-02T15:04:05.000Z» HOST shop 12 - - MESSAGE",
	"CRI":               `«2006-01-02T15:04:05.000Z» stdout F {"msg":"MESSAGE"}`,
	"Docker":            `{"log":"{\"msg\":\"MESSAGE\"}\n","stream":"stdout","time":"«2006-01-02T15:04:05.000Z»"}`,
	"JSON, klog's time": `{"time":"«0102 15:04:05.000000»","msg":"MESSAGE"}`,
	"JSON, no year":     `{"time":"«Jan 2 15:04:05»","msg":"MESSAGE"}`,
	"JSON, no date":     `{"time":"«15:04:05.000»","msg":"MESSAGE"}`,
}

var timeMark = regexp.MustCompile("«.*?»")

func textLine(layout, host string, at time.Time, message string) string {
	text := timeMark.ReplaceAllStringFunc(layout, func(mark string) string { return at.Format(strings.Trim(mark, "«»")) })
	return strings.NewReplacer("HOST", host, "MESSAGE", message).Replace(text) + "\n"
}

const stackTrace = `Traceback (most recent call last):
  File "lock.py", line 3, in acquire
    def acquire(self, key, token, time, client):
    acquired = self.lock.acquire()
LockError: cannot release the lock
	at com.acme.Lock.release(Lock.java:12)
[signal SIGSEGV]
`

func TestLayoutsOfTextGiveTheSameVerdict(t *testing.T) {
	newYear, march := time.Date(2026, 12, 31, 23, 59, 38, 0, time.UTC), time.Date(2026, 2, 28, 23, 59, 38, 0, time.UTC)
	for name, layout := range textLayouts {
		for _, start := range []time.Time{begin, newYear, march, march.AddDate(2, 0, 1)} {
			hold := func(host string, from, to time.Duration) string {
				at := func(d time.Duration) time.Time { return start.Add(d * time.Second) }
				return textLine(layout, host, at(from), "got lock job") + textLine(layout, host, at(from+1), "sent 12 mails") + stackTrace + textLine(layout, host, at(to), "freed lock job")
			}
			for overlap, a := range map[time.Duration]string{0: hold("web-a", 0, 15), 5 * time.Second: hold("web-a", 0, 25)} {
				b := hold("web-b", 20, 40)
				inputs := [][]string{{a, b}, {zipped(b), strings.ReplaceAll("Our log:\n```\n"+a+"```", "\n", "\r\n")}}
				if strings.Contains(layout, "HOST") {
					inputs = append(inputs, []string{b + a})
				}
				for i, files := range inputs {
					r, text := judge(t, with(shopRules...), files...)
					want := map[bool]reports.Status{true: reports.Pass, false: reports.Violation}[overlap == 0]
					if r.Status != want || r.Grants != 2 || r.Properties[checker.Mutex].Overlap.Round(time.Millisecond) != overlap {
						t.Errorf("%s from %v, input %d, overlap %v: %s with %d grants: %s", name, start, i, overlap, r.Status, r.Grants, text)
					}
				}
			}
		}
	}
}

// said returns a log from lines such as "1.5 got lock job", whose first word is in seconds.
func said(lines ...string) (text string) {
	for _, l := range lines {
		at, message, _ := strings.Cut(l, " ")
		d, _ := time.ParseDuration(at + "s")
		text += textLine("«2006-01-02 15:04:05.000» INFO MESSAGE", "", begin.Add(d), message)
	}
	return text
}

func TestWellKnownSoftwareNeedsNoFlag(t *testing.T) {
	for _, c := range []struct{ software, before, grant, during, end string }{
		{"client-go", "attempting to acquire leader lease  a/b...", "successfully acquired lease a/b", "error retrieving resource lock a/b: timeout", "failed to renew lease a/b: timed out"},
		{"client-go", `"Attempting to acquire leader lease..." lock="a/b"`, `"Successfully acquired lease" lock="a/b"`, `"Failed to update lease" err="x" lock="a/b"`, `"Failed to renew lease" lock="a/b" err="x"`},
		{"client-go", "failed to acquire lease a/b", "successfully acquired lease a/b", "successfully renewed lease a/b", "setup\tproblem running manager\t" + `{"error": "leader election lost"}`},
		{"patroni", "no action. I am (a), a secondary, and following a leader (b)", "promoted self to leader by acquiring session lock", "no action.  i am the leader with the lock", "demoted self because DCS is not accessible and I was a leader"},
		{"patroni", "Lock owner: None; I am a", "acquired session lock as a leader", "manual failover: demoting myself", "Leader key released"},
		{"shedlock", "Not executing 'my job'. It's locked.", "Locked 'my job', lock will be held at most until 2026-09-22T10:00:00Z", "Already locked 'my job'", "Task finished, lock 'my job' will be released at 2026-09-22T09:00:00Z"},
		{"shedlock", "Not executing job. It's locked.", "DefaultLockingTaskExecutor : Locked job.", "working", "DefaultLockingTaskExecutor : Unlocked job."},
		{"curator", "State change: LOST", "DefaultCandidate{role=jobs, id=1} has been granted leadership; context: CuratorContext{role=jobs, id=1, isLeader=true}", "State change: RECONNECTED", "DefaultCandidate{role=jobs, id=1} leadership has been revoked: CuratorContext{role=jobs, id=1, isLeader=false}"},
		{"curator", "Starting ZooKeeper LeaderElection agent", "ZooKeeperLeaderElectionAgent: We have gained leadership", "working", "ZooKeeperLeaderElectionAgent: We have lost leadership"},
		{"vault", "core: entering standby mode", "core: acquired lock, enabling active operation", "expiration: revoked lease: lease_id=a/b", "core: leadership lost, stopping active operation"},
	} {
		for end, want := range map[string]reports.Status{"15.1 ": reports.Pass, "25.1 ": reports.Violation} {
			r, text := judge(t, Options{}, said("1.1 "+c.grant, "2.1 "+c.during, end+c.end), said("3.1 "+c.before, "20.1 "+c.grant, "40.1 "+c.end))
			if r.Status != want || !strings.Contains(text, "phrases of "+c.software+" (") {
				t.Errorf("%s: %s, want %s: %s", c.grant, r.Status, want, text)
			}
		}
	}
}

type logCase struct {
	name   string
	flags  []string
	files  []string
	status reports.Status
	says   string
}

func checkCases(t *testing.T, flags []string, cases []logCase) {
	t.Helper()
	for _, c := range cases {
		if r, text := judge(t, with(slices.Concat(c.flags, flags)...), c.files...); r.Status != c.status || !strings.Contains(text, c.says) {
			t.Errorf("%s: %s: %s\nwant %s: %s", c.name, r.Status, text, c.status, c.says)
		}
	}
}

func TestHoldsThatBeganBeforeTheLog(t *testing.T) {
	const pass, violation, inconclusive = reports.Pass, reports.Violation, reports.Inconclusive
	log := func(lines ...string) []string { return []string{marks("", lines...)} }
	renewal := func(at time.Duration) []line {
		return []line{{at * time.Millisecond, "A", "invoke", "renew", "job"}, {(at + 7) * time.Millisecond, "A", "ok", "renew", "job"}}
	}
	checkCases(t, nil, []logCase{
		{"only renewals", nil, log("1.1 A renewed job", "2.1 B renewed job", "3.1 A renewed job", "4.1 B renewed job"), violation, ""},
		{"one renewal in another hold", nil, log("1.1 B acquired job", "2.1 A renewed job", "3.1 B released job"), violation, ""},
		{"a handover", nil, log("1.1 A renewed job", "2.1 A released job", "3.1 B acquired job"), pass, ""},
		{"a loss before the grant", nil, log("1.1 A lost job", "2.1 B acquired job", "3.1 A released job"), pass, ""},
		{"a loss after a whole hold", nil, []string{marks("", "9.1 A lost job"), marks("", "2.1 B acquired job", "3.1 B released job")}, inconclusive, `"A" loses a lock that no line grants it`},
		{"a loss without a key", nil, log("1.1 B acquired x", "2.1 B acquired y", "3.1 A lost"), inconclusive, "no line grants it"},
		{"two losses", nil, log("1.1 A lost job", "2.1 B lost job", "3.1 C acquired job"), inconclusive, "no line grants it"},
		{"a renewal after a whole hold", nil, log("1.1 B acquired job", "2.1 B released job", "3.1 A renewed job"), inconclusive, "no line grants it"},
		{"a refusal in between", nil, log("1.1 B acquired job", "2.1 B released job", "2.5 A refused job", "3.1 A renewed job"), pass, ""},
		{"another lock", nil, log("1.1 B acquired x", "2.1 A renewed y", "3.1 A lost y"), pass, ""},
		{"a renewal after the loss", nil, log("1.1 A acquired job", "2.1 A lost job", "3.1 B acquired job", "4.1 A renewed job", "5.1 B released job"), violation, ""},
		{"a renewal that is logged late", nil, log("1.1 A acquired job", "2.1 A released job", "2.101 B acquired job", "2.102 A renewed job"), pass, ""},
		{"requests", nil, []string{table(slices.Concat(renewal(1000), renewal(3500), calls("B", 3100, 4000)), millis)}, violation, ""},
		{"requests and a handover", nil, []string{table(slices.Concat(renewal(1000), calls("A", 0, 2000)[2:], calls("B", 3100, 4000)), millis)}, pass, ""},
	})
}

func TestMessagesPassOnlyIfTheyShowEnough(t *testing.T) {
	const pass, violation, inconclusive = reports.Pass, reports.Violation, reports.Inconclusive
	a, later := said("1.1 got lock job", "9.1 freed lock job"), said("50.1 got lock job")
	syslog := "Mar 14 10:00:01 h shop[1]: got lock job\nMar 14 10:00:03 h shop[2]: got lock job\nMar 14 10:00:09 h shop[1]: freed lock job\nMar 14 10:00:19 i shop[1]: got lock job\n"
	checkCases(t, shopRules, []logCase{
		{"a negation", nil, []string{a, said("2.1 never got lock job")}, inconclusive, `b:1: the message "never got lock job" is unknown`},
		{"a leader", nil, []string{a, said("2.1 Became leader") + later}, inconclusive, "is unknown"},
		{"frames with a collector's time", nil, []string{a + "10:00:01 \tat a.Lock.release(Lock.java:12)\n10:00:01   File \"lock.py\", line 3, in acquire\n", later}, pass, ""},
		{"a silent file", nil, []string{a, later, said("2.1 working")}, inconclusive, "c has no known line"},
		{"one client", []string{"value ignore=*"}, []string{a, said("2.1 working")}, inconclusive, `only "a" logs anything`},
		{"a client that waits", []string{"value waiting=standing by"}, []string{a, said("2.1 standing by")}, pass, ""},
		{"no client", nil, []string{a}, refused, "a:1: the line does not say which client wrote it, and the log of one client cannot show an overlap: add the files"},
		{"a client in the message", []string{"value acquired={process} got {key}.", "value released={process} freed {key}"}, []string{said("1.1 w1 got job.", "2.1 w2 got job.", "3.1 w1 freed job!")}, violation, ""},
		{"two processes of a host", nil, []string{syslog}, inconclusive, "process=@host+"},
		{"their ids", []string{"field process=@host+@pid"}, []string{syslog}, violation, ""},
		{"a crash", []string{"ttl 30s"}, []string{said("1.1 got lock job", "2.1 working"), later}, pass, "counts as crashed"},
		{"no crash", []string{"ttl 30s"}, []string{said("1.1 got lock job", "55.1 working"), later}, inconclusive, "it still runs in a:2"},
		{"no time", []string{"value ignore=*"}, []string{a, "got lock job\n" + later}, refused, "b:1: not JSON, but about a lock"},
		{"text above a table", []string{"zone UTC"}, []string{a, said("2.1 got lock job") + marks("", "60.1 C acquired other")}, violation, ""},
		{"no event", nil, []string{said("1.1 working")}, refused, "--value 'acquired="},
		{"names with spaces", []string{"value acquired=took {key}*"}, []string{said("1.1 took 'my a' now"), said("2.1 took 'my b' now")}, pass, ""},
		{"names in fields", []string{"value acquired=took it"}, []string{said("1.1 took it lock=a"), said("2.1 took it lock=b")}, pass, ""},
		{"names in the header", []string{"value acquired=took it"}, []string{said("1.1 [mails] took it"), said("2.1 [bills] took it")}, inconclusive, "may name different locks"},
		{"a hidden failure", nil, []string{a, said("2.1 got lock job ok=false")}, refused, "--field type=ok"},
		{"a pattern inside a sentence", []string{"value acquired=claimed {key}"}, []string{a, said("2.1 Retry attempt 2: claimed job") + later}, inconclusive, "is unknown"},
		{"a line about a peer", nil, []string{a, said("2.1 peer web-a: got lock job") + later}, inconclusive, "is unknown"},
		{"plain words about another lock", nil, []string{said("1.1 got lock job", "2.1 sqlite: lock released"), later}, inconclusive, "may be about another lock"},
		{"a key that is no lock", nil, []string{said("1.1 lock acquired lock=job key=x", "9.1 lock released lock=job key=x"), said("2.1 lock acquired lock=job key=y")}, violation, ""},
		{"a silent replica", nil, []string{"db-1 | 10:00:01 ready\nweb-1 | 10:00:01 got lock x\nweb-2 | 10:00:02 got lock y\nweb-3 | 10:00:03 working\n"}, inconclusive, `"web-3" has no known line`},
		{"another service", nil, []string{"db-1 | 10:00:01 ready\nweb-1 | 10:00:01 got lock x\nweb-2 | 10:00:02 got lock y\n"}, pass, ""},
		{"the loss of another container", nil, []string{said("1.1 got lock x", "1.2 got lock job", "2.1 failed to renew lease x: late", "2.2 leaderelection lost", "59.1 freed lock job"), later}, violation, ""},
		{"two leaders with one name", []string{"value renewed=kept {key}"}, []string{"h | 10:00:01 kept job\nh | 10:00:03 kept job\n", "h | 10:00:02 kept job\ni | 10:00:04 kept other\n"}, inconclusive, "process=@file+@host"},
		{"a leader that steps down late", nil, []string{said("5.1 Demoting self (graceful)"), said("2.1 acquired session lock as a leader")}, inconclusive, "no line grants it"},
		{"a phrase by chance", []string{"value acquired=took it"}, []string{said("1.1 took it"), said("2.1 initialized a new cluster")}, inconclusive, "--phrases none"},
		{"two programs", nil, []string{said("1.1 We have gained leadership", "9.1 We have lost leadership"), said("2.1 acquired session lock as a leader")}, inconclusive, "have different locks"},
	})
}

func TestDatesThatLeaveSomethingOpen(t *testing.T) {
	logs := func(grant, second, release string) []string {
		return []string{grant + " got lock job\n" + release + " freed lock job\n", second + " got lock job\n"}
	}
	spark, day := logs("26/09/30 23:59:50", "26/09/30 23:59:56", "26/10/01 00:00:05"), logs("08:00:00", "20:00:00", "21:00:00")
	checkCases(t, shopRules, []logCase{
		{"a short year", nil, spark, refused, "--date-order ymd"},
		{"the year first", []string{"date-order ymd"}, spark, reports.Violation, "0 ms is 2026-09-30"},
		{"a zone without letters", nil, logs("2026-09-21 14:00:00 +0400 +04", "2026-09-21 15:45:05 +0545 +0545", "2026-09-21 14:00:10 +0400 +04"), reports.Violation, "0 ms is 2026-09-21T10:00:00Z"},
		{"a long day", nil, day, refused, "--date YYYY-MM-DD"},
		{"its date", []string{"date 2026-03-14"}, day, reports.Violation, "0 ms is 2026-03-14T08"},
		{"a long year", nil, logs("Feb  1 08:00:00", "Jun  1 08:00:00", "Oct  1 08:00:00"), refused, "has no year"},
		{"the year of another file", nil, logs("Dec 31 23:59:50", "2027-01-01 00:00:01", "Jan  1 00:00:10"), reports.Violation, "0 ms is 2026-12-31"},
		{"the day of another file", nil, logs("23:59:50", "2027-01-01 00:00:01", "00:00:10"), reports.Violation, "0 ms is 2026-12-31"},
		{"day or month", nil, logs("03-04 10:00:00", "03-04 10:00:05", "03-04 10:00:10"), refused, "--date-order"},
		{"one file with a zone", nil, logs("0314 11:00:00", "2026-03-14T10:00:05Z", "0314 11:00:10"), refused, "--zone"},
		{"a second time that means something else", nil, logs("2026-03-14T10:00:00Z [2026-03-14T08:00:00.000Z]", "2026-03-14T10:00:05Z", "2026-03-14T10:00:09Z"), refused, "the line has the times"},
		{"buffered output in another zone", nil, logs("2026-03-14T10:00:00Z 12:00:00.100", "2026-03-14T10:00:05Z", "2026-03-14T10:00:09Z 12:00:03.100"), reports.Pass, ""},
	})
}

func TestHintsMergeNothing(t *testing.T) {
	for _, field := range []string{"thread", "pid", "worker_id", "api_key", "lock_type", "resource", "request_id"} {
		for _, more := range []string{"", `"process":"A",`} {
			row := func(n int) string { return fmt.Sprintf(`{"time":1790000001,%s"f":"acquired",%q:%d}`, more, field, n) }
			second := map[bool]int{true: 1, false: 2}[field == "resource" || field == "api_key"]
			for _, files := range [][]string{{row(1) + row(second)}, {row(1), row(second)}} {
				if _, text := judge(t, Options{}, files...); strings.Contains(text, "="+field) {
					t.Errorf("%s is offered: %s", field, text)
				}
			}
		}
	}
}

func TestQuotedLinesHaveNoSecrets(t *testing.T) {
	for _, message := range []string{"lock at redis://u:hunter2@db failed", "lock error {Password:hunter2}", "renew failed for token hvs.hunter2", "lease at /a?sig=hunter2", "lock with password=hunter2 failed", `lock: {"password":"hunter2"} failed`} {
		if _, text := judge(t, Options{}, said("1 "+message)); !strings.Contains(text, "is unknown") || strings.Contains(text, "hunter2") {
			t.Errorf("the message is %s", text)
		}
	}
}
