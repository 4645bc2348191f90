package stories

import (
	"context"
	"crypto/rand"
	"errors"
	"io"
	"strings"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/lockcheck/lockcheck/backends"
	builtin "github.com/lockcheck/lockcheck/backends/redis"
	"github.com/lockcheck/lockcheck/internal/client"
)

// testLock is a lock on Redis of the kind that its fields say. It is correct unless it is flawed.
// Each holder is a field of a hash, with the end of its lease; the field of a reader begins with r.
type testLock struct {
	kind   string
	flawed bool
	*redis.Client
	ttl      time.Duration
	process  string
	sha      string
	acquires int
	mine     map[string]*testGrant
	held     *atomic.Int32 // the locks of all actors of the process
}

type testGrant struct {
	field string
	depth int
	until time.Time
}

const enter = `
local t = redis.call('time')
local now, inside, writers = t[1] * 1000 + math.floor(t[2] / 1000), 0, 0
local all = redis.call('hgetall', KEYS[1])
for i = 1, #all, 2 do
  if tonumber(all[i+1]) <= now then redis.call('hdel', KEYS[1], all[i])
  elseif all[i] ~= ARGV[1] then
    inside = inside + 1
    if string.sub(all[i], 1, 1) ~= 'r' then writers = writers + 1 end
  end
end
if string.sub(ARGV[1], 1, 1) == 'r' then inside = writers end
if ARGV[4] == 'blind' then inside = writers end
if inside >= tonumber(ARGV[3]) then return 0 end
if ARGV[4] == 'look' then return 1 end
redis.call('hset', KEYS[1], ARGV[1], string.format('%d', now + ARGV[2] + 1))
if ARGV[4] == 'all' then
  for _, field in ipairs(redis.call('hkeys', KEYS[1])) do redis.call('hset', KEYS[1], field, string.format('%d', now + ARGV[2] + 1)) end
end
if ARGV[4] == 'first' and inside == 0 then redis.call('pexpire', KEYS[1], ARGV[2] + 1) end
return 1`

func (l *testLock) has(kind string) bool { return l.flawed && l.kind == kind }

func (l *testLock) Acquire(ctx context.Context, key string, wait time.Duration) (backends.Grant, error) {
	return backends.Poll(ctx, wait, func(ctx context.Context) (backends.Grant, error) {
		crowded := int(l.held.Load())-len(l.mine) > 16
		if crowded && (wait == 0 && l.has("crowded try") || wait > 0 && l.has("crowded wait")) {
			return backends.Grant{}, backends.ErrBusy
		}
		return l.take(ctx, key, "w")
	})
}

func (l *testLock) take(ctx context.Context, key, mode string) (backends.Grant, error) {
	if l.acquires++; l.kind == "slow" && l.process == "C" && l.acquires == 3 {
		time.Sleep(l.ttl * 3 / 2)
	}
	asked, g := time.Now(), l.mine[key]
	if g != nil && asked.Before(g.until) && l.kind != "reentrant" {
		return backends.Grant{}, errors.New("the protocol promises that a holder does not ask for its lock")
	}
	if l.kind == "one at a time" && g == nil && len(l.mine) > 0 {
		return backends.Grant{}, backends.ErrBusy
	}
	if l.kind == "ascii" && strings.ContainsFunc(key, func(r rune) bool { return r > 127 }) {
		return backends.Grant{}, errors.New("a name must be ASCII")
	}
	if g == nil || l.kind != "reentrant" {
		g = &testGrant{field: mode + rand.Text()}
	}
	permits, how := 1, ""
	switch {
	case l.has("actors"):
		g.field = mode + l.process
	case l.has("shared"):
		how = "blind"
	case l.has("two steps"):
		how = "look"
	case l.has("semaphore"):
		how = "first"
	case l.has("dead reader"), l.has("dead permit"):
		how = "all"
	}
	if l.kind == "semaphore" || l.kind == "dead permit" {
		permits = 2
	}
	args := []any{g.field, l.ttl.Milliseconds(), permits, how}
	in, err := l.EvalSha(ctx, l.sha, []string{key}, args...).Bool()
	if redis.HasErrorPrefix(err, "NOSCRIPT") && !l.has("scripts") {
		in, err = l.Eval(ctx, enter, []string{key}, args...).Bool()
	}
	if in && how == "look" {
		err = l.HSet(ctx, key, g.field, time.Now().Add(l.ttl).UnixMilli()+1).Err()
	}
	switch {
	case err != nil:
		return backends.Grant{}, err
	case !in:
		return backends.Grant{}, backends.ErrBusy
	case ctx.Err() != nil && l.has("cancel"): // as if a watchdog went on for a caller that is gone
		l.HSet(context.WithoutCancel(ctx), key, g.field, time.Now().Add(time.Hour).UnixMilli())
		return backends.Grant{}, ctx.Err()
	case time.Since(asked) >= l.ttl:
		return backends.Grant{}, errors.New("the answer took as long as the lease")
	}
	if l.mine[key] == nil {
		l.held.Add(1)
	}
	g.depth++
	g.until = asked.Add(l.ttl)
	l.mine[key] = g
	return backends.Grant{TTL: l.ttl}, nil
}

