package mutants

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/lockcheck/lockcheck/backends"
	backend "github.com/lockcheck/lockcheck/backends/redis"
	"github.com/lockcheck/lockcheck/internal/client"
)

// redisStrategy is a lock on one Redis server as a careful team would build it. It uses a
// random value for each attempt, a fencing token from the server, a watchdog that renews
// the lease, loss notices, and atomic scripts.
var redisStrategy = strategy{backend: "redis", traits: []string{backends.Lease, backends.Token}, open: openRedis}

// Flaws of this lock. Each is the name of a mutant.
const (
	releaseAnyone     = "release-without-owner-check"
	releaseGetDel     = "release-get-then-delete"
	releaseAlwaysOK   = "release-ok-after-loss"
	releaseLate       = "release-retried-after-new-acquire"
	setThenExpire     = "setnx-then-expire"
	noTTL             = "acquire-without-ttl"
	constantValue     = "constant-value"
	ttlToZero         = "ttl-truncated-to-zero"
	ttlHalved         = "ttl-shorter-than-stated"
	lossLogged        = "loss-only-logged"
	watchdogRecreates = "watchdog-recreates-lost-lock"
	renewAnyone       = "renew-without-owner-check"
	renewErrorOK      = "renew-refusal-taken-as-success"
	watchdogOutlives  = "watchdog-outlives-unlock"
	errorAsSuccess    = "acquire-error-taken-as-success"
	successAsError    = "acquire-success-taken-as-error"
	setWithoutNX      = "set-without-nx"
	getThenSet        = "acquire-get-then-set"
	tokenLocal        = "token-from-local-counter"
	tokenClock        = "token-from-wall-clock"
	tokenPerClient    = "token-per-client"
	tokenConstant     = "constant-token"
	elapsedIgnored    = "elapsed-time-not-counted"
	reaper            = "reaper-of-live-locks"
	namePerClient     = "lock-name-per-client"
	expiryByClock     = "expiry-by-client-clock"
	getEqualsMine     = "get-equals-client-name"
)

