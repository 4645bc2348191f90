// Package etcd implements locks on an etcd cluster: the mutex and the election of
// etcd's own client library, and the transaction that people write without it. In
// each of them, a lock is a key attached to a lease that a session keeps alive.
//
// Every acquire has its own session, that is, a lease and a key that no other
// acquire uses. So a lost session is never used again. A late release cannot delete
// the key of a newer grant either, as it can when one session locks twice
// (etcd-io/etcd#22082). The fencing token is the create revision of the key, which
// rises from grant to grant.
package etcd

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/url"
	"slices"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"go.uber.org/zap"
	"google.golang.org/grpc"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/servers/address"
	"github.com/lockcheck/lockcheck/internal/servers/catalog"
	_ "github.com/lockcheck/lockcheck/internal/servers/etcd/embedded" // for machines where etcd is not installed
)

// loginTimeout limits the login, for which the library would wait for ever.
const loginTimeout = 5 * time.Second

func init() { register("etcd", lockMutex) }

// register registers a backend that takes the lock with l.
func register(name string, l locker) {
	catalog.Register(name, func(ctx context.Context, c backends.Config) (backends.Client, error) { return open(ctx, c, l) }, observe)
}

// locker takes the lock named name with the session's lease. If wait is set, it
// waits until ctx ends, else it tries once. The error is errBusy if somebody else
// holds the lock. The owner returned is the key that was created.
type locker func(ctx context.Context, s *concurrency.Session, name string, wait bool) (owner, error)

var errBusy = concurrency.ErrLocked

// owner is the key of a grant, with its create revision.
type owner struct {
	key      string
	revision int64
}

// exists returns the condition that the key of this grant still exists.
func (o owner) exists() clientv3.Cmp {
	return clientv3.Compare(clientv3.CreateRevision(o.key), "=", o.revision)
}

// client is not safe for concurrent use; backends.Client does not require it.
type client struct {
	cli  *clientv3.Client
	lock locker
	ttl  int64           // seconds
	held map[string]hold // by key
}

// hold is what the client knows about its grant.
type hold struct {
	session *concurrency.Session
	owner   owner
}

// dial returns a client of the cluster. It connects on first use.
func dial(c backends.Config) (*clientv3.Client, error) {
	c = c.WithOrigins()
	urls := c.URLs("etcd")
	if len(urls) == 0 {
		return nil, errors.New("the etcd lock needs an etcd server, got none")
	}
	if u, err := address.Parse(urls[0]); err == nil && u.AsksForTLS() && u.Scheme != "https" {
		return nil, errors.New("etcd's client encrypts only for URLs that begin with https://")
	}
	cli, err := clientv3.New(ClientConfig(urls, c.Dial))
	if err != nil {
		return nil, fmt.Errorf("etcd: %w", err)
	}
	return cli, nil
}

// ClientConfig returns a configuration for etcd's client library. The client writes no log, and
// connects with dial. If dial is nil, it connects over the machine's network. It logs in with
// the user and password of the URLs, if they have any.
func ClientConfig(urls []string, dial func(ctx context.Context, network, addr string) (net.Conn, error)) clientv3.Config {
	if dial == nil {
		dial = new(net.Dialer).DialContext
	}
	config := clientv3.Config{
		Endpoints: slices.Clone(urls),
		Logger:    zap.NewNop(),
		DialOptions: []grpc.DialOption{grpc.WithContextDialer(func(ctx context.Context, addr string) (net.Conn, error) {
			return dial(ctx, "tcp", addr)
		})},
	}
	for i, text := range urls {
		if u, err := url.Parse(text); err == nil && u.User != nil {
			config.Username = u.User.Username()
			config.Password, _ = u.User.Password()
			config.DialTimeout = loginTimeout
			u.User = nil
			config.Endpoints[i] = u.String()
		}
	}
	return config
}

func open(ctx context.Context, c backends.Config, l locker) (backends.Client, error) {
	if c.TTL <= 0 {
		return nil, fmt.Errorf("the etcd lock needs a TTL, got %v", c.TTL)
	}
	cli, err := dial(c)
	if err != nil {
		return nil, err
	}
	if _, err := cli.Get(ctx, "lockcheck"); err != nil { // a read through consensus proves that there is a leader
		cli.Close()
		return nil, fmt.Errorf("etcd at %v: %w", cli.Endpoints(), err)
	}
	return &client{
		cli:  cli,
		lock: l,
		ttl:  int64((c.TTL + time.Second - 1) / time.Second),
		held: map[string]hold{},
	}, nil
}

