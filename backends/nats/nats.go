// Package nats implements the lock that most people build on a key-value bucket of NATS.
// Create takes the lock, since only one client can create a key. Update extends the lease
// and Delete releases the lock, both only if nobody has changed the key since. The bucket
// deletes every key that was not updated for the TTL.
//
// What it promises, on servers that sync every write: one client at a time has the
// lease. The revision that Create returns is a fencing token: it rises from grant to grant,
// since the server counts all changes to the bucket.
//
// Several servers keep copies of the bucket. If the bucket's leader dies, nobody can take or renew
// a lease until the other servers elect a new one, which takes 4 to 9 seconds. After a lost reply,
// the client reads its key, perhaps from a server that lags behind. In that case, the client may
// give up a lease that it still has.
//
// The lease is the TTL of the bucket, not that of the key: Update cannot extend the TTL of
// a key, but removes it (nats-io/nats.go#1994). So each TTL has a bucket of its own, which
// stays on the server, and clients with different TTLs do not exclude each other. The
// server measures the TTL by its wall clock: if that jumps, leases can end early.
//
// The library's buffer for requests while it is disconnected is off. With it, a lock could
// be taken long after the acquire was given up.
package nats

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"regexp"
	"strings"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/client/owner"
	"github.com/lockcheck/lockcheck/internal/servers/address"
	_ "github.com/lockcheck/lockcheck/internal/servers/nats/embedded" // for machines where NATS is not installed
	"github.com/lockcheck/lockcheck/internal/sys/safename"
)

const (
	defaultNodes   = 3
	minTTL         = 100 * time.Millisecond // of a bucket
	connectTimeout = 10 * time.Second       // the library's 2 seconds are too short for a busy machine
	bucketTimeout  = 30 * time.Second       // outlasts three elections of a leader
	attemptTimeout = 5 * time.Second        // the library's default for a request
)

func init() {
	b := backends.Backend{
		Name:    "nats",
		Summary: "a key in a NATS key-value bucket that has a TTL. A client acquires with `Create`, renews with `Update` and releases with `Delete`",
		Servers: servers(map[string]string{"sync_interval": "always"}),
		Nodes:   []int{defaultNodes, 1, 5},
		Open:    open,
		Observe: observe,
		MinTTL:  func(backends.Options) time.Duration { return minTTL },
		Traits:  []string{backends.Lease, backends.Token},
	}
	backends.Register(b)
	b.Name, b.Summary, b.Servers = "nats-default", "like `nats`, but the servers sync their files to disk only every two minutes, which is the default of NATS", servers(nil)
	backends.Register(b)
}

// servers returns a function for Backend.Servers.
func servers(options map[string]string) func(backends.Options) []backends.Server {
	return func(o backends.Options) []backends.Server {
		if o.Nodes == 1 {
			return []backends.Server{{Name: "nats", Software: "nats", Options: options}}
		}
		return backends.Cluster("nats", cmp.Or(o.Nodes, defaultNodes), options)
	}
}

// leases implements [backends.LeaseService] on a bucket. It is not safe for concurrent use.
type leases struct {
	*bucket
	process string
	// revisions has the last revision of each grant's key, by the key's value. After a change of
	// unknown outcome, it is missing or 0.
	revisions map[string]uint64
}

// bucket is a connection to the bucket whose keys end after a TTL.
type bucket struct {
	jetstream.KeyValue
	conn *nats.Conn
}

func dial(ctx context.Context, c backends.Config) (*bucket, error) {
	c = c.WithOrigins()
	urls := c.URLs("nats")
	if len(urls) == 0 {
		return nil, errors.New("the NATS lock needs a NATS server, got none")
	}
	if c.TTL < minTTL {
		return nil, fmt.Errorf("the NATS lock needs a TTL of at least %v, got %v", minTTL, c.TTL)
	}
	first, err := address.Parse(urls[0])
	if err != nil {
		return nil, err
	}
	conn, err := nats.Connect(strings.Join(urls, ","),
		func(o *nats.Options) error {
			o.Secure, o.SkipHostLookup = first.AsksForTLS(), true // c.Dial needs the names
			return nil
		},
		nats.SetCustomDialer(dialer(c.Dial)),
		nats.Timeout(connectTimeout),
		nats.IgnoreDiscoveredServers(), // they would be reached past the faults of a run
		nats.ReconnectBufSize(-1),
	)
	if err != nil {
		return nil, fmt.Errorf("NATS at %v: %w", urls, err)
	}
	b := &bucket{conn: conn}
	js, err := jetstream.New(conn)
	if err == nil {
		b.KeyValue, err = createBucket(ctx, js, jetstream.KeyValueConfig{
			Bucket: fmt.Sprintf("lockcheck-%d-ms", c.TTL.Milliseconds()), TTL: c.TTL.Truncate(time.Millisecond), Replicas: len(urls),
		})
	}
	if err != nil {
		conn.Close()
		return nil, fmt.Errorf("bucket on NATS at %v: %w", urls, err)
	}
	return b, nil
}

// createBucket creates a bucket, or opens it if it exists. A new cluster refuses a bucket with
// replicas until its servers know each other, and sometimes leaves the request unanswered.
// In both cases, createBucket tries again until bucketTimeout has passed.
func createBucket(ctx context.Context, js jetstream.JetStream, config jetstream.KeyValueConfig) (jetstream.KeyValue, error) {
	ctx, cancel := context.WithTimeout(ctx, bucketTimeout)
	defer cancel()
	for {
		b, err := askForBucket(ctx, js, config)
		unanswered := errors.Is(err, context.DeadlineExceeded)
		if !unanswered && !hasCode(err, noPeers) {
			return b, err
		}
		select {
		case <-time.After(10 * time.Millisecond):
		case <-ctx.Done():
			return nil, err
		}
	}
}

