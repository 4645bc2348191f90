package wire_test

import (
	"crypto/sha1"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/sys/secret"
	"github.com/lockcheck/lockcheck/internal/wire"
)

// command is resp for one command whose words have spaces.
func command(words ...string) string {
	data := fmt.Sprintf("*%d\r\n", len(words))
	for _, word := range words {
		data += fmt.Sprintf("$%d\r\n%s\r\n", len(word), word)
	}
	return data
}

func TestTranscriptListsTheCommandsOfScripts(t *testing.T) {
	long := "-- " + strings.Repeat("a comment ", 100) + "redis.call('del', KEYS[1])\n"
	for script, want := range map[string]string{
		`return redis.call("set", KEYS[1], ARGV[1], "nx", "px", ARGV[2])`:                                   "EVALSHA {SET k NX PX 400}",
		long + `if redis.call('get', KEYS[1]) == ARGV[1] then redis.pcall('incr', KEYS[1] .. ':fence') end`: "EVALSHA {GET k; INCR k:fence}",
		"local key, ms = KEYS[1], tonumber(ARGV[2])\nserver.call('pexpire', key, ms)":                       "EVALSHA {PEXPIRE k 400}",
		`redis.call('set', ARGV[1], 'hunter2'); redis.call('auth', 'hunter2')`:                              "EVALSHA {SET …; AUTH}",
		`redis.call('del', KEYS[9], KEYS[99999999999999999999], ARGV[0])`:                                   "EVALSHA {DEL … … …}",
		`return redis.call('get', redis.call('get', KEYS[1]))`:                                              "EVALSHA %.8s k", // a list would lack the inner one
	} {
		sha := fmt.Sprintf("%x", sha1.Sum([]byte(script)))
		c := connect(wire.Options{Transcribed: true})
		c.do(history.Acquire, command("SCRIPT", "LOAD", script), "$1\r\nx\r\n", command("EVALSHA", sha, "1", "k", "hunter2", "400"), ":1\r\n")
		if strings.Contains(want, "%") {
			want = fmt.Sprintf(want, sha)
		}
		if calls := wire.TranscriptOf(c.history(t)).Calls; len(calls) != 2 || calls[1].Text != want || calls[1].Answer != "1" {
			t.Errorf("%s: %+v, want %s", script, calls, want)
		}
	}
}

func TestTranscriptPairsRepetitionsAndHidesSecrets(t *testing.T) {
	c := connect(wire.Options{Transcribed: true, Secrets: secret.Find([]string{"--password", "hunter2hunter2"}, nil)})
	c.do(history.Acquire, resp("AUTH x"), "+OK\r\n", resp("SET k a NX"), "_\r\n", resp("SET k a NX"), "_\r\n", resp("SET k b NX"), "+OK\r\n",
		resp("GET hunter2hunter2", "DEL k"), "_\r\n")
	var got []string
	for _, call := range wire.TranscriptOf(c.history(t)).Calls {
		got = append(got, fmt.Sprint(call.Text, " → ", call.Answer, " ", call.Same))
	}
	if want := []string{"SET k NX → nil 1", "SET k NX → nil 1", "SET k NX → OK 2", "GET xxxxx → nil 0", "DEL k →  0"}; !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
}

func TestTranscriptSaysWhereItEnds(t *testing.T) {
	c := connect(wire.Options{Transcribed: true})
	c.do(history.Acquire, resp("GET k"), "_\r\n", "*1\r\n?\r\n")
	unreadable := c.Events.Now()
	c.do(history.Release, resp("DEL k"))
	if got := wire.TranscriptOf(c.history(t)); len(got.Calls) != 1 || got.Until > unreadable {
		t.Errorf("%+v, but the traffic was unreadable from %d on", got, unreadable)
	}
}