func (c *client) Acquire(ctx context.Context, key string, wait time.Duration) (backends.Grant, error) {
	invoked := time.Now()
	lease, err := c.cli.Grant(ctx, c.ttl)
	if err != nil {
		return backends.Grant{}, backends.Failed(err) // a lease alone locks nothing
	}
	session, err := concurrency.NewSession(c.cli, concurrency.WithLease(lease.ID))
	if err != nil {
		return backends.Grant{}, backends.Failed(err)
	}
	promised := time.Duration(lease.TTL) * time.Second
	o, err := c.take(ctx, session, key, wait)
	if err != nil {
		return backends.Grant{}, c.abandon(ctx, session, err)
	}
	if since := time.Since(invoked); since > promised/2 {
		// After a long wait, the client does not know how much of the lease is left. A
		// renewal tells it.
		renewed := time.Now()
		r, err := c.cli.KeepAliveOnce(ctx, lease.ID)
		if err != nil {
			return backends.Grant{}, c.abandon(ctx, session, err)
		}
		promised = renewed.Sub(invoked) + time.Duration(r.TTL)*time.Second
	}
	if h, ok := c.held[key]; ok {
		h.session.Orphan() // it must have been lost, or there would be no second grant
	}
	c.held[key] = hold{session, o}
	return backends.Grant{Token: &o.revision, TTL: promised}, nil
}

// take takes the lock. It waits for up to wait, while the session lasts.
func (c *client) take(ctx context.Context, session *concurrency.Session, key string, wait time.Duration) (owner, error) {
	if wait <= 0 {
		return c.lock(ctx, session, key, false)
	}
	waiting, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	stop := context.AfterFunc(session.Ctx(), cancel)
	defer stop()
	o, err := c.lock(waiting, session, key, true)
	if err == nil || ctx.Err() != nil {
		return o, err
	}
	if errors.Is(waiting.Err(), context.DeadlineExceeded) {
		// The network may be down, so only an answer proves that another client holds the lock.
		return c.lock(ctx, session, key, false)
	}
	if session.Ctx().Err() != nil {
		return owner{}, fmt.Errorf("the session ended while the client waited for the lock: %w", err)
	}
	return owner{}, err
}

// abandon ends the session of an acquire that failed with err, and returns that error. If
// it can revoke the lease, nothing is left of the acquire, and the error says so.
// Otherwise the lease ends after the TTL, since nothing keeps it alive.
func (c *client) abandon(ctx context.Context, session *concurrency.Session, err error) error {
	session.Orphan()
	if ctx.Err() != nil {
		return err
	}
	_, revoked := c.cli.Revoke(ctx, session.Lease())
	if revoked != nil && !errors.Is(revoked, rpctypes.ErrLeaseNotFound) {
		return fmt.Errorf("%v; revoking its lease also failed: %w", err, revoked)
	}
	if errors.Is(err, errBusy) {
		return backends.ErrBusy
	}
	return backends.Failed(err)
}

// Renew extends the lease at once. The session also renews it in the background, three
// times per TTL.
func (c *client) Renew(ctx context.Context, key string) (backends.Grant, error) {
	h, ok := c.held[key]
	if !ok {
		return backends.Grant{}, backends.ErrNotHeld
	}
	r, err := c.cli.KeepAliveOnce(ctx, h.session.Lease())
	if errors.Is(err, rpctypes.ErrLeaseNotFound) {
		return backends.Grant{}, backends.ErrNotHeld
	}
	if err != nil {
		return backends.Grant{}, err
	}
	exists, err := c.cli.Txn(ctx).If(h.owner.exists()).Commit() // the lease outlives a key that somebody has deleted
	if err != nil {
		return backends.Grant{}, err
	}
	if !exists.Succeeded {
		return backends.Grant{}, backends.ErrNotHeld
	}
	return backends.Grant{Token: &h.owner.revision, TTL: time.Duration(r.TTL) * time.Second}, nil
}

func (c *client) Release(ctx context.Context, key string) error {
	return release(ctx, c.cli, c.held, key)
}

// release ends a grant and removes it from held. It deletes only the key of this grant,
// and learns whether the key still existed. The library's Unlock deletes by name, and
// neither Unlock nor Resign reports whether the key existed.
func release(ctx context.Context, cli *clientv3.Client, held map[string]hold, key string) error {
	h, ok := held[key]
	if !ok {
		return backends.ErrNotHeld
	}
	h.session.Orphan() // without keepalives, the lock becomes free even if the release is lost
	r, err := cli.Txn(ctx).If(h.owner.exists()).Then(clientv3.OpDelete(h.owner.key)).Commit()
	if err != nil {
		return err // keep the grant: releasing again is safe
	}
	delete(held, key)
	// The lease no longer holds anything. If it cannot be revoked, it expires.
	_, _ = cli.Revoke(ctx, h.session.Lease())
	if !r.Succeeded {
		return backends.ErrNotHeld
	}
	return nil
}

// Check reports whether the library believes that the session is alive.
func (c *client) Check(_ context.Context, key string) (bool, error) {
	h, ok := c.held[key]
	if !ok {
		return false, nil
	}
	select {
	case <-h.session.Done():
		return false, nil
	default:
		return true, nil
	}
}

// Lost returns a channel that closes when the session is known to have ended.
func (c *client) Lost(key string) <-chan struct{} { return c.held[key].session.Done() }

func (c *client) Close() error { return c.cli.Close() }
