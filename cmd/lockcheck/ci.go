package main

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/kinds/scenario"
	"github.com/lockcheck/lockcheck/internal/sys/home"
	"github.com/lockcheck/lockcheck/reports"
)

// ciFlags say what to write for continuous integration.
type ciFlags struct {
	junit  string // file for JUnit XML
	tap    string // file for TAP
	github bool
}

func (f *ciFlags) add(c *cobra.Command) {
	fs := c.Flags()
	fs.StringVar(&f.junit, "junit", "", "write JUnit XML to this file")
	fs.StringVar(&f.tap, "tap", "", "write TAP (Test Anything Protocol) to this file")
	fs.BoolVar(&f.github, "github", os.Getenv("GITHUB_ACTIONS") == "true",
		"annotate the GitHub Actions workflow, and write the step summary to $GITHUB_STEP_SUMMARY (default: on in GitHub Actions)")
}

// reportFlags returns the flags of a command that choose its reports, or false if it writes none.
func reportFlags(c *cobra.Command) (f runFlags, ok bool) {
	if flag := c.Flag("junit"); flag == nil || flag.Hidden {
		return f, false
	}
	fs := c.Flags()
	f.ci.junit, _ = fs.GetString("junit") // a flag that the command lacks stays empty
	f.ci.tap, _ = fs.GetString("tap")
	f.ci.github, _ = fs.GetBool("github")
	f.json, _ = fs.GetBool("json")
	return f, true
}

// emptyReports empties the reports of an earlier test, which CI would read if this process were killed.
// It keeps no file open, because a build may remove or create their folder.
func emptyReports(c *cobra.Command) {
	if f, ok := reportFlags(c); ok && !home.Away() {
		_ = os.Truncate(f.ci.junit, 0) // openCI reports a file that cannot be written
		_ = os.Truncate(f.ci.tap, 0)
	}
}

// reportEarlyEnd writes the reports of a command that has ended before its test, such as in a build or an installation.
func (a *app) reportEarlyEnd(c *cobra.Command, why error) {
	f, ok := reportFlags(c)
	if !ok || a.ciOpened {
		return
	}
	files, err := a.openCI("lockcheck "+c.Name(), f)
	if err == nil {
		err = files.write(a.unfinished(why))
	}
	if err != nil {
		fmt.Fprintln(a.stderr, "lockcheck:", printableLines(a.hide(err)))
	}
}

// ci writes the results for continuous integration. It creates its files before the runs,
// so that a wrong file name is reported at once.
type ci struct {
	name     string           // name of the command
	overview reports.Overview // zero unless the runs have a summary
	outputs  []ciOutput
	commands io.Writer // for GitHub's annotations; nil for none
}

type ciOutput struct {
	file  io.WriteCloser
	write func(io.Writer, []reports.Case) error
}

func (a *app) openCI(name string, f runFlags) (*ci, error) {
	a.ciOpened = true
	c := &ci{name: name}
	junit := func(w io.Writer, cases []reports.Case) error { return c.overview.JUnit(w, name, cases) }
	tap := func(w io.Writer, cases []reports.Case) error { return c.overview.TAP(w, cases) }
	summary := func(w io.Writer, cases []reports.Case) error { return c.overview.GitHubSummary(w, name, cases) }
	for _, o := range []struct {
		path  string
		how   int
		write func(io.Writer, []reports.Case) error
		use   bool
	}{
		{f.ci.junit, os.O_TRUNC, junit, f.ci.junit != ""},
		{f.ci.tap, os.O_TRUNC, tap, f.ci.tap != ""},
		{os.Getenv("GITHUB_STEP_SUMMARY"), os.O_APPEND, summary, f.ci.github && os.Getenv("GITHUB_STEP_SUMMARY") != ""},
	} {
		if !o.use {
			continue
		}
		file, err := home.OpenFile(o.path, os.O_CREATE|os.O_WRONLY|o.how, 0o644)
		if err != nil {
			return nil, environment(errors.Join(err, c.close()))
		}
		c.outputs = append(c.outputs, ciOutput{file, o.write})
	}
	if f.ci.github {
		c.commands = a.stdout
		if f.json {
			c.commands = a.stderr // GitHub reads both streams, but stdout must contain only JSON
		}
	}
	return c, nil
}

// used reports whether there is anything to write.
func (c *ci) used() bool { return len(c.outputs) > 0 || c.commands != nil }

// write writes the cases, with the reports of those that did not pass, and closes the
// files. It reads the reports only now, because thousands of them would fill the memory
// during the runs.
func (c *ci) write(cases []reports.Case) error {
	if !c.used() {
		return nil
	}
	for i, result := range cases {
		if result.Run != nil && result.Run.Dir != "" && result.Outcome != reports.Passed {
			// Without a readable report, the case has only its message.
			b, _ := os.ReadFile(filepath.Join(result.Run.Dir, "report.txt"))
			cases[i].Text = string(b)
		}
	}
	var errs []error
	for _, o := range c.outputs {
		var b bytes.Buffer // a buffer, so that everything is written at once
		errs = append(errs, o.write(&b, cases))
		_, err := o.file.Write(b.Bytes())
		errs = append(errs, err)
	}
	errs = append(errs, c.close())
	if c.commands != nil {
		errs = append(errs, reports.GitHubAnnotations(c.commands, cases))
	}
	if err := errors.Join(errs...); err != nil {
		return environment(fmt.Errorf("write the results for continuous integration: %w", err))
	}
	return nil
}

func (c *ci) close() error {
	var errs []error
	for _, o := range c.outputs {
		errs = append(errs, o.file.Close())
	}
	c.outputs = nil
	return errors.Join(errs...)
}

// caseOf returns the case for a run, as the command judges it.
func (o *output) caseOf(r *reports.Run, judgement explore.Judgement) reports.Case {
	c := reports.JudgedBy(r)
	var versions []string
	for _, each := range o.plan.flags.EachVersion {
		if software, _, _ := strings.Cut(each, "="); r.Versions[software] != "" {
			versions = append(versions, software+" "+r.Versions[software])
		}
	}
	c.Variant = strings.Join(versions, ", ")
	known := explore.ViolatedAsKnown(r)
	switch {
	case o.asserts && judgement.OK:
		c.Outcome, c.Message = reports.Passed, judgement.Word
	case o.asserts && c.Outcome != reports.Errored:
		c.Outcome, c.Message = reports.Failed, judgement.Word
	case !o.asserts && judgement.OK && c.Outcome == reports.Errored:
		c.Outcome, c.Message = reports.Skipped, "allowed: "+c.Message
	case c.Outcome == reports.Passed && len(known) > 0:
		c.Outcome, c.Message = reports.Skipped, "known to be violated: "+strings.Join(known, ", ")
	}
	return c
}

// unfinished returns a case that says why the command did not finish, or none if why is nil.
// Without it, the cases of an interrupted command could all pass.
func (a *app) unfinished(why error) []reports.Case {
	if why == nil {
		return nil
	}
	return []reports.Case{{Title: "the rest of the test", Outcome: reports.Errored, Message: reports.Printable(a.hide(why))}}
}

// leftOut returns a skipped case for everything that was requested but cannot run here.
func leftOut(all []scenario.Missing) []reports.Case {
	var cases []reports.Case
	for _, m := range all {
		cases = append(cases, reports.Case{Title: m.What, Outcome: reports.Skipped, Message: m.Why.Error()})
	}
	return cases
}
