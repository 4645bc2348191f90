package logs

import (
	"compress/gzip"
	"io"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/reports"
)

// recordedLine is a line in testdata. One without a time has that of the line before it.
type recordedLine struct {
	at   time.Time
	text string
}

var (
	timeOfDay = regexp.MustCompile(`^\S+ (\d\d:\d\d:\d\d[.,]\d+)`)
	// leads matches the lines that only a leader writes, including its work, which no phrase knows.
	leads = regexp.MustCompile(`successfully acquired|failed to renew|Finished syncing|leader with the lock|promoted self|updated leader lock`)
)

func readRecorded(t *testing.T, name string) (lines []recordedLine) {
	t.Helper()
	f, err := os.Open("testdata/" + name + ".log.gz")
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	z, err := gzip.NewReader(f)
	if err != nil {
		t.Fatal(err)
	}
	text, err := io.ReadAll(z)
	if err != nil {
		t.Fatal(err)
	}
	var at time.Time
	for line := range strings.Lines(string(text)) {
		if m := timeOfDay.FindStringSubmatch(line); m != nil {
			at, _ = time.Parse(time.TimeOnly, m[1])
		}
		lines = append(lines, recordedLine{at, line})
	}
	return lines
}

// excerpt returns the lines of a period, and the times at which they show a leader.
func excerpt(lines []recordedLine, from time.Time, length time.Duration) (text string, leading []time.Time) {
	var b strings.Builder
	for _, l := range lines {
		if d := l.at.Sub(from); d >= 0 && d < length {
			if b.WriteString(l.text); leads.MatchString(l.text) {
				leading = append(leading, l.at)
			}
		}
	}
	return b.String(), leading
}

// The logs are the output of kube-controller-manager 1.34.3 and Patroni 3.0.2 in the stories of
// examples/programs, with a shorter name for their folder. Each status is that of its story.
func TestLogsOfRealLeaders(t *testing.T) {
	for name, want := range map[string]reports.Status{
		"client-go-frozen": reports.Violation, "client-go-cut": reports.Pass, "patroni-frozen": reports.Violation, "patroni-undisturbed": reports.Pass,
	} {
		a, b := readRecorded(t, name+"-A"), readRecorded(t, name+"-B")
		wholeA, _ := excerpt(a, a[0].at, time.Hour)
		wholeB, _ := excerpt(b, a[0].at, time.Hour)
		if r, text := judge(t, Options{}, wholeA, wholeB); r.Status != want {
			t.Errorf("%s: %s, want %s: %s", name, r.Status, want, text)
		}
		withTwo := map[reports.Status]int{}
		for from := a[0].at; from.Before(a[len(a)-1].at); from = from.Add(time.Second / 2) {
			textA, leadsA := excerpt(a, from, 10*time.Second)
			textB, leadsB := excerpt(b, from, 10*time.Second)
			two := len(leadsB) > 0 && slices.ContainsFunc(leadsA, leadsB[0].Before)
			for _, o := range []Options{{}, with("value ignore=*", "ttl 15s")} {
				r, text := judge(t, o, textA, textB)
				if two {
					withTwo[r.Status]++
				}
				if two && r.Status == reports.Pass || want == reports.Pass && r.Status == reports.Violation {
					t.Errorf("%s, from %s: %s: %s", name, from.Format(time.StampMilli), r.Status, text)
				}
			}
		}
		if t.Logf("%s: excerpts with two leaders: %v", name, withTwo); (len(withTwo) > 0) != (want == reports.Violation) {
			t.Errorf("%s: the excerpts do not fit the story", name)
		}
	}
}
