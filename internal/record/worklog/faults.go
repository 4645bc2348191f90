package worklog

import (
	"fmt"
	"slices"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/record"
)

// Kinds of the faults that hit copies, as the history names them.
const (
	Overtaking = record.Overtaking
	Cut        = "partition"
	Reset      = "reset"
	Freeze     = "pause"
	Terminate  = "sigterm"
	Kill       = "kill"
	KillMain   = "kill-main"
)

// Kinds of the faults that hit the servers while the first copy holds the lock.
const (
	Restart  = "restart"
	Failover = "failover"
)

// Kinds of the faults of the outside API.
const (
	APIError    = "api-error"    // the API answers with 500, and does nothing
	APITimeout  = "api-timeout"  // the call takes effect, but the API never answers
	APIConflict = "api-conflict" // a call stays in progress, so that its repeats get 409
)

// HitsServers reports whether a kind of fault is Restart or Failover.
func HitsServers(kind string) bool { return kind == Restart || kind == Failover }

type faultName struct {
	kind string
	word string // in flags and in the causes of violations
	told string // what happened to the copy %s
}

var faultNames = []faultName{
	{Overtaking, "overtake", "%s delayed"},
	{Cut, "cut", "%s partitioned"},
	{Reset, "reset", "%s's connections reset"},
	{Freeze, "freeze", "%s paused"},
	{Terminate, "sigterm", "%s sent SIGTERM"},
	{Kill, "kill", "%s killed"},
	{KillMain, "kill-main", "%s's main process killed"},
	{Restart, "restart", "the server restarted under %s"},
	{Failover, "failover", "a failover under %s"},
	{APIError, "api-error", "%s getting an error from the API"},
	{APITimeout, "api-timeout", "%s getting no response from the API"},
	{APIConflict, "api-conflict", "%s's call still in progress in the API"},
}

func nameOf(kind string) faultName {
	if i := slices.IndexFunc(faultNames, func(n faultName) bool { return n.kind == kind }); i >= 0 {
		return faultNames[i]
	}
	return faultName{kind, kind, "%s disturbed"}
}

// FaultWord returns the word for a kind of fault. It returns any other text as it is.
func FaultWord(kind string) string { return nameOf(kind).word }

// FaultWords returns the words for all kinds.
func FaultWords() (all []string) {
	for _, n := range faultNames {
		all = append(all, n.word)
	}
	return all
}

// Tell describes a fault in words that can follow "with", such as "A frozen". at names the
// request, or is "".
func Tell(kind, on, at string) string {
	if at != "" {
		at = " at " + at
	}
	return fmt.Sprintf(nameOf(kind).told, on) + at
}

// Numbered names a copy's nth request, counted from 1.
func Numbered(n int, name string) string { return fmt.Sprintf("request %d [%s]", n, name) }

// Fault is a fault that took effect on a copy.
type Fault struct {
	Kind, On string
	From     int64 // when its injection began
	To       int64 // when it was healed, or history.Never
}

// Lasts reports whether a kind of fault stays in effect until it is healed.
func Lasts(kind string) bool { return kind == Overtaking || kind == Cut || kind == Freeze }

// faultOf returns the last fault among the events, or nil if there is none or its injection failed.
func faultOf(events []history.Event) *Fault {
	all := record.FaultsOf(events).Asked
	if len(all) == 0 {
		return nil
	}
	s := all[len(all)-1]
	if len(s.On) == 0 || s.Outcome.Type == history.Fail {
		return nil
	}
	if HitsServers(s.Kind) { // the holder can learn of its loss only when a server answers again
		return &Fault{Kind: s.Kind, On: "A", From: s.Asked, To: s.Outcome.Time}
	}
	return &Fault{Kind: s.Kind, On: s.On[0], From: s.Asked, To: s.Healing}
}

// Situation describes the story's fault as Tell does, or returns "" if there is none.
func (l *Log) Situation() string {
	if l.Fault == nil {
		return ""
	}
	at := ""
	number := 0
	for _, r := range l.Requests {
		if r.Copy == l.Fault.On {
			if number++; r.HeldUntil != 0 {
				at = Numbered(number, r.Name)
			}
		}
	}
	return Tell(l.Fault.Kind, l.Fault.On, at)
}

// RareNote tells the user that the fault of a story, given by its summary, may be innocent.
func RareNote(summary string) string {
	return "the invariant failed once, with " + summary + ", and not in the repeats of that story. So the damage may not need that fault"
}
