package reports

import (
	"fmt"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

// ofService reports whether the run is one of a service, and has its events.
func (r *Run) ofService() bool { return servicelog.In(r.Events) }

// writeHarm writes what comes before the diagram of a service: what happened to the data, and what it takes.
func (t *textReport) writeHarm() {
	t.writeHeadline()
	if d := t.r.Diagnosis; d != nil {
		for _, table := range d.Tables {
			t.writeParagraph("Data", table.Table)
			for _, line := range table.Serial {
				t.writeParagraph("  serial", line)
			}
			for _, line := range table.Now {
				t.writeParagraph("  now", line)
			}
		}
	}
	if h := t.r.Harm(); h != nil {
		t.writeParagraph("Harm", h.String())
	}
	t.writeTakes()
}

// writeCause writes what comes after that diagram.
func (t *textReport) writeCause() {
	story := t.r.Story()
	fmt.Fprintln(t.w)
	if story.Reason != "" {
		t.writeParagraph("Cause", story.Reason)
	}
	if story.Advice != "" {
		t.writeParagraph("Repair", story.Advice)
	}
	t.writeRemarks()
}
