package logfile

import (
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
)

// appendTo opens a log, writes the texts and closes it.
func appendTo(t *testing.T, path string, texts ...string) *File {
	t.Helper()
	f, err := Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	for _, text := range texts {
		if _, err := io.WriteString(f, text); err != nil {
			t.Fatal(err)
		}
		if info, err := os.Stat(path); err != nil || info.Size() > Largest {
			t.Fatalf("the log is too large, or gone: %+v, %v", info, err)
		}
	}
	return f
}

func TestALargeLogKeepsBothEndsAndCountsTheRest(t *testing.T) {
	for name, unit := range map[string]string{"lines": "retrying now\n", "one line": "x"} {
		t.Run(name, func(t *testing.T) {
			path := filepath.Join(t.TempDir(), "log")
			flood := strings.Repeat(unit, Largest*3/4/len(unit))
			appendTo(t, path, "first", flood, flood)
			appendTo(t, path, flood, flood, "last")
			all, log := "first"+strings.Repeat(flood, 4)+"last", End(path, Largest)
			start, rest, _ := strings.Cut(log, gapStart)
			count, end, _ := strings.Cut(rest, gapEnd)
			if !strings.HasPrefix(all, start) || len(start) < KeptStart-len(unit) || !strings.HasSuffix(all, end) || len(end) < KeptEnd-len(unit) {
				t.Errorf("the first %d and the last %d bytes are too few, or not those that were written", len(start), len(end))
			}
			if want := strconv.Itoa(len(all) - len(start) - len(end)); count != want {
				t.Errorf("the log says that %.20q bytes are missing, want %s", count, want)
			}
			if !strings.HasSuffix(start, unit) || !strings.HasPrefix(end, unit) {
				t.Error("a line was cut")
			}
		})
	}
}

func TestALogOfTheLargestSizeStaysWhole(t *testing.T) {
	path, text := filepath.Join(t.TempDir(), "log"), strings.Repeat("x", Largest)
	if appendTo(t, path, text); End(path, Largest) != text {
		t.Error("the log has changed")
	}
	if appendTo(t, path, "y"); !regexp.MustCompile(`x\n\[lockcheck left out \d+ bytes here.*\]\nx`).MatchString(End(path, Largest)) {
		t.Error("the log does not say what is missing")
	}
}

func TestEndOmitsEarlierPrograms(t *testing.T) {
	path := filepath.Join(t.TempDir(), "log")
	appendTo(t, path, strings.Repeat("x", Largest))
	if got := appendTo(t, path, "mine\n").End(100); got != "mine\n" {
		t.Errorf("got %q", got)
	}
	if got := appendTo(t, path).End(100); got != "" {
		t.Errorf("got %q from a silent program", got)
	}
}
