package resp

import (
	"bytes"
	"strconv"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/label"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/scan"
)

const takes = fact.Writes | fact.Locks | fact.Guarded

// effects has the commands that do something else than write their keys. Any other command may write.
var effects = scan.Table(map[string]fact.Does{
	`GET MGET EXISTS TTL PTTL TYPE HGET HMGET HGETALL HEXISTS HLEN SCARD SISMEMBER SMEMBERS
	 ZCARD ZCOUNT ZRANK ZSCORE ZRANGE ZRANGEBYSCORE LLEN LINDEX LRANGE LPOS`: fact.Reads,
	"SETNX MSETNX HSETNX": takes,
	"HSET ZADD":           fact.Writes | fact.Unclear, // 0 also means that an entry was updated
	"GETSET":              fact.Writes | fact.Swaps,
	"DEL UNLINK":          fact.Writes | fact.Deletes,
	"MULTI":               fact.Begins,
	"EXEC":                fact.Commits,
	"DISCARD":             fact.Aborts,
	"WAIT WAITAOF":        fact.Writes | fact.AwaitsReplica,
	"INFO SCRIPT":         fact.Plumbing,
	"QUIT":                fact.Unanswered,
	"BLPOP BRPOP BZPOPMIN BZPOPMAX BRPOPLPUSH BLMOVE BLMPOP BZMPOP XREAD XREADGROUP":                        fact.Writes | fact.Waits,
	"PING TIME PUBLISH WATCH UNWATCH SUBSCRIBE UNSUBSCRIBE PSUBSCRIBE PUNSUBSCRIBE SSUBSCRIBE SUNSUBSCRIBE": fact.Upkeep,
})

var (
	counting = scan.Words("INCR INCRBY HINCRBY")
	// units has the unit of the number that follows a command or an option.
	units = map[string]time.Duration{
		"EX": time.Second, "SETEX": time.Second, "EXPIRE": time.Second,
		"PX": time.Millisecond, "PSETEX": time.Millisecond, "PEXPIRE": time.Millisecond,
	}
)

// facts returns the facts of a command. Those of a script are only its keys: see scriptFacts.
func (c command) facts(v *value) (f fact.Request) {
	if f.Does = effects[c.verb]; f.Does == 0 {
		f.Does = fact.Writes
	}
	form, unit := label.Hash(0).Add([]byte(strings.TrimSuffix(c.verb, "SHA"))), units[c.verb]
	for i, end := 1, len(v.items); i < end; i++ {
		switch arg, role := v.item(i), c.role(v, i); role {
		case 'k':
			if f.Add(string(arg), f.Does.Any(fact.Writes)); bytes.Contains(arg, []byte(label.Ellipsis)) { // a script computes it
				f.Does |= fact.Unknown
			}
		case 'n':
			n, _ := strconv.ParseInt(string(arg), 10, 32) // anything else is no lease
			f.Lease = max(f.Lease, time.Duration(n)*unit)
		case 'w':
			option := options.Find(arg)
			form, unit, f.Does = form.Add([]byte(option)), units[option], f.Does|c.option(option)
		case 's', 'h', 'f':
			form = form.Mix(uint64(v.items[i].sum))
		case 'c':
			keys, _ := strconv.Atoi(string(arg))
			end = min(end, i+1+min(keys, maxItems))
		}
	}
	if counting[c.verb] != "" {
		f.Counter = string(v.item(1))
	}
	if f.Does.Any(fact.Writes|fact.Reads) && f.Objects == "" || v.length > maxItems && strings.HasSuffix(c.roles, "k") {
		f.Does |= fact.Unknown
	}
	f.Form = uint64(form)
	return f
}

// option returns what an option adds to the facts of a command.
func (c command) option(word string) fact.Does {
	switch {
	case c.verb != "SET" && word != "" && strings.HasSuffix(c.verb, "EXPIRE"): // 0 also means that it had nothing to do
		return fact.Unclear
	case c.verb == "SET" && (word == "NX" || word == "IFEQ"):
		return takes
	case c.verb == "SET" && word == "GET":
		return fact.Swaps
	}
	return 0
}

// scriptFacts returns the facts of a Lua script. f has the script's keys, and commands has the Redis commands in its source.
// The result lists possible reads and writes. It never reports a lock, because the script may skip the command that takes one.
func scriptFacts(f fact.Request, commands []label.Label) fact.Request {
	if commands == nil {
		f.Does |= fact.Guarded | fact.Unknown
		return f
	}
	all := fact.Request{Objects: f.Objects}
	for _, c := range commands {
		all = all.Then(c.Facts)
	}
	if all.Does.Any(fact.Reads | fact.Unknown) {
		all.Does |= fact.Guarded
	}
	all.Does &= fact.Reads | fact.Writes | fact.Deletes | fact.Guarded | fact.Unknown
	return all
}

// replyFacts returns the facts of a reply.
func replyFacts(v *value) fact.Reply {
	switch text := v.item(0); v.typ {
	case '_':
		return fact.Reply{Says: fact.Nil}
	case '+':
		if string(text) == "QUEUED" {
			return fact.Reply{Says: fact.Queued, InTransaction: true}
		}
		return fact.Reply{Says: fact.Done}
	case '-', '!':
		return fact.Error(replyName(v))
	case '#':
		return fact.Count(strings.Count(string(text), "t"))
	case '*', '~', '%':
		if v.length == 0 {
			return fact.Reply{Says: fact.Items | fact.Empty}
		}
		return fact.Reply{Says: fact.Items}
	case ':':
		n, _ := strconv.Atoi(string(text)) // beyond its range, the sign is still right
		return fact.Count(n)
	}
	return fact.Reply{Says: fact.Value}
}
