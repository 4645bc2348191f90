package libraries

import (
	"fmt"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/library"
)

// Differences says how a verdict differs from the expected one. A new finding comes as an entry for the manifest.
func (v Verdict) Differences(l library.Lock) (all []string) {
	if l.Crash == "" {
		all = v.unfinished()
	} else if !slices.ContainsFunc(v.Doubts, library.IsCrash) {
		all = append(v.unfinished(), "missing: the crash of a client")
	}
	for _, f := range l.Expected {
		occurred := slices.ContainsFunc(f.Signatures(), func(s string) bool { return slices.Contains(v.Findings, s) })
		if !occurred && !f.MayOccur && v.Findings != nil {
			all = append(all, "missing: "+strings.Join(f.Signatures(), ", or "))
		}
	}
	for _, signature := range v.Findings {
		if _, known := l.Known(signature); !known {
			all = append(all, "new: "+signature+"\n"+manifestEntry(signature))
		}
	}
	return all
}

// unfinished says why the findings are not the whole verdict, or returns nil.
func (v Verdict) unfinished() (all []string) {
	for _, doubt := range v.Doubts {
		all = append(all, "not confirmed: "+doubt)
	}
	if want := min(len(v.Findings), 1); v.Status != want {
		all = append(all, fmt.Sprintf("the exit status is %d, with %d listed findings", v.Status, len(v.Findings)))
	}
	return all
}

// manifestEntry leaves empty what only the library's source can tell, which the catalogue's tests then demand.
func manifestEntry(signature string) string {
	p := checker.ParseSignature(signature)
	return fmt.Sprintf("  - property: %s\n    cause: %s\n    calls: [%q]\n    kind: # %s or %s\n    why:\n    source:", p.Name, p.Cause, p.Call, library.Defect, library.Limit)
}
