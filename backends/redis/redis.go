// Package redis implements the lock on a single Redis server. It uses SET key value
// NX PX ttl with a random value for each acquire, and scripts that compare the value
// before they renew or delete.
//
// It follows https://redis.io/docs/latest/develop/clients/patterns/distributed-locks/
// for one instance. Its grants carry no fencing token: the value is not ordered.
//
// The same client also runs on other servers: one that writes an append-only file,
// one with an asynchronous replica that the harness or Sentinel promotes, one
// that waits for its replica, and a Redis Cluster.
package redis

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/client/owner"
	"github.com/lockcheck/lockcheck/internal/servers/catalog"
)

func init() {
	for _, name := range []string{"redis", "redis-aof-everysec", "redis-aof-always"} {
		catalog.Register(name, open, observe)
	}
	backends.RegisterAlias(catalog.Volatile, "redis")
}

// leases implements [backends.LeaseService] on a server. It is not safe for concurrent use.
type leases struct {
	server  server
	process string
	ttl     time.Duration
	own     server // deletes only the client's own values, whatever server does
	// stray lists, by key, the values that acquires of unknown outcome may have left on the
	// server.
	stray map[string][]string
}

// server is a [Server] or a wrapper around it.
type server interface {
	Set(ctx context.Context, key, value string, ttl time.Duration) (bool, error)
	Delete(ctx context.Context, key, value string) (bool, error)
	Extend(ctx context.Context, key, value string, ttl time.Duration) (bool, error)
	Close() error
}

func open(ctx context.Context, c backends.Config) (backends.Client, error) {
	s, err := dialOnly(c)
	if err != nil {
		return nil, err
	}
	if err := prepare(ctx, s, c); err != nil {
		return nil, err
	}
	return pool{leaseClient(s, s, c.Process, c.TTL), s, c.TTL}, nil
}

// pool is a [backends.MultiActor] whose actors share the connections to a server.
type pool struct {
	*backends.LeaseClient
	server *Server
	ttl    time.Duration
}

func (p pool) Actor(name string) backends.Client { return leaseClient(p.server, p.server, name, p.ttl) }

// openAround returns a client of the only server, wrapped by around.
func openAround(ctx context.Context, c backends.Config, around func(*Server) server) (backends.Client, error) {
	s, err := dialOnly(c)
	if err != nil {
		return nil, err
	}
	return newClient(ctx, s, around(s), c)
}

func dialOnly(c backends.Config) (*Server, error) {
	c = c.WithOrigins()
	urls := c.URLs("redis")
	if len(urls) != 1 {
		return nil, fmt.Errorf("the redis lock needs one redis server, got %d", len(urls))
	}
	return Dial(urls[0], c.Dial)
}

// newClient returns a client once the server answers. If the server does not answer,
// newClient closes s.
func newClient(ctx context.Context, s *Server, around server, c backends.Config) (backends.Client, error) {
	if err := prepare(ctx, s, c); err != nil {
		return nil, err
	}
	return leaseClient(s, around, c.Process, c.TTL), nil
}

// prepare closes s and returns an error, unless the TTL is usable and the server answers.
func prepare(ctx context.Context, s *Server, c backends.Config) error {
	if c.TTL < time.Millisecond {
		s.Close()
		return fmt.Errorf("the redis lock needs a TTL of at least 1ms, got %v", c.TTL)
	}
	if err := s.Ping(ctx); err != nil {
		s.Close()
		return fmt.Errorf("redis at %s: %w", s.addr, err)
	}
	return nil
}

func leaseClient(s, around server, name string, ttl time.Duration) *backends.LeaseClient {
	ttl = ttl.Truncate(time.Millisecond)
	return backends.NewLeaseClient(&leases{around, name, ttl, s, map[string][]string{}}, ttl)
}

func (l *leases) Take(ctx context.Context, key string) (value string, token *int64, err error) {
	l.clean(ctx, key)
	value = owner.New(l.process)
	set, err := l.server.Set(ctx, key, value, l.ttl)
	switch {
	case err != nil && !backends.IsFailed(err):
		l.stray[key] = append(l.stray[key], value)
	case err == nil && !set:
		err = backends.ErrBusy
	}
	return value, nil, err
}

// clean deletes the stray values of a key before the next acquire. If it cannot reach the
// server, they expire after the TTL.
func (l *leases) clean(ctx context.Context, key string) {
	for len(l.stray[key]) > 0 {
		if _, err := l.own.Delete(ctx, key, l.stray[key][0]); err != nil {
			return
		}
		l.stray[key] = l.stray[key][1:]
	}
	delete(l.stray, key)
}

func (l *leases) Extend(ctx context.Context, key, value string) error {
	return checkHeld(l.server.Extend(ctx, key, value, l.ttl))
}

