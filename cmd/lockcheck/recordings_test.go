package main

import (
	"bytes"
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/kinds"
	"github.com/lockcheck/lockcheck/internal/kinds/services"
	"github.com/lockcheck/lockcheck/internal/record/recordings"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/internal/servers/serverstest"
)

var records = flag.Bool("record", false, "run the scripts that use recordings on real servers, and replace their recordings")

// Environment variables of a script that uses recordings.
const (
	recordingsVariable = "LOCKCHECK_TEST_RECORDINGS" // their folder
	recordVariable     = "LOCKCHECK_TEST_RECORD"     // set while they are made
)

// isLive reports whether the scripts that have recordings use real servers all the same.
func isLive() bool { return *records || serverstest.WantsGate() }

// recorded is a command of scripts. After it, each search of a program runs on the next recording in the script's folder.
// In the gate, it does nothing.
func recorded(ts *testscript.TestScript, _ bool, _ []string) {
	if serverstest.WantsGate() {
		return
	}
	dir, err := filepath.Abs(filepath.Join("testdata", "recordings", ts.Name()))
	ts.Check(err)
	ts.Setenv(recordingsVariable, dir)
	if *records {
		ts.Setenv(recordVariable, "1")
		ts.Check(os.RemoveAll(dir))
	}
}

// useRecordings makes the program of a script follow the command recorded.
func useRecordings() {
	if os.Getenv(recordingsVariable) != "" {
		kinds.ByData = searchWithRecording
		checkInstalled = func(run.Spec) error { return nil } // the script's [live] lines check that
	}
}

func searchWithRecording(ctx context.Context, t *explore.Test) error {
	number, err := countSearch()
	if err != nil {
		return err
	}
	path := filepath.Join(os.Getenv(recordingsVariable), fmt.Sprint(number, ".jsonl.gz"))
	work, anyWork := []byte(os.Getenv("WORK")), []byte("$WORK")
	if os.Getenv(recordVariable) != "" {
		text, err := services.Record(ctx, t)
		return errors.Join(err, recordings.Write(path, bytes.ReplaceAll(text, work, anyWork)))
	}
	text, err := recordings.Read(path)
	if err != nil {
		return err
	}
	return services.Rerun(ctx, t, bytes.NewReader(bytes.ReplaceAll(text, anyWork, work)))
}

// countSearch returns the number of this search in its script. Each command is a process, so a file has a byte for each search.
func countSearch() (int, error) {
	path := filepath.Join(os.Getenv("WORK"), ".searches")
	earlier, _ := os.ReadFile(path) // it is missing before the first search
	return len(earlier) + 1, os.WriteFile(path, append(earlier, '.'), 0o600)
}
