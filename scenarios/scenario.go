// Package scenarios reads and checks scenario and suite files. Its errors name the file
// and the line. The package also has the JSON Schema of these files, and the files that
// come with lockcheck.
//
// A directed scenario is a script: a list of steps, mostly operations of named clients.
// Steps run one after the other. Each ends once its effect has been observed, not after a
// fixed time. In a workload scenario, clients contend independently, and a nemesis
// disturbs them. A scenario with moves is a generated story. docs/writing-a-scenario.md is the manual.
package scenarios

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Scenario is one scenario file, with the defaults filled in.
type Scenario struct {
	Name    string
	Summary string // one line
	Why     string // why the scenario exists
	Claims  []string
	Clients []string // names of the clients, as in the history
	// Nodes maps a client to another one, whose node it shares. They share a process too, if
	// the program declares the capability "actors".
	Nodes map[string]string
	Key   string // the lock, and the object that it protects
	// TTL is the lease that clients request. It is always a plain duration, never a multiple
	// of the TTL.
	TTL Duration
	For Selector // the locks that the scenario is meant for
	// Resources lists the resources that the lock protects, each in its own run. The user can
	// choose others. Empty means the backend's default.
	Resources []string
	// As maps clients to another backend, which runs on the same servers.
	As map[string]string
	// Settings override the settings that the backend gives its servers.
	Settings map[string]string
	// Assume lists capabilities that the clients have, whether or not they declare them.
	Assume []string
	// Figures lists what a run measures besides its verdicts. See the function [Figures].
	Figures []string
	// Violates is the property that `reproduce` must find violated; empty for controls.
	Violates string
	// A scenario has steps, a workload or moves; a nemesis may disturb the first two.
	Moves    []Move
	Steps    []Step
	Workload *Workload
	Nemesis  []Injection
	// Messages are faults at single messages. If there are any, each step may fail, and
	// violations that no lock can prevent under such faults do not count.
	Messages []MessageFault
	Expect   []Expectation
	// Alone means that no other run may take place at the same time, because this one
	// measures rates or takes the processors from others.
	Alone bool
	// SingleFaults means that `lockcheck run` also repeats the scenario many times, each time
	// with one more fault at a message between the clients and the lock.
	SingleFaults bool
	// Bound limits the time until the lock must be granted again. It applies only if
	// grants have no lease. Zero means no limit.
	Bound Duration
	// Excuse names properties that do not count, because a correct lock may
	// break them.
	Excuse []Excuse

	// Backends is a copy of For.Backends.
	//
	// Deprecated: Use For.
	Backends []string

	File     string         // where the scenario came from, for messages
	Embedded bool           // the scenario comes with lockcheck, and File is not a file on disk
	Source   []byte         // the file's text, in UTF-8
	lines    map[string]int // lines of the fields in the file
}

// Step is one step: exactly one of Do, Fault, Heal and Await is set.
type Step struct {
	Client string // the client that executes Do
	Do     string // one of Operations
	Value  string // value to write
	Key    string // the lock, and the object that it protects; the scenario's if empty
	// Within is how long an acquire waits for the lock (0 is a single try),
	// or the deadline for the answer of any other operation. It is
	// DefaultWithin if the file does not set it.
	Within Duration
	// Queue sends the request and does not wait for the answer; a later Await
	// collects it.
	Queue bool
	// MayFail means that a failure of the step is a possible outcome and does
	// not make the run inconclusive.
	MayFail bool
	// Refused means that the acquire or the write must not succeed. If it does,
	// the run is inconclusive, since the scenario did not happen as written.
	Refused bool

	Fault string            // kind of fault to inject
	On    []string          // its targets: names of clients or servers
	With  map[string]string // its parameters

	Heal string // kind of fault to end, on all its targets
	// Await says what the step waits for. If it names a client, the step waits for the answer
	// to the client's queued operation. If it names a kind of fault, the step waits until
	// such a fault from an earlier step has hit a message, or until the nemesis has injected
	// one. It can also be NewLeader or OneHolder.
	Await string

	Line int // line in the file
}

