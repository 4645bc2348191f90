package scenario

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/backends/resource"
	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/kinds/scenario/player"
	"github.com/lockcheck/lockcheck/internal/kinds/stories/moves"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/internal/servers"
	"github.com/lockcheck/lockcheck/internal/servers/custom"
	"github.com/lockcheck/lockcheck/internal/sys/registry"
	"github.com/lockcheck/lockcheck/nemesis"
	"github.com/lockcheck/lockcheck/scenarios"
)

// All stands for every backend whose servers are installed, except those with a reason in
// Backend.Apart.
const All = "all"

// Selection says which cases to run: each scenario on each backend with each resource.
type Selection struct {
	Scenarios   []string // names of scenarios and suites, and files
	Backends    []string // names, or All; empty means, for each scenario, an installed one that suits it
	Resources   []string // empty means those of each scenario
	Generate    bool     // suites that ask for it stand for generated stories
	EachVersion []string // runs each case with each version of a software, as in "etcd=3.4.23,3.6.16"
	run.Spec             // what all cases share; Backend and Resource are replaced

	opening *scenarios.Scenario // the first of the generated stories, or nil
}

// Missing is something that was asked for but cannot run here.
type Missing struct {
	What     string // such as "backend redis"
	Why      error
	Scenario string // "" if more than a scenario is missing
}

// UnavailableError means that something cannot run on this machine. Other errors of
// Choose are mistakes in the Selection.
type UnavailableError = explore.UnavailableError

func unavailable(format string, args ...any) error {
	return UnavailableError{Err: fmt.Errorf(format, args...)}
}

// Chosen is what a selection comes to on this machine.
type Chosen struct {
	Cases    []explore.Case
	Subjects []run.Spec // the locks for generated stories
	Missing  []Missing
}

// Choose returns what can run here of a selection. It returns an error if nothing can.
func Choose(s Selection) (chosen Chosen, err error) {
	names := s.Scenarios
	if s.Generate {
		names = slices.DeleteFunc(slices.Clone(names), scenarios.Generates)
	}
	all, err := Load(names, s.TTL)
	if len(names) < len(s.Scenarios) {
		s.opening = moves.Opening() // a lock that can play it can be tested with stories
		all = append(all, s.opening)
	}
	var cases []explore.Case
	if err = cmp.Or(s.checkNames(), err); err == nil {
		cases, chosen.Missing, err = s.choose(all)
	}
	for _, c := range cases {
		if c.Scenario == s.opening {
			chosen.Subjects = append(chosen.Subjects, c.Spec)
		} else {
			chosen.Cases = append(chosen.Cases, c)
		}
	}
	return chosen, err
}

func (s Selection) checkNames() error {
	if err := CheckProperties(s.Gate); err != nil {
		return err
	}
	for _, name := range s.Resources {
		if _, err := resource.Find(name); err != nil {
			return err
		}
	}
	return nil
}

// choose returns the cases of some scenarios that can run here, and what is missing for the others.
func (s Selection) choose(all []*scenarios.Scenario) ([]explore.Case, []Missing, error) {
	fitting, missing, err := s.combine(all)
	if err != nil {
		return nil, nil, err
	}
	var cases []explore.Case
	var why error
	for _, c := range fitting {
		if reason := run.OutOfReach(c.Scenario, c.Spec); reason != "" {
			why = unavailable("%s is unavailable: %s", c, reason)
			missing = append(missing, Missing{c.String(), errors.New(reason), c.Scenario.Name})
			continue
		}
		cases = append(cases, c)
	}
	if len(cases) == 0 && why != nil {
		return nil, nil, why
	}
	if cases, err = withVersions(cases, s.EachVersion); err != nil {
		return nil, nil, err
	}
	if len(cases) == 0 {
		return nil, nil, errors.New("nothing to run: no chosen scenario is meant for a chosen backend and resource")
	}
	if len(s.Faults) > 0 {
		for _, c := range cases {
			if err := c.CheckFaults(); err != nil {
				return nil, nil, err
			}
		}
	}
	return cases, missing, nil
}

// CheckProperties returns an error if one of the names is not the name of a property.
func CheckProperties(names []string) error {
	for _, name := range names {
		if err := registry.OneOf("property", name, checker.PropertyNames()); err != nil {
			return err
		}
	}
	return nil
}

// Load reads scenarios, given the names of scenarios, suites and files. It checks that they
// are valid with the lease ttl; 0 means the lease of each scenario. Built-in scenarios may
// name any backend, because a test binary contains only some.
func Load(names []string, ttl time.Duration) ([]*scenarios.Scenario, error) {
	all, err := scenarios.LoadAll(names...)
	if err != nil {
		return nil, err
	}
	known := scenarios.Known{
		Backends: backends.Names(), Traits: backends.TraitNames(), Resources: resource.Names(), Faults: nemesis.Names(),
		Properties: checker.PropertyNames(), Software: servers.Names(),
	}
	for _, name := range known.Faults {
		if kind, err := nemesis.Find(name); err == nil && kind.FreezesClients {
			known.Freezing = append(known.Freezing, name)
		}
	}
	for _, sc := range all {
		if !sc.Embedded {
			err = sc.Check(known)
		}
		if err := errors.Join(err, player.CheckParams(sc, cmp.Or(ttl, sc.TTL.Of(0))), moves.Check(sc)); err != nil {
			return nil, err
		}
	}
	return all, nil
}

