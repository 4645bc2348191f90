package stories

import (
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/check/evidence"
	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/judge/verdict"
)

// mostSlowWaits limits the stories that a search plays again because of a slow wait.
const mostSlowWaits = 12

// slowWaits tells a delay that grows with the lease from a polling interval. At a short lease they look alike, and
// neither breaks a rule. So a story with such a delay is played again at a longer lease.
type slowWaits struct {
	polling time.Duration // the longest delay that has not grown with the lease
	stories []any         // the data of the cases that were played again
	found   bool          // a story has violated the property already
}

// needsLongerLease reports whether a trial that has passed had a delay that may grow with the lease.
func (w *slowWaits) needsLongerLease(t *explore.Trial) bool {
	handOvers, overdue := verdict.WaitTimes(t.Run.History)
	delay := slices.Max(append(handOvers, overdue))
	again := slices.Contains(w.stories, t.Data)
	lease := t.Run.TTL
	slow := delay > lease/3 && 2*lease <= explore.LongestLease
	mayReplay := !w.found && len(w.stories) < mostSlowWaits
	switch {
	case again && !slow:
		w.polling = max(w.polling, min(delay, evidence.LongestPoll))
	case again:
		return true
	case slow && delay > w.polling*3/2 && mayReplay:
		w.stories = append(w.stories, t.Data)
		return true
	}
	return false
}

// learn notes a trial that counts.
func (w *slowWaits) learn(t *explore.Trial) {
	w.found = w.found || t.Run != nil && t.Run.Verdict(checker.Wait) == checker.Violated
}
