package run

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/reports"
)

const twoHolders = `{"index":0,"time":1,"process":"A","type":"invoke","f":"acquire","key":"k"}
{"index":1,"time":2,"process":"A","type":"ok","f":"acquire","key":"k"}
{"index":2,"time":3,"process":"B","type":"invoke","f":"acquire","key":"k"}
{"index":3,"time":4,"process":"B","type":"ok","f":"acquire","key":"k"}
`

func conclude(dir string) (*reports.Run, error) {
	r := &journal{summary: reports.Run{Dir: dir}}
	if err := r.check(); err != nil {
		return nil, err
	}
	return r.save()
}

// A run gets its verdict even if its page cannot be written.
func TestTheVerdictStandsWithoutAPage(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, historyFile), []byte(twoHolders), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Mkdir(filepath.Join(dir, PageFile), 0o700); err != nil {
		t.Fatal(err)
	}
	run, err := conclude(dir)
	if err != nil {
		t.Fatal(err)
	}
	if run.Status != reports.Violation {
		t.Errorf("status is %q, want %q", run.Status, reports.Violation)
	}
	if s := strings.Join(run.Remarks, "\n"); !strings.Contains(s, "a picture is missing: write page") {
		t.Errorf("remarks are %q, want one on the page", s)
	}
	if _, err := os.Stat(filepath.Join(dir, runFile)); err != nil {
		t.Error(err)
	}
}

func TestAReportThatCannotBeWrittenKeepsTheVerdict(t *testing.T) {
	dir := t.TempDir()
	if err := errors.Join(os.WriteFile(filepath.Join(dir, historyFile), []byte(twoHolders), 0o600), os.Mkdir(filepath.Join(dir, reportFile), 0o700)); err != nil {
		t.Fatal(err)
	}
	r, err := conclude(dir)
	if err != nil || r.Status != reports.Violation || !strings.Contains(fmt.Sprint(r.Unsaved), reportFile) {
		t.Errorf("got %+v, %v; want a violation that names %s as unsaved", r, err, reportFile)
	}
}

// A lease is not violated if it ended early by no more than the service's clock gained.
// It is if it ended earlier.
func TestAGainingClockShortensLeases(t *testing.T) {
	for drift, want := range map[string]checker.Verdict{"": checker.Violated, "0.0044": checker.Violated, "0.0046": checker.Held} {
		lines := []string{
			`{"index":0,"time":1,"process":"A","type":"invoke","f":"acquire","key":"k"}`,
			`{"index":1,"time":2,"process":"A","type":"ok","f":"acquire","key":"k","ttl":1000000000}`,
			`{"index":2,"time":990000000,"process":"B","type":"invoke","f":"acquire","key":"k"}`,
			`{"index":3,"time":995500000,"process":"B","type":"ok","f":"acquire","key":"k","ttl":1000000000}`,
		}
		if drift != "" {
			lines = append(lines, `{"index":4,"time":999000000,"process":"harness","type":"info","f":"drift","value":`+drift+`}`)
		}
		path := filepath.Join(t.TempDir(), "history.jsonl")
		if err := os.WriteFile(path, []byte(strings.Join(lines, "\n")+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		r, err := check(&reports.Run{}, path, CheckOptions{})
		if err != nil {
			t.Fatal(err)
		}
		if got := r.Verdict(checker.Lease); got != want {
			t.Errorf("with a drift of %q lease is %s, want %s", drift, got, want)
		}
	}
}
