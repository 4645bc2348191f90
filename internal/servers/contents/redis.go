package contents

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"
)

// redisStore is a Redis server. Its notifications say which keys to read again.
type redisStore struct {
	options redis.Options
	clients map[int]*redis.Client // by database
	events  *redis.PubSub
	marked  map[redisKey]redisValue
	touched map[redisKey]bool
}

type redisKey struct {
	db   int
	name string
}

// redisValue is the value of a key. It has no dump if the key does not exist.
type redisValue struct {
	kind, dump string
	left       time.Duration
	items      []any
}

// readKey returns the fields of a redisValue, as of one moment.
var readKey = redis.NewScript(`
	local k = KEYS[1]
	local kind, dump = redis.call('TYPE', k).ok, redis.call('DUMP', k) or ''
	local command = ({string = {'MGET', k}, hash = {'HGETALL', k}, list = {'LRANGE', k, 0, -1}, set = {'SMEMBERS', k},
		zset = {'ZRANGE', k, 0, -1, 'WITHSCORES'}, stream = {'XRANGE', k, '-', '+'}})[kind]
	local items = command and redis.call(unpack(command)) or {dump}
	if kind == 'stream' then -- a group that has entries to read or to acknowledge gets an entry of its own
		for _, group in ipairs(redis.call('XINFO', 'GROUPS', k)) do
			local name, pending, delivered = group[2], group[6], group[8]
			if pending > 0 or #redis.call('XRANGE', k, '(' .. delivered, '+', 'COUNT', 1) > 0 then
				table.insert(items, {name, {'unacknowledged', 'yes'}})
			end
		end
	end
	return {kind, dump, redis.call('PTTL', k), items}`)

var usedDatabase = regexp.MustCompile(`(?m)^db(\d+):`)

func openRedis(ctx context.Context, url string) ([]store, error) {
	o, err := redis.ParseURL(url)
	if err != nil {
		return nil, err
	}
	o.Protocol, o.ReadTimeout, o.ContextTimeoutEnabled = 2, time.Minute, true
	r := &redisStore{options: *o, clients: map[int]*redis.Client{}, marked: map[redisKey]redisValue{}, touched: map[redisKey]bool{}}
	c := r.client(0)
	r.events = c.PSubscribe(ctx, "__keyevent@*")
	info, err := c.Info(ctx).Result()
	if err != nil || !strings.Contains(info, "role:master") {
		return nil, errors.Join(err, r.close())
	}
	err = errors.Join(readKey.Load(ctx, c).Err(), r.listen(ctx), r.notify(ctx))
	for _, m := range usedDatabase.FindAllStringSubmatch(info, -1) {
		db, _ := strconv.Atoi(m[1])
		names, failure := r.client(db).Keys(ctx, "*").Result()
		for _, name := range names {
			r.touched[redisKey{db, name}] = true
		}
		err = errors.Join(err, failure)
	}
	return []store{r}, err
}

func (r *redisStore) notify(ctx context.Context) error {
	return r.client(0).ConfigSet(ctx, "notify-keyspace-events", "KEA").Err()
}

func (r *redisStore) client(db int) *redis.Client {
	if r.clients[db] == nil {
		o := r.options
		o.DB = db
		r.clients[db] = redis.NewClient(&o)
	}
	return r.clients[db]
}

// listen reads the notifications of all commands so far: the answer to a ping comes after them.
func (r *redisStore) listen(ctx context.Context) error {
	for err := r.events.Ping(ctx); ; {
		if err != nil {
			return err
		}
		var event any
		switch event, err = r.events.ReceiveTimeout(ctx, r.options.ReadTimeout); e := event.(type) {
		case *redis.Pong:
			return nil
		case *redis.Message:
			key := redisKey{name: e.Payload}
			_, err = fmt.Sscanf(e.Channel, "__keyevent@%d", &key.db)
			r.touched[key] = true
		}
	}
}

