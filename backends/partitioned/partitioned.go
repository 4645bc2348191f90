// Package partitioned assigns each key to one consumer instead of locking it. It
// uses a consumer group of Redis Streams. Each key has a stream with a single
// entry, and the client that receives this entry is the key's consumer.
//
// Acquire reads the entry, or claims it from a consumer that has been idle for the
// TTL, as a rebalancing group does (XAUTOCLAIM). Renewal shows that the consumer
// is not idle. Release acknowledges the entry and adds the next one, which goes to
// the first client that asks. A paused consumer does not learn that its key went to
// another one. As with a lock, its late write then takes effect, unless the resource can
// detect it. Entries contain no number that rises from one consumer to the next, so there
// is no fencing token.
package partitioned

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/lockcheck/lockcheck/backends"
	lock "github.com/lockcheck/lockcheck/backends/redis"
	"github.com/lockcheck/lockcheck/internal/servers/catalog"
)

func init() { catalog.Register("partitioned", open, nil) }

// group is the name of the only consumer group.
const group = "lockcheck"

// client implements [backends.LeaseService]. It is not safe for concurrent use.
type client struct {
	rdb      *redis.Client
	consumer string // unique to this client
	ttl      time.Duration
	made     map[string]bool // streams known to exist
}

func open(ctx context.Context, c backends.Config) (backends.Client, error) {
	p, err := connect(ctx, c)
	if err != nil {
		return nil, err
	}
	return backends.NewLeaseClient(p, p.ttl), nil
}

func connect(ctx context.Context, c backends.Config) (*client, error) {
	c = c.WithOrigins()
	urls := c.URLs("redis")
	if len(urls) != 1 {
		return nil, fmt.Errorf("the consumer group needs one redis server, got %d", len(urls))
	}
	if c.TTL < time.Millisecond {
		return nil, fmt.Errorf("the consumer group needs a TTL of at least 1ms, got %v", c.TTL)
	}
	o, err := lock.Options(urls[0], c.Dial)
	if err != nil {
		return nil, err
	}
	p := &client{
		rdb:      redis.NewClient(o),
		consumer: c.Process + "-" + rand.Text(),
		ttl:      c.TTL.Truncate(time.Millisecond),
		made:     map[string]bool{},
	}
	if err := p.rdb.Ping(ctx).Err(); err != nil {
		return nil, errors.Join(fmt.Errorf("redis at %s: %w", o.Addr, err), p.Close())
	}
	return p, nil
}

// first is the id of a stream's first entry. Redis accepts it only once, so clients that
// create the stream at the same time add only one entry.
const first = "0-1"

// make creates the stream of a key with its group and its entry, unless it exists.
func (p *client) make(ctx context.Context, key string) error {
	if p.made[key] {
		return nil
	}
	err := p.rdb.XAdd(ctx, &redis.XAddArgs{Stream: key, ID: first, Values: []string{"key", key}}).Err()
	if err != nil && !strings.Contains(err.Error(), "equal or smaller") {
		return err
	}
	err = p.rdb.XGroupCreate(ctx, key, group, "0").Err()
	if err != nil && !strings.HasPrefix(err.Error(), "BUSYGROUP") {
		return err
	}
	p.made[key] = true
	return nil
}

// Take returns the id of the entry that the client received.
func (p *client) Take(ctx context.Context, key string) (id string, token *int64, err error) {
	if err := p.make(ctx, key); err != nil {
		return "", nil, backends.Failed(fmt.Errorf("make the stream: %w", err)) // this assigns nothing
	}
	id, err = p.next(ctx, key)
	if err != nil {
		if strings.HasPrefix(err.Error(), "NOGROUP") {
			delete(p.made, key) // the server has lost the stream
		}
		// If the answer was lost, another client may claim the entry after the TTL.
		return "", nil, lock.Outcome(err)
	}
	if id == "" {
		err = backends.ErrBusy
	}
	return id, nil, err
}

// idle is how long an entry must have been idle, on the server's clock, to be sure
// that the TTL has passed. The server truncates both times to milliseconds.
func (p *client) idle() time.Duration { return p.ttl + time.Millisecond }

// next returns the id of the entry if this consumer receives it now: for the first
// time, or because its previous consumer was idle.
func (p *client) next(ctx context.Context, key string) (string, error) {
	read, err := p.rdb.XReadGroup(ctx, &redis.XReadGroupArgs{
		Group: group, Consumer: p.consumer, Streams: []string{key, ">"}, Count: 1, Block: -1,
	}).Result()
	if err != nil && !errors.Is(err, redis.Nil) {
		return "", err
	}
	if len(read) == 1 && len(read[0].Messages) == 1 {
		return read[0].Messages[0].ID, nil
	}
	claimed, _, err := p.rdb.XAutoClaimJustID(ctx, &redis.XAutoClaimArgs{
		Stream: key, Group: group, Consumer: p.consumer, MinIdle: p.idle(), Start: "0", Count: 1,
	}).Result()
	if err != nil || len(claimed) == 0 {
		return "", err
	}
	return claimed[0], nil
}

// keep resets the idle time of an entry if it belongs to the consumer.
var keep = redis.NewScript(`
if #redis.call("xpending", KEYS[1], ARGV[1], ARGV[3], ARGV[3], 1, ARGV[2]) == 0 then
	return 0
end
redis.call("xclaim", KEYS[1], ARGV[1], ARGV[2], 0, ARGV[3], "justid")
return 1`)

// done acknowledges an entry if it belongs to the consumer, and adds the next one.
var done = redis.NewScript(`
if #redis.call("xpending", KEYS[1], ARGV[1], ARGV[3], ARGV[3], 1, ARGV[2]) == 0 then
	return 0
end
redis.call("xack", KEYS[1], ARGV[1], ARGV[3])
redis.call("xdel", KEYS[1], ARGV[3])
redis.call("xadd", KEYS[1], "*", "key", KEYS[1])
return 1`)

func (p *client) Extend(ctx context.Context, key, id string) error { return p.run(ctx, keep, key, id) }
func (p *client) Free(ctx context.Context, key, id string) error   { return p.run(ctx, done, key, id) }

// run runs a script that does nothing if the entry belongs to another consumer.
func (p *client) run(ctx context.Context, script *redis.Script, key, id string) error {
	n, err := script.Run(ctx, p.rdb, []string{key}, group, p.consumer, id).Int()
	if err == nil && n == 0 {
		return backends.ErrNotHeld
	}
	return lock.Outcome(err)
}

func (p *client) Close() error { return p.rdb.Close() }
