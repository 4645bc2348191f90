package contents

import (
	"context"
	"errors"
	"time"

	"github.com/redis/go-redis/v9"
)

// Ping returns nil if a readable server accepts a URL, with the rights that this package needs. It changes nothing.
func Ping(ctx context.Context, software, url string) error {
	ctx, cancel := context.WithTimeout(ctx, 3*time.Second)
	defer cancel()
	if o, err := redis.ParseURL(url); err == nil {
		o.MaxRetries, o.DialerRetries = -1, 1
		c := redis.NewClient(o)
		return errors.Join(c.Ping(ctx).Err(), c.Close())
	}
	stores, err := wholeOpeners()[software](ctx, url)
	for _, s := range stores {
		err = errors.Join(err, s.close())
	}
	return err
}
