package learn

import (
	"fmt"
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

// readOf returns a call whose reply has one row. Each letter of row stands for the digest of a column.
func readOf(copyName, row string) *servicelog.Call {
	c := &servicelog.Call{Copy: copyName, Command: "SELECT:orders", Number: 1, Answer: "1 row"}
	for _, letter := range row {
		c.Columns = append(c.Columns, strings.Repeat(string(letter), 4)...)
	}
	return c
}

func runOf(row string, copies ...string) (run Run) {
	for _, name := range copies {
		run.Requests = append(run.Requests, Request{Request: servicelog.Request{Copy: name}})
	}
	run.Calls = servicelog.Calls{readOf(copies[len(copies)-1], row)}
	return run
}

func TestResultsLeaveOutOnlyGeneratedColumns(t *testing.T) {
	var results Results
	results.alone = variationsIn([]Run{runOf("axm", First), runOf("aym", Second)})
	results.afterOthers = variationsIn([]Run{runOf("axn", First, Second), runOf("axo", Second, First)}) // the first request replaces the third value
	calls := servicelog.Calls{readOf(First, "axm"), readOf(Second, "azm"), readOf(First, "bxm"), readOf(First, "axp"), readOf(First, ""), readOf(Second, "axq")}
	results.Label(calls)
	var equal []bool
	for _, c := range calls {
		equal = append(equal, c.Result == calls[0].Result)
	}
	if fmt.Sprint(equal) != "[true true false false false false]" || !calls[0].Generated || calls[4].Result != 0 || calls[3].Result != calls[5].Result {
		t.Errorf("equal to the first: %v, in %+v", equal, calls)
	}
}