func redisMutants() []Mutant {
	m := func(kind, name, property, scenario, flaw string, reports ...string) Mutant {
		return Mutant{Name: name, Kind: kind, Flaw: flaw, Reports: reports, Twin: "correct-redis", Property: property, Scenario: scenario, strategy: redisStrategy}
	}
	return []Mutant{
		m("K9", releaseAnyone, "release", "frozen-holder", "release deletes the key even if another client holds the lock", "lukas-krecan/ShedLock#2583", "sibson/redbeat#223"),
		m("K9", releaseGetDel, "lease", "slow-release", "release reads the key and deletes it in two separate steps", "redis/redis-py#1031"),
		m("K4", releaseLate, "lease", "lost-release-reply", "the client repeats an unanswered release after its next acquire, and so deletes its new lock", "etcd-io/etcd#22082"),
		m("K17", setThenExpire, "liveness", "dead-acquirer", "SETNX and EXPIRE are two steps: a client that dies between them leaves the lock forever", "jefferyjob/go-redislock#35"),
		m("K17", noTTL, "liveness", "dead-acquirer", "the key never expires"),
		m("K11", constantValue, "lease", "no-fault", "all clients use the same value, so a refused client deletes the holder's key when it cleans up", "go-redsync/redsync#126"),
		m("K17", ttlToZero, "lease", "frozen-holder", "the lease is rounded down to whole seconds, so a short one becomes zero", "kent8192/reinhardt-web#2719"),
		m("K17", ttlHalved, "lease", "cut-holder", "the client requests half of the lease that it reports", "jefferyjob/go-redislock#35"),
		m("K2", lossLogged, "mutex", "cut-holder", "failed renewals are only logged, so the client does not learn that it lost the lock", "hashicorp/consul#18271", "hashicorp/consul#1843"),
		m("K8", watchdogRecreates, "lease", "frozen-holder", "the watchdog creates the key again after it has expired", "leandromoreira/redlock-rb#36", "go-redsync/redsync#149"),
		m("K8", renewAnyone, "lease", "frozen-holder", "a renewal extends the key even if another client holds the lock", "lukas-krecan/ShedLock#2593"),
		m("K8", renewErrorOK, "lease", "frozen-holder", "the client treats a refused renewal as successful", "linagora/cozy-stack#4911"),
		m("K8", watchdogOutlives, "liveness", "contention", "the watchdog keeps running after the release and sets the key again", "redisson/redisson#7272"),
		m("K3", errorAsSuccess, "mutex", "cut-acquirer", "the client treats an acquire that failed with an error as granted"),
		m("K3", successAsError, "liveness", "lost-acquire-reply", "the client treats an unanswered acquire as failed, but its watchdog keeps renewing the lock", "simstudioai/sim#6864", "redis/go-redis#2985"),
		m("K9", setWithoutNX, "mutex", "no-fault", "SET without NX: every acquire takes the lock from its holder"),
		m("K9", getThenSet, "mutex", "contention", "acquire looks for the key and sets it in two separate steps"),
		m("K1", tokenLocal, "token", "no-fault", "each client counts its own fencing tokens", "minhle.xyz GC pause versus a Redis TTL"),
		m("K7", tokenClock, "token", "no-fault", "the fencing token is the time of day"),
		m("K11", tokenPerClient, "token", "contention", "a client uses the same fencing token for all its grants"),
		m("K11", tokenConstant, "token", "no-fault", "all grants have the same fencing token"),
		m("K10", elapsedIgnored, "mutex", "slow-grant", "the client counts its lease from the response instead of the request", "SPSCommerce/redlock-py#3", "redisson/redisson#624"),
		m("K17", reaper, "lease", "cut-holder", "waiting clients delete a lock that has been held for half a lease", "zoolutions/sidekiq-unique-jobs#488", "mmnto-ai/totem#2576"),
		m("K11", namePerClient, "mutex", "no-fault", "each client uses its own name for the lock", "ClosureTree/with_advisory_lock#6"),
		m("K7", expiryByClock, "lease", "clock-jump", "the value is the expiry by the holder's wall clock, which other clients compare with their own", "valkey-io/valkey#2651"),
		m("K14", getEqualsMine, "mutex", "no-fault", "all clients use the same value, so each takes an existing key for its own", "redis/go-redis#2985"),
	}
}

// redisLock is a client of this lock.
type redisLock struct {
	flaw    string
	process string
	ttl     time.Duration
	rdb     *redis.Client
	held    map[string]*redisHold
	stray   map[string][]string // values that acquires with an unknown outcome may have left
	undone  map[string]string   // value of a release with an unknown outcome, only for the flaw releaseLate
	counter int64               // only for the flaw tokenLocal
	seen    map[string]sighting // only for the flaw reaper
}

type redisHold struct {
	value string
	dog   *watchdog
}

// sighting is a value that a client saw, and the time when it first saw it.
type sighting struct {
	value string
	since time.Time
}

func openRedis(ctx context.Context, c backends.Config, flaw string) (backends.Client, error) {
	urls := c.URLs("redis")
	if len(urls) == 0 {
		return nil, errors.New("it needs a redis server")
	}
	rdb, err := dialRedis(ctx, urls[0], c.Dial)
	if err != nil {
		return nil, err
	}
	return &redisLock{
		flaw: flaw, process: c.Process, ttl: c.TTL, rdb: rdb,
		held: map[string]*redisHold{}, stray: map[string][]string{}, undone: map[string]string{}, seen: map[string]sighting{},
	}, nil
}