// FaultUse is a fault that a scenario injects: in a step, by the nemesis, or at a message.
type FaultUse struct {
	Fault     string
	On        []string
	With      map[string]string
	AtMessage bool
	Line      int // line in the file
}

// Faults returns the faults that the scenario injects.
func (s *Scenario) Faults() (all []FaultUse) {
	for _, step := range s.Steps {
		if step.Fault != "" {
			all = append(all, FaultUse{Fault: step.Fault, On: step.On, With: step.With, Line: step.Line})
		}
	}
	for _, i := range s.Nemesis {
		all = append(all, FaultUse{Fault: i.Fault, On: i.On, With: i.With, Line: i.Line})
	}
	for _, m := range s.Messages {
		all = append(all, FaultUse{Fault: m.Fault, On: []string{m.Client, m.Server()}, AtMessage: true, Line: m.Line})
	}
	return all
}

// AsksFor reports whether the scenario asks clients for an operation, which is one of Operations.
func (s *Scenario) AsksFor(operation string) bool {
	switch w := s.Workload; {
	case len(s.Moves) > 0:
		return operation != "read"
	case w == nil:
		return slices.ContainsFunc(s.Steps, func(step Step) bool { return step.Do == operation })
	case operation == "renew":
		return !w.Renew.IsZero()
	case operation == "check":
		return w.Check
	case operation == "read":
		return w.Body == "rmw"
	}
	return true
}

// Selector chooses locks by backend and by trait. The zero value chooses all.
type Selector struct {
	Backends []string // names; empty means any
	Traits   []string // the lock must have all of these
	Without  []string // the lock must have none of these
}

// Includes reports whether the selector chooses a lock, given its backend's name and
// traits.
func (s Selector) Includes(backend string, traits []string) bool {
	has := func(t string) bool { return slices.Contains(traits, t) }
	return (len(s.Backends) == 0 || slices.Contains(s.Backends, backend)) &&
		!slices.ContainsFunc(s.Traits, func(t string) bool { return !has(t) }) && !slices.ContainsFunc(s.Without, has)
}

// String describes the locks: "redis, etcd" or "locks with token without keepalive".
func (s Selector) String() string {
	if len(s.Backends)+len(s.Traits)+len(s.Without) == 0 {
		return "all locks"
	}
	text := "locks"
	if len(s.Backends) > 0 {
		text = strings.Join(s.Backends, ", ")
	}
	if len(s.Traits) > 0 {
		text += " with " + strings.Join(s.Traits, " and ")
	}
	if len(s.Without) > 0 {
		text += " without " + strings.Join(s.Without, " or ")
	}
	return text
}

// Expectation gives the expected results for some locks and some resources.
type Expectation struct {
	For       Selector
	Resources []string // empty means any
	// Locks are lock names that client programs report, such as "redsync";
	// empty means any, including the backend's own.
	Locks []string
	// Since and Before limit the expectation to certain versions of server software. The keys
	// name the software. The value is the first version that counts (Since), or the first one
	// that no longer counts (Before).
	Since, Before map[string]string
	Properties    map[string]string // by property: the expected verdict, one of Verdicts
	Figures       map[string]string // by figure: the expected Range
	Findings      map[string]string // by code of a finding: "found" or "none"
	Status        string            // "pass", "violation", "inconclusive", or empty
	Why           string

	// Backends is a copy of For.Backends.
	//
	// Deprecated: Use For.
	Backends []string

	Line int
}

// Excuse lists properties whose violation does not count if the clients have none
// of some capabilities.
type Excuse struct {
	Properties []string
	Without    []string // capabilities; empty means that the excuse always applies
	// Unnoticeable limits the excuse to clients that cannot notice that they have lost the
	// lock. It ends as soon as the lock answers such a client again.
	Unnoticeable bool
	// Leased limits the excuse to locks whose grants have a lease.
	Leased bool
	Why    string

	Line int
}

