package execute

import (
	"github.com/lockcheck/lockcheck/internal/kinds/programs/process"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

// This file tells a standby, which an election keeps from the queue, from a copy that is only slow to ask for an item.

// stance is what the calls of a worker's process have shown since its start.
type stance int

const (
	undecided stance = iota
	standsBy         // the process was refused a lock, or waits inside a server
	asks             // the process has asked for an item
)

// election follows the stances across stories, because the traffic forgets the calls of earlier stories.
type election struct {
	env     *env
	stances map[*process.Process]stance
	// mayChange means that a fault may have ended a leader's term. Until then, a copy that has asked for an item is
	// no standby, even if it is refused some other lock.
	mayChange bool
}

// update learns from the calls that the traffic has now.
func (el *election) update() {
	e := el.env
	claim := e.model.Requests[0].Steps[0]
	for _, c := range e.traffic.Calls(true) {
		p := e.inspector.Process(c.Copy)
		mayStandBy := el.stances[p] == undecided || el.mayChange
		switch {
		case claim.Repeats(c):
			el.stances[p] = asks
		case mayStandBy && isKeptOut(c):
			el.stances[p] = standsBy
		}
	}
}

// isKeptOut reports whether a server has refused c a lock, or lets c wait. A lease in a row is refused with zero changed rows.
func isKeptOut(c *servicelog.Call) bool {
	c.Interpret()
	switch c.Role {
	case servicelog.Denied, servicelog.Waits:
		return true
	case servicelog.Locks:
		return c.Answered == 0
	case servicelog.Writes:
		return c.HadNoEffect()
	}
	return false
}

// keepsOut reports whether the named copy is a standby. If so, it adds a note for the user to the story.
func (el *election) keepsOut(s *story, name string) bool {
	el.update()
	if el.stances[el.env.inspector.Process(name)] != standsBy {
		return false
	}
	s.remark("one replica was refused a lock and asked for no item, so only a fault could make the replicas overlap")
	return true
}
