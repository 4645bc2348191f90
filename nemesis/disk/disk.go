// Package disk makes the disk slow, failing or full for individual processes while
// they run, and makes it lose what they have not synced. It needs no privilege and
// affects no other processes.
//
// A process that is started with a [Control] as a patch (see
// [github.com/lockcheck/lockcheck/internal/sys/execstop]) has a seccomp filter,
// which passes certain system calls to this program. This program lets each
// call continue at once or later, or answers it with an error. The filter also
// applies to everything that the process forks and executes.
//
// A [Behaviour] applies only to the usual calls that write and sync: not to O_DSYNC,
// asynchronous I/O, or the kernel's write-back. A call that "fails" is never
// executed, so written data stays in the page cache; a real disk may lose it.
//
// If this program ends, pending calls fail with ENOSYS. That is harmless, since
// servers do not outlive the harness.
package disk

import (
	"errors"
	"fmt"
	"os"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

// MaxDelay is the longest delay of a sync.
const MaxDelay = time.Minute

// Options say which behaviours the disk supports.
type Options struct {
	// Writes intercepts writes too, which [Behaviour.Full] needs. Each
	// write to a file or a socket then costs a round trip to this program,
	// even while the disk is healthy.
	Writes bool
	// Data is a folder whose files can lose power, see [Control.LosePower]; "" for none. It
	// needs Writes.
	Data string
}

// Behaviour is how a disk behaves. The zero value is a healthy disk.
type Behaviour struct {
	// Delay delays each sync (fsync, fdatasync, sync_file_range, syncfs, msync, sync)
	// by this time.
	Delay time.Duration
	// Fail is the error that each sync returns after Delay. The kernel does not execute
	// such a sync. 0 means no error.
	Fail syscall.Errno
	// Full makes each write to a regular file fail with ENOSPC, except
	// standard output and error. Even overwriting old data fails, as on a full
	// copy-on-write file system.
	Full bool
}

// Counts holds the numbers of intercepted system calls since [New].
type Counts struct {
	Syncs   int64 // all syncs
	Delayed int64 // delayed syncs
	Failed  int64 // failed syncs
	Writes  int64 // to files and sockets
	Refused int64 // writes that failed for lack of space
}

// Control is the disk of all processes that were started with it. It may be
// used concurrently.
type Control struct {
	options Options
	cache   cache

	mu        sync.Mutex
	behaviour Behaviour
	changed   chan struct{} // closed when behaviour is replaced
	held      *sync.WaitGroup
	listeners []*os.File
	ours      *os.File // with theirs, the socket pair that passes listeners to this program
	theirs    *os.File
	closed    bool
	serving   sync.WaitGroup

	syncs, delayed, failed, writes, refused atomic.Int64
}

// Set changes how the disk behaves. It releases delayed calls at once, and
// returns when they have continued.
func (c *Control) Set(b Behaviour) error {
	if b.Delay < 0 || b.Delay > MaxDelay {
		return fmt.Errorf("sync delay %v: must be from 0 to %v", b.Delay, MaxDelay)
	}
	if b.Full && !c.options.Writes {
		return errors.New("cannot make the disk full: these processes were started without interception of their writes")
	}
	c.mu.Lock()
	if c.closed {
		c.mu.Unlock()
		return os.ErrClosed
	}
	held := c.replace(b)
	c.mu.Unlock()
	held.Wait()
	return nil
}

// replace sets the behaviour and releases delayed calls. The caller must hold c.mu. After
// unlocking it, the caller must wait for the returned group.
func (c *Control) replace(b Behaviour) *sync.WaitGroup {
	held := c.held
	close(c.changed)
	c.behaviour, c.changed, c.held = b, make(chan struct{}), new(sync.WaitGroup)
	return held
}

// Counts returns the numbers of intercepted calls so far.
func (c *Control) Counts() Counts {
	return Counts{c.syncs.Load(), c.delayed.Load(), c.failed.Load(), c.writes.Load(), c.refused.Load()}
}

// Close releases the control. Call it after the processes have ended:
// intercepted calls of a running process fail with ENOSYS.
func (c *Control) Close() error {
	c.mu.Lock()
	if c.closed {
		c.mu.Unlock()
		return nil
	}
	c.closed = true
	held := c.replace(Behaviour{})
	files := append(c.listeners, c.ours, c.theirs)
	c.mu.Unlock()
	held.Wait()
	var errs []error
	for _, f := range files {
		if err := f.Close(); err != nil && !errors.Is(err, os.ErrClosed) {
			errs = append(errs, err)
		}
	}
	c.serving.Wait()
	c.cache.mu.Lock()
	defer c.cache.mu.Unlock()
	c.cache.clear()
	return errors.Join(errs...)
}
