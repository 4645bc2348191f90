package moves

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/kinds/stories/ideal"
	"github.com/lockcheck/lockcheck/internal/record"
)

// newKey makes the story go on with a lock that nobody has used.
func (p *player) newKey() {
	p.keys++
	p.freed = nil
	p.key = fmt.Sprintf("%s-%da", p.stem, p.keys)
}

// similarKeys returns two names that a careless lock takes for the story's key: one of the same
// length, and one that begins with it.
func (p *player) similarKeys() []string {
	last := "b"
	if strings.HasSuffix(p.key, last) {
		last = "c"
	}
	return []string{KeyStem(p.key) + last, p.key + "0"}
}

// KeyStem returns what all keys of a story begin with, given the key of its scenario.
func KeyStem(key string) string {
	runes := []rune(key)
	return string(runes[:len(runes)-1])
}

// takeMore lets a holder take more locks. It stops at the first that is not granted, because a
// client may have a limit.
func (p *player) takeMore(i int, keys []string) {
	p.TakeMore(i)
	for _, key := range keys {
		m := p.cast[i]
		granted := false
		if p.heldAside(key) {
			continue
		}
		p.ask(i, history.Acquire, key, func(answer history.Event) {
			granted = answer.Type == history.OK && p.Seats[i].Health != ideal.Down
			if granted {
				m.others = append(m.others, key)
			}
		})
		if !granted {
			return
		}
	}
}

// heldAside reports whether a key is among the further locks of any client.
func (p *player) heldAside(key string) bool {
	return slices.ContainsFunc(p.cast, func(m *member) bool { return slices.Contains(m.others, key) })
}

func (p *player) takeHundreds(i int) {
	keys := p.manyKeys("no", 200)
	p.takeMore(i, keys)
	lapses := p.Lapses(p.Seats[i])
	if !lapses {
		p.pass(2)
	}
	for _, key := range keys { // a flaw may hit any one of them
		if !p.Seats[i].Grip.Stands() || !slices.Contains(p.cast[i].others, key) || p.fill(key, false) {
			break
		}
	}
	if lapses {
		p.pass(2)
		// Only a release within the lease shows whether it frees the lock.
		expired := len(p.cast[i].others)
		// A slow client uses up too much of the lease for twenty locks, so a few go first.
		for _, fresh := range [][]string{p.manyKeys("few", 5), p.manyKeys("fresh", 20)} {
			p.takeMore(i, fresh)
			p.releaseAllBut(i, expired)
			p.tryFreed()
		}
	}
}

func (p *player) manyKeys(word string, n int) (keys []string) {
	for len(keys) < n {
		keys = append(keys, fmt.Sprintf("%s-%s%d", p.key, word, len(keys)))
	}
	return keys
}

// sample returns the first and the last of a client's further locks.
func (m *member) sample() []string {
	if n := len(m.others); n > 2 {
		return []string{m.others[0], m.others[n-1]}
	}
	return m.others
}

// visitOthers shows that the lock does not stand in the way of others with similar names. Its
// holders keep it meanwhile, if they can.
func (p *player) visitOthers(i int) { p.visitKeys(i, p.similarKeys()) }

// visitKeys lets a client take and release free locks, until one stays refused.
func (p *player) visitKeys(i int, keys []string) {
	for _, key := range keys {
		granted := false
		end := time.Now().Add(p.patience())
		for last := false; !granted && !last && !p.stopped(); {
			within := p.leases(renewPause)
			last = time.Until(end) <= within // only an attempt that begins after the end proves a violation
			p.begin(i, p.repeat(acquire(key, false, 0), within), func(answer history.Event) {
				granted = answer.Type == history.OK
				if granted {
					p.cast[i].others = append(p.cast[i].others, key)
				}
			})
			if !p.await(i, within) {
				return
			}
			if !granted {
				p.renewAll()
			}
		}
		if !granted {
			return
		}
		p.releaseOthers(i) // before the next, because a client may hold only one lock at a time
	}
}

// release records which client has released one of its further locks.
type release struct {
	key string
	by  int
}

// releaseOthers releases a client's other locks.
func (p *player) releaseOthers(i int) { p.releaseAllBut(i, 0) }

// releaseAllBut releases a client's other locks, except the first n. It ends the story rather than wait for
// hundreds of timeouts.
func (p *player) releaseAllBut(i, n int) {
	m := p.cast[i]
	answered := time.Now()
	for len(m.others) > n && m.open == nil && !p.stopped() {
		if time.Since(answered) > answerTimeout {
			p.fail(record.Inconclusive(fmt.Errorf("no release by %s had a known outcome in the last %v", m.name, answerTimeout)))
		}
		key := m.others[n]
		m.others = slices.Delete(m.others, n, n+1)
		p.freed = append(p.freed, release{key, i})
		p.ask(i, history.Release, key, func(answer history.Event) {
			if answer.Type != history.Info {
				answered = time.Now()
			}
		})
	}
}

// tryFreed lets another client take and release each further lock that has been released. A flaw may keep
// any one of them taken.
func (p *player) tryFreed() {
	for ; len(p.freed) > 0 && !p.stopped(); p.freed = p.freed[1:] {
		r := p.freed[0]
		granted := false
		within := p.patience()
		rivals := p.RivalsOf(r.by)
		if len(rivals) == 0 || p.heldAside(r.key) {
			continue
		}
		i := rivals[0]
		p.begin(i, p.repeat(acquire(r.key, false, 0), within), func(answer history.Event) { granted = answer.Type == history.OK })
		p.await(i, within)
		if granted {
			p.ask(i, history.Release, r.key, ignore)
		} else if p.Seats[i].Health != ideal.Down {
			p.fail(record.Inconclusive(fmt.Errorf("%s did not get the free lock %s within %v", p.cast[i].name, r.key, within)))
		}
	}
}
