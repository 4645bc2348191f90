package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/history"
)

// Hello is a client's description of itself, sent when it is opened.
type Hello struct {
	Protocol      int
	Name          string
	Version       string
	Capabilities  []string
	Permits       int           // of a semaphore; 0 for other locks
	ProductionTTL time.Duration // lease with which the lock is deployed; 0 if it is not stated
	Measures      bool          // the client answers Measure
	Ends          bool          // the client answers End
}

// Can reports whether the client declared the capability.
func (h Hello) Can(capability string) bool { return slices.Contains(h.Capabilities, capability) }

// CheckKind returns an error unless the capabilities and the permits describe one kind of lock.
func (h Hello) CheckKind() error {
	switch {
	case h.Can(CanCount) && h.Can(CanShare):
		return errors.New(`it declares both "shared" and "semaphore", but a lock is a read-write lock or a semaphore, not both`)
	case h.Can(CanCount) && h.Permits < 1:
		return errors.New(`it declares "semaphore", so its response to open needs "permits", a whole number of at least 1`)
	case !h.Can(CanCount) && h.Permits != 0:
		return errors.New(`it states "permits", but does not declare "semaphore"`)
	}
	return nil
}

// ProductionLease returns the production lease in an answer to open, or 0 if it states none.
func (r Response) ProductionLease() (time.Duration, error) {
	if r.ProductionTTL == nil {
		return 0, nil
	}
	const longest = math.MaxInt64 / int64(time.Millisecond)
	stated := *r.ProductionTTL
	if stated < 1 || stated > longest {
		return 0, fmt.Errorf(`its "production_ttl_ms" is %d: state the lease that the lock has in production in milliseconds, such as 30000, or leave the field out`, stated)
	}
	return time.Duration(stated) * time.Millisecond, nil
}

// OpenOptions say what a client connects to.
type OpenOptions struct {
	Servers     []backends.Endpoint
	TTL         time.Duration // lease to request
	ResourceDSN string        // database of the resource, if it is in Postgres
	Suffix      string        // added to the name that the client is told; histories do not contain it
}

// Open connects the client to the servers. The history does not record it.
func (c *Conversation) Open(ctx context.Context, o OpenOptions) (Hello, error) {
	h, err := c.greet(ctx, o)
	if err != nil {
		return Hello{}, fmt.Errorf("open client %s: %w", c.name, err)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.hello = h
	return h, nil
}

func (c *Conversation) greet(ctx context.Context, o OpenOptions) (Hello, error) {
	n, err := c.send(ctx, Request{
		F:           "open",
		Protocol:    Version,
		Process:     c.process + o.Suffix,
		Servers:     o.Servers,
		TTL:         o.TTL.Milliseconds(),
		ResourceDSN: o.ResourceDSN,
		Via:         c.via,
	})
	if err != nil {
		return Hello{}, err
	}
	if _, err := n.Wait(ctx); err != nil {
		return Hello{}, err
	}
	r := n.response
	if r.Type != history.OK {
		return Hello{}, errors.New(cmp.Or(r.Error, "it answered "+string(r.Type)))
	}
	if r.Protocol != Version {
		return Hello{}, fmt.Errorf("it speaks protocol %d, wanted %d (see https://github.com/lockcheck/lockcheck/blob/main/docs/client-protocol.md)", r.Protocol, Version)
	}
	h := Hello{Protocol: r.Protocol, Name: c.secrets.Hide(r.Name), Version: c.secrets.Hide(r.Version), Capabilities: r.Capabilities, Permits: r.Permits, Measures: r.Measures, Ends: r.Ends}
	if h.ProductionTTL, err = r.ProductionLease(); err != nil {
		return Hello{}, err
	}
	return h, h.CheckKind()
}
