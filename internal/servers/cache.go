package servers

import (
	"errors"
	"sync"

	"github.com/lockcheck/lockcheck/internal/guard"
)

// Cache keeps the results of expensive steps: the versions of programs in images, and
// initialised Postgres clusters. Several runtimes may share it, even at the same time.
type Cache struct {
	mu        sync.Mutex
	binaries  map[string]Binary    // by image and program
	templates map[string]*template // by path of the server program
}

// NewCache returns an empty cache. The caller must close it.
func NewCache() *Cache {
	return &Cache{binaries: map[string]Binary{}, templates: map[string]*template{}}
}

// binary calls find once per key and caches the result.
func (c *Cache) binary(key string, find func() (Binary, error)) (Binary, error) {
	c.mu.Lock()
	bin, ok := c.binaries[key]
	c.mu.Unlock()
	if ok {
		return bin, nil
	}
	bin, err := find()
	if err != nil {
		return Binary{}, err
	}
	c.mu.Lock()
	c.binaries[key] = bin
	c.mu.Unlock()
	return bin, nil
}

// template returns an initialised Postgres cluster to copy. path names the server
// program or image. template calls make once per path.
func (c *Cache) template(path string, make func() (*template, error)) (*template, error) {
	// Hold the lock during make, so that other callers wait instead of making their own
	// cluster.
	c.mu.Lock()
	defer c.mu.Unlock()
	if t, ok := c.templates[path]; ok {
		return t, nil
	}
	t, err := make()
	if err != nil {
		return nil, err
	}
	c.templates[path] = t
	return t, nil
}

// Close removes all templates. The cache can be used again.
func (c *Cache) Close() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	var err error
	for path, t := range c.templates {
		if t.root != "" {
			err = errors.Join(err, guard.RemoveDir(t.root))
		}
		delete(c.templates, path)
	}
	return err
}
