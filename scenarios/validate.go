package scenarios

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"sort"
	"strings"

	"github.com/lockcheck/lockcheck/internal/sys/registry"
)

// namePattern matches one line of text without control characters.
const namePattern = `^[^\x00-\x1f\x7f-\x9f]+$`

var validName = regexp.MustCompile(namePattern)

// reserved are the processes in a history that are not clients.
var reserved = []string{"harness", "nemesis", "observer", "resource"}

// Validate checks the rules that the syntax cannot express, and fills in the
// defaults of key and TTL. The error, if any, is of type Errors.
func (s *Scenario) Validate() error {
	if s.Key == "" {
		s.Key = DefaultKey
	}
	if s.TTL.IsZero() {
		s.TTL = Duration{Time: DefaultTTL}
	}
	s.copyBackends()
	v := &validator{scenario: s}
	v.header()
	switch {
	case len(s.Clients) > MaxClients:
		return v.err() // the other checks search the clients again and again
	case len(s.Moves) > 0:
		v.moves()
	case s.Workload != nil:
		v.workload()
	default:
		v.steps()
	}
	v.nodes()
	for i := range s.Nemesis {
		v.injection(&s.Nemesis[i])
	}
	for _, f := range s.Messages {
		v.message(f)
	}
	for _, e := range s.Expect {
		if len(e.Properties) == 0 && len(e.Figures) == 0 && len(e.Findings) == 0 && e.Status == "" {
			v.errorf(e.Line, "an expectation needs \"properties\", \"figures\", \"findings\" or \"status\": this one expects nothing")
		}
	}
	v.figures()
	v.versions()
	return v.err()
}

// versions checks the version limits of expectations.
func (v *validator) versions() {
	for _, e := range v.scenario.Expect {
		for _, limits := range []map[string]string{e.Since, e.Before} {
			for _, software := range slices.Sorted(maps.Keys(limits)) {
				if limit := limits[software]; !validVersion.MatchString(limit) {
					v.errorf(e.Line, "%s of %s is not a version: write numbers with dots between them, as in \"3.5\"", quote(limit), software)
				}
			}
		}
	}
}

var validVersion = regexp.MustCompile(`^[0-9]+(\.[0-9]+)*$`)

// validator walks through the steps in the order of a run.
type validator struct {
	scenario *Scenario
	errs     Errors

	freezing []string         // kinds of faults that keep clients from running
	acquired map[string]bool  // clients that already tried to acquire
	queued   map[string]*Step // by client: the queued operation that no step has awaited yet
	faults   map[string]*Step // by kind: the faults in effect
}

func (v *validator) errorf(line int, format string, args ...any) {
	if !v.errs.full() {
		v.errs = append(v.errs, Error{File: v.scenario.File, Line: line, Msg: fmt.Sprintf(format, args...)})
	}
}

func (v *validator) err() error {
	if len(v.errs) == 0 {
		return nil
	}
	return v.errs.tidy()
}

// header checks the fields that do not depend on others.
func (v *validator) header() {
	s := v.scenario
	if !validName.MatchString(s.Name) {
		v.errorf(s.lines["name"], "name %s must be one line of printable text, as in \"gc-pause\"", quote(s.Name))
	}
	if s.TTL.TTLs != 0 {
		v.errorf(s.lines["ttl"], "\"ttl\" cannot be a multiple of itself: write it with a unit, as in \"1s\"")
	}
	if s.Workload == nil {
		v.directed()
	} else {
		for _, name := range []string{"clients", "steps"} {
			if line, given := s.lines[name]; given {
				v.errorf(line, "%q cannot be used with \"workload\": a scenario has only one of them", name)
			}
		}
	}
	if len(s.Clients) > MaxClients {
		v.errorf(s.lines["clients"], "\"clients\" has %d names, and the limit is %d: use fewer", len(s.Clients), MaxClients)
		return
	}
	for i, c := range s.Clients {
		if slices.Contains(reserved, c) {
			v.errorf(s.lines["clients"], "a client cannot be named %s: the history uses that name", quote(c))
		}
		if slices.Contains(s.Clients[:i], c) {
			v.errorf(s.lines["clients"], "\"clients\" names %s twice", quote(c))
		}
	}
}

// directed checks the clients and steps of a directed scenario.
func (v *validator) directed() {
	s := v.scenario
	if len(s.Clients) == 0 {
		v.errorf(s.lines["clients"], "\"clients\" is empty: a scenario needs at least one")
	}
	story := "steps"
	if _, given := s.lines["moves"]; given {
		story = "moves"
	}
	if len(s.Steps)+len(s.Moves) == 0 {
		v.errorf(s.lines[story], "%q is empty: nothing would happen", story)
	}
}

