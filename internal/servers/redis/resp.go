package redis

import (
	"context"
	"fmt"
	"net"
	"strconv"
	"strings"
	"time"

	"github.com/alicebob/miniredis/v2/proto"

	"github.com/lockcheck/lockcheck/backends"
)

// answerLimit is how long a server may take to answer a command.
const answerLimit = 5 * time.Second

// conn is a connection to a Redis server or a Sentinel. It does not use go-redis, because the
// tests of users link this package and choose their own version of that library.
type conn struct {
	socket net.Conn
	client *proto.Client
}

// withConn calls f with a connection to the server at an address. The connection ends with ctx.
func withConn(ctx context.Context, address string, f func(conn) error) error {
	return withDialer(ctx, new(net.Dialer).DialContext, address, f)
}

// withDialer is withConn with another way to connect.
func withDialer(ctx context.Context, dial backends.Dialer, address string, f func(conn) error) error {
	socket, err := dial(ctx, "tcp", address)
	if err != nil {
		return err
	}
	defer socket.Close()
	defer context.AfterFunc(ctx, func() { socket.Close() })()
	err = f(conn{socket, proto.NewClient(socket)})
	if err != nil && ctx.Err() != nil {
		return fmt.Errorf("%w: %w", context.Cause(ctx), err)
	}
	return err
}

// ask sends a command and returns the answer, which must be a string, an int or a []any of these.
func ask[T any](c conn, command ...string) (answer T, err error) {
	if err := c.socket.SetDeadline(time.Now().Add(answerLimit)); err != nil {
		return answer, err
	}
	raw, err := c.client.Do(command...)
	if err != nil {
		return answer, fmt.Errorf("no response to %s: %w", command[0], err)
	}
	parsed, err := proto.Parse(raw)
	answer, ok := parsed.(T)
	if err != nil || !ok {
		return answer, fmt.Errorf("the response to %s is %q", command[0], strings.TrimSpace(raw))
	}
	return answer, nil
}

// do sends a command whose answer only says whether it worked.
func (c conn) do(command ...string) error {
	_, err := ask[string](c, command...)
	return err
}

// info returns a number from a section of INFO.
func (c conn) info(section, name string) (int64, error) {
	fields, err := c.fields("INFO", section)
	if err != nil {
		return 0, err
	}
	if v, ok := fields[name]; ok {
		return strconv.ParseInt(v, 10, 64)
	}
	return 0, fmt.Errorf("INFO %s has no %s", section, name)
}

// fields sends a command that is answered with lines of the form NAME:VALUE.
func (c conn) fields(command ...string) (map[string]string, error) {
	text, err := ask[string](c, command...)
	fields := map[string]string{}
	for line := range strings.Lines(text) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), ":")
		fields[name] = value
	}
	return fields, err
}

// byName returns the values in an answer that is a list of names and values.
func byName(answer any) map[string]string {
	pairs, _ := answer.([]any)
	values := map[string]string{}
	for i := 1; i < len(pairs); i += 2 {
		values[fmt.Sprint(pairs[i-1])] = fmt.Sprint(pairs[i])
	}
	return values
}

// checkProcess returns an error unless the server is the process pid, or pid is 0.
func (c conn) checkProcess(pid int) error {
	id, err := c.info("server", "process_id")
	if err == nil && pid != 0 && id != int64(pid) {
		err = fmt.Errorf("the server at %s is process %d, not %d", c.socket.RemoteAddr(), id, pid)
	}
	return err
}
