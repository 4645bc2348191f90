package matrix_test

import (
	"bytes"
	"flag"
	"io"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/backends"
	_ "github.com/lockcheck/lockcheck/backends/all"
	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/lab/matrix"
	"github.com/lockcheck/lockcheck/reports"
)

var update = flag.Bool("update", false, "rewrite golden files")

// told returns a table with one row for each kind of answer.
func told(t *testing.T) *matrix.Table {
	t.Helper()
	table := &matrix.Table{
		Made: time.Date(2026, 12, 1, 12, 0, 0, 0, time.UTC), Mode: matrix.Quick, Repeat: 2, Seed: 7, Runtime: "local",
	}
	for _, row := range []struct{ backend, client string }{{"redis", ""}, {"etcd", ""}, {"unique-constraint", ""}, {"redis", "./my|lock"}} {
		b, err := backends.Find(row.backend)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := table.Plan(rowFor(b), row.client); err != nil {
			t.Fatal(err)
		}
	}
	versions := map[string]string{"redis": "7.0.15", "etcd": "3.4.23", "unique-constraint": "15.18"}
	for i, r := range table.Rows {
		software := r.Backend
		if software == "unique-constraint" {
			software = "postgres"
		}
		r.Versions = map[string]string{software: versions[r.Backend], "image redis": "sha256:1"}
		for _, unit := range r.Units() {
			for n := range table.Repeat {
				one := matrix.Run{
					Dir: "run 1/" + unit[0].Scenario, Seed: int64(7 + n), Status: reports.Pass, Stale: matrix.Rejected,
					Properties: map[string]checker.Verdict{checker.Mutex: checker.Held, checker.Fence: checker.Held},
					Values:     map[string]float64{"freed-after": 3 + 500*float64(n), "regranted-after": 12_345},
					Lease:      500,
					Replay:     "lockcheck run " + unit[0].Scenario + " --backend " + unit[0].Backend,
				}
				switch {
				case i == 3: // nothing came of it
					one = matrix.Run{Dir: one.Dir, Status: reports.Inconclusive, Replay: one.Replay}
				case r.Backend == "redis" && unit[0].Scenario != "no-fault":
					one.Status, one.Stale = reports.Violation, matrix.Accepted
					one.Properties = map[string]checker.Verdict{checker.Mutex: checker.Violated, checker.Lease: checker.Violated, checker.Fence: checker.Violated}
				case r.Backend == "etcd":
					one.Properties[checker.Token] = checker.Held
				case unit[0].Scenario == "unique-claim-worker-dies":
					one.Values = nil
				}
				for _, trial := range unit {
					trial.Runs = append(trial.Runs, one)
				}
			}
		}
	}
	table.Judge()
	return table
}

func TestTheTableInAllForms(t *testing.T) {
	for file, write := range map[string]func(*matrix.Table, io.Writer) error{
		"table.txt": (*matrix.Table).Text, "table.md": (*matrix.Table).Markdown, "table.html": (*matrix.Table).HTML,
	} {
		t.Run(file, func(t *testing.T) {
			var b bytes.Buffer
			if err := write(told(t), &b); err != nil {
				t.Fatal(err)
			}
			golden(t, filepath.Join("testdata", file), b.Bytes())
		})
	}
}

// golden compares text with a file, or writes the file with -update.
func golden(t *testing.T, path string, got []byte) {
	t.Helper()
	if *update {
		if err := os.WriteFile(path, got, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(path)
	if err != nil {
		t.Fatalf("%v (run with -update to make it)", err)
	}
	if !bytes.Equal(got, want) {
		t.Errorf("%s differs (run with -update and look at the difference)\n%s", path, got)
	}
}

func TestATableIsReadAsItWasWritten(t *testing.T) {
	table := told(t)
	path := filepath.Join(t.TempDir(), "matrix.json")
	f, err := os.Create(path)
	if err != nil {
		t.Fatal(err)
	}
	if err := table.JSON(f); err != nil {
		t.Fatal(err)
	}
	f.Close()
	again, err := matrix.Read(path)
	if err != nil {
		t.Fatal(err)
	}
	var before, after bytes.Buffer
	if err := table.Text(&before); err != nil {
		t.Fatal(err)
	}
	if err := again.Text(&after); err != nil {
		t.Fatal(err)
	}
	if before.String() != after.String() {
		t.Errorf("read again it says\n%s\nwant\n%s", after.String(), before.String())
	}
	if all := matrix.Compare(table, again); len(all) > 0 {
		t.Errorf("it differs from itself: %v", all)
	}
}

func TestWhatIsNoTableIsRefused(t *testing.T) {
	for text, want := range map[string]string{
		"":                          "not a table written by lockcheck matrix",
		"[]":                        "not a table written by lockcheck matrix",
		`{"schema":"lockcheck/v1"}`: `the schema is "lockcheck/v1": this version reads "lockcheck-matrix/v1"`,
	} {
		path := filepath.Join(t.TempDir(), "t.json")
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := matrix.Read(path); err == nil || !bytes.Contains([]byte(err.Error()), []byte(want)) {
			t.Errorf("%q: %v, want %s", text, err, want)
		}
	}
}

// The documentation must say what its data says, with the current wording and rule.
func TestDocumentation(t *testing.T) {
	docs := filepath.Join("..", "..", "docs")
	table, err := matrix.Read(filepath.Join(docs, "matrix.json"))
	if err != nil {
		t.Fatal(err)
	}
	if open := table.Undecided(); len(open) > 0 {
		t.Errorf("not shown in docs/matrix.json: %v", open)
	}
	var data bytes.Buffer
	if err := table.JSON(&data); err != nil {
		t.Fatal(err)
	}
	golden(t, filepath.Join(docs, "matrix.json"), data.Bytes())

	page, err := os.ReadFile(filepath.Join(docs, "choose.md"))
	if err != nil {
		t.Fatal(err)
	}
	filled, pictures, err := table.Advise(string(page))
	if err != nil {
		t.Fatal(err)
	}
	golden(t, filepath.Join(docs, "choose.md"), []byte(filled))
	if len(pictures) == 0 {
		t.Error("docs/choose.md has no line on a lock")
	}
	for file := range pictures {
		if _, err := os.Stat(filepath.Join(docs, file)); err != nil {
			t.Errorf("%v: run make matrix", err)
		}
	}
}
