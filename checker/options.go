package checker

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/check/evidence"
)

// Conventions for a release that failed.
const (
	// FailedEnds takes a failed release to mean that the hold had already ended. It is the
	// default, because a service answers "not held" after the end of a hold.
	FailedEnds = "ended"
	// FailedIgnored ignores a failed release, as a plain mutex model does: the client
	// still believes that it holds the lock.
	FailedIgnored = "strict"
)

// Options say how to judge a history. The zero value takes the leases and the kind of lock from
// the history. If the history names no kind, the lock is a plain mutex.
type Options struct {
	// Model is the kind of lock or object, one of Models. Empty means the lock that the
	// clients declared, or else "mutex".
	Model string
	// Initial is the initial value of a register, as JSON text without white space
	// between tokens. If it is empty, the first reads determine the value.
	Initial string
	// TTL is the lease in nanoseconds of grants that do not contain one; 0 means no
	// lease.
	TTL int64
	// Drift is the fraction, in [0, 1), by which clock drift may shorten a lease.
	Drift float64
	// Skew is how far the clocks may differ from which two clients took their times. A property is
	// Unknown if that explains all its violations.
	Skew time.Duration
	// Grace is how much time must pass after the end of a lease before a claim counts as
	// late, or a lock as stuck. 0 means 1 s.
	Grace time.Duration
	// Bound is how long clients may be refused a free lock. 0 means the longest lease
	// plus Grace, or no bound if there is no lease.
	Bound time.Duration
	// Convention says how to read failed releases: FailedEnds (the default) or
	// FailedIgnored.
	Convention string
	// Timeout is the time limit for porcupine's second opinion on each property (0 means
	// 1 s) and for searches that decide a verdict (0 means 10 s).
	Timeout time.Duration
	// Budget is the largest number of grants that porcupine checks; 0 means 20000. If the
	// history has more, porcupine checks only a part of it, around the witness if there is
	// one.
	Budget int
	// NoSecondOpinion leaves out porcupine.
	NoSecondOpinion bool
	// Known has the violations that the reader knows already, by Property.Identity, one a line. If
	// mutex or liveness is also violated for another cause, its verdict describes that violation.
	Known string
}

// DefaultGrace is the value of Options.Grace that 0 stands for.
const DefaultGrace = time.Second

// read returns the run of a history.
func (o Options) read(h *history.History) *evidence.Run {
	return evidence.Read(h, evidence.Options{
		Model: o.Model, TTL: o.TTL, Drift: o.Drift, Strict: o.strict(),
		Grace: int64(cmp.Or(o.Grace, DefaultGrace)), Bound: int64(o.Bound), Skew: int64(o.Skew),
	})
}

func (o Options) withSkew(skew time.Duration) Options {
	o.Skew = skew
	return o
}

func (o Options) strict() bool { return o.Convention == FailedIgnored }

func (o Options) timeout() time.Duration { return cmp.Or(o.Timeout, 10*time.Second) }

func (o Options) opinion() time.Duration { return cmp.Or(o.Timeout, time.Second) }

func (o Options) budget() int { return cmp.Or(o.Budget, 20000) }

// knows reports whether Known has the violation of a property for a cause.
func (o Options) knows(property, cause string) bool {
	return slices.Contains(strings.Split(o.Known, "\n"), identify(property, cause))
}

// convention names the rule by which unknown outcomes were read.
func (o Options) convention(property, version string) string {
	name := property + "/" + version
	if o.strict() {
		name += " strict"
	}
	return name
}