func (v *validator) steps() {
	v.acquired = map[string]bool{}
	v.queued = map[string]*Step{}
	v.faults = map[string]*Step{}
	for i := range v.scenario.Steps {
		step := &v.scenario.Steps[i]
		if v.errs.full() || !v.form(step) {
			continue
		}
		switch {
		case step.Do != "":
			v.do(step)
		case step.Fault != "":
			v.fault(step)
		case step.Heal != "":
			v.heal(step)
		default:
			v.await(step)
		}
	}
	for _, client := range v.scenario.Clients {
		step := v.queued[client]
		if step == nil {
			continue
		}
		v.errorf(step.Line, "the queued %s of %s is never awaited: add {await: %s} after the fault is healed", step.Do, client, client)
	}
}

// form checks that the step has exactly one kind, and no fields of other kinds.
func (v *validator) form(s *Step) bool {
	before := len(v.errs)
	var kinds []string
	for _, k := range []struct{ name, value string }{{"do", s.Do}, {"fault", s.Fault}, {"heal", s.Heal}, {"await", s.Await}} {
		if k.value != "" {
			kinds = append(kinds, k.name)
		}
	}
	switch len(kinds) {
	case 1:
	case 0:
		v.errorf(s.Line, "a step needs exactly one of \"do\", \"fault\", \"heal\" and \"await\": this one has none")
		return false
	default:
		v.errorf(s.Line, "a step needs exactly one of \"do\", \"fault\", \"heal\" and \"await\": this one has %s", strings.Join(kinds, " and "))
		return false
	}
	belongsTo := func(kind, name string, given bool) {
		if given && kinds[0] != kind {
			v.errorf(s.Line, "%q belongs to a step with %q, not to one with %q", name, kind, kinds[0])
		}
	}
	belongsTo("do", "client", s.Client != "")
	belongsTo("do", "value", s.Value != "")
	belongsTo("do", "queue", s.Queue)
	belongsTo("do", "key", s.Key != "")
	belongsTo("do", "refused", s.Refused)
	belongsTo("fault", "on", len(s.On) > 0)
	belongsTo("fault", "with", len(s.With) > 0)
	if s.Do != "" && s.Client == "" {
		v.errorf(s.Line, "who does the %s? Add \"client\"", s.Do)
	}
	if s.Fault != "" && len(s.On) == 0 {
		v.errorf(s.Line, "what does the fault %s act on? Add \"on\"", quote(s.Fault))
	}
	if s.Value != "" && s.Do != "write" && s.Do != "" {
		v.errorf(s.Line, "\"value\" belongs to a write, not to a step that does %s", s.Do)
	}
	if s.Refused && s.Do != "" && s.Do != "acquire" && s.Do != "write" {
		v.errorf(s.Line, "\"refused\" belongs to an acquire or a write, not to a step that does %s", s.Do)
	}
	if s.Refused && s.MayFail {
		v.errorf(s.Line, "a step that must be \"refused\" needs no \"may_fail\"")
	}
	for _, name := range []string{s.Client, s.Await} {
		if name != "" && !slices.Contains(v.scenario.Clients, name) && !(name == s.Await && v.canAwait(name)) {
			v.errorf(s.Line, "unknown client %s%s", quote(name), registry.Hint(name, v.scenario.Clients))
		}
	}
	return len(v.errs) == before
}

func (v *validator) do(s *Step) {
	if q := v.queued[s.Client]; q != nil {
		v.errorf(s.Line, "%s still has its %s of line %d queued: {await: %s} must come first", s.Client, q.Do, q.Line, s.Client)
		return
	}
	if f := v.frozen(s.Client); f != nil && !s.Queue {
		v.errorf(s.Line, "%s has been paused since line %d and cannot answer: add \"queue: true\", or heal first", s.Client, f.Line)
	}
	switch s.Do {
	case "acquire":
		v.acquired[s.Client] = true
	case "write", "renew", "release":
		if !v.acquired[s.Client] {
			v.errorf(s.Line, "%s cannot %s before it has acquired the lock", s.Client, s.Do)
		}
	}
	if s.Queue {
		v.queued[s.Client] = s
	}
}

func (v *validator) fault(s *Step) {
	if f := v.faults[s.Fault]; f != nil {
		v.errorf(s.Line, "fault %s has been in effect since line %d: heal it first, or name all targets there", quote(s.Fault), f.Line)
		return
	}
	v.faults[s.Fault] = s
}

func (v *validator) heal(s *Step) {
	if v.faults[s.Heal] == nil {
		kinds := make([]string, 0, len(v.faults))
		for k := range v.faults {
			kinds = append(kinds, k)
		}
		sort.Strings(kinds)
		v.errorf(s.Line, "%s cannot be healed, since it is not in effect here%s", quote(s.Heal), registry.Hint(s.Heal, kinds))
		return
	}
	delete(v.faults, s.Heal)
}

