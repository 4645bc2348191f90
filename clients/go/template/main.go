// Command template is an adapter to copy. Its lock is a locked file, which the system
// unlocks when the process ends. Replace everything about files.
package main

import (
	"context"
	"errors"
	"net/url"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"github.com/lockcheck/lockcheck/clients/go/adapter"
)

func main() {
	adapter.Main(adapter.Adapter{
		Name: "template", // add Module, the library's import path
		// What the lock can do: wait, token, lease, lost, deadline, reentrant,
		// and keepalive if it renews its lease by itself.
		// Add "exits" if the process ends on purpose after losing a lock.
		// Add "shutdown" if its method Close releases all locks, and "durable" if grants
		// survive a restart of the servers. A semaphore sets Permits.
		// Add "cancel" if its calls end with their context, "block" if it can wait for
		// adapter.Forever, and "confirms" if Release notices that the lock was gone.
		// The methods Renew, Check, AcquireShared and Actor add their capabilities.
		Capabilities: nil,
		Open:         open,
	})
}

type lock struct {
	dir  string
	held map[string]*os.File
}

// open connects one client. c.URLs are the servers, c.TTL is the lease to request. All
// clients connect at the same time.
func open(ctx context.Context, c adapter.Config) (adapter.Lock, error) {
	dir := filepath.Join(os.TempDir(), "my-locks")
	return &lock{dir, map[string]*os.File{}}, os.MkdirAll(dir, 0o700)
}

// Actor returns the lock for one goroutine. Share with the others what your program shares.
func (l *lock) Actor(string) adapter.Lock { return &lock{l.dir, map[string]*os.File{}} }

func (l *lock) Acquire(ctx context.Context, key string, wait time.Duration) (adapter.Grant, error) {
	f, err := os.Create(filepath.Join(l.dir, url.QueryEscape(key)))
	if err != nil {
		return adapter.Grant{}, err // the outcome is unknown
	}
	err = syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
	if errors.Is(err, syscall.EWOULDBLOCK) {
		f.Close()
		return adapter.Grant{}, adapter.ErrBusy // certainly not granted
	}
	if err == nil {
		l.held[key] = f
	}
	return adapter.Grant{}, err
}

func (l *lock) Release(ctx context.Context, key string) error {
	f := l.held[key]
	if f == nil {
		return adapter.ErrNotHeld // certainly not held
	}
	delete(l.held, key)
	return f.Close()
}