// ExcusesFor returns all excuses that apply to clients with the given capabilities.
func (s *Scenario) ExcusesFor(can []string) []Excuse {
	return slices.DeleteFunc(slices.Clone(s.Excuse), func(e Excuse) bool {
		return slices.ContainsFunc(e.Without, func(c string) bool { return slices.Contains(can, c) })
	})
}

// Excused returns the excuses that apply to clients with the given capabilities, by
// property.
func (s *Scenario) Excused(can []string) map[string]Excuse {
	excused := map[string]Excuse{}
	for _, e := range s.ExcusesFor(can) {
		for _, p := range e.Properties {
			if earlier, ok := excused[p]; !ok || earlier.Unnoticeable {
				excused[p] = e // the excuse with the fewest conditions
			}
		}
	}
	return excused
}

// Defaults of fields that a file leaves out.
const (
	DefaultKey    = "k"
	DefaultTTL    = time.Second
	DefaultWithin = 10 * time.Second
)

// NewLeader is a value of Step.Await. The step then waits for a new leader: one that
// differs from the leader before the last fault that a step injected.
const NewLeader = "leader"

// OneHolder is a value of Step.Await. The step then waits until at most one client believes that
// it holds the scenario's lock, or until a lease has passed.
const OneHolder = "one-holder"

// The lists of words that files may use are functions, so that callers cannot change
// them.

// Operations returns the values that Step.Do may have.
func Operations() []string {
	return []string{"acquire", "renew", "release", "check", "write", "read"}
}

// Verdicts returns the verdicts that can be expected of a property. "any"
// cancels an earlier expectation.
func Verdicts() []string { return []string{"held", "violated", "not applicable", Any} }

// Any is the verdict that every outcome satisfies.
const Any = "any"

// Findings returns the codes of findings that can be expected.
func Findings() []string {
	return []string{"lost", "late", "ghost", "stuck", "false answer", "unreleased", "granted again", "rejected", "workload", "late release"}
}

// Found and None are the possible expectations of a finding.
const (
	Found = "found"
	None  = "none"
)

// Statuses returns the statuses that can be expected of a run.
func Statuses() []string { return []string{"pass", "violation", "inconclusive"} }

// Subject describes the run that expectations are matched against.
type Subject struct {
	Backend  string
	Traits   []string // of the backend
	Resource string
	// Versions are the servers' versions, by software. Nil means unknown: entries that
	// are limited to certain versions match too.
	Versions map[string]string
	Locks    []string // lock names that client programs report
}

// Expected returns the verdicts that the scenario expects of a subject, by
// property. Later entries override earlier ones; properties without an
// expectation, or with "any", are left out.
func (s *Scenario) Expected(subject Subject) map[string]string {
	want := map[string]string{}
	for _, e := range s.Expect {
		if !e.matches(subject) {
			continue
		}
		for property, verdict := range e.Properties {
			if verdict == Any {
				delete(want, property)
			} else {
				want[property] = verdict
			}
		}
	}
	return want
}

// WhyExpected returns the reason for what is expected of a property, in one line, or ""
// if the file gives none.
func (s *Scenario) WhyExpected(subject Subject, property string) string {
	why := ""
	for _, e := range s.Expect {
		if _, given := e.Properties[property]; given && e.matches(subject) {
			why = strings.Join(strings.Fields(e.Why), " ")
		}
	}
	return why
}

// ExpectedFindings returns the findings that the scenario expects of a subject or rules
// out. It maps the code of each to Found or None.
func (s *Scenario) ExpectedFindings(subject Subject) map[string]string {
	want := map[string]string{}
	for _, e := range s.Expect {
		if e.matches(subject) {
			maps.Copy(want, e.Findings)
		}
	}
	return want
}