func (l *testLock) Release(ctx context.Context, key string) error {
	g := l.mine[key]
	if g == nil {
		return backends.ErrNotHeld
	}
	if g.depth--; g.depth > 0 && !l.has("reentrant") {
		return nil
	}
	delete(l.mine, key)
	l.held.Add(-1)
	if l.has("one of hundreds") && strings.HasSuffix(key, "17") {
		return nil
	}
	if l.has("frees all") {
		for other, g := range l.mine {
			l.HDel(ctx, other, g.field)
		}
	}
	return l.HDel(ctx, key, g.field).Err()
}

type withActors struct{ *testLock }

func (l withActors) Actor(string) backends.Client {
	actor := *l.testLock
	actor.mine = map[string]*testGrant{}
	return withActors{&actor}
}

type withReaders struct{ *testLock }

func (l withReaders) AcquireShared(ctx context.Context, key string, wait time.Duration) (backends.Grant, error) {
	return backends.Poll(ctx, wait, func(ctx context.Context) (backends.Grant, error) { return l.take(ctx, key, "r") })
}

type withPermits struct{ *testLock }

func (withPermits) Permits() int { return 2 }

type withShutdown struct{ *testLock }

func (l withShutdown) ReleaseAll(ctx context.Context) (err error) {
	for key := range l.mine {
		if !l.flawed {
			err = errors.Join(err, l.Release(ctx, key))
		}
	}
	return err
}

// serveTestLock returns the client of a testLock.
func serveTestLock(kind string, flawed bool) func(context.Context, io.Reader, io.Writer, client.Dialer) error {
	return serve(testBackend(kind, flawed))
}

func testBackend(kind string, flawed bool) backends.Backend {
	b := backends.Backend{Name: kind, Traits: []string{backends.Lease}, Cancellable: kind == "cancel"}
	if kind == "reentrant" {
		b.Traits = append(b.Traits, backends.Reentrant)
	}
	b.Open = func(ctx context.Context, c backends.Config) (_ backends.Client, err error) {
		rdb := redis.NewClient(&redis.Options{
			Addr: strings.TrimPrefix(c.Servers[0].URL, "redis://"), Dialer: c.Dial, MaxRetries: -1, ReadTimeout: -1, WriteTimeout: -1,
			DisableIdentity: true, MaintNotificationsConfig: builtin.NoNotifications(),
		})
		l := &testLock{kind: kind, flawed: flawed, Client: rdb, ttl: c.TTL, process: c.Process, mine: map[string]*testGrant{}, held: new(atomic.Int32)}
		l.sha, err = rdb.ScriptLoad(ctx, enter).Result()
		if special, ok := map[string]backends.Client{
			"actors": withActors{l}, "crowded try": withActors{l}, "crowded wait": withActors{l}, "cancel": withActors{l},
			"shared": withReaders{l}, "semaphore": withPermits{l}, "shutdown": withShutdown{l},
			"dead reader": withReaders{l}, "dead permit": withPermits{l},
		}[kind]; ok {
			return special, err
		}
		return l, err
	}
	return b
}

func serve(b backends.Backend) func(context.Context, io.Reader, io.Writer, client.Dialer) error {
	return func(ctx context.Context, in io.Reader, out io.Writer, dial client.Dialer) error {
		return client.Serve(ctx, in, out, b, dial)
	}
}