// askForBucket is one attempt of createBucket.
func askForBucket(ctx context.Context, js jetstream.JetStream, config jetstream.KeyValueConfig) (jetstream.KeyValue, error) {
	ctx, cancel := context.WithTimeout(ctx, attemptTimeout)
	defer cancel()
	b, err := js.CreateKeyValue(ctx, config)
	if errors.Is(err, jetstream.ErrBucketExists) { // with another number of replicas
		return js.KeyValue(ctx, config.Bucket)
	}
	return b, err
}

// noPeers is the server's error code for too few servers to store the replicas. The library has
// no name for it.
const noPeers jetstream.ErrorCode = 10005

// hasCode reports whether err is an answer of the server with this error code.
func hasCode(err error, code jetstream.ErrorCode) bool {
	var refusal *jetstream.APIError
	return errors.As(err, &refusal) && refusal.ErrorCode == code
}

// dialer makes a connection as the library wants it. Nil means over the machine's network.
type dialer backends.Dialer

func (d dialer) Dial(network, addr string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(context.Background(), connectTimeout)
	defer cancel()
	if d == nil {
		return new(net.Dialer).DialContext(ctx, network, addr)
	}
	return d(ctx, network, addr)
}

func (b *bucket) Close() error {
	b.conn.Close()
	return nil
}

func open(ctx context.Context, c backends.Config) (backends.Client, error) {
	b, err := dial(ctx, c)
	if err != nil {
		return nil, err
	}
	return backends.NewLeaseClient(&leases{b, c.Process, map[string]uint64{}}, c.TTL.Truncate(time.Millisecond)), nil
}

// validKey matches the keys that NATS allows.
var validKey = regexp.MustCompile(`^[-/=\w]+(\.[-/=\w]+)*$`)

// longestKey leaves room for the rest of a request's first line, which NATS limits to 4,096 bytes.
const longestKey = 3900

// nameOf returns the key of a lock in the bucket.
func nameOf(key string) string {
	if len(key) <= longestKey && validKey.MatchString(key) {
		return key
	}
	return safename.Hashed(key)
}

func (l *leases) Take(ctx context.Context, key string) (value string, token *int64, err error) {
	value = owner.New(l.process)
	revision, err := l.Create(ctx, nameOf(key), []byte(value))
	// If another client creates a deleted key first, and the bucket has replicas, the library does
	// not return ErrKeyExists.
	if errors.Is(err, jetstream.ErrKeyExists) || hasCode(err, jetstream.JSErrCodeStreamWrongLastSequenceConstant) {
		return "", nil, backends.ErrBusy
	}
	if err != nil {
		return "", nil, outcome(err)
	}
	l.revisions[value] = revision
	t := int64(revision)
	return value, &t, nil
}

// revision returns the revision of a grant's key. If that is unknown, it reads the key and
// compares the value.
func (l *leases) revision(ctx context.Context, key, value string) (uint64, error) {
	if r := l.revisions[value]; r > 0 {
		return r, nil
	}
	e, err := l.Get(ctx, nameOf(key))
	if errors.Is(err, jetstream.ErrKeyNotFound) || err == nil && string(e.Value()) != value {
		return 0, backends.ErrNotHeld
	}
	if err != nil {
		return 0, err
	}
	return e.Revision(), nil
}

func (l *leases) Extend(ctx context.Context, key, value string) error {
	r, err := l.revision(ctx, key, value)
	if err != nil {
		return err
	}
	r, err = l.Update(ctx, nameOf(key), []byte(value), r)
	l.revisions[value] = r // 0 after an error
	return outcome(err)
}

func (l *leases) Free(ctx context.Context, key, value string) error {
	r, err := l.revision(ctx, key, value)
	if err == nil {
		err = outcome(l.Delete(ctx, nameOf(key), jetstream.LastRevision(r)))
	}
	delete(l.revisions, value)
	return err
}

// outcome returns ErrNotHeld if the key's revision has changed. It marks an error with
// [backends.Failed] if no server got the request.
func outcome(err error) error {
	if errors.Is(err, jetstream.ErrKeyRevisionMismatch) {
		return backends.ErrNotHeld
	}
	if errors.Is(err, nats.ErrReconnectBufExceeded) || errors.Is(err, jetstream.ErrNoStreamResponse) {
		return backends.Failed(fmt.Errorf("no connection: %w", err))
	}
	return err
}

// observer reads the value of the key, which begins with the holder's name.
type observer struct{ *bucket }

func observe(ctx context.Context, c backends.Config) (backends.Observer, error) {
	b, err := dial(ctx, c)
	if err != nil {
		return nil, err
	}
	return observer{b}, nil
}

func (o observer) Holder(ctx context.Context, key string) (backends.Holder, error) {
	e, err := o.Get(ctx, nameOf(key))
	if errors.Is(err, jetstream.ErrKeyNotFound) {
		return backends.Holder{}, nil
	}
	if err != nil {
		return backends.Holder{}, fmt.Errorf("observe %s: %w", key, err)
	}
	return backends.Holder{Process: owner.Client(string(e.Value()))}, nil
}
