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
	if v.Findings == nil {
		return all
	}
	all = slices.Concat(all, missing(l.Expected, v.Findings), unknown(l, v.Findings))
	for _, variant := range l.Variants {
		own := v.Variants[variant.Name]
		occurred := slices.Concat(own, v.Findings) // a variant does not repeat what the usual options have shown
		for _, difference := range slices.Concat(missing(variant.Expected, occurred), unknown(l.WithVariant(variant.Name), own)) {
			all = append(all, "variant "+variant.Name+": "+difference)
		}
	}
	return all
}

// missing returns a line for each finding that should have occurred, and has not.
func missing(expected []library.Finding, occurred []string) (all []string) {
	for _, f := range expected {
		found := slices.ContainsFunc(f.Signatures(), func(s string) bool { return slices.Contains(occurred, s) })
		if !found && !f.MayOccur {
			all = append(all, "missing: "+strings.Join(f.Signatures(), ", or "))
		}
	}
	return all
}

// unknown returns a text for each signature that a lock does not expect.
func unknown(l library.Lock, signatures []string) (all []string) {
	for _, signature := range signatures {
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
	listed := len(v.Findings)
	for _, signatures := range v.Variants {
		listed += len(signatures)
	}
	if v.Status != min(listed, 1) {
		all = append(all, fmt.Sprintf("the exit status is %d, with %d listed findings", v.Status, listed))
	}
	return all
}

// manifestEntry leaves empty what only the library's source can tell, which the catalogue's tests then demand.
func manifestEntry(signature string) string {
	p := checker.ParseSignature(signature)
	return fmt.Sprintf("  - property: %s\n    cause: %s\n    calls: [%q]\n    kind: # %s or %s\n    why:\n    source:", p.Name, p.Cause, p.Call, library.Defect, library.Limit)
}
