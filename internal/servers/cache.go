package servers

import (
	"errors"
	"io"
	"sync"
)

// Cache keeps the results of expensive steps, such as the version of a program in an image,
// or an initialised data folder. Several runtimes may share it, even at the same time.
type Cache struct {
	mu      sync.Mutex
	results map[string]any
}

// NewCache returns an empty cache. The caller must close it.
func NewCache() *Cache { return &Cache{results: map[string]any{}} }

// Cached returns the result for key, and calls make if there is none. make must not use
// the cache. A result that is an [io.Closer] is closed with the cache.
func Cached[T any](c *Cache, key string, make func() (T, error)) (T, error) {
	// Hold the lock during make, so that other callers wait instead of repeating the work.
	c.mu.Lock()
	defer c.mu.Unlock()
	if result, ok := c.results[key].(T); ok {
		return result, nil
	}
	result, err := make()
	if err == nil {
		c.results[key] = result
	}
	return result, err
}

// Close closes and forgets all results. The cache can be used again.
func (c *Cache) Close() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	var err error
	for _, result := range c.results {
		if closer, ok := result.(io.Closer); ok {
			err = errors.Join(err, closer.Close())
		}
	}
	clear(c.results)
	return err
}
