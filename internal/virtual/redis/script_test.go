package redis_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/redis/go-redis/v9"

	_ "github.com/lockcheck/lockcheck/internal/servers/redis"
	"github.com/lockcheck/lockcheck/internal/servers/serverstest"
)

func TestMain(m *testing.M) { serverstest.Main(m) }

// onBoth calls f with a client of the simulated server, and with one of a real server.
func onBoth(t *testing.T, f func(*testing.T, *redis.Client)) {
	t.Run("simulated", func(t *testing.T) { start(t, f) })
	if testing.Short() {
		return
	}
	t.Run("real", func(t *testing.T) {
		serverstest.Need(t, "redis")
		f(t, serverstest.RedisClient(t, serverstest.Start(t, serverstest.NewLocal(t, nil), serverstest.One("redis"))[0].Endpoint().URL))
	})
}

// result returns the reply to a script as text, without the place that a real server adds to errors.
func result(cmd *redis.Cmd) string {
	if err := cmd.Err(); err != nil {
		text, _, _ := strings.Cut(err.Error(), " script: ")
		return strings.TrimSuffix(text, ".")
	}
	return fmt.Sprint(cmd.Val())
}

func TestScripts(t *testing.T) {
	onBoth(t, func(t *testing.T, rdb *redis.Client) {
		for _, c := range []struct{ script, want string }{
			{`return redis.call("get", KEYS[1])`, "v"},
			{`return redis.call("get", "missing")`, "redis: nil"},
			{`if not redis.call("get", "missing") then return 7.9 end`, "7"},
			{`return redis.call("set", "other", ARGV[1], "px", 1000)`, "OK"},
			{`return {1, "b", {3}}`, "[1 b [3]]"},
			{`return redis.call("mget", KEYS[1], "missing")`, "[v <nil>]"},
			{`return true`, "1"},
			{`return false`, "redis: nil"},
			{`return redis.call("incr", KEYS[1])`, "ERR value is not an integer or out of range"},
			{`return redis.pcall("incr", KEYS[1])["err"]`, "ERR value is not an integer or out of range"},
			{`return redis.error_reply("BUSY locked")`, "BUSY locked"},
			{`return redis.sha1hex("")`, "da39a3ee5e6b4b0d3255bfef95601890afd80709"},
			{`return cjson.decode('{"a": [1, 2]}').a[2]`, "2"},
			{`return x`, "ERR user_script:1: Script attempted to access nonexistent global variable 'x'"},
			{`return #KEYS + #ARGV`, "3"},
			{`redis.log(redis.LOG_WARNING, "text") return redis.LOG_WARNING`, "3"},
			{`return redis.nothing == nil`, "1"},

			{`return {tostring(1700000000123456), tostring(1e14), tostring(99999999999999), tostring(1e8)}`, "[1.7000000001235e+15 1e+14 99999999999999 100000000]"},
			{`return {tostring(0.1 + 0.2), tostring(1e-5), tostring(-1/0), tostring(nil), tostring("1.50")}`, "[0.3 1e-05 -inf nil 1.50]"},
			{`local n = 1700000000123456 return n .. ":" .. n + 1 .. 1/3`, "1.7000000001235e+15:1.7000000001235e+150.33333333333333"},
			{`local function two() return 1e15, 2 end for _, v in ipairs({"a" .. two()}) do return v end`, "a1e+15"},
			{`local t = {1e15, 1/3} return {table.concat(t, " "), type(t[1])}`, "[1e+15 0.33333333333333 number]"},
			{`local n = 1700000000123456 return string.format("%% %d %s %.0f %g", n, n, n, n)`, "% 1700000000123456 1.7000000001235e+15 1700000000123456 1.7e+15"},
			{`return {string.sub(1700000000123456, 1, 3), string.len(1e15)}`, "[1.7 5]"},
			{`return cjson.encode({1700000000123456, '"1700000000123456', 12})`, `[1.7000000001235e+15,"\"1700000000123456",12]`},
			{`return {tonumber(tostring(1e15)), tonumber(tostring(1700000000123456)), tonumber("1e1", 16)}`, "[1000000000000000 1700000000123500 481]"},
			{`for digits in string.gmatch(1e15, "%d+") do return digits end`, "1"},
			{`return redis.call("echo", 1700000000123456)`, "1700000000123456"},
		} {
			rdb.Set(t.Context(), "k", "v", 0)
			if got := result(rdb.Eval(t.Context(), c.script, []string{"k"}, "a", 2)); got != c.want {
				t.Errorf("%s: %s, want %s", c.script, got, c.want)
			}
		}
		if got := result(rdb.Eval(t.Context(), `x = 1`, nil)); !strings.HasPrefix(got, "ERR user_script:1: ") {
			t.Errorf("a script has created a global variable: %s", got)
		}
	})
}

func TestReadOnlyScriptsCannotWrite(t *testing.T) {
	onBoth(t, func(t *testing.T, rdb *redis.Client) {
		const refused = "ERR Write commands are not allowed from read-only scripts"
		rdb.Set(t.Context(), "k", "v", 0)
		for script, want := range map[string]string{
			`return redis.call("get", "k")`:          "v",
			`return redis.call("del", "k")`:          refused,
			`return redis.pcall("set", "k", "w")`:    refused,
			`return redis.call("publish", "c", "m")`: refused,
		} {
			s := redis.NewScript(script)
			for _, cmd := range []*redis.Cmd{s.EvalRO(t.Context(), rdb, nil), s.EvalShaRO(t.Context(), rdb, nil)} {
				if got := result(cmd); got != want {
					t.Errorf("%s %s: %s, want %s", cmd.Name(), script, got, want)
				}
			}
		}
		if got := result(rdb.Eval(t.Context(), `return redis.call("getdel", "k")`, nil)); got != "v" {
			t.Errorf("a script that may write got %s, want v", got)
		}
	})
}

// A server knows a script by its digest once it has run it, until it forgets its scripts.
func TestScriptsAreKept(t *testing.T) {
	start(t, func(t *testing.T, rdb *redis.Client) {
		s := redis.NewScript(`return 1`)
		known := func(want bool) {
			t.Helper()
			found, err := s.Exists(t.Context(), rdb).Result()
			if _, run := s.EvalSha(t.Context(), rdb, nil).Result(); err != nil || found[0] != want || (run == nil) != want {
				t.Errorf("known: %v, %v, %v; want %v", found, err, run, want)
			}
		}
		known(false)
		s.Eval(t.Context(), rdb, nil)
		known(true)
		rdb.ScriptFlush(t.Context())
		known(false)
		s.Load(t.Context(), rdb)
		known(true)
	})
}
