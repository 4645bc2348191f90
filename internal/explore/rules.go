package explore

import (
	"time"

	"github.com/lockcheck/lockcheck/reports"
)

// Rules say how a search treats its cases. With the zero value it plays each case once, and reports the
// first failure of each symptom as it is.
type Rules struct {
	// Time is how long the search proposes cases; 0 means as long as there are any.
	Time time.Duration
	// Least is the number of verdicts that the search wants even after that time. It tries up to five
	// times as many cases. The end of the test's budget stops it all the same.
	Least int
	Order Order

	EachRun      bool // each run is reported, and not only one for each symptom
	Brief        bool // runs are many and short: they list no messages, and the display only counts them
	Graded       bool // cases state what they take, and FailFast goes on for GraverTime with those that may show something graver
	MostFailures int  // ends the search for a lock that fails all the time; 0 means no limit

	// Retries are the further chances of a case. A trial with a doubt takes the first one for that doubt
	// that the case has not had.
	Retries []Retry

	Repeat  Quorum // for a failed case, before it is shrunk
	Shrink  Quorum // for each smaller candidate
	Confirm Quorum // for the smallest one; the first run that shows the failure is the finding's

	ShrinkTime       time.Duration // for one failure; 0 means no limit but the budget
	MostCandidates   int           // for one failure; 0 means no limit
	MostExaminations int           // for a symptom that does not return reliably; 0 means no limit
}

// GraverTime is how long a search with Rules.Graded and Test.FailFast goes on after its first finding.
const GraverTime = 15 * time.Second

// FewestVerdicts is the usual value of Rules.Least.
const FewestVerdicts = 4

// Order says in which order trials count.
type Order int

// Orders of trials.
const (
	AsTheyEnd  Order = iota
	AsProposed       // so that a seed gives the same finding
	// InLockstep is AsProposed, and a case keeps its room until it has counted. So a kind that learns
	// from its trials proposes the same cases on every machine.
	InLockstep
)

// Doubt is a set of reasons to play a case again.
type Doubt int

// Doubts about a trial.
const (
	Unplayed     Doubt = 1 << iota // there is no run, because of an error
	ProvedLittle                   // the run is inconclusive or has an error
	Disturbed                      // other runs at the same time may explain an unexpected result
	Slow                           // a slow machine may explain the result; if that goes on with each retry, the first trial counts
	Stalled                        // the run is inconclusive, and lockcheck itself stood still for half a lease
	Late                           // the run passed, but missed the moment that the case is about; only a kind can tell
	NotConfirmed                   // the failure did not return
)

// mayCount reports whether a trial that is retried for this doubt counts if the retry gives no better one.
func (d Doubt) mayCount() bool { return d == Slow || d == Disturbed }

// Retry is a further chance for a case. Its changes stay for later ones.
type Retry struct {
	For   Doubt
	Lease int  // factor for the lease, up to LongestLease; 0 keeps it
	Most  int  // cases in progress at a time, this one included; 0 keeps it
	Last  bool // it waits until the kind has no other case
	Few   int  // limits the cases in progress with its lease, as long as the kind has other cases; 0 means no limit
}

// Usual retries.
var (
	// Patiently rules out a slow machine with ever longer leases. A story gets the lease that dwarfs its delays.
	Patiently = []Retry{{For: Slow, Lease: 4}, {For: Slow, Lease: 4}, {For: Slow, Lease: 4}}
	// Alone rules out other runs.
	Alone = []Retry{{For: Disturbed, Most: 1}}
)

// Quorum says how often a failure must return. The zero value is met without a run.
type Quorum struct {
	Runs   int  // how many runs to make
	Hits   int  // how many of them must show the failure
	Within int  // those must be among so many first runs; 0 means Runs
	Enough bool // the runs end as soon as they have enough hits
	Alone  bool // they are made one at a time, while no other case is in progress
	Warm   bool // they may use the processes of earlier cases, because another quorum confirms their result

	Retries []Retry
}

// wants reports whether another run is of use after some have been made.
func (q Quorum) wants(r reports.Rate) bool {
	within := q.Runs
	if q.Within > 0 {
		within = q.Within
	}
	return r.Hits+max(within-r.Runs, 0) >= q.Hits && !(q.Enough && r.Hits >= q.Hits)
}
