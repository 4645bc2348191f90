package secret

import (
	"slices"
	"sync"
)

// Collection holds more secrets than a [Set] can search for quickly, such as the sessions of thousands of requests.
// The zero value is empty. Its methods may be called concurrently.
type Collection struct {
	mu      sync.RWMutex
	values  map[string]bool
	lengths map[string][]int // of the values, by their first bytes
	pieces  pieces
}

// indexed is the number of bytes by which a collection looks up its values. It leaves out shorter ones.
const indexed = 3

// Add adds the secrets of a set.
func (c *Collection) Add(s Set) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.values == nil {
		c.values, c.lengths = map[string]bool{}, map[string][]int{}
		c.pieces = pieces{}
	}
	for _, v := range s.values {
		if len(v) < indexed || c.values[v] {
			continue
		}
		c.pieces.add(v)
		if c.values[v] = true; !slices.Contains(c.lengths[v[:indexed]], len(v)) {
			c.lengths[v[:indexed]] = append(c.lengths[v[:indexed]], len(v))
		}
	}
}

// With returns a set together with the secrets of the collection that occur in a text, whole or cut short.
func (c *Collection) With(s Set, text string) Set {
	c.mu.RLock()
	defer c.mu.RUnlock()
	if c.values == nil {
		return s
	}
	found := Set{values: c.pieces.cutIn(text)}
	for i := 0; i+indexed <= len(text); i++ {
		for _, n := range c.lengths[text[i:i+indexed]] {
			if i+n <= len(text) && c.values[text[i:i+n]] {
				found.values = append(found.values, text[i:i+n])
			}
		}
	}
	if found.values == nil {
		return s
	}
	return Union(s, found)
}
