package contents

import (
	"cmp"
	"context"
	"crypto/sha1"
	"encoding/hex"
	"errors"
	"regexp"
	"strconv"

	"github.com/redis/go-redis/v9"
)

var usedDatabase = regexp.MustCompile(`(?m)^db(\d+):`)

// digestKeys returns the next cursor of a scan, and then the name, the digest and the expiry of each key.
var digestKeys = redis.NewScript(expiryOf + `
	local scan = redis.call('SCAN', ARGV[1], 'COUNT', 1000)
	local all = {scan[1]}
	for _, k in ipairs(scan[2]) do
		table.insert(all, {k, redis.sha1hex(redis.call('DUMP', k) or ''), expiryOf(k)})
	end
	return all`)

// survey compares all keys with the mark, and has those read that differ. It returns the ones for which no notification has come.
func (r *redisStore) survey(ctx context.Context) (silent []redisKey, _ error) {
	info, err := r.client(0).Info(ctx, "keyspace").Result()
	if err = errors.Join(err, r.notify(ctx)); err != nil { // a copy may have turned off notifications
		return nil, err
	}
	same := map[redisKey]bool{}
	for key, was := range r.marked {
		same[key] = was.dump == ""
	}
	for _, m := range usedDatabase.FindAllStringSubmatch(info, -1) {
		db, _ := strconv.Atoi(m[1])
		for cursor := ""; cursor != "0"; {
			answer, err := digestKeys.Run(ctx, r.client(db), nil, cmp.Or(cursor, "0")).Slice()
			if err != nil {
				return nil, err
			}
			cursor = answer[0].(string)
			for _, item := range answer[1:] {
				f := item.([]any)
				key := redisKey{db, f[0].(string)}
				was := r.marked[key]
				digest := sha1.Sum([]byte(was.dump))
				same[key] = f[1] == hex.EncodeToString(digest[:]) && f[2] == was.at
			}
		}
	}
	err = r.listen(ctx) // after the scan, so that it has heard of all that the scan saw
	for key, isSame := range same {
		if !isSame && !r.touched[key] && !r.silent[key] {
			silent, r.touched[key] = append(silent, key), true
		}
	}
	return silent, err
}

func (r *redisStore) prove(ctx context.Context) (missed bool, _ error) {
	silent, err := r.survey(ctx)
	for _, key := range silent {
		r.silent[key] = true
	}
	return silent != nil, err
}