// newRedis returns a client with deadlines for commands. It disables the library's
// retries, which could turn a success into a failure.
func newRedis(url string, dial client.Dialer) (*redis.Client, error) {
	o, err := redis.ParseURL(url)
	if err != nil {
		return nil, err
	}
	o.MaxRetries, o.DialerRetries, o.ContextTimeoutEnabled, o.DisableIdentity = -1, 1, true, true
	o.ReadTimeout, o.WriteTimeout, o.PoolSize = -1, -1, 1000
	o.Dialer, o.MaintNotificationsConfig = dial, backend.NoNotifications()
	return redis.NewClient(o), nil
}

// dialRedis does the same as newRedis, and also checks that the server answers.
func dialRedis(ctx context.Context, url string, dial client.Dialer) (*redis.Client, error) {
	rdb, err := newRedis(url, dial)
	if err != nil {
		return nil, err
	}
	if err := rdb.Ping(ctx).Err(); err != nil {
		rdb.Close()
		return nil, err
	}
	return rdb, nil
}

// The scripts of the lock. The server executes each one atomically.
var (
	grant = redis.NewScript(`
if redis.call("set", KEYS[1], ARGV[1], "nx", "px", ARGV[2]) then return redis.call("incr", KEYS[1] .. ":fence") end
return 0`)
	compareDelete = redis.NewScript(`
if redis.call("get", KEYS[1]) == ARGV[1] then return redis.call("del", KEYS[1]) end
return 0`)
	compareExtend = redis.NewScript(`
if redis.call("get", KEYS[1]) == ARGV[1] then return redis.call("pexpire", KEYS[1], ARGV[2]) end
return 0`)
)

func (l *redisLock) name(key string) string {
	if l.flaw == namePerClient {
		return key + "/" + l.process
	}
	return key
}

func (l *redisLock) value() string {
	switch l.flaw {
	case constantValue, getEqualsMine:
		return "locked"
	case releaseLate:
		return l.process + ":"
	case expiryByClock:
		return strconv.FormatInt(time.Now().Add(l.ttl).UnixMilli(), 10)
	}
	return l.process + ":" + rand.Text()
}

func (l *redisLock) Acquire(ctx context.Context, key string, wait time.Duration) (backends.Grant, error) {
	return backends.Poll(ctx, wait, func(ctx context.Context) (backends.Grant, error) { return l.try(ctx, key) })
}

func (l *redisLock) try(ctx context.Context, key string) (backends.Grant, error) {
	l.clean(ctx, key)
	value, asked := l.value(), time.Now()
	token, err := l.set(ctx, l.name(key), value)
	if l.flaw == elapsedIgnored {
		asked = time.Now()
	}
	switch {
	case err != nil && l.flaw == errorAsSuccess:
		token = asked.UnixMilli()
	case err != nil && l.flaw == timeoutIsRefusal:
		return backends.Grant{}, backends.Failed(err)
	case err != nil && l.flaw == successAsError:
		l.keep(key, value, asked)
		delete(l.held, key)
		return backends.Grant{}, backends.Failed(err)
	case err != nil:
		if backends.NotDialed(err) {
			return backends.Grant{}, backends.Failed(err)
		}
		l.stray[key] = append(l.stray[key], value)
		return backends.Grant{}, err
	case token == 0:
		if l.flaw == constantValue {
			_ = compareDelete.Run(ctx, l.rdb, []string{l.name(key)}, value).Err()
		}
		return backends.Grant{}, backends.ErrBusy
	}
	if time.Since(asked) > l.ttl-margin(l.ttl) {
		l.stray[key] = append(l.stray[key], value)
		return backends.Grant{}, backends.Failed(errors.New("the grant came too late to rely on it"))
	}
	l.keep(key, value, asked)
	token = l.token(token)
	return backends.Grant{TTL: l.ttl, Token: &token}, nil
}

