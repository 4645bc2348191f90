package redis

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/servers/catalog"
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
	c = c.WithOrigins()
	urls := c.URLs("redis")
	if len(urls) < 2 {
		return nil, fmt.Errorf("the replicated redis lock needs two redis servers, got %d", len(urls))
	}
	var all []*redis.Options
	for _, u := range urls {
		o, err := Options(u, c.Dial)
		if err != nil {
			return nil, err
		}
		all = append(all, o)
	}
	o := *all[0]
	o.Dialer = func(ctx context.Context, _, _ string) (net.Conn, error) { return connectPrimary(ctx, all) }
	return &Server{redis.NewClient(&o), o.Addr}, nil
}

// connectPrimary connects to the first server that says it is a primary. If
// there is none, it returns a dial error, since no server was sent a command.
func connectPrimary(ctx context.Context, servers []*redis.Options) (net.Conn, error) {
	var errs []error
	for _, o := range servers {
		c, err := o.Dialer(ctx, "tcp", o.Addr)
		if err != nil {
			errs = append(errs, err)
			continue
		}
		role, err := roleOf(c, o)
		if err == nil && role == "master" {
			return c, nil
		}
		c.Close()
		if err == nil {
			err = fmt.Errorf("%s is not the primary: it reports the role %q", o.Addr, role)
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
func roleOf(c net.Conn, login *redis.Options) (string, error) {
	if err := c.SetDeadline(time.Now().Add(roleLimit)); err != nil {
		return "", err
	}
	r := bufio.NewReader(c)
	if login.Password != "" {
		if err := send(c, "AUTH", cmp.Or(login.Username, "default"), login.Password); err != nil {
			return "", err
		}
		if answer, err := r.ReadString('\n'); err != nil || answer[0] != '+' {
			return "", errors.Join(fmt.Errorf("the response to AUTH is %q", strings.TrimSpace(answer)), err)
		}
	}
	if err := send(c, "INFO", "replication"); err != nil {
		return "", err
	}
	// The answer is a bulk string, and nothing follows it.
	var length int
	if _, err := fmt.Fscanf(r, "$%d\r\n", &length); err != nil {
		return "", fmt.Errorf("response to INFO: %w", err)
	}
	const most = 1 << 16
	if length < 0 || length > most {
		return "", fmt.Errorf("the response to INFO has %d bytes", length)
	}
	text := make([]byte, length+len("\r\n"))
	if _, err := io.ReadFull(r, text); err != nil {
		return "", fmt.Errorf("response to INFO: %w", err)
	}
	for line := range strings.Lines(string(text)) {
		if role, ok := strings.CutPrefix(strings.TrimSpace(line), "role:"); ok {
			return role, c.SetDeadline(time.Time{})
		}
	}
	return "", errors.New("the response to INFO contains no role")
}

// send writes a command.
func send(w io.Writer, command ...string) error {
	text := fmt.Appendf(nil, "*%d\r\n", len(command))
	for _, word := range command {
		text = fmt.Appendf(text, "$%d\r\n%s\r\n", len(word), word)
	}
	_, err := w.Write(text)
	return err
}