func (l *leases) Free(ctx context.Context, key, value string) error {
	return checkHeld(l.server.Delete(ctx, key, value))
}

func (l *leases) Close() error { return l.server.Close() }

// checkHeld returns ErrNotHeld if the server did not have the value.
func checkHeld(had bool, err error) error {
	if err == nil && !had {
		return backends.ErrNotHeld
	}
	return err
}

// Server provides the lock's operations, each atomic on the server. It is safe for
// concurrent use. If [backends.IsFailed] returns true for an error, the operation had
// no effect. After any other error, the outcome is unknown.
type Server struct {
	rdb  redis.UniversalClient
	addr string // for messages
}

// PoolSize is an option for the client library. A client needs only one connection
// at a time. But after PoolSize failed dials, the library dials only once a
// second, so it would notice too late that a server is back.
const PoolSize = 10000

// Dial returns the server at a URL. It connects on first use, with dial. If dial is nil, it
// connects over the machine's network.
func Dial(url string, dial backends.Dialer) (*Server, error) {
	o, err := Options(url, dial)
	if err != nil {
		return nil, err
	}
	return &Server{redis.NewClient(o), o.Addr}, nil
}

// Options returns the settings with which [Dial] uses the client library.
func Options(url string, dial backends.Dialer) (*redis.Options, error) {
	o, err := redis.ParseURL(url)
	if err != nil {
		return nil, fmt.Errorf("redis: %w", err)
	}
	// An unseen retry would turn success into failure: the key of the first try
	// would block the second.
	o.MaxRetries = -1
	// Otherwise a deadline would not end a running command.
	o.ContextTimeoutEnabled = true
	o.PoolSize = PoolSize
	o.DialerRetries = 1
	o.DisableIdentity = true
	o.Dialer = encrypted(dial, o.TLSConfig)
	o.MaintNotificationsConfig = NoNotifications()
	return o, nil
}

// encrypted returns a dialer that connects with dial, and then starts TLS unless config is nil.
// go-redis ignores its TLS settings when it is given a dialer. A nil dial means the machine's network.
func encrypted(dial backends.Dialer, config *tls.Config) backends.Dialer {
	if dial == nil {
		dial = new(net.Dialer).DialContext
	}
	if config == nil {
		return dial
	}
	return func(ctx context.Context, network, addr string) (net.Conn, error) {
		plain, err := dial(ctx, network, addr)
		if err != nil {
			return nil, err
		}
		config := config.Clone()
		config.ServerName, _, _ = net.SplitHostPort(addr) // dial has accepted it
		conn := tls.Client(plain, config)
		if err := conn.HandshakeContext(ctx); err != nil {
			plain.Close()
			return nil, &net.OpError{Op: "dial", Net: network, Err: err} // no command was sent
		}
		return conn, nil
	}
}

// Set sets key to value for ttl, in whole milliseconds, unless the key exists. It
// reports whether it set the key.
func (s *Server) Set(ctx context.Context, key, value string, ttl time.Duration) (bool, error) {
	set, err := s.rdb.SetNX(ctx, key, value, ttl).Result()
	return set, Outcome(err)
}

var compareAndDelete = redis.NewScript(`
if redis.call("get", KEYS[1]) == ARGV[1] then
	return redis.call("del", KEYS[1])
end
return 0`)

// Delete deletes key if it has the value, and reports whether it did.
func (s *Server) Delete(ctx context.Context, key, value string) (bool, error) {
	n, err := compareAndDelete.Run(ctx, s.rdb, []string{key}, value).Int()
	return n == 1, Outcome(err)
}

var compareAndExpire = redis.NewScript(`
if redis.call("get", KEYS[1]) == ARGV[1] then
	return redis.call("pexpire", KEYS[1], ARGV[2])
end
return 0`)

// Extend sets the time to live of key if it has the value, and reports whether it
// did.
func (s *Server) Extend(ctx context.Context, key, value string, ttl time.Duration) (bool, error) {
	n, err := compareAndExpire.Run(ctx, s.rdb, []string{key}, value, ttl.Milliseconds()).Int()
	return n == 1, Outcome(err)
}

// Ping returns an error unless the server answers.
func (s *Server) Ping(ctx context.Context) error { return s.rdb.Ping(ctx).Err() }

// Close ends the connection.
func (s *Server) Close() error { return s.rdb.Close() }

// Outcome marks an error with [backends.Failed] if the command had no effect: the server
// answered with an error, or was not reached.
func Outcome(err error) error {
	if err == nil {
		return nil
	}
	if _, refused := errors.AsType[redis.Error](err); refused || backends.NotDialed(err) {
		return backends.Failed(err)
	}
	return err
}
