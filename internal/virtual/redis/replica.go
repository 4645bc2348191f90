package redis

import (
	"bufio"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	redis "github.com/alicebob/miniredis/v2/server"
)

// A replica connects to its primary, which sends it every command that has changed data so
// far, and then each new one. The primary does not wait for that.

const (
	lag       = time.Millisecond // from the arrival of a command until the replica executes it
	reconnect = time.Second      // pause of a replica before it connects again, as in Redis
)

// change is a command that changed data.
type change struct {
	at      time.Time // by the clock of the primary, so that keys expire at the same time of day
	command []string
}

// readOnly are the commands that change no data, in addition to those that miniredis marks as
// read-only.
var readOnly = strings.Fields(`AUTH CLIENT CLUSTER COMMAND DISCARD ECHO EVAL EVALSHA EVAL_RO EVALSHA_RO EXEC HELLO INFO MEMORY MULTI OBJECT
	PING PSUBSCRIBE PUBLISH PUBSUB PUNSUBSCRIBE QUIT SCRIPT SELECT SUBSCRIBE TIME UNSUBSCRIBE UNWATCH WATCH XINFO`)

// writes reports whether miniredis has a command, and that may change data.
func (s *server) writes(command string) bool {
	return s.redis.Server().IsRegisteredCommand(command) && !s.redis.IsReadOnlyCommand(command) && !slices.Contains(readOnly, command)
}

// changed records a command that changed data, and sends it to the replicas. The caller must
// hold mu.
func (s *server) changed(command []string) {
	c := change{s.now, command}
	s.changes = append(s.changes, c)
	for r := range s.replicas {
		c.send(r)
	}
}

func (c change) send(replica *redis.Peer) {
	replica.WriteStrings(append([]string{strconv.FormatInt(c.at.UnixNano(), 10)}, c.command...))
	replica.Flush()
}

// addReplica executes PSYNC. The caller must hold mu.
func (s *server) addReplica(c *redis.Peer) {
	s.replicas[c] = 0
	for _, change := range s.changes {
		change.send(c)
	}
}

// await executes WAIT: it waits until enough replicas have confirmed all changes so far.
func (s *server) await(c *redis.Peer, args []string) {
	var wanted, timeout int
	if _, err := fmt.Sscan(strings.Join(args, " "), &wanted, &timeout); err != nil {
		c.WriteError("ERR value is not an integer or out of range")
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	upTo, end := len(s.changes), time.Now().Add(time.Duration(timeout)*time.Millisecond)
	for {
		confirmed := 0
		for _, n := range s.replicas {
			if n >= upTo {
				confirmed++
			}
		}
		if confirmed >= wanted || timeout > 0 && !time.Now().Before(end) || s.stopped() {
			c.WriteInt(confirmed)
			return
		}
		s.mu.Unlock()
		s.sleep(lag)
		s.mu.Lock()
	}
}

func (s *server) stopped() bool {
	select {
	case <-s.stop:
		return true
	default:
		return false
	}
}

// sleep waits for d, or until the server is closed.
func (s *server) sleep(d time.Duration) {
	select {
	case <-time.After(d):
	case <-s.stop:
	}
}

// Replica implements virtual.Replicated.
func (s *server) Replica() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.replica
}

// Promote implements virtual.Replicated.
func (s *server) Promote() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.replica = false
}

// follow copies the primary until this server is promoted or closed.
func (s *server) follow() {
	for s.Replica() && !s.stopped() {
		if c, err := s.site.Reach(s.site.Primary); err == nil {
			_ = s.copy(c) // after an error, the replica connects again
			c.Close()
		}
		s.sleep(reconnect)
	}
}

// copy executes the commands that the primary sends.
func (s *server) copy(c io.ReadWriter) error {
	if _, err := io.WriteString(c, "*1\r\n$5\r\nPSYNC\r\n"); err != nil {
		return err
	}
	in := bufio.NewReader(c)
	for n := 0; ; n++ {
		answer, err := redis.ParseReply(in)
		if err != nil {
			return err
		}
		var command []string
		for _, part := range answer.([]any) {
			command = append(command, part.(string))
		}
		at, err := strconv.ParseInt(command[0], 10, 64)
		if err != nil {
			return err
		}
		s.sleep(lag)
		if !s.apply(n == 0, time.Unix(0, at), command[1:]) {
			return nil
		}
		done := strconv.Itoa(n + 1)
		if _, err := fmt.Fprintf(c, "*2\r\n$8\r\nREPLCONF\r\n$%d\r\n%s\r\n", len(done), done); err != nil {
			return err
		}
	}
}

// apply executes a command of the primary. If it is the first one on a connection, the
// server forgets its own data. apply returns false if the server is no longer a replica.
func (s *server) apply(first bool, at time.Time, command []string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.replica || s.stopped() {
		return false
	}
	if first {
		s.redis.FlushAll()
		s.changes = nil
	}
	s.setTime(at)
	_, _ = s.run(command) // an error occurs on the primary too
	return true
}
