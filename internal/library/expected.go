package library

import (
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/client"
)

// Kinds of findings, the values of Finding.Kind.
const (
	Defect = "defect"
	Limit  = "limit" // the library's manual warns of it
)

// Finding is a finding that the suite ci is expected to have on a lock.
type Finding struct {
	Property string   `yaml:"property"`
	Cause    string   `yaml:"cause"`
	Calls    []string `yaml:"calls"`     // the deciding calls with which it appears
	MayOccur bool     `yaml:"may-occur"` // it depends on luck, so a whole suite may miss it
	Kind     string   `yaml:"kind"`
	Why      string   `yaml:"why"`    // one sentence
	Source   string   `yaml:"source"` // where the library's source or manual shows it
}

// Signatures returns the [checker.Property.Signature] of the finding for each of its calls.
func (f Finding) Signatures() (all []string) {
	for _, call := range f.Calls {
		p := checker.Property{Name: f.Property, Cause: f.Cause, Call: call}
		all = append(all, p.Signature())
	}
	return all
}

// Known returns the expected finding with a signature, if the lock has one.
func (l Lock) Known(signature string) (f Finding, ok bool) {
	for _, f := range l.Expected {
		if slices.Contains(f.Signatures(), signature) {
			return f, true
		}
	}
	return Finding{}, false
}

// ExpectsOn reports whether Expected applies to a backend. On other servers, the same symptom may have another reason.
func (l Lock) ExpectsOn(backend string) bool {
	return l.Expected != nil && (l.Server != "" || backend == l.Backends[0])
}

// IsCrash reports whether the reason of a failed run is that a client has ended by itself.
func IsCrash(reason string) bool { return strings.Contains(reason, client.ErrEnded.Error()) }