// read returns the values of the keys that may differ from the mark.
func (r *redisStore) read(ctx context.Context) (map[redisKey]redisValue, error) {
	if err := r.listen(ctx); err != nil {
		return nil, err
	}
	pipes, answers := map[int]redis.Pipeliner{}, map[redisKey]*redis.Cmd{}
	for key := range r.touched {
		if pipes[key.db] == nil {
			pipes[key.db] = r.client(key.db).Pipeline()
		}
		answers[key] = readKey.EvalSha(ctx, pipes[key.db], []string{key.name})
	}
	for _, pipe := range pipes {
		if _, err := pipe.Exec(ctx); err != nil {
			return nil, err
		}
	}
	values := map[redisKey]redisValue{}
	for key, answer := range answers {
		f := answer.Val().([]any)
		v := redisValue{kind: f[0].(string), dump: f[1].(string), items: f[3].([]any)}
		if left := f[2].(int64); left >= 0 {
			v.left = time.Duration(max(left, 1)) * time.Millisecond
		}
		values[key] = v
	}
	return values, nil
}

func (r *redisStore) mark(ctx context.Context) error {
	values, err := r.read(ctx)
	maps.Copy(r.marked, values)
	clear(r.touched)
	return errors.Join(err, r.notify(ctx)) // a copy may have turned off keyspace notifications when it started
}

func (r *redisStore) postpone(ctx context.Context, by time.Duration) error {
	values, err := r.read(ctx)
	for key, v := range values {
		if v.left > 0 {
			err = errors.Join(err, r.client(key.db).PExpire(ctx, key.name, v.left+by).Err())
		}
	}
	return err
}

const memberColumn = "member"

// rows returns a row for each field, member or entry.
func (v redisValue) rows(key string) (all []Row) {
	for i := 0; i < len(v.items) && v.dump != ""; i++ {
		item := fmt.Sprint(v.items[i])
		row := Row{KeyColumn: key, memberColumn: item}
		switch v.kind {
		case "list", "set":
		case "zset":
			i++
			row["score"] = fmt.Sprint(v.items[i])
		case "hash":
			i++
			row[fieldColumn(item)] = fmt.Sprint(v.items[i])
		case "stream":
			entry := v.items[i].([]any)
			row[memberColumn] = fmt.Sprint(entry[0])
			for field := range slices.Chunk(entry[1].([]any), 2) {
				row[fieldColumn(fmt.Sprint(field[0]))] = fmt.Sprint(field[1])
			}
		default:
			row = Row{KeyColumn: key, ValueColumn: item}
		}
		all = append(all, row)
	}
	return all
}

// fieldColumn names the column of a field, so that noise in one field does not hide the others.
func fieldColumn(field string) string {
	if field == KeyColumn || field == memberColumn || Pattern(field) != field {
		return ValueColumn
	}
	return field
}

func (r *redisStore) changes(ctx context.Context) (all []Change, err error) {
	values, err := r.read(ctx)
	for key, now := range values {
		was := r.marked[key]
		if now.dump == was.dump {
			delete(r.touched, key)
			continue
		}
		like := Change{Table: Pattern(key.name), Key: []string{KeyColumn, memberColumn}, Expires: now.left+was.left > 0, Left: now.left, source: key}
		all = append(all, pair(like, was.rows(key.name), now.rows(key.name))...)
	}
	return all, err
}

func (r *redisStore) undo(ctx context.Context, changes []Change) (err error) {
	for _, c := range slices.CompactFunc(changes, func(a, b Change) bool { return a.source == b.source }) {
		key := c.source.(redisKey)
		if was := r.marked[key]; was.dump == "" {
			err = errors.Join(err, r.client(key.db).Del(ctx, key.name).Err())
		} else {
			err = errors.Join(err, r.client(key.db).RestoreReplace(ctx, key.name, was.left, was.dump).Err())
		}
	}
	return err
}

func (r *redisStore) wipe(ctx context.Context) error {
	clear(r.marked)
	return r.client(0).FlushAll(ctx).Err()
}

func (r *redisStore) advance(ctx context.Context, counters []Change) (err error) {
	for _, c := range counters {
		if key, ok := c.source.(redisKey); ok {
			err = errors.Join(err, r.client(key.db).Incr(ctx, key.name).Err())
		}
	}
	return err
}

// reconnect looks at all keys again, because the server sends no notification for those that it has lost.
func (r *redisStore) reconnect(ctx context.Context, url string) error {
	opened, err := openRedis(ctx, url)
	if len(opened) == 0 {
		return cmp.Or(err, errors.New("the server is no primary"))
	}
	_ = r.close() // its server has died
	marked := r.marked
	*r = *opened[0].(*redisStore)
	r.marked = marked
	for key := range marked {
		r.touched[key] = true
	}
	return err
}

func (r *redisStore) close() error {
	err := r.events.Close()
	for _, c := range r.clients {
		err = errors.Join(err, c.Close())
	}
	return err
}
