package moves

import (
	"fmt"
	"slices"
	"sync"

	"github.com/lockcheck/lockcheck/internal/kinds/stories/ideal"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/scenarios"
)

// This file keeps stories from repeating the slow parts of their ending. Those parts wait for what a client
// does in the background, which depends on the client's experience: its own moves, its faults, and what became
// of the lock meanwhile. Many stories differ only in what the other clients do.

// Endings knows which story examines each experience at its end. Its methods may be called concurrently.
// The zero value is ready for use, and a nil pointer lets each story have its whole ending.
type Endings struct {
	// Quick leaves out the waits for background renewals. It is for the replay of a failure that came before the ending.
	Quick bool

	examiners sync.Map // *scenarios.Scenario by experience
}

// claim reports whether a story must examine an experience, because no other story does.
func (e *Endings) claim(experience string, sc *scenarios.Scenario) bool {
	if e == nil {
		return true
	}
	examiner, _ := e.examiners.LoadOrStore(experience, sc)
	return examiner == sc
}

// Forget leaves the experiences of a story to later ones. Call it for each story that did not clearly pass.
func (e *Endings) Forget(sc *scenarios.Scenario) {
	for experience := range e.examiners.Range {
		e.examiners.CompareAndDelete(experience, sc)
	}
}

// ForgetAll is Forget for all stories.
func (e *Endings) ForgetAll() { e.examiners.Clear() }

// noteExperiences adds a move that has been made to the experience of each player.
func (p *player) noteExperiences(m scenarios.Move) {
	for i, a := range p.Seats {
		c := p.cast[i]
		var moved string
		switch by := p.index(m.At.By); {
		case m.Client == "" || p.ShareProcess(i, p.index(m.Client)):
			moved = m.String()
		case by >= 0 && p.ShareProcess(i, by):
			moved = "overtakes with " + m.At.Doing
		}
		others := p.State
		others.Seats[i] = ideal.Seat{}
		sees := fmt.Sprintf("%v, taken %t, awaited %t, together %t", a, others.Taken(), others.Some(ideal.IsWaiting), p.Together)
		if moved != "" || sees != c.sees {
			c.sees = sees
			c.experience += moved + ": " + sees + "; "
		}
	}
}

// claimExperiences decides which players get the slow parts of the ending.
func (p *player) claimExperiences(e *Endings, sc *scenarios.Scenario) {
	// A story that withholds a message, or fails over at one, has a long lease.
	// It waits for background work only if it has disturbed that.
	hasty := slices.ContainsFunc(sc.Moves, func(m scenarios.Move) bool {
		slow := m.At.Fault == record.Withhold || isFailover(m.At.Fault)
		return slow && !find(m.Name).background
	})
	hasty = hasty || slices.ContainsFunc(sc.Moves, p.emptyHandedAfterError) // the stories with a reset examine that
	for _, c := range p.cast[:ideal.Players] {
		c.familiar = hasty || !e.claim(c.experience, sc)
	}
}

// allFamiliar reports whether other stories examine the experiences of all players.
func (p *player) allFamiliar() bool {
	return !slices.ContainsFunc(p.cast[:ideal.Players], func(c *member) bool { return !c.familiar })
}
