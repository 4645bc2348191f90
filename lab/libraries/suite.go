package libraries

import (
	"context"
	"encoding/json"
	"encoding/xml"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/judge/baseline"
	"github.com/lockcheck/lockcheck/internal/library"
)

// Files in the folder of one lock's suite.
const (
	OutputFile   = "output.txt"
	verdictFile  = "verdict.json" // written last, so a folder without it is incomplete
	baselineFile = "baseline.json"
	junitFile    = "junit.xml"
)

// Verdict is what the suite ci said about a lock.
type Verdict struct {
	Status   int      `json:"status"` // exit status
	Seconds  float64  `json:"seconds"`
	Headline string   `json:"headline"`
	Findings []string `json:"findings"` // each as a checker.Property.Signature
	Doubts   []string `json:"doubts"`   // what has no verdict, such as a failure that was not confirmed

	// Variants has the further findings of each variant, by its name.
	Variants map[string][]string `json:"variants,omitempty"`
}

// Suite plays the whole suite ci on locks of the catalogue.
type Suite struct {
	Program string // path of lockcheck
	Out     string // parent of the folders
	Seed    int64
	Reuse   bool // a verdict that is already in its folder is not played again
}

// Folder returns the folder that keeps the output, the runs and the verdict of a lock.
func (s Suite) Folder(l library.Lock) string {
	return filepath.Join(s.Out, fmt.Sprint("seed-", s.Seed), l.String())
}

// Play returns the verdict on a lock. It replaces the lock's folder.
func (s Suite) Play(ctx context.Context, l library.Lock) (v Verdict, err error) {
	dir := s.Folder(l)
	if text, err := os.ReadFile(filepath.Join(dir, verdictFile)); s.Reuse && err == nil {
		err = json.Unmarshal(text, &v)
		return v, err
	}
	if err := errors.Join(os.RemoveAll(dir), os.MkdirAll(dir, 0o755)); err != nil {
		return v, err
	}
	began := time.Now()
	if v.Status, err = s.run(ctx, l, dir); err != nil {
		return v, err
	}
	v.Seconds = time.Since(began).Round(time.Second).Seconds()
	if err := errors.Join(v.readCases(dir), v.readFindings(dir)); err != nil {
		return v, err
	}
	text, _ := json.MarshalIndent(v, "", "  ") // these values can always be encoded
	return v, os.WriteFile(filepath.Join(dir, verdictFile), append(text, '\n'), 0o644)
}

// run returns the exit status of the suite. With --write-baseline, many failures do not end the suite early.
// With --strict, a part of the plan that was left out is a doubt.
func (s Suite) run(ctx context.Context, l library.Lock, dir string) (int, error) {
	output, err := os.Create(filepath.Join(dir, OutputFile))
	if err != nil {
		return 0, err
	}
	defer output.Close()
	cmd := exec.CommandContext(ctx, s.Program, "run", "ci", "--library", l.String(), "--seed", fmt.Sprint(s.Seed), "--strict",
		"--out", filepath.Join(dir, "runs"), "--write-baseline", filepath.Join(dir, baselineFile), "--junit", filepath.Join(dir, junitFile))
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) } // lets lockcheck stop its servers
	cmd.Stdout = output
	cmd.Stderr = output
	err = cmd.Run()
	if ctx.Err() != nil {
		return 0, ctx.Err()
	}
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		return exit.ExitCode(), nil
	}
	return 0, err
}

// readCases takes the headline and the doubts from the JUnit file, in which a case without a verdict is an error.
func (v *Verdict) readCases(dir string) error {
	text, err := os.ReadFile(filepath.Join(dir, junitFile))
	if len(text) == 0 {
		v.Doubts = append(v.Doubts, "the suite has reported no cases")
		return unlessMissing(err)
	}
	var file struct {
		Properties []struct {
			Name  string `xml:"name,attr"`
			Value string `xml:"value,attr"`
		} `xml:"testsuite>properties>property"`
		Errors []struct {
			Message string `xml:"message,attr"`
		} `xml:"testsuite>testcase>error"`
	}
	if err := xml.Unmarshal(text, &file); err != nil {
		return fmt.Errorf("%s: %w", filepath.Join(dir, junitFile), err)
	}
	for _, p := range file.Properties {
		if p.Name == "headline" {
			v.Headline = p.Value
		}
	}
	for _, e := range file.Errors {
		v.Doubts = append(v.Doubts, e.Message)
	}
	return nil
}

func (v *Verdict) readFindings(dir string) error {
	path := filepath.Join(dir, baselineFile)
	if _, err := os.Stat(path); err != nil {
		v.Doubts = append(v.Doubts, "the suite has not listed its findings")
		return unlessMissing(err)
	}
	written, err := baseline.ReadBaseline(path)
	if err != nil {
		return err
	}
	v.Findings = []string{}
	v.Variants = nil
	for _, entry := range written.Violations {
		p := checker.Property{Name: entry.Property, Cause: entry.Cause, Call: entry.Call}
		if entry.Variant == "" {
			v.Findings = append(v.Findings, p.Signature())
			continue
		}
		if v.Variants == nil {
			v.Variants = map[string][]string{}
		}
		v.Variants[entry.Variant] = append(v.Variants[entry.Variant], p.Signature())
	}
	slices.Sort(v.Findings)
	v.Findings = slices.Compact(v.Findings)
	return nil
}

func unlessMissing(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}
