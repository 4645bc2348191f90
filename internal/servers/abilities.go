package servers

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// Clock is a Program that can be asked what its clock shows.
type Clock interface {
	Time(context.Context) (time.Time, error)
}

// TimeSource returns a function that asks the server for its time, or nil if the server
// cannot report it.
func (n *Node) TimeSource() func(context.Context) (time.Time, error) {
	if c, ok := n.program.(Clock); ok {
		return c.Time
	}
	return nil
}

// Evicter is a Program that drops keys when its memory is full. See [Node.LimitMemory].
type Evicter interface {
	LimitMemory(context.Context) (evicted int64, err error)
	FreeMemory(context.Context) error
}

// LimitMemory makes the server evict all its keys, and then leaves it little memory for
// new ones, so that it may evict any key to store another. It returns the number of
// evicted keys. FreeMemory undoes it.
func (n *Node) LimitMemory(ctx context.Context) (int64, error) {
	e, err := able[Evicter](n, "evicts no keys")
	if err != nil {
		return 0, err
	}
	evicted, err := e.LimitMemory(ctx)
	if err != nil {
		return 0, fmt.Errorf("%s: %w", n.Name(), err)
	}
	return evicted, nil
}

// FreeMemory restores the memory settings that the server was started
// with.
func (n *Node) FreeMemory(ctx context.Context) error {
	e, err := able[Evicter](n, "evicts no keys")
	if err != nil {
		return err
	}
	if err := e.FreeMemory(ctx); err != nil {
		return fmt.Errorf("%s: %w", n.Name(), err)
	}
	return nil
}

// SessionEnder is a Program that ends sessions on request. See [Node.EndSessions].
type SessionEnder interface {
	EndSessions(ctx context.Context, application string) (pids []int, err error)
}

// EndSessions ends the sessions of an application. It returns the ids of their server
// processes once these are gone.
func (n *Node) EndSessions(ctx context.Context, application string) ([]int, error) {
	e, err := able[SessionEnder](n, "ends no sessions on request")
	if err != nil {
		return nil, err
	}
	pids, err := e.EndSessions(ctx, application)
	if err != nil {
		return nil, fmt.Errorf("end the sessions of %q at %s: %w", application, n.Name(), err)
	}
	return pids, nil
}

// Divider is a Program that keeps the data of runs apart. See [Node.GuestURL].
type Divider interface {
	NewDatabase(context.Context) (url string, err error)
}

// GuestURL returns the address for one more run on a [Software.Shareable] server. The run gets a
// database of its own if the server has databases.
func (n *Node) GuestURL(ctx context.Context) (string, error) {
	d, ok := n.program.(Divider)
	if !ok {
		return n.instance.url(), nil
	}
	url, err := d.NewDatabase(ctx)
	if err != nil {
		return "", fmt.Errorf("create a database on %s: %w", n.Name(), err)
	}
	return url, nil
}

// able returns the node's program if it has the ability T. Otherwise the error wraps
// [errors.ErrUnsupported], and lack says what is missing.
func able[T any](n *Node, lack string) (T, error) {
	p, ok := n.program.(T)
	if !ok {
		return p, fmt.Errorf("%s is %s, which %s: %w", n.Name(), n.Software(), lack, errors.ErrUnsupported)
	}
	return p, nil
}
