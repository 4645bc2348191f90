package redis

import (
	"context"
	"errors"

	"github.com/redis/go-redis/v9"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/servers/catalog"
)

// Two incorrect releases that many clients use. They do not compare and delete
// in one step.
func init() {
	catalog.Register("redis-del", openDel, observe)
	catalog.Register("redis-get-del", openGetDel, observe)
}

func openDel(ctx context.Context, c backends.Config) (backends.Client, error) {
	return openAround(ctx, c, func(s *Server) server { return plainDelete{s} })
}

func openGetDel(ctx context.Context, c backends.Config) (backends.Client, error) {
	return openAround(ctx, c, func(s *Server) server { return getThenDelete{s} })
}

// plainDelete is a server whose Delete does not compare.
type plainDelete struct{ *Server }

// Delete deletes key, no matter what its value is.
func (s plainDelete) Delete(ctx context.Context, key, _ string) (bool, error) {
	n, err := s.rdb.Del(ctx, key).Result()
	return n == 1, Outcome(err)
}

// getThenDelete is a server whose Delete compares in a separate step.
type getThenDelete struct{ *Server }

// Delete deletes key if it had the value a moment before.
func (s getThenDelete) Delete(ctx context.Context, key, value string) (bool, error) {
	has, err := s.rdb.Get(ctx, key).Result()
	switch {
	case errors.Is(err, redis.Nil):
		return false, nil
	case err != nil:
		return false, Outcome(err)
	case has != value:
		return false, nil
	}
	return plainDelete(s).Delete(ctx, key, value)
}
