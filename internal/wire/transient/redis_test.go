package transient_test

import (
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/redis/go-redis/v9"

	"github.com/lockcheck/lockcheck/internal/servers"
	"github.com/lockcheck/lockcheck/internal/servers/serverstest"
)

// redisTalks have commands with "|" between them. The one with "!" meets the trouble. Some get no error from it.
var redisTalks = []string{
	"!SET k 1 NX PX 100000", "!GET k", "!DEL k", "!PUBLISH c x",
	"!EVAL return(redis.call('set',KEYS[1],1)) 1 k", "!EVAL return(redis.call('get',KEYS[1])) 1 k",
	"!MULTI|SET k 1|EXEC", "MULTI|SET k 1|!INCR k|EXEC", "MULTI|SET k 1|!EXEC|EXEC",
	"!ZINCRBY k 1 a", "!STRLEN k", "!DBSIZE", "MULTI|STRLEN k|!EXEC",
}

// redisSession is one connection, which go-redis would close after READONLY.
type redisSession struct{ net.Conn }

func (s redisSession) do(command string) string {
	words := strings.Fields(command)
	request := fmt.Appendf(nil, "*%d\r\n", len(words))
	for _, word := range words {
		request = fmt.Appendf(request, "$%d\r\n%s\r\n", len(word), word)
	}
	must(s.Write(request))
	reply := make([]byte, 1024) // the server writes each short reply at once
	return string(reply[:must(s.Read(reply))])
}

func dialRedis(t *testing.T, in *injector) redisSession {
	c := must(net.Dial("tcp", in.Host))
	t.Cleanup(func() { c.Close() })
	return redisSession{c}
}

func compareRedis(t *testing.T, in *injector, code string, begin, end func()) {
	s, watcher := dialRedis(t, in), dialRedis(t, in)
	await := func(reply string) {
		serverstest.Eventually(t, reply, func() bool { return strings.HasPrefix(watcher.do("DEL other{k}"), reply) })
	}
	see := func(meet trouble) (seen string) {
		for _, talk := range redisTalks {
			seen += "\n" + talk + ": "
			for command := range strings.SplitSeq(talk+"|DEL k", "|") {
				ask := func() { seen += fmt.Sprintf("%q", s.do(strings.TrimPrefix(command, "!"))) }
				if command[0] == '!' {
					meet(ask)
				} else {
					ask()
				}
			}
		}
		return seen
	}
	await(":0")
	provoked := see(func(request func()) {
		begin()
		await("-" + code)
		request()
		end()
		await(":0")
	})
	compare(t, code, provoked, see(in.gives(code)))
}

func TestRedisErrorsAreReal(t *testing.T) {
	t.Parallel()
	server := start(t, "redis")
	if servers.CompareNumbers(server.Version(), "7") < 0 {
		t.Skip("the errors have the texts of Redis 7")
	}
	in := newInjector(t, server, "redis")
	admin, blocked := dialRedis(t, in), dialRedis(t, in)
	var running sync.WaitGroup

	silent := must(net.Listen("tcp", "127.0.0.1:0"))
	defer silent.Close()
	compareRedis(t, in, "READONLY",
		func() { admin.do("REPLICAOF " + strings.Replace(silent.Addr().String(), ":", " ", 1)) },
		func() { admin.do("REPLICAOF NO ONE") })

	admin.do("CONFIG SET busy-reply-threshold 1")
	compareRedis(t, in, "BUSY", func() {
		running.Go(func() { blocked.do("EVAL repeat(tostring)(1)until(false) 0") })
	}, func() {
		admin.do("SCRIPT KILL")
		running.Wait()
	})

	admin.do("CONFIG SET loading-process-events-interval-bytes 1024 rdbcompression no")
	admin.do("DEBUG POPULATE 2000 filler 1024")
	admin.do("SAVE")
	compareRedis(t, in, "LOADING", func() {
		admin.do("CONFIG SET key-load-delay 5000")
		running.Go(func() { blocked.do("DEBUG RELOAD NOSAVE") })
	}, func() {
		admin.do("CONFIG SET key-load-delay 0")
		running.Wait()
	})
}

func TestEachWriteOfRedisCanGetReadOnly(t *testing.T) {
	t.Parallel()
	server := start(t, "redis")
	direct := redis.NewClient(must(redis.ParseURL(server.Endpoint().URL)))
	defer direct.Close()
	in := newInjector(t, server, "redis")
	s := dialRedis(t, in)
	checked := 0
	for name, info := range must(direct.Command(t.Context()).Result()) {
		writes := slices.Contains(info.Flags, "write")
		isNewer := servers.CompareNumbers(server.Version(), "7.4") >= 0 // the table may lack its commands
		if !writes && !info.ReadOnly || isNewer && writes || name == "lolwut" {
			continue
		}
		checked++
		var reply string
		in.gives("READONLY")(func() { reply = s.do(name + " k") })
		if strings.HasPrefix(reply, "-READONLY") != writes {
			t.Errorf("%s has the flags %v, and gets %q", name, info.Flags, reply)
		}
	}
	if checked < 50 {
		t.Errorf("COMMAND lists only %d reads and writes", checked)
	}
}

func TestClusterErrorsAreReal(t *testing.T) {
	t.Parallel()
	bus := must(net.Listen("tcp", "127.0.0.1:0"))
	bus.Close()
	server := start(t, "redis", "cluster-enabled", "yes", "cluster-port", fmt.Sprint(bus.Addr().(*net.TCPAddr).Port))
	in := newInjector(t, server, "redis-cluster")
	admin := dialRedis(t, in)
	admin.do("CLUSTER ADDSLOTSRANGE 0 16383")
	compareRedis(t, in, "CLUSTERDOWN", func() { admin.do("CLUSTER DELSLOTS 0") }, func() { admin.do("CLUSTER ADDSLOTS 0") })
}
