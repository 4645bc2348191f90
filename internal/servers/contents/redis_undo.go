package contents

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/redis/go-redis/v9"
)

// undo restores whole keys, except for a hash of which only some changed fields are asked for.
func (r *redisStore) undo(ctx context.Context, changes []Change) error {
	values, fields := map[redisKey]redisValue{}, map[redisKey][]string{}
	for _, c := range changes {
		key := c.source.(redisKey)
		values[key], fields[key] = r.marked[key], append(fields[key], cmp.Or(c.Old[MemberColumn], c.New[MemberColumn]))
	}
	maps.DeleteFunc(fields, func(key redisKey, some []string) bool { return len(some) >= r.hashes[key] })
	err := r.write(ctx, values, fields)
	maps.Copy(r.marked, values)
	return err
}

// write gives keys some values, or only some fields of these. Whatever expires gets the time again that it had
// left, and values is updated with the new times of expiry.
func (r *redisStore) write(ctx context.Context, values map[redisKey]redisValue, only map[redisKey][]string) error {
	now, err := r.client(0).Time(ctx).Result()
	if err != nil {
		return err
	}
	renew := func(e expiry) (expiry, int64) {
		at := now.Add(e.left).UnixMilli()
		if e.at == 0 {
			return e, 0
		} else if e.at > 1 {
			e.at = at
		}
		return e, at
	}
	pipes := map[int]redis.Pipeliner{}
	for key, v := range values {
		if pipes[key.db] == nil {
			pipes[key.db] = r.client(key.db).Pipeline()
		}
		var commands [][]any
		var at int64
		fields, partly := only[key]
		if !partly {
			v.expiry, at = renew(v.expiry)
			commands = [][]any{{"DEL", key.name}}
		}
		if partly || v.fields != nil { // a dump has the times at which its fields expire, and these may be over
			v.fields = maps.Clone(v.fields)
			for _, field := range fields {
				commands = append(commands, []any{"HDEL", key.name, field})
			}
			for item := range slices.Chunk(v.items, 2) {
				if field := item[0].(string); v.kind == "hash" && (!partly || slices.Contains(fields, field)) {
					commands = append(commands, []any{"HSET", key.name, field, item[1]})
					if e, at := renew(v.fields[field]); at != 0 {
						v.fields[field], commands = e, append(commands, []any{"HPEXPIREAT", key.name, at, "FIELDS", 1, field})
					}
				}
			}
			if at != 0 {
				commands = append(commands, []any{"PEXPIREAT", key.name, at})
			}
			commands = slices.Concat([][]any{{"MULTI"}}, commands, [][]any{{"EXEC"}})
		} else if v.dump != "" {
			commands = [][]any{{"RESTORE", key.name, at, v.dump, "REPLACE", "ABSTTL"}}
		}
		for _, command := range commands {
			pipes[key.db].Do(ctx, command...)
		}
		values[key] = v
	}
	for _, pipe := range pipes {
		_, failure := pipe.Exec(ctx)
		err = errors.Join(err, failure)
	}
	return err
}
