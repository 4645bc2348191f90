package faults

import (
	"slices"
	"testing"

	"github.com/lockcheck/lockcheck/internal/wire"
	"github.com/lockcheck/lockcheck/scenarios"
)

func TestWhichMessagesGetFaults(t *testing.T) {
	request := func(do, command, kind string) wire.Message {
		return wire.Message{Message: scenarios.Message{Client: "A", Do: do, Nth: 1, To: "s", Command: command, Number: 1}, Kind: kind}
	}
	pipelined := request("acquire", "EXEC", "")
	pipelined.Pipelined = true
	all := []wire.Message{
		request("", "INFO", ""), request("acquire", "HELLO", wire.Handshake), request("acquire", "AUTH", wire.Handshake),
		request("acquire", "MULTI", ""), pipelined, request("acquire", "GET", ""), request("acquire", "SET", ""), request("acquire", "PTTL", ""),
		request("write", "KEEPALIVE", wire.Ping), request("check", "PING", wire.Ping), request("renew", "SELECT", wire.Ping),
	}
	var inVirtualTime, inRealTime []string
	for _, m := range ofOperations(all) {
		inVirtualTime = append(inVirtualTime, m.Command)
	}
	for _, f := range realTimeFaults(&scenarios.Scenario{}, all) {
		if f.Fault == "reset" {
			inRealTime = append(inRealTime, f.Command)
		}
	}
	if want := []string{"HELLO", "MULTI", "EXEC", "GET", "SET", "PTTL", "PING", "SELECT"}; !slices.Equal(inVirtualTime, want) {
		t.Errorf("in virtual time: %v, want %v", inVirtualTime, want)
	}
	if want := []string{"HELLO", "MULTI", "GET", "SET", "PING", "SELECT"}; !slices.Equal(inRealTime, want) {
		t.Errorf("in real time: %v, want %v", inRealTime, want)
	}
}

func TestSetsHaveEachPairOnce(t *testing.T) {
	var s sets
	for line := range 6 {
		s.singles = append(s.singles, scenarios.MessageFault{Line: line})
	}
	pairs := map[[2]int]bool{}
	for number := 6; number < 6+s.pairs(); number++ {
		set := s.at(number)
		pairs[[2]int{min(set[0].Line, set[1].Line), max(set[0].Line, set[1].Line)}] = true
	}
	if larger := len(s.at(6 + s.pairs())); len(pairs) != 15 || larger < 3 || larger > largestSet {
		t.Errorf("%d of 15 pairs, then a set of %d", len(pairs), larger)
	}
}