// set sets the key and returns the fencing token, or 0 if the lock is taken.
func (l *redisLock) set(ctx context.Context, name, value string) (int64, error) {
	ms := l.ttl.Milliseconds()
	fence := func() (int64, error) { return l.rdb.Incr(ctx, name+":fence").Result() }
	switch l.flaw {
	case setThenExpire, noTTL:
		set, err := l.rdb.SetNX(ctx, name, value, 0).Result()
		if err != nil || !set {
			return 0, err
		}
		if l.flaw == setThenExpire {
			if err := l.rdb.PExpire(ctx, name, l.ttl).Err(); err != nil {
				return 0, err
			}
		}
		return fence()
	case ttlToZero:
		set, err := l.rdb.SetNX(ctx, name, value, 0).Result()
		if err != nil || !set {
			return 0, err
		}
		if err := l.rdb.Do(ctx, "expire", name, int(l.ttl/time.Second)).Err(); err != nil {
			return 0, err
		}
		return fence()
	case ttlHalved:
		ms /= 2
	case setWithoutNX:
		if err := l.rdb.Set(ctx, name, value, l.ttl).Err(); err != nil {
			return 0, err
		}
		return fence()
	case getThenSet:
		n, err := l.rdb.Exists(ctx, name).Result()
		if err != nil || n > 0 {
			return 0, err
		}
		if err := l.rdb.Set(ctx, name, value, l.ttl).Err(); err != nil {
			return 0, err
		}
		return fence()
	case getEqualsMine:
		token, err := grant.Run(ctx, l.rdb, []string{name}, value, ms).Int64()
		if err != nil || token > 0 {
			return token, err
		}
		if has, err := l.rdb.Get(ctx, name).Result(); err != nil || has != value {
			return 0, err
		}
		return fence()
	case expiryByClock:
		has, err := l.rdb.Get(ctx, name).Result()
		if err != nil && !errors.Is(err, redis.Nil) {
			return 0, err
		}
		if until, err := strconv.ParseInt(has, 10, 64); err == nil && until < time.Now().UnixMilli() {
			_ = compareDelete.Run(ctx, l.rdb, []string{name}, has).Err()
		}
	case reaper:
		l.reap(ctx, name)
	case deadWaiterQueued:
		return queued.Run(ctx, l.rdb, []string{name, name + ":queue"}, value, ms, l.process).Int64()
	}
	return grant.Run(ctx, l.rdb, []string{name}, value, ms).Int64()
}

// reap deletes a lock that it has seen unchanged for half a lease.
func (l *redisLock) reap(ctx context.Context, name string) {
	has, err := l.rdb.Get(ctx, name).Result()
	if err != nil {
		return
	}
	if s := l.seen[name]; s.value != has {
		l.seen[name] = sighting{has, time.Now()}
	} else if time.Since(s.since) > l.ttl/2 {
		_ = l.rdb.Del(ctx, name).Err()
	}
}

// blind lists the flaws that make the client trust only the results of its renewals, which
// are unreliable, and ignore its own deadline.
var blind = []string{lossLogged, renewAnyone, renewErrorOK, watchdogRecreates}

// token returns the fencing token of the grant that the server numbered n.
func (l *redisLock) token(n int64) int64 {
	switch l.flaw {
	case tokenLocal:
		l.counter++
		return l.counter
	case tokenClock:
		return int64(time.Now().Hour()*3600 + time.Now().Minute()*60)
	case tokenPerClient:
		for _, c := range l.process {
			l.counter = l.counter*31%1000 + int64(c)
		}
		n, l.counter = l.counter, 0
		return n
	case tokenConstant:
		return 1
	}
	return n
}

// keep records a grant and starts to renew it.
func (l *redisLock) keep(key, value string, asked time.Time) {
	if old := l.held[key]; old != nil {
		old.dog.end()
	}
	l.held[key] = &redisHold{value, watch(l.ttl, asked, slices.Contains(blind, l.flaw), func(ctx context.Context) (bool, error) {
		switch l.flaw {
		case watchdogRecreates, watchdogOutlives:
			return true, l.rdb.Set(ctx, l.name(key), value, l.ttl).Err()
		case noTTL:
			return true, nil
		case ttlHalved, reaper:
			return true, nil // does not renew, so the lease expires
		case handsOver:
			// The client reports the loss at once and unlocks soon after, even if work goes on.
			time.AfterFunc(margin(l.ttl), func() { _, _ = l.unlock(context.Background(), l.name(key), value) })
			return false, nil
		case releaseGetDel:
			// The holder relies on its lease after a refusal. Otherwise its next renewal would race the grant that shows the flaw.
			if stood, err := l.extend(ctx, key, value); !stood {
				return false, cmp.Or(err, errRefused)
			}
			return true, nil
		}
		return l.extend(ctx, key, value)
	})}
}

