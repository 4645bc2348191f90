package contents

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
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
	silent  map[redisKey]bool // have changed without a notification, so they are always read
	hashes  map[redisKey]int  // the number of changes of each hash with expiring fields, at the latest look
}

type redisKey struct {
	db   int
	name string
}

func openRedis(ctx context.Context, url string) ([]store, error) {
	o, err := redis.ParseURL(url)
	if err != nil {
		return nil, err
	}
	o.Protocol, o.ReadTimeout, o.ContextTimeoutEnabled = 2, time.Minute, true
	r := &redisStore{options: *o, clients: map[int]*redis.Client{}, marked: map[redisKey]redisValue{}, touched: map[redisKey]bool{}, silent: map[redisKey]bool{}}
	c := r.client(0)
	r.events = c.PSubscribe(ctx, "__keyevent@*")
	info, err := c.Info(ctx).Result()
	if err != nil || !strings.Contains(info, "role:master") {
		return nil, errors.Join(err, r.close())
	}
	return []store{r}, errors.Join(readKey.Load(ctx, c).Err(), r.listen(ctx), r.notify(ctx))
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
	maps.Copy(r.touched, r.silent)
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
		values[key] = parseValue(answer.Val().([]any))
	}
	return values, nil
}

func (r *redisStore) takeStock(ctx context.Context) error {
	_, err := r.survey(ctx)
	return err
}

func (r *redisStore) postpone(ctx context.Context, by time.Duration) error {
	values, err := r.read(ctx)
	for key, v := range values {
		if len(v.since(r.marked[key], key)) == 0 {
			continue
		}
		if v.left > 0 {
			err = errors.Join(err, r.client(key.db).PExpire(ctx, key.name, v.left+by).Err())
		}
		for field, e := range v.fields {
			if e.at != r.marked[key].fields[field].at {
				err = errors.Join(err, r.client(key.db).HPExpire(ctx, key.name, e.left+by, field).Err())
			}
		}
	}
	return err
}

func (r *redisStore) changes(ctx context.Context) (all []Change, err error) {
	values, err := r.read(ctx)
	r.hashes = map[redisKey]int{}
	for _, key := range slices.SortedFunc(maps.Keys(values), func(a, b redisKey) int { return cmp.Or(a.db-b.db, strings.Compare(a.name, b.name)) }) {
		was, now := r.marked[key], values[key]
		if now.dump == was.dump && now.at == was.at {
			delete(r.touched, key)
			continue
		}
		some := now.since(was, key)
		if all = append(all, some...); now.kind == "hash" && len(was.fields)+len(now.fields) > 0 {
			r.hashes[key] = len(some)
		}
	}
	return all, err
}

func (r *redisStore) wipe(ctx context.Context) error {
	clear(r.marked)
	return r.client(0).FlushAll(ctx).Err()
}

// reconnect looks at all keys again, because the server sends no notification for those that it has lost.
func (r *redisStore) reconnect(ctx context.Context, url string) error {
	opened, err := openRedis(ctx, url)
	if len(opened) == 0 {
		return cmp.Or(err, errors.New("the server is no primary"))
	}
	_ = r.close() // its server has died
	marked, silent := r.marked, r.silent
	*r = *opened[0].(*redisStore)
	r.marked, r.silent = marked, silent
	_, failure := r.survey(ctx)
	return errors.Join(err, failure)
}

func (r *redisStore) close() error {
	err := r.events.Close()
	for _, c := range r.clients {
		err = errors.Join(err, c.Close())
	}
	return err
}
