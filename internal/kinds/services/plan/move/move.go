// Package move names the moves of a story, and builds them. Stored runs contain these names.
package move

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
	"github.com/lockcheck/lockcheck/scenarios"
)

// Moves of services and jobs. A move that sends a request has the request's number after a dash, as in request-1.
const (
	From    = "from"    // names the race candidate after a dash; only the first move can be this one
	Request = "request" // sends a request, and waits until the request is answered, held back or blocked
	Gather  = "gather"  // sends a request that begins at the same moment as the others
	Retry   = "retry"   // sends the last request again if it has failed, unless the story has different requests
	Resume  = "resume"  // lets the copy go on, and waits until its request is answered or blocked
	Collide = "collide" // lets the held calls of both copies overlap in the server
	Finish  = "finish"  // waits for all answers
	Delay   = "delay"   // waits until the last request stops waiting for the lock
)

// Moves of workers and schedulers. A service has Work too, where it lets queued work run while a call is held back.
const (
	Work    = "work"    // queues an item or waits for a tick, and holds back the copy that reaches the move's message
	Alone   = "alone"   // queues an item or waits for a tick, while only one copy runs
	Another = "another" // queues a second item
	Turn    = "turn"    // waits until B has had its chance to work, or is held back at the move's message
)

// Faults that hit copy A.
const (
	Cut         = "cut"    // holds back all messages of A until its leases have ended
	Freeze      = "freeze" // stops the processes of A until its leases have ended
	Reset       = "reset"  // ends the connection of the move's message
	Terminate   = "sigterm"
	Kill        = "kill"
	KillMain    = worklog.KillMain
	EndSessions = "end-sessions" // ends the connections on which A has taken a session lock
)

// Faults that hit a held call to the outside API.
const (
	APIError    = worklog.APIError
	APITimeout  = worklog.APITimeout
	APIConflict = worklog.APIConflict // also ends the call's connection if the move has a message
)

// Faults that hit the servers.
const (
	Restart  = worklog.Restart
	Failover = worklog.Failover
)

// WithFaults follows the name of a race candidate in stories with faults, whose retries need longer serial runs.
const WithFaults = "+faults"

// New returns a move of a copy. client is "" if the move concerns no copy.
func New(name, client string) scenarios.Move { return scenarios.Move{Name: name, Client: client} }

// Send returns a Request or a Gather that sends the request with index i to a copy.
func Send(name string, i int, to string) scenarios.Move { return New(fmt.Sprint(name, "-", i+1), to) }

// Parse splits a name such as request-2 into "request" and the index 1. The index is -1 if the name has no number.
func Parse(m scenarios.Move) (name string, request int) {
	name, suffix, _ := strings.Cut(m.Name, "-")
	number, err := strconv.Atoi(suffix)
	if err != nil {
		return m.Name, -1
	}
	return name, number - 1
}

// AtCall aims m at a call. If a companion sends the call, that companion becomes the move's client.
func AtCall(m scenarios.Move, c *servicelog.Call) scenarios.Move {
	m.Client = cmp.Or(c.Place().By, m.Client)
	m.At = scenarios.At{Fault: worklog.Overtaking, To: c.Server, Command: c.Command, Number: c.Number}
	return m
}

// AtAnswer aims m at the answer to a call.
func AtAnswer(m scenarios.Move, c *servicelog.Call) scenarios.Move {
	m = AtCall(m, c)
	m.At.From = c.Server
	m.At.To = ""
	return m
}

// Holding makes m hold its copy back at a call. A poll is held at its answer, because only the answer says if it found work.
func Holding(m scenarios.Move, c *servicelog.Call) scenarios.Move {
	if c.Polled {
		return AtAnswer(m, c)
	}
	return AtCall(m, c)
}

// WithCandidate puts a From move before moves, unless name is "".
func WithCandidate(name string, moves []scenarios.Move) []scenarios.Move {
	if name == "" {
		return moves
	}
	return append([]scenarios.Move{New(From+"-"+name, "")}, moves...)
}

// CutCandidate returns the name in a story's From move, or "", and a copy of the other moves.
func CutCandidate(moves []scenarios.Move) (name string, rest []scenarios.Move) {
	if len(moves) > 0 {
		if name, found := strings.CutPrefix(moves[0].Name, From+"-"); found {
			return name, slices.Clone(moves[1:])
		}
	}
	return "", slices.Clone(moves)
}
