// Package redis runs Redis in virtual time: miniredis, with the clock of its site.
//
// It shares with the real server what locks rely on: one command at a time, scripts that
// run as a whole, and expiry in milliseconds by a clock that can be wrong. After a restart
// it is empty, unless the option appendonly is "yes". A replica gets each change a millisecond
// later than its primary, which does not wait for it, so a failover can lose a lock.
//
// It has no memory limit, no snapshots on disk, no scripts in transactions, no Sentinel and no
// clusters. If there are replicas, it has neither transactions nor commands that wait, such as
// BLPOP. If a client asks for something that it lacks, the run fails with a [virtual.Lack].
package redis

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/alicebob/miniredis/v2"
	redis "github.com/alicebob/miniredis/v2/server"

	"github.com/lockcheck/lockcheck/internal/virtual"
)

func init() {
	virtual.Register(virtual.Software{Name: "redis", Version: "miniredis 2.41.0", Scheme: "redis", Primary: "replicaof", Serve: serve})
}

type server struct {
	site   virtual.Site
	redis  *miniredis.Miniredis
	ended  sync.WaitGroup
	stop   chan struct{}              // closed by Close
	served atomic.Pointer[redis.Peer] // client whose command is being executed

	mu      sync.Mutex           // held while a command is executed
	now     time.Time            // what the clock showed last
	scripts map[string]string    // by digest
	queues  map[*redis.Peer]bool // clients whose transactions have begun

	replica  bool
	changes  []change
	replicas map[*redis.Peer]int // number of changes that each replica has confirmed
}

func serve(site virtual.Site) (virtual.Server, error) {
	s := &server{
		site: site, stop: make(chan struct{}), now: site.Now(), scripts: map[string]string{}, queues: map[*redis.Peer]bool{},
		replica: site.Primary != "", replicas: map[*redis.Peer]int{},
	}
	if kept, ok := site.Disk.(*miniredis.Miniredis); ok {
		s.redis = kept
		s.redis.Ctx, s.redis.CtxCancel = context.WithCancel(context.Background())
	} else {
		s.redis = miniredis.NewMiniRedis()
		s.redis.SetTime(s.now)
		s.redis.ClockTTL(true)
	}
	first, err := s.redis.Dial() // starts it without a listener of its own
	if err != nil {
		return nil, err
	}
	first.Close()
	s.redis.Server().SetPreHook(s.before)
	s.ended.Go(s.follow)
	s.ended.Go(func() {
		for {
			c, err := site.Accept()
			if err != nil {
				return
			}
			s.redis.Server().ServeConn(c)
		}
	})
	return s, nil
}