// canAwait reports whether a step without a client can wait for kind: a new leader, one holder, a fault
// that is in effect and will hit a message, or one that the nemesis injects.
func (v *validator) canAwait(kind string) bool {
	return kind == NewLeader || kind == OneHolder || v.faults[kind] != nil || slices.ContainsFunc(v.scenario.Nemesis, func(i Injection) bool { return i.Fault == kind })
}

func (v *validator) await(s *Step) {
	if !slices.Contains(v.scenario.Clients, s.Await) {
		return // canAwait has checked it
	}
	q := v.queued[s.Await]
	if q == nil {
		v.errorf(s.Line, "%s has no queued operation to await here", s.Await)
		return
	}
	if f := v.frozen(s.Await); f != nil {
		v.errorf(s.Line, "%s has been paused since line %d and still cannot answer its %s: heal first", s.Await, f.Line, q.Do)
	}
	delete(v.queued, s.Await)
}

// frozen returns the step that froze the client, or nil.
func (v *validator) frozen(client string) *Step {
	for _, kind := range v.freezing {
		if f := v.faults[kind]; f != nil && slices.Contains(f.On, client) {
			return f
		}
	}
	return nil
}

// Known lists the names that exist in a program, for Check. Nil for Traits or Properties
// means those of lockcheck.
type Known struct {
	Backends, Traits, Resources, Faults, Properties []string
	Software                                        []string // nil allows any
	Freezing                                        []string // the Faults that keep clients from running

	// Params returns what is wrong with the parameters of a fault. Nil allows any.
	//
	// Deprecated: Check the results of [Scenario.Faults].
	Params func(fault string, with map[string]string) error
}

// Check reports names in the scenario that are not known, and requests to frozen clients.
// The error, if any, is of type Errors.
func (s *Scenario) Check(known Known) error {
	known = known.withDefaults()
	v := &validator{scenario: s, freezing: known.Freezing}
	v.steps() // again: Validate could not know which faults freeze clients
	check := func(line int, what, name string, all []string) {
		if !slices.Contains(all, name) {
			v.errorf(line, "unknown %s %s%s", what, quote(name), registry.Hint(name, all))
		}
	}
	chosen := func(locks Selector, line func(field string) int) {
		for _, b := range locks.Backends {
			check(line("backends"), "backend", b, known.Backends)
		}
		for _, t := range locks.Traits {
			check(line("traits"), "trait", t, known.Traits)
		}
		for _, t := range locks.Without {
			check(line("without"), "trait", t, known.Traits)
		}
	}
	chosen(s.For, func(field string) int { return s.lines[field] })
	for _, r := range s.Resources {
		check(s.lines["resources"], "resource", r, known.Resources)
	}
	for _, client := range slices.Sorted(maps.Keys(s.As)) {
		check(s.lines["as"], "backend", s.As[client], known.Backends)
		if !slices.Contains(s.Clients, client) {
			v.errorf(s.lines["as"], "unknown client %s%s", quote(client), registry.Hint(client, s.Clients))
		}
	}
	for _, f := range s.Faults() {
		check(f.Line, "fault", f.Fault, known.Faults)
		if err := known.checkParams(f); err != nil {
			v.errorf(f.Line, "%v", err)
		}
	}
	if s.Violates != "" {
		check(s.lines["violates"], "property", s.Violates, known.Properties)
	}
	for _, e := range s.Excuse {
		for _, p := range e.Properties {
			check(e.Line, "property", p, known.Properties)
		}
	}
	for _, e := range s.Expect {
		for _, p := range slices.Sorted(maps.Keys(e.Properties)) {
			check(e.Line, "property", p, known.Properties)
		}
		chosen(e.For, func(string) int { return e.Line })
		for _, r := range e.Resources {
			check(e.Line, "resource", r, known.Resources)
		}
		for _, limits := range []map[string]string{e.Since, e.Before} {
			for _, software := range slices.Sorted(maps.Keys(limits)) {
				if known.Software == nil {
					continue
				}
				check(e.Line, "software", software, known.Software)
			}
		}
	}
	return v.err()
}

// Validate checks the suite's own fields. Only loading the scenarios shows
// whether they exist.
func (s *Suite) Validate() error {
	v := &validator{scenario: &Scenario{File: s.File}}
	if !validName.MatchString(s.Name) {
		v.errorf(1, "name %s must be one line of printable text, as in \"claims\"", quote(s.Name))
	}
	if len(s.Scenarios) == 0 {
		v.errorf(1, "\"scenarios\" is empty: the suite would run nothing")
	}
	return v.err()
}
