package main

import (
	"fmt"
	"text/tabwriter"

	"github.com/lockcheck/lockcheck/reports"
)

// endProgram prints the report of the gravest finding, the answers to the four questions, and the summary.
// With many defects, it prints only the summary.
func (o *output) endProgram(page string) error {
	if o.sum.OnlyLists() {
		fmt.Fprint(o.stdout, o.sum.Text(page))
		return nil
	}
	result, hasReport := o.result, o.shown.Dir != "" || o.shown.Unsaved != nil
	if hasReport {
		if err := reports.Text(o.stdout, o.shown, o.reportOptions()); err != nil {
			return environment(err)
		}
	}
	if len(result.Totals) == 0 {
		return nil // the first control has failed
	}
	if hasReport {
		o.sum.Printed = o.shown.Dir
		fmt.Fprintln(o.stdout)
	}
	table := tabwriter.NewWriter(o.stdout, 0, 0, 2, ' ', 0)
	for _, a := range result.Answers {
		fmt.Fprintf(table, "%s\t%s\n", a.Question, a.Answer)
	}
	if err := table.Flush(); err != nil {
		return environment(err)
	}
	fmt.Fprint(o.stdout, "\n", o.sum.Text(page))
	return nil
}
