package proxy

import (
	"bytes"
	"fmt"
	"sync"
	"unicode"
	"unicode/utf8"
)

// A Tally counts how many nodes have answered one node. It holds back the answer that
// completes the count, and all later ones. So a fault can be injected at that moment.
// Before Start it neither counts nor holds anything.
type Tally struct {
	trouble *Trouble
	want    int
	reached chan struct{}

	mu       sync.Mutex
	word     []byte          // word in the requests to count
	started  bool            // started and not ended yet
	answered map[string]bool // by target
}

// Tally prepares to count the answers that targets send to source, until there are want
// of them. End must be called even after an error.
func (m *Mesh) Tally(source string, targets []string, want int) (*Tally, error) {
	t := &Tally{trouble: &Trouble{mesh: m}, want: want, reached: make(chan struct{}), answered: map[string]bool{}}
	if want < 1 || want > len(targets) {
		return t, fmt.Errorf("wait for %d responses to %s: it only asks %d servers", want, source, len(targets))
	}
	links := make([]Link, len(targets))
	for i, target := range targets {
		links[i] = Link{source, target}
	}
	var err error
	t.trouble, err = m.trouble("count responses", links, func(id, _ int, l *link) { l.tallies[id] = t })
	return t, err
}

// Start begins to count the targets that answer a request. It only looks at requests that
// are sent from now on and contain word as a whole word. The next data that comes back on
// the same connection counts as the answer.
func (t *Tally) Start(word string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.word, t.started = []byte(word), true
}

// Reached returns a channel that is closed when the answer that completes the count comes
// back. The mesh holds this answer until End.
func (t *Tally) Reached() <-chan struct{} { return t.reached }

// Answered returns the number of targets that have answered.
func (t *Tally) Answered() int {
	t.mu.Lock()
	defer t.mu.Unlock()
	return len(t.answered)
}

// End releases held answers and stops counting. It may be called repeatedly.
func (t *Tally) End() error {
	t.mu.Lock()
	t.started = false
	t.mu.Unlock()
	return t.trouble.Heal()
}

// rules returns the rules for one connection to a target. The rule for
// requests lets everything pass.
func (t *Tally) rules(id int, target string) (up, down rule) {
	asked := false // guarded by t.mu
	up = rule{id: id, mode: Pass, match: func(chunk []byte) bool {
		t.mu.Lock()
		defer t.mu.Unlock()
		asked = asked || t.started && containsWord(chunk, t.word)
		return asked
	}}
	down = rule{id: id, mode: Hold, match: func([]byte) bool {
		t.mu.Lock()
		defer t.mu.Unlock()
		switch {
		case !t.started || !asked || t.answered[target]:
			return false
		case len(t.answered) == t.want:
			return true
		}
		t.answered[target] = true
		if len(t.answered) < t.want {
			return false
		}
		close(t.reached)
		return true
	}}
	return up, down
}

// containsWord reports whether text contains the word without an adjacent
// letter or digit.
func containsWord(text, word []byte) bool {
	for len(word) > 0 {
		at := bytes.Index(text, word)
		if at < 0 {
			return false
		}
		before, _ := utf8.DecodeLastRune(text[:at])
		after, _ := utf8.DecodeRune(text[at+len(word):])
		if !alphanumeric(before) && !alphanumeric(after) {
			return true
		}
		text = text[at+1:]
	}
	return false
}

func alphanumeric(r rune) bool { return unicode.IsLetter(r) || unicode.IsDigit(r) }
