package redis_test

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/redis/go-redis/v9"

	"github.com/lockcheck/lockcheck/internal/virtual"
	"github.com/lockcheck/lockcheck/internal/virtual/bubble"
	"github.com/lockcheck/lockcheck/internal/virtual/memnet"
)

func TestWhatTheServerLacksFailsTheRun(t *testing.T) {
	for _, c := range []struct{ commands, want string }{ // ";" separates commands, and "|" their arguments
		{"function|load|text", "the command FUNCTION"},
		{"client|tracking|on", "the command CLIENT TRACKING"},
		{"info|server", "the command INFO SERVER"},
		{"script|kill", "the command SCRIPT KILL"},
		{"set|k|new|ifeq|old", `an option in "SET k new ifeq old"`},
		{"delex|k|ifdeq|0", `an option in "DELEX k ifdeq 0"`},
		{"multi;set|k|new|ifne|old;exec", `an option in "SET k new ifne old"`},
		{"multi;eval|return 1|0;exec", "scripts in transactions"},
		{"eval|#!lua\nreturn 1|0", "scripts that begin with #!"},
		{"script|load|#!lua\nreturn 1", "scripts that begin with #!"},
		{"eval|return bit.band(1, 3)|0", "Lua's bit"},
		{"eval|pcall(function() return cmsgpack.pack(1) end)|0", "Lua's cmsgpack"},
		{"eval|return cjson.null == nil|0", "Lua's cjson.null"},
		{"eval|redis.setresp(3)|0", "Lua's redis.setresp"},
		{"eval|redis.pcall('set', 'k', 'new', 'ifeq', 'old')|0", `an option in "SET k new ifeq old"`},
		{"eval_ro|redis.pcall('digest', 'k')|0", "the command DIGEST"},

		{"client|setinfo|lib-name|a;client|no-evict|on;readonly", ""},
		{"set|k|v;incr|k;lpush|k|v;get;evalsha|0|0;eval|return misspelt|0", ""},
	} {
		err := bubble.Run(func() {
			_, rdb, end := serve(t, memnet.New(), "127.0.0.1:6379", virtual.Site{})
			defer end()
			for command := range strings.SplitSeq(c.commands, ";") {
				var args []any
				for arg := range strings.SplitSeq(command, "|") {
					args = append(args, arg)
				}
				if err := rdb.Do(context.Background(), args...).Err(); err != nil && !errors.As(err, new(redis.Error)) {
					t.Errorf("%s: %v", command, err)
				}
			}
		})
		if lack, _ := errors.AsType[virtual.Lack](err); lack.What != c.want || c.want == "" && err != nil {
			t.Errorf("%q: %v, want a lack of %q", c.commands, err, c.want)
		}
	}
}
