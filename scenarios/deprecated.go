package scenarios

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/backends"
)

// Names returns the names of the scenarios and suites that come with lockcheck, sorted.
//
// Deprecated: Use [List] and [ListSuites].
func Names() []string { return slices.Sorted(maps.Keys(embedded())) }

// LoadSuite returns the suite with the given name, or the one in the given file.
//
// Deprecated: Use [LoadAll], [ListSuites] or [ParseSuite].
func LoadSuite(nameOrFile string) (*Suite, error) {
	src, err := read(nameOrFile)
	if err != nil {
		return nil, err
	}
	return src.suite()
}

// Properties returns the names of the properties that a scenario can expect.
//
// Deprecated: Use PropertyNames of package checker.
func Properties() []string {
	return []string{"mutex", "lease", "token", "fence", "state", "release", "liveness"}
}

// Roles returns the values of Injection.On that are resolved at the moment of injection.
//
// Deprecated: The description of the field "on" in [Schema] lists them.
func Roles() []string {
	return []string{"holder", "waiter", "random", "all", "clients", "servers", "leader", "primary", "followers", "majority", "minority"}
}

// Supports reports whether the scenario is meant for the backend. It compares traits only if the
// backend is registered.
//
// Deprecated: Use s.For.Includes.
func (s *Scenario) Supports(backend string) bool {
	locks := s.For
	locks.Backends = s.Backends
	b, err := backends.Find(backend)
	if err != nil {
		locks.Traits = nil
	}
	return locks.Includes(backend, b.Traits)
}

// Format returns a file with the comment, and with the header, the workload and the nemesis of a
// scenario. It leaves out steps, expectations and excuses.
//
// Deprecated: Use [Scenario.Edit], which keeps everything.
func Format(s *Scenario, comment string) []byte {
	var b bytes.Buffer
	for line := range strings.Lines(comment) {
		fmt.Fprintln(&b, strings.TrimSpace("# "+line))
	}
	for _, field := range [][2]string{
		{"name", plain(s.Name)}, {"summary", plain(s.Summary)}, {"why", plain(s.Why)}, {"claims", list(s.Claims)},
		{"key", plain(s.Key)}, {"ttl", s.TTL.String()},
		{"backends", list(s.Backends)}, {"traits", list(s.For.Traits)}, {"without", list(s.For.Without)},
		{"resources", list(s.Resources)}, {"as", flow(s.As)}, {"settings", flow(s.Settings)}, {"violates", s.Violates},
	} {
		if name, value := field[0], field[1]; value != "" && value != "[]" && value != "{}" {
			fmt.Fprintf(&b, "%s: %s\n", name, value)
		}
	}
	if s.Workload != nil {
		fmt.Fprintf(&b, "workload: %s\n", s.Workload)
	}
	if len(s.Nemesis) > 0 {
		fmt.Fprintln(&b, "nemesis:")
	}
	for _, i := range s.Nemesis {
		fmt.Fprintf(&b, "  - %s\n", i)
	}
	return b.Bytes()
}

// orBackends returns s. If s names no backends, the result has the given names.
func (s Selector) orBackends(names []string) Selector {
	if len(s.Backends) == 0 {
		s.Backends = names
	}
	return s
}

// copyBackends makes each deprecated field Backends equal to For.Backends.
func (s *Scenario) copyBackends() {
	s.For = s.For.orBackends(s.Backends)
	s.Backends = s.For.Backends
	for i := range s.Expect {
		e := &s.Expect[i]
		e.For = e.For.orBackends(e.Backends)
		e.Backends = e.For.Backends
	}
}

// withDefaults fills in the fields that programs for the first release do not set.
func (k Known) withDefaults() Known {
	if k.Properties == nil {
		k.Properties = Properties()
	}
	if k.Traits == nil {
		k.Traits = backends.TraitNames()
	}
	return k
}

func (k Known) checkParams(f FaultUse) error {
	if k.Params == nil || !slices.Contains(k.Faults, f.Fault) {
		return nil
	}
	return k.Params(f.Fault, f.With)
}
