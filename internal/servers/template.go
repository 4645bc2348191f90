package servers

import (
	"crypto/rand"
	"errors"
	"net/url"
	"os"
	"path/filepath"

	"github.com/lockcheck/lockcheck/internal/sys/guard"
)

// TemplatesVariable is the environment variable that names a folder in which
// processes share templates. `make test` sets it, because making one takes seconds.
const TemplatesVariable = "LOCKCHECK_TEST_TEMPLATES"

// temporaryTemplate is a folder that only one cache uses.
type temporaryTemplate string

func (t temporaryTemplate) Close() error { return guard.RemoveDir(string(t)) }

// Template returns a folder with the initialised data of a server, which callers must only copy. Unless the cache
// or another process has one for key, fill gets an empty folder. copyTree must create its target.
func (c *Cache) Template(key string, fill func(dir string) error, copyTree func(from, to string) error) (string, error) {
	folder := os.Getenv(TemplatesVariable)
	shared := filepath.Join(folder, url.PathEscape(key))
	if _, err := os.Stat(shared); folder != "" && err == nil {
		return shared, nil
	}
	t, err := Cached(c, "template of "+key, func() (temporaryTemplate, error) {
		dir, err := guard.TempDir()
		if err != nil {
			return "", err
		}
		if err := fill(dir); err != nil {
			return "", errors.Join(err, guard.RemoveDir(dir))
		}
		// Sharing only saves time, so it may fail, as it does if another process was faster.
		if partial := filepath.Join(folder, rand.Text()); folder != "" && (copyTree(dir, partial) != nil || os.Rename(partial, shared) != nil) {
			_ = os.RemoveAll(partial)
		}
		return temporaryTemplate(dir), nil
	})
	return string(t), err
}