// combine returns a case for each scenario, backend and resource that fit together.
func (s Selection) combine(all []*scenarios.Scenario) (cases []explore.Case, missing []Missing, err error) {
	if len(s.Backends) > 0 {
		locks, missing, err := s.ChooseBackends(all...)
		for _, sc := range all {
			fitting := s.casesOf(sc, locks)
			if len(fitting) == 0 && slices.ContainsFunc(s.Scenarios, func(name string) bool { return name == sc.Name || name == sc.File }) {
				missing = append(missing, Missing{"scenario " + sc.Name, errors.New("it is not meant for a chosen backend and resource"), sc.Name})
			}
			cases = append(cases, fitting...)
		}
		return cases, missing, err
	}
	for _, sc := range all {
		lock, why := s.preferred(sc)
		if why != nil {
			missing, err = append(missing, Missing{"scenario " + sc.Name, why, sc.Name}), why
			continue
		}
		cases = append(cases, s.casesOf(sc, []backends.Backend{lock})...)
	}
	if len(cases) > 0 {
		err = nil
	}
	return cases, missing, err
}

// casesOf returns a case for each suitable backend with each resource.
func (s Selection) casesOf(sc *scenarios.Scenario, locks []backends.Backend) (cases []explore.Case) {
	for _, lock := range locks {
		named := slices.Contains(sc.For.Backends, lock.Name) || slices.Contains(s.Backends, lock.Name)
		if !sc.For.Includes(lock.Name, lock.Traits) || lock.Apart != "" && !named {
			continue
		}
		protected := s.Resources
		if len(protected) == 0 {
			protected = sc.Resources
		}
		if len(protected) == 0 && sc == s.opening {
			protected = []string{StoriesResource(lock)}
		}
		if len(protected) == 0 {
			protected = []string{""}
		}
		for _, name := range protected {
			if name != "" && len(lock.Resources) > 0 && !slices.Contains(lock.Resources, name) {
				continue
			}
			c := explore.Case{Scenario: sc, Spec: s.Spec}
			c.Spec.Backend, c.Spec.Resource = lock, name
			cases = append(cases, c)
		}
	}
	return cases
}

// StoriesResource returns the default resource of generated stories: one that checks tokens, if
// the lock can protect it.
func StoriesResource(lock backends.Backend) string {
	const fenced = "fenced"
	if len(lock.Resources) > 0 && !slices.Contains(lock.Resources, fenced) {
		return ""
	}
	return fenced
}

// ChooseBackends returns the backends of the selection, and those of All that are missing
// here. All leaves out a backend with a reason in Backend.Apart, unless one of the
// scenarios names the backend.
func (s Selection) ChooseBackends(all ...*scenarios.Scenario) (locks []backends.Backend, missing []Missing, err error) {
	for _, name := range s.Backends {
		if name == All {
			installed, absent := s.Installed(slices.DeleteFunc(s.offered(all...), func(name string) bool { return name == custom.Name })...)
			locks, missing = append(locks, installed...), append(missing, absent...)
			continue
		}
		lock, err := s.FindBackend(name)
		if err != nil {
			return nil, nil, err
		}
		if s.Nodes > 0 && !slices.Contains(lock.Nodes, s.Nodes) {
			return nil, nil, fmt.Errorf("--nodes %d: backend %s can have %s", s.Nodes, name, choices(lock.Nodes))
		}
		if err := s.specFor(lock).Available(); err != nil {
			return nil, nil, unavailable("backend %s: %w", name, err)
		}
		locks = append(locks, lock)
	}
	return locks, missing, nil
}

// specFor returns the selection's spec for a backend.
func (s Selection) specFor(lock backends.Backend) run.Spec {
	spec := s.Spec
	spec.Backend = lock
	return spec
}

// offered returns the names of the backends that All stands for, whether or not their
// servers are installed.
func (s Selection) offered(all ...*scenarios.Scenario) (names []string) {
	for _, name := range backends.Names() {
		lock, _ := backends.Find(name) // Names returns only registered ones
		named := slices.ContainsFunc(all, func(sc *scenarios.Scenario) bool { return slices.Contains(sc.For.Backends, name) })
		if (lock.Apart == "" || named) && (s.Nodes == 0 || slices.Contains(lock.Nodes, s.Nodes)) {
			names = append(names, name)
		}
	}
	return names
}

// Installed returns those of the named backends whose servers are installed, and the others
// as missing.
func (s Selection) Installed(names ...string) (locks []backends.Backend, missing []Missing) {
	for _, name := range names {
		lock, err := backends.Find(name)
		if err == nil {
			err = s.specFor(lock).Available()
		}
		if err != nil {
			missing = append(missing, Missing{What: "backend " + name, Why: err})
			continue
		}
		locks = append(locks, lock)
	}
	return locks, missing
}

// preferred returns the backend to use for a scenario if none was chosen: the first one, in
// the order of Default, that suits the scenario and whose servers are installed.
func (s Selection) preferred(sc *scenarios.Scenario) (lock backends.Backend, err error) {
	var candidates []backends.Backend
	for _, name := range s.offered(sc) {
		lock, _ := backends.Find(name) // it is registered
		if sc.For.Includes(name, lock.Traits) {
			candidates = append(candidates, lock)
		}
	}
	if len(candidates) == 0 {
		return lock, errors.New("no backend suits this scenario with this number of servers: choose one with --backend")
	}
	slices.SortStableFunc(candidates, func(a, b backends.Backend) int {
		return cmp.Compare(uint(a.Default-1), uint(b.Default-1)) // 0 comes last
	})
	for _, lock = range candidates {
		if err = s.specFor(lock).Available(); err == nil {
			return lock, nil
		}
	}
	return lock, UnavailableError{Err: err}
}

// choices describes the numbers of servers that can be chosen.
func choices(nodes []int) string {
	if len(nodes) == 0 {
		return "only its default number of servers"
	}
	var all []string
	for _, n := range nodes {
		all = append(all, strconv.Itoa(n))
	}
	return strings.Join(all, ", ")
}
