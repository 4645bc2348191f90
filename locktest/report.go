package locktest

import (
	"bytes"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/reports"
)

// reportWidth is the width of a report, which go test indents by eight columns.
const reportWidth = 92

// reportText returns the report of a failed run.
func reportText(r *reports.Run, kept bool) (string, error) {
	t := *r
	if !kept {
		t.Dir, t.Page = "", "" // the files will be deleted
	}
	if t.Operations == 0 {
		t.Properties, t.Events = nil, nil // without operations, these say nothing
	}
	var ungated []string // violations outside Config.Gate; reports.Text lists those that have an excuse
	for _, p := range t.Ordered() {
		if len(t.Gate) > 0 && p.Verdict == checker.Violated && !t.Counts(p.Name) {
			ungated = append(ungated, p.Name)
		}
	}
	var b bytes.Buffer
	if err := reports.Text(&b, &t, reports.Options{Width: reportWidth}); err != nil {
		return "", err
	}
	if named := namedLibraries(r.Versions); named != "" {
		fmt.Fprintf(&b, "%-10s%s\n", "With", named)
	}
	if len(ungated) > 0 {
		fmt.Fprintf(&b, "%-10s%s: not in Config.Gate\n", "Excused", strings.Join(ungated, ", "))
	}
	if !kept {
		fmt.Fprintf(&b, "%-10s%s\n", "Files", "are removed; go test -artifacts or LOCKCHECK_OUT=DIR keeps them")
	}
	if r.Status != reports.Violation || r.Primary().Cause == checker.Crashed {
		if err := writeLogs(&b, r.Dir); err != nil {
			return "", err
		}
	}
	return strings.TrimRight(b.String(), "\n"), nil
}

// logLines is the number of lines shown of a client's log.
const logLines = 12

// writeLogs adds the beginning of each client's log, or of the panic in it.
func writeLogs(b *bytes.Buffer, dir string) error {
	logs, err := clientLogs(dir)
	for _, l := range logs {
		if lines := linesFrom(l.lines, "panic: "); len(lines) > 0 {
			excerpt(b, l.client, lines, logLines)
		} else if len(l.lines) > 0 {
			excerpt(b, l.client, l.lines, logLines)
		}
	}
	return err
}

// raceLines is the number of lines shown of a data race.
const raceLines = 40

// races returns the race detector's reports from the clients of a run, or "".
func races(dir string) (string, error) {
	var b bytes.Buffer
	logs, err := clientLogs(dir)
	for _, l := range logs {
		if lines := linesFrom(l.lines, "WARNING: DATA RACE"); len(lines) > 0 {
			excerpt(&b, l.client, lines, raceLines)
		}
	}
	return b.String(), err
}

// clientLog is what a client wrote to standard error or output.
type clientLog struct {
	client string
	lines  []string
}

// clientLogs returns the logs in a run's folder, by client.
func clientLogs(dir string) ([]clientLog, error) {
	files, err := filepath.Glob(filepath.Join(dir, "client-*.log"))
	if err != nil {
		return nil, err
	}
	slices.Sort(files)
	var all []clientLog
	for _, f := range files {
		text, err := os.ReadFile(f)
		if err != nil {
			return nil, err
		}
		l := clientLog{client: strings.TrimSuffix(strings.TrimPrefix(filepath.Base(f), "client-"), ".log")}
		if s := strings.TrimSpace(strings.ToValidUTF8(string(text), "?")); s != "" {
			l.lines = strings.Split(s, "\n")
		}
		all = append(all, l)
	}
	return all, nil
}

// linesFrom returns the first line with the prefix, and all lines after it. It returns nil if no
// line has the prefix.
func linesFrom(lines []string, prefix string) []string {
	at := slices.IndexFunc(lines, func(l string) bool { return strings.HasPrefix(l, prefix) })
	if at < 0 {
		return nil
	}
	return lines[at:]
}

// excerpt writes the first lines of a client's log, up to the limit.
func excerpt(b *bytes.Buffer, client string, lines []string, limit int) {
	fmt.Fprintf(b, "\nClient %s wrote:\n", client)
	for _, line := range lines[:min(limit, len(lines))] {
		fmt.Fprintf(b, "  %s\n", reports.Printable(strings.ReplaceAll(line, "\t", "    ")))
	}
	if len(lines) > limit {
		fmt.Fprintf(b, "  and %d more lines\n", len(lines)-limit)
	}
}

// artifacts reports whether go test was told to keep the tests' files.
func artifacts() bool {
	f := flag.Lookup("test.artifacts")
	return f != nil && f.Value.String() == "true"
}

// repeatCommand returns the command that repeats a subtest with the seed.
func repeatCommand(test string, seed int64) string {
	args := []string{fmt.Sprintf("LOCKCHECK_SEED=%d", seed), "go", "test", "-count=1"}
	pkg := "."
	if b, ok := debug.ReadBuildInfo(); ok {
		if b.Path != "" {
			pkg = strings.TrimSuffix(b.Path, ".test")
		}
		for _, s := range b.Settings {
			switch {
			case s.Key == "-race" && s.Value == "true":
				args = append(args, "-race")
			case s.Key == "-tags" && s.Value != "":
				args = append(args, "-tags", s.Value)
			}
		}
	}
	return strings.Join(append(args, "-run", "'"+strings.ReplaceAll(exactPattern(test), "'", `'\''`)+"'", pkg), " ")
}
