package effect

import (
	"slices"
	"strconv"
	"strings"
	"time"
)

var redisCommands = words(map[string]Does{
	`GET MGET EXISTS TTL PTTL TYPE HGET HMGET HGETALL HEXISTS HLEN SCARD SISMEMBER SMEMBERS
	 ZCARD ZCOUNT ZRANK ZSCORE ZRANGE ZRANGEBYSCORE LLEN LINDEX LRANGE LPOS`: Reads,
	"SET SETEX PSETEX GETSET ZADD HSET": Takes,
	"SETNX MSETNX HSETNX":               Takes | Guarded,
	"SADD":                              Takes | Member,
	"EXPIRE PEXPIRE":                    Extends,
	"DEL UNLINK":                        Deletes,
	"SREM HDEL ZREM LREM DELEX":         Deletes | Guarded,
	"INCR INCRBY HINCRBY":               Counts | Opaque, // some locks are counters
	"MULTI":                             Begins,
	"EXEC DISCARD":                      Ends,
	"WATCH":                             Watches,
	"RPUSH LPUSH":                       Queues,
	"PING TIME PUBLISH SCRIPT LPOP UNWATCH WAIT": 0,
})

// redisUnits has the unit of the number that follows a word.
var redisUnits = map[string]time.Duration{
	"EX": time.Second, "SETEX": time.Second, "EXPIRE": time.Second,
	"PX": time.Millisecond, "PSETEX": time.Millisecond, "PEXPIRE": time.Millisecond,
}

func redis(request, answer string) (e Effect) {
	steps := []string{request}
	if _, calls, isScript := strings.Cut(request, " {"); isScript && strings.HasPrefix(request, "EVAL") {
		steps, e.Does = strings.Split(strings.TrimSuffix(calls, "}"), "; "), Script
	}
	expires := false
	for _, step := range steps {
		expires = e.addCommand(strings.Fields(step)) || expires
	}
	if e.Any(Script) && e.Any(Reads|Opaque) {
		e.Does |= Guarded
	}
	if e.Any(Takes) && !expires && !e.Any(Opaque) {
		e.Does |= Forever
	}
	switch e.Outcome = redisOutcome(answer); {
	case request == "EXEC" && strings.Contains(answer, " item"):
		e.Outcome = Yes
	case answer == "0" && zeroIsNoRefusal(strings.Fields(request)):
		e.Outcome = Unknown
	case answer == "nil" || answer == "value":
		e.readOldValue(strings.Fields(request), answer == "value")
	}
	return e
}

// readOldValue sets the outcome of a write that answers with what the key had before, and not with a
// yes or a no. It leaves other commands alone.
func (e *Effect) readOldValue(words []string, existed bool) {
	has := func(option string) bool { return hasOption(words, option) }
	switch {
	case len(words) > 2 && words[0] == "SET" && !has("GET") && strings.HasSuffix(words[len(words)-1], "…"):
		e.Outcome = Unknown // GET may have been cut off
	case !returnsOldValue(words):
	case has("NX") && existed, !existed && (has("XX") || has("IFEQ")):
		e.Outcome = No
	case !existed, has("XX"):
		e.Outcome = Yes
	}
}

// zeroIsNoRefusal reports whether a command also answers 0 if it has updated an entry, or had nothing to do.
func zeroIsNoRefusal(words []string) bool {
	return len(words) > 0 && (words[0] == "HSET" || words[0] == "ZADD" || strings.HasSuffix(words[0], "EXPIRE") && len(words) > 3)
}

func returnsOldValue(words []string) bool {
	return len(words) > 0 && (words[0] == "GETSET" || words[0] == "SET" && hasOption(words, "GET"))
}

// hasOption reports whether a word follows the key of a command.
func hasOption(words []string, option string) bool {
	return slices.Contains(words[min(2, len(words)):], option)
}

// addCommand adds a command, and reports whether it sets an expiry.
func (e *Effect) addCommand(words []string) (expires bool) {
	if len(words) == 0 {
		return false
	}
	does := lookUp(redisCommands, words[0])
	if does != 0 && does != Opaque && len(words) > 1 { // an unknown command may touch any key
		e.Keys = append(e.Keys, words[1])
		if does == Deletes {
			e.Deleted = append(e.Deleted, words[1:]...)
		}
		if does.Any(Counts) {
			e.Counter = words[1]
		}
	}
	if hasOption(words, "NX") || hasOption(words, "IFEQ") {
		does |= Guarded
	}
	if words[0] == "SET" && hasOption(words, "XX") {
		does = Extends
	}
	if returnsOldValue(words) {
		does |= Reads
	}
	e.Does |= does
	for i, word := range words {
		unit, timed := redisUnits[word]
		expires = expires || timed || word == "PXAT" || word == "EXAT" || word == "KEEPTTL"
		if at := max(i+1, 2); timed && at < len(words) {
			n, err := strconv.ParseInt(words[at], 10, 32)
			e.Lease, e.HasLease = max(e.Lease, time.Duration(n)*unit), e.HasLease || err == nil
		}
	}
	return expires
}

func redisOutcome(answer string) Outcome {
	n, err := strconv.Atoi(answer)
	switch {
	case answer == "OK", answer == "true", err == nil && n > 0:
		return Yes
	case answer == "nil", answer == "false", err == nil:
		return No
	case answer == "QUEUED":
		return queued
	case answer != "PONG" && answer != strings.ToLower(answer):
		return Error // codes of errors are in capitals
	}
	return Unknown
}