// before receives each command before miniredis does. It returns true if it has executed the
// command, and false if miniredis must do that.
func (s *server) before(c *redis.Peer, command string, args ...string) bool {
	if s.served.Load() == c {
		return false // called by do or by before itself
	}
	if command == "WAIT" {
		s.await(c, args)
		return true
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.setTime(s.site.Now())
	waits := slices.Contains(blocking, command)
	if waits && len(s.replicas) == 0 {
		return false
	}
	s.served.Store(c)
	defer s.served.Store(nil)
	switch {
	case command == "PSYNC":
		s.addReplica(c)
	case command == "REPLCONF" && len(args) == 1:
		s.replicas[c], _ = strconv.Atoi(args[0])
	case command == "INFO" && s.replica && strings.EqualFold(strings.Join(args, " "), "replication"):
		c.WriteBulk("role:slave")
	case command == "INFO" && strings.EqualFold(strings.Join(args, " "), "replication"):
		c.WriteBulk("role:master")
	case s.replica && (s.writes(command) || command == "EVAL" || command == "EVALSHA"):
		c.WriteError("READONLY You can't write against a read only replica.")
	case (command == "MULTI" || waits) && len(s.replicas) > 0:
		c.WriteError(lack("the command " + command + " if there are replicas").Error())
	case strings.HasPrefix(command, "EVAL") && s.queues[c]:
		c.WriteError(lack("scripts in transactions").Error())
	case strings.HasPrefix(command, "EVAL"):
		s.evaluate(c, command, args)
	case command == "SCRIPT":
		s.manage(c, args)
	default:
		all := append([]string{command}, args...)
		s.forward(c, all)
		if s.writes(command) {
			s.changed(all)
		}
	}
	switch command {
	case "MULTI":
		s.queues[c] = true
	case "EXEC", "DISCARD":
		delete(s.queues, c)
	}
	return true
}

// blocking are the commands that may wait for commands of other clients.
var blocking = strings.Fields("BLMOVE BLMPOP BLPOP BRPOP BRPOPLPUSH BZMPOP BZPOPMAX BZPOPMIN XREAD XREADGROUP")

// setTime sets the time for the next command. The caller must hold mu.
func (s *server) setTime(now time.Time) {
	before := s.now
	s.now = now
	s.redis.SetTime(now)
	if s.now.Before(before) {
		s.redis.FastForward(s.now.Sub(before)) // keys expire at a fixed time of day, so they last longer if the clock goes back
	}
	s.redis.DB(0) // removes expired keys
}

// run executes a command of a script or of the primary. The caller must hold mu.
func (s *server) run(command []string) (any, error) {
	if s.writes(strings.ToUpper(command[0])) {
		defer s.changed(command)
	}
	return s.do(command...)
}

// do executes a command that no client has sent. The caller must hold mu.
func (s *server) do(command ...string) (any, error) {
	return redis.ParseReply(bufio.NewReaderSize(s.answer(new(redis.Peer), command), 128))
}

// connectionCommands are the commands for which miniredis needs the client's own connection.
var connectionCommands = strings.Fields("HELLO PSUBSCRIBE PUNSUBSCRIBE QUIT SUBSCRIBE UNSUBSCRIBE")

// forward lets miniredis execute a client's command. The caller must hold mu.
func (s *server) forward(c *redis.Peer, command []string) {
	if slices.Contains(connectionCommands, command[0]) {
		s.redis.Server().Dispatch(c, command)
		return
	}
	c.WriteRaw(s.answer(c, command).String())
}

// answer lets miniredis execute a command in the session of c, and returns the reply without
// sending it. The caller must hold mu.
func (s *server) answer(c *redis.Peer, command []string) *bytes.Buffer {
	var reply bytes.Buffer
	peer := redis.NewPeer(bufio.NewWriterSize(&reply, 128))
	peer.Ctx, peer.Resp3, peer.ClientName = c.Ctx, c.Resp3, c.ClientName
	defer s.served.Store(s.served.Swap(peer))
	s.redis.Server().Dispatch(peer, command)
	peer.Flush()
	c.Ctx, c.ClientName = peer.Ctx, peer.ClientName
	if what := lackIn(command, reply.Bytes()); what != "" {
		return bytes.NewBufferString("-" + lack(what).Error() + "\r\n")
	}
	return &reply
}

// Time implements virtual.Clocked.
func (s *server) Time() (time.Time, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.setTime(s.site.Now())
	answer, err := s.do("TIME")
	if err != nil {
		return time.Time{}, err
	}
	var seconds, micros int64
	if _, err := fmt.Sscanf(fmt.Sprint(answer), "[%d %d]", &seconds, &micros); err != nil {
		return time.Time{}, fmt.Errorf("response to TIME: %w", err)
	}
	return time.Unix(seconds, micros*1000), nil
}

// Close implements virtual.Server.
func (s *server) Close() error {
	close(s.stop)
	err := s.site.Close()
	s.ended.Wait()
	s.redis.Close()
	return err
}

// Disk implements virtual.Durable.
func (s *server) Disk() any {
	if s.site.Options["appendonly"] == "yes" {
		return s.redis
	}
	return nil
}
