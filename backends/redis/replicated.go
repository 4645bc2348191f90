package redis

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/catalog"
)

func init() { catalog.Register("redis-replicated", openReplicated, nil) }

func openReplicated(ctx context.Context, c backends.Config) (backends.Client, error) {
	s, err := dialPrimary(c)
	if err != nil {
		return nil, err
	}
	return newClient(ctx, s, s, c)
}

// dialPrimary returns a server that always connects to the current primary. If the
// primary is demoted, its connection is closed at the first error that reveals this.
func dialPrimary(c backends.Config) (*Server, error) {
	urls, dial := c.URLs("redis"), c.Dial
	if dial == nil {
		dial = new(net.Dialer).DialContext
	}
	if len(urls) < 2 {
		return nil, fmt.Errorf("the replicated redis lock needs two redis servers, got %d", len(urls))
	}
	var addresses []string
	for _, u := range urls {
		o, err := redis.ParseURL(u)
		if err != nil {
			return nil, fmt.Errorf("redis: %w", err)
		}
		addresses = append(addresses, o.Addr)
	}
	s, err := Dial(urls[0], dial)
	if err != nil {
		return nil, err
	}
	o := *s.rdb.Options()
	if err := s.Close(); err != nil {
		return nil, err
	}
	o.Dialer = func(ctx context.Context, _, _ string) (net.Conn, error) { return connectPrimary(ctx, dial, addresses) }
	return &Server{redis.NewClient(&o)}, nil
}

// connectPrimary connects to the first server that says it is a primary. If
// there is none, it returns a dial error, since no server was sent a command.
func connectPrimary(ctx context.Context, dial backends.Dialer, addresses []string) (net.Conn, error) {
	var errs []error
	for _, a := range addresses {
		c, err := dial(ctx, "tcp", a)
		if err != nil {
			errs = append(errs, err)
			continue
		}
		role, err := roleOf(c)
		if err == nil && role == "master" {
			return c, nil
		}
		c.Close()
		if err == nil {
			err = fmt.Errorf("%s is not the primary: it reports the role %q", a, role)
		}
		errs = append(errs, err)
	}
	return nil, &net.OpError{Op: "dial", Net: "tcp", Err: errors.Join(errs...)}
}

// roleLimit is the time limit for a server to report its role. It is short so that a
// client soon tries the next server if this one is frozen.
const roleLimit = 500 * time.Millisecond

// roleOf asks a server for its role, "master" or "slave". The connection can be used as
// before.
func roleOf(c net.Conn) (string, error) {
	if err := c.SetDeadline(time.Now().Add(roleLimit)); err != nil {
		return "", err
	}
	if _, err := io.WriteString(c, "*2\r\n$4\r\nINFO\r\n$11\r\nreplication\r\n"); err != nil {
		return "", err
	}
	// The answer is a bulk string, and nothing follows it.
	r := bufio.NewReader(c)
	var length int
	if _, err := fmt.Fscanf(r, "$%d\r\n", &length); err != nil {
		return "", fmt.Errorf("answer to INFO: %w", err)
	}
	const most = 1 << 16
	if length < 0 || length > most {
		return "", fmt.Errorf("the answer to INFO has %d bytes", length)
	}
	text := make([]byte, length+len("\r\n"))
	if _, err := io.ReadFull(r, text); err != nil {
		return "", fmt.Errorf("answer to INFO: %w", err)
	}
	for line := range strings.Lines(string(text)) {
		if role, ok := strings.CutPrefix(strings.TrimSpace(line), "role:"); ok {
			return role, c.SetDeadline(time.Time{})
		}
	}
	return "", errors.New("the answer to INFO contains no role")
}
