package main

import (
	"strings"

	"github.com/spf13/cobra"

	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/reports"
	"github.com/lockcheck/lockcheck/reports/page"
)

// explainFormats are the output formats of explain.
var explainFormats = []string{"text", "ascii", "mermaid", "svg", "json", "html"}

func (a *app) explainCommand() *cobra.Command {
	format, ascii := "text", false
	c := &cobra.Command{
		Use:   "explain [RUNDIR]",
		Short: "Explain a run with a sequence diagram",
		Long: `Show what happened in a run. The formats text and ascii contain a report and a
sequence diagram, mermaid and svg only the diagram, and json both as data. The format
html is a page in one file.
` + newestByDefault,
		Example: `  lockcheck explain lockcheck-runs/20261201T101500.000-gc-pause-redis-unfenced
  lockcheck explain --format html RUNDIR >page.html`,
		Args: cobra.MaximumNArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			defer endWhenInterrupted(c.Context())()
			if err := oneOf("format", "format", format, explainFormats); err != nil {
				return err
			}
			if ascii {
				format = "ascii"
			}
			dir, err := runDir(args)
			if err != nil {
				return err
			}
			return a.explain(dir, format)
		},
	}
	c.Flags().StringVar(&format, "format", format, "output format: "+strings.Join(explainFormats, ", "))
	c.Flags().BoolVar(&ascii, "ascii", false, "the same as --format ascii")
	_ = c.RegisterFlagCompletionFunc("format", cobra.FixedCompletions(explainFormats, cobra.ShellCompDirectiveNoFileComp))
	return c
}

func (a *app) explain(dir, format string) error {
	o := a.reportOptions()
	o.ASCII = format == "ascii"
	r, err := run.CheckRun(dir, run.CheckOptions{})
	if err != nil {
		return inputError(err)
	}
	o = r.Drawing(o)
	switch format {
	case "mermaid":
		err = reports.Mermaid(a.stdout, r.Events, r.Report(), o)
	case "svg":
		err = reports.SVG(a.stdout, r.Events, r.Report(), o)
	case "json":
		err = reports.SequenceJSON(a.stdout, r, r.Events, r.Report(), o)
	case "html":
		err = page.Write(a.stdout, r)
	default:
		err = reports.Text(a.stdout, r, o)
	}
	if err != nil {
		return environment(err)
	}
	return nil
}
