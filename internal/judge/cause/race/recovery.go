package race

import (
	"fmt"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/sys/shell"
)

// lastStep returns the suspect's last write that took effect before the fault, or else its last lock. It may return nil.
func (e *evidence) lastStep() *call {
	for _, steps := range []calls{e.own.writes, e.own.locks} {
		if done := steps.Where(func(c *call) bool {
			end := e.own.End(c)
			return end.Answered != 0 && end.Role != servicelog.Aborts && c.Sent < e.FaultTime()
		}).Last(); done != nil || e.Kind != servicelog.Service {
			return done
		}
	}
	return nil
}

// repeatedCall explains a service whose retry repeats an outside call.
func repeatedCall(e *evidence) *finding {
	row, outside := e.extraCall(), e.Calls.With(servicelog.Writes).Where(func(c *call) bool { return c.Server == servicelog.API })
	if e.Kind != servicelog.Service || !e.Unfinished() || row == nil || len(outside.Of(e.own.name)) == 0 {
		return nil
	}
	return &finding{fmt.Sprintf("%s%s after `%s` had taken effect, and the retry sent it again.", keyFlaw(row), e.mishap(), row.Table), sendKey, outside}
}

// halfDone explains data that a retry, a later run or a second delivery has not mended.
func halfDone(e *evidence) *finding {
	done, interrupted := e.lastStep(), e.Unfinished()
	if e.Kind == servicelog.Worker {
		interrupted = e.lacksRows()
	}
	if done == nil || !interrupted {
		return nil
	}
	f := &finding{
		fmt.Sprintf("Work in several steps: %s after %s, and the next attempt did not go on from there.", e.mishap(), quote(done)),
		"Commit the work in one transaction with the record that it is done, or make each step safe to repeat.", calls{done},
	}
	if names := e.uncleared(); names != nil {
		f.repair += " If the values that are left do no harm, like those of an expired lease, add `--ignore " + shell.Quote(strings.Join(names, ",")) + "`."
	} else if e.Kind == servicelog.Service {
		f.repair += " If a timer finishes such work later, state its delay with --ttl."
	}
	return f
}

// uncleared returns the columns that differ, if a serial run leaves all of them empty. Otherwise it returns nil.
func (e *evidence) uncleared() (names []string) {
	for _, d := range e.differences {
		columns := d.Columns()
		if len(columns) == 0 || slices.ContainsFunc(columns, func(column string) bool { return d.Missing[0].Values[column] != "" }) {
			return nil
		}
		for _, column := range columns {
			names = append(names, d.Table+"."+column)
		}
	}
	return names
}

// leftBehind explains a retry or a later item that a row keeps out.
func leftBehind(e *evidence) *finding {
	if !slices.ContainsFunc(e.Requests, func(r servicelog.Request) bool { return r.Later }) {
		return nil
	}
	kept, done := e.own.locks.Where(func(c *call) bool { return !c.UntilCommit && e.keeps(c) }).Last(), e.lastStep()
	switch {
	case kept != nil && e.Kind == servicelog.Worker:
		return &finding{fmt.Sprintf("Lock without an end: %s, and nothing ends its lock from %s.", e.mishap(), quote(kept)), giveExpiry, calls{kept}}
	case kept != nil || done == nil:
		return nil
	}
	return &finding{
		fmt.Sprintf("Work left in progress: %s after %s, and nothing undoes or finishes that work.", e.mishap(), quote(done)),
		"Commit the work in one transaction, or give the state in progress a lease. If it has a lease that lockcheck cannot read, state that with --ttl.", calls{done},
	}
}