// ExpectedStatus returns the status that the scenario expects of a subject, or ""
// if it expects none.
func (s *Scenario) ExpectedStatus(subject Subject) string {
	status := ""
	for _, e := range s.Expect {
		if e.Status != "" && e.matches(subject) {
			status = e.Status
		}
	}
	return status
}

func (e Expectation) matches(subject Subject) bool {
	return e.For.orBackends(e.Backends).Includes(subject.Backend, subject.Traits) &&
		(len(e.Resources) == 0 || slices.Contains(e.Resources, subject.Resource)) &&
		(len(e.Locks) == 0 || slices.ContainsFunc(e.Locks, func(l string) bool { return slices.Contains(subject.Locks, l) })) &&
		limited(subject.Versions, e.Since, false) && limited(subject.Versions, e.Before, true)
}

// limited reports whether the version of every software in limits is within its limit:
// below it if before is true, at or above it otherwise. Software that the run does not
// use is not within its limit. If versions is nil, limited returns true.
func limited(versions, limits map[string]string, before bool) bool {
	for software, limit := range limits {
		if versions == nil {
			continue
		}
		v, ok := versions[software]
		if !ok || (compareVersions(v, limit) < 0) != before {
			return false
		}
	}
	return true
}

// compareVersions compares the leading numbers of versions: "3.4.23" is less than
// "3.5", and "3.7.3 (embedded)" is not less than "3.7".
func compareVersions(a, b string) int {
	for a != "" || b != "" {
		var x, y int
		x, a = leading(a)
		y, b = leading(b)
		if c := cmp.Compare(x, y); c != 0 {
			return c
		}
	}
	return 0
}

// leading splits the leading number off a version; it is 0 if there is none.
func leading(v string) (n int, rest string) {
	digits := v[:len(v)-len(strings.TrimLeft(v, "0123456789"))]
	if digits == "" {
		return 0, ""
	}
	n, _ = strconv.Atoi(digits) // a number that is too large becomes the largest int
	rest, _ = strings.CutPrefix(v[len(digits):], ".")
	return n, rest
}

// Suite is a named list of scenarios.
type Suite struct {
	Name      string
	Summary   string
	SafeTo    string   // what a lock that passes can be used for: "avoid duplicate work"; may be empty
	Scenarios []string // names, or files relative to the suite's own
	// Generate means that `lockcheck run` and package locktest play generated stories in place
	// of the scenarios.
	Generate bool

	File  string
	lines []int // lines of Scenarios in the file
}

// Error is one mistake in a file.
type Error struct {
	File string
	Line int // 0 if the mistake has no line
	Msg  string
}

func (e Error) Error() string {
	if e.Line == 0 {
		return e.File + ": " + e.Msg
	}
	return e.File + ":" + strconv.Itoa(e.Line) + ": " + e.Msg
}

// Errors lists the mistakes in a file, sorted by line. It is never empty. If a file has very many,
// the last entry says that there may be more.
type Errors []Error

func (e Errors) full() bool { return len(e) >= maxErrors }

// tidy sorts the errors, and lists a mistake once however many aliases repeat it.
func (e Errors) tidy() (all Errors) {
	for _, one := range e {
		if !slices.Contains(all, one) {
			all = append(all, one)
		}
	}
	slices.SortStableFunc(all, func(a, b Error) int { return a.Line - b.Line })
	if e.full() {
		last := all[len(all)-1]
		all = append(all, Error{File: last.File, Line: last.Line, Msg: "there may be more mistakes: correct these first"})
	}
	return all
}

func (e Errors) Error() string {
	lines := make([]string, len(e))
	for i, one := range e {
		lines[i] = one.Error()
	}
	return strings.Join(lines, "\n")
}

// Unwrap returns the individual errors.
func (e Errors) Unwrap() []error {
	all := make([]error, len(e))
	for i, one := range e {
		all[i] = one
	}
	return all
}
