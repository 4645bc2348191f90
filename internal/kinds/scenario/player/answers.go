package player

import (
	"errors"
	"fmt"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/nemesis/network/proxy"
	"github.com/lockcheck/lockcheck/scenarios"
)

// An entry of a nemesis can begin in the middle of an acquire, after a given number of
// servers have answered. This file implements that.

// cue is the event that starts an entry of a nemesis.
type cue struct {
	client  string        // client of the event, "" for none
	answers *proxy.Tally  // counts the answers to the client's acquire; nil if the entry needs none
	ended   chan struct{} // closed when that acquire has ended
}

// prepareAnswers returns a counter of the servers' answers for each client whose acquire
// can start the entry.
func (s *schedule) prepareAnswers(i scenarios.Injection) (map[string]*proxy.Tally, error) {
	clients := s.Scenario.Clients
	if i.By != "" {
		clients = []string{i.By}
	}
	prepared := map[string]*proxy.Tally{}
	for _, name := range clients {
		a, err := s.CountAnswers(name, i.Answers)
		if err != nil {
			return nil, err
		}
		s.counting = append(s.counting, a)
		prepared[name] = a
	}
	return prepared, nil
}

// acquireBegan starts to count the answers to an acquire, and returns the cue for the
// entry. The caller must hold mu.
func (s *schedule) acquireBegan(t *trigger, e history.Event) cue {
	a := t.answers[e.Process]
	a.Start(e.Key)
	if s.acquires[e.Process] == nil {
		s.acquires[e.Process] = make(chan struct{})
	}
	return cue{client: e.Process, answers: a, ended: s.acquires[e.Process]}
}

// acquireEnded ends the wait of entries that need more answers. The caller must hold mu.
func (s *schedule) acquireEnded(client string) {
	if ended := s.acquires[client]; ended != nil {
		close(ended)
		delete(s.acquires, client)
	}
}

// awaitAnswers waits until enough servers have answered the acquire for the entry to begin.
// It returns an error if the acquire ends first.
func (s *schedule) awaitAnswers(q cue) error {
	if q.answers == nil {
		return nil
	}
	select {
	case <-q.answers.Reached():
	case <-q.ended:
	case <-s.ctx.Done():
	}
	select {
	case <-q.answers.Reached(): // both channels may be ready
	default:
		return fmt.Errorf("%s's acquire ended after %d responses", q.client, q.answers.Answered())
	}
	record.Note(s.Events, history.Event{F: answersEvent, Value: record.Encode(map[string]any{"to": q.client, "answers": q.answers.Answered()})})
	return nil
}

// releaseAnswers lets the remaining answers pass. It returns an error if the acquire
// ended before the fault was in effect.
func (q cue) releaseAnswers() error {
	if q.answers == nil {
		return nil
	}
	var err error
	select {
	case <-q.ended:
		err = fmt.Errorf("%s's acquire ended before the fault was in effect", q.client)
	default:
	}
	return errors.Join(err, q.answers.End())
}
