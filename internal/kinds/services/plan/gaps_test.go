package plan

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

func profileOf(calls servicelog.Calls) (p learn.Profile) {
	for n, c := range calls {
		c.Command = fmt.Sprint(c.Role, n)
		c.Number = 1
		p.Steps = append(p.Steps, learn.Step{Call: c})
	}
	return p
}

func TestEachGapGetsAFaultBeforeAnyGetsASecond(t *testing.T) {
	reads := strings.Repeat("SELECT settings; ", learn.ManyCalls) // a large request gets only one story of each other kind
	calls := callsOf("BEGIN; UPDATE a; UPDATE b; COMMIT; UPDATE charges; BEGIN; SELECT a; COMMIT; BEGIN; UPDATE a; COMMIT; " + reads + "UPDATE c")
	calls[4].Server = servicelog.API
	for start, want := range map[time.Duration]string{
		time.Second: "[kill at 4 kill at 10 kill at 41]",
		time.Minute: "[reset at 4 reset at 10 reset at 41]",
	} {
		config := &program.Config{}
		config.Tests = "true"
		q := NewQueue(New(config, learn.Knowledge{Requests: []learn.Profile{profileOf(calls)}, Start: start}), Round{Phase: Faults}, Options{})
		var faults []string
		for s, ok := q.Take(); ok; s, ok = q.Take() {
			q.Done(s)
			faults = append(faults, fmt.Sprint(s.Theme, " at ", s.Step))
		}
		distinct := slices.Compact(slices.Sorted(slices.Values(faults)))
		if fmt.Sprint(faults[:3]) != want || len(distinct) < len(faults) {
			t.Errorf("with a start of %v, the faults are %q", start, faults)
		}
	}
}
