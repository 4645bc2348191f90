package record

import (
	"encoding/json"
	"slices"

	"github.com/lockcheck/lockcheck/history"
)

// Events of the process "harness", with which a run tells what only it can know.
const (
	ClientsEvent      = history.Clients // the clients have started; the value has the capabilities of each
	ClosedEvent       = history.Closed  // the clients in the value have answered close and ended, in the middle of a story
	CountsEvent       = "counts"        // counters of the servers; the value is a Counts
	DriftEvent        = "drift"         // how much the machine's clock gained, as a fraction of a lease
	EndEvent          = "end"           // the run reached its end; without this event, the history was cut off
	ErrorEvent        = "error"         // why the environment failed
	ExcusedEvent      = "excused"       // a property (in key) that does not count, and why; the value is an Excuse
	HangEvent         = "hang"          // the story has stopped waiting for an answer; the value is a Hang
	InconclusiveEvent = "inconclusive"  // why the story could not go on
	InterruptEvent    = "interrupted"   // the user ended the run
	LateEvent         = "late"          // a lease ended earlier in the story than its author meant; a longer one may help
	MissedEvent       = "missed"        // a fault or a written move that did not happen, and why
	PermitsEvent      = history.Permits // the lock is a semaphore; the value is its number of permits
	RemarkEvent       = "remark"        // something that a reader should know
	StallEvent        = "stall"         // the longest time for which the machine kept lockcheck waiting, in nanoseconds
	StartedEvent      = history.Started // the clients in the value had ended, and run again as new processes
	TakesEvent        = "takes"         // what a failure of the story takes from here on; the value is as in reports.Run.Takes
	TrafficEvent      = "traffic"       // how many bytes each client sent to the lock's servers
	UntestedEvent     = "untested"      // something that the run left out
)

// Overtaking is the fault that holds back one message while a client makes a whole move.
const Overtaking = "overtaking"

// Withhold is the fault that holds back one message until its client gives up, or sends the request again.
const Withhold = "withhold"

// Hang is the value of a HangEvent. It concerns the last operation of a client.
type Hang struct {
	Client string `json:"client"`
	Wait   int64  `json:"wait_ms"` // for how long the request allowed the client to wait
}

// Header is the value of the first event of a run.
type Header struct {
	Schema    string   `json:"schema"`
	Scenario  string   `json:"scenario"`
	Backend   string   `json:"backend"`
	Resource  string   `json:"resource"`
	TTL       int64    `json:"ttl_ms"` // requested lease
	Seed      int64    `json:"seed"`
	Bound     int64    `json:"bound_ms"`            // limit for liveness if grants have no lease; 0 means none
	Figures   []string `json:"figures"`             // what to measure
	Workload  bool     `json:"workload,omitempty"`  // the clients work on their own, instead of following steps
	Moves     bool     `json:"moves,omitempty"`     // the story consists of moves, so its excuses follow from the capabilities
	Messages  bool     `json:"messages,omitempty"`  // faults begin at single messages, so the same excuses apply
	Expects   bool     `json:"expects,omitempty"`   // the scenario states what it should show
	Scheduled int      `json:"scheduled,omitempty"` // number of faults that the nemesis should inject
	Random    bool     `json:"random,omitempty"`    // the faults were drawn at random, so some may find no moment
	Outsiders bool     `json:"outsiders,omitempty"` // others may disturb clients and servers at any time
}

// Excuse has the conditions under which the violation of a property does not count.
type Excuse struct {
	Unnoticeable bool `json:"unnoticeable,omitempty"` // no client could notice that it had lost the lock
	Leased       bool `json:"leased,omitempty"`       // grants have a lease
}

// HeaderOf returns the header of a run's history, or the zero value for any other history.
func HeaderOf(h *history.History) (header Header) {
	if i := slices.IndexFunc(h.Other, IsHeader); i >= 0 {
		_ = json.Unmarshal(h.Other[i].Value, &header) // fields that cannot be read stay zero
	}
	return header
}

// IsHeader reports whether an event has the header of a run.
func IsHeader(e history.Event) bool { return e.Process == history.Harness && e.F == history.Run }