var errRefused = errors.New("the renewal was refused")

func (l *redisLock) extend(ctx context.Context, key, value string) (bool, error) {
	if l.flaw == renewAnyone {
		return l.rdb.PExpire(ctx, l.name(key), l.ttl).Result()
	}
	n, err := compareExtend.Run(ctx, l.rdb, []string{l.name(key)}, value, l.ttl.Milliseconds()).Int()
	return n == 1 || l.flaw == renewErrorOK, err
}

// clean removes the values that acquires with an unknown outcome may have left.
func (l *redisLock) clean(ctx context.Context, key string) {
	for len(l.stray[key]) > 0 {
		if compareDelete.Run(ctx, l.rdb, []string{l.name(key)}, l.stray[key][0]).Err() != nil {
			return
		}
		l.stray[key] = l.stray[key][1:]
	}
}

func (l *redisLock) Renew(ctx context.Context, key string) (backends.Grant, error) {
	h := l.held[key]
	if h == nil {
		return backends.Grant{}, backends.ErrNotHeld
	}
	asked := time.Now()
	had, err := l.extend(ctx, key, h.value)
	if value, ok := l.undone[key]; ok {
		delete(l.undone, key)
		_ = compareDelete.Run(ctx, l.rdb, []string{l.name(key)}, value).Err()
	}
	if err != nil {
		return backends.Grant{}, err
	}
	if !had {
		return backends.Grant{}, backends.ErrNotHeld
	}
	h.dog.extended(asked)
	return backends.Grant{TTL: l.ttl}, nil
}

func (l *redisLock) Release(ctx context.Context, key string) error {
	h := l.held[key]
	if h == nil {
		return backends.ErrNotHeld
	}
	if l.flaw != watchdogOutlives {
		h.dog.end()
	}
	had, err := l.unlock(ctx, l.name(key), h.value)
	delete(l.held, key)
	if err != nil {
		if l.flaw == releaseLate {
			l.undone[key] = h.value
		} else {
			l.stray[key] = append(l.stray[key], h.value)
		}
		return err
	}
	if !had && l.flaw != releaseAlwaysOK {
		return backends.ErrNotHeld
	}
	return nil
}

func (l *redisLock) unlock(ctx context.Context, name, value string) (bool, error) {
	switch l.flaw {
	case releaseAnyone:
		n, err := l.rdb.Del(ctx, name).Result()
		return n > 0, err
	case releaseGetDel:
		has, err := l.rdb.Get(ctx, name).Result()
		switch {
		case errors.Is(err, redis.Nil) || err == nil && !strings.EqualFold(has, value):
			return false, nil
		case err != nil:
			return false, err
		}
		n, err := l.rdb.Del(ctx, name).Result()
		return n > 0, err
	}
	n, err := compareDelete.Run(ctx, l.rdb, []string{name}, value).Int()
	return n == 1, err
}

func (l *redisLock) Check(_ context.Context, key string) (bool, error) {
	h := l.held[key]
	return h != nil && h.dog.holds(), nil
}

// Lost returns a channel that is closed when the watchdog notices the loss.
func (l *redisLock) Lost(key string) <-chan struct{} { return l.held[key].dog.lost }

func (l *redisLock) Close() error {
	for _, h := range l.held {
		h.dog.stop()
	}
	if err := l.rdb.Close(); err != nil {
		return fmt.Errorf("close: %w", err)
	}
	return nil
}
