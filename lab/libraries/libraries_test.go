package libraries

import (
	"flag"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/library"
	"github.com/lockcheck/lockcheck/reports"
	"github.com/lockcheck/lockcheck/scenarios"
)

const root = "../.."

var update = flag.Bool("update", false, "write the tables from docs/libraries.json")

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestThePagesShowTheResults(t *testing.T) {
	rows, err := Read(root)
	must(t, err)
	if *update {
		must(t, Publish(root, rows[0]))
	}
	files, err := render(root, pick(rows, library.Names()))
	must(t, err)
	for name, want := range files {
		got, err := os.ReadFile(filepath.Join(root, name))
		must(t, err)
		if string(got) != want {
			t.Errorf("%s is not current: run with -update", name)
		}
	}
}

func TestEachLockWasRunAsItIsPinned(t *testing.T) {
	rows, err := Read(root)
	must(t, err)
	for _, l := range library.All() {
		own := pick(rows, []string{l.Name})
		isCurrent := len(own) == 1 && own[0].Version == l.Version && own[0].Lease == l.Lease.Milliseconds()
		if !isCurrent {
			t.Errorf("%v has no current row: run make libraries LIBRARIES=%s", l, l.Name)
			continue
		}
		for _, c := range own[0].Cells() {
			if c.Command != "" {
				_, err := scenarios.Load(strings.Fields(c.Command)[2])
				must(t, err)
			}
		}
	}
}

// acquires returns a run with one acquire a second. Each word is a client and an outcome, as in "A+ B- C?".
func acquires(words string) result {
	outcomes := map[byte]history.Outcome{'+': history.Done, '-': history.Failed, '?': history.Unknown}
	h := &history.History{Processes: []string{holder, rival, third}, Keys: []string{key}}
	for i, word := range strings.Fields(words) {
		at := int64(i) * int64(time.Second)
		op := history.Op{Kind: history.KindAcquire, Process: int32(word[0] - 'A'), Outcome: outcomes[word[1]], Call: at, Ret: at + 1}
		if op.Outcome == history.Unknown {
			op.Ret = history.Never
		}
		h.Ops = append(h.Ops, op)
	}
	return result{&reports.Run{History: h}}
}

func TestWordsForALostAnswer(t *testing.T) {
	for run, want := range map[string]Cell{
		"A+ A+ B- C- B+ C- B+":    good("recovers"),
		"A+ A+ B+ C- B+ C- B+":    open("grant not hit"),
		"A+ A- B- C- B+ C- B+":    good("refused; lock is free"),
		"A+ A- B- C- B- C- B- B+": neutral("refused; taken for 6 s"),
		"A+ A+ B- C- B- C- B-":    bad("granted and released; still taken after 3 leases"),
		"A+ A? B- C- B- C- B+":    bad("the acquire hangs"),
		"A+ A+ B-":                inconclusive,
	} {
		if got := describeLostAnswer(acquires(run)); got != want {
			t.Errorf("%s: got %v, want %v", run, got, want)
		}
	}
}
