package protocol

import (
	"bytes"
	"cmp"
	"strconv"
	"strings"
)

// maxKey is the number of runes shown of a key. It leaves room for options.
const maxKey = 40

// respCommand says which arguments of a command are shown.
type respCommand struct {
	verb string
	kind Kind
	// roles has a letter for each argument. The last one applies to all further arguments.
	//
	//	-  hidden       k  key          n  number       w  one of respWords
	//	o  one of respWords, or a number after one of respTimeouts
	//	t  key, but the last argument is a timeout
	//	s  script       h  its SHA-1    f  function     c  number of keys that follow
	roles string
}

var respCommands = func() map[string]respCommand {
	table := map[string]respCommand{}
	add := func(kind Kind, roles, verbs string) {
		for verb := range words(verbs) {
			table[verb] = respCommand{verb, kind, roles}
		}
	}
	add(Ping, "-", "PING")
	add(Handshake, "-", "AUTH READONLY READWRITE RESET QUIT COMMAND")
	add(Handshake, "n-", "HELLO SELECT")
	add(Handshake, "ww-", "CLIENT")
	add(Work, "-", "MULTI EXEC DISCARD UNWATCH TIME INFO ROLE ECHO")
	add(Work, "w-", "ACL CONFIG CLUSTER SENTINEL FUNCTION PUBSUB")
	add(Work, "ws-", "SCRIPT")
	add(Work, "n", "WAIT WAITAOF")
	add(Work, "k", `GET MGET GETDEL DEL UNLINK EXISTS TOUCH WATCH TTL PTTL PERSIST TYPE INCR DECR RENAME
		RENAMENX RPOPLPUSH LMOVE
		SUBSCRIBE UNSUBSCRIBE PSUBSCRIBE PUNSUBSCRIBE SSUBSCRIBE SUNSUBSCRIBE`)
	add(Work, "k-", `SETNX GETSET MSET MSETNX APPEND PUBLISH SPUBLISH HGET HMGET HGETALL HSET HMSET HSETNX
		HDEL HEXISTS HINCRBY HLEN LPUSH RPUSH LPOP RPOP LREM LLEN LINDEX LRANGE SADD SREM SCARD SISMEMBER
		SMEMBERS ZADD ZREM ZCARD ZCOUNT ZRANK ZSCORE ZRANGE ZRANGEBYSCORE ZREMRANGEBYSCORE ZPOPMIN XADD`)
	add(Work, "t", "BLPOP BRPOP BZPOPMIN BZPOPMAX BRPOPLPUSH BLMOVE")
	add(Work, "k-o", "SET")
	add(Work, "ko", "GETEX DELEX")
	add(Work, "kn-", "SETEX PSETEX INCRBY DECRBY")
	add(Work, "knw", "EXPIRE PEXPIRE EXPIREAT PEXPIREAT")
	add(Work, "sck", "EVAL EVAL_RO")
	add(Work, "hck", "EVALSHA EVALSHA_RO")
	add(Work, "fck", "FCALL FCALL_RO")
	return table
}()

var (
	respTimeouts = words("EX PX EXAT PXAT")
	respWords    = words(`EX PX EXAT PXAT NX XX GT LT GET SET KEEPTTL PERSIST IFEQ IFNE LOAD EXISTS FLUSH KILL
		LIST ID INFO SETNAME SETINFO TRACKING MAINT_NOTIFICATIONS REPLY ON OFF SKIP SETUSER WHOAMI UNBLOCK PAUSE UNPAUSE
		SLOTS SHARDS NODES MASTER MASTERS REPLICAS SLAVES SENTINELS GET-MASTER-ADDR-BY-NAME NUMSUB`)
	// respInterventions lists what CLIENT does to other connections.
	respInterventions = words("KILL UNBLOCK PAUSE UNPAUSE")
	respEvents        = words(`MESSAGE PMESSAGE SMESSAGE INVALIDATE
		SUBSCRIBE UNSUBSCRIBE PSUBSCRIBE PUNSUBSCRIBE SSUBSCRIBE SUNSUBSCRIBE`)
	respStatuses = words("OK PONG QUEUED RESET NOKEY")
	respErrors   = words(`NOSCRIPT WRONGTYPE NOAUTH WRONGPASS NOPERM NOPROTO READONLY LOADING BUSY MOVED ASK
		TRYAGAIN CROSSSLOT CLUSTERDOWN MASTERDOWN NOREPLICAS EXECABORT OOM MISCONF UNBLOCKED DENIED`)
)

// findCommand returns the rules for a request. An unlisted command shows at most its verb.
func findCommand(v *respValue) respCommand {
	verb := v.item(0)
	if c := lookUp(respCommands, verb); c.verb != "" {
		if c.verb == "CLIENT" && respInterventions.find(v.item(1)) != "" {
			c.kind = Work
		}
		return c
	}
	if v.typ == '*' && len(verb) <= 20 && all(verb, func(c byte) bool { return isLetter(c) || c == '.' || c == '_' }) {
		return respCommand{strings.ToUpper(string(verb)), Work, "-"}
	}
	return respCommand{"unknown command", Work, "-"}
}

func (c respCommand) label(v *respValue) label {
	name := append(make([]byte, 0, 128), c.verb...)
	shape := append(make([]byte, 0, 128), c.verb...)
	for i, end := 1, len(v.items); i < end; i++ {
		switch arg, role := v.item(i), c.role(v, i); {
		case role == 'k':
			name = appendPrintable(append(name, ' '), arg, maxKey)
			shape = appendMasked(append(shape, ' '), arg)
		case role == 'n' && isNumber(arg):
			name = append(append(name, ' '), arg...)
		case role == 'w' && respWords.find(arg) != "":
			word := " " + respWords.find(arg)
			name, shape = append(name, word...), append(shape, word...)
		case role == 'h' && len(arg) == 40 && all(arg, isHex):
			name, shape = append(append(name, ' '), arg[:8]...), appendHash(shape, v.items[i].sum)
		case role == 'f':
			name, shape = append(append(name, ' '), arg...), appendHash(shape, v.items[i].sum)
		case role == 's' || role == 'h':
			name, shape = append(name, " "+ellipsis...), appendHash(shape, v.items[i].sum)
		case role == 'c':
			keys, _ := strconv.Atoi(string(arg))
			end = min(end, i+1+min(keys, maxItems))
		}
	}
	return label{c.kind, nameOf(name), shapeOf(shape)}
}

// role returns the role of argument i, with 'o' and 't' resolved.
func (c respCommand) role(v *respValue, i int) byte {
	switch role := c.roles[min(i, len(c.roles))-1]; {
	case role == 't' && i == v.length-1, role == 'o' && isNumber(v.item(i)) && respTimeouts.find(v.item(i-1)) != "":
		return 'n'
	case role == 't':
		return 'k'
	case role == 'o':
		return 'w'
	default:
		return role
	}
}

func isNumber(b []byte) bool {
	return len(b) <= 24 && all(b, func(c byte) bool { return isDigit(c) || c == '-' || c == '.' })
}

func respReplyName(v *respValue) string {
	switch text := v.item(0); v.typ {
	case '_':
		return "nil"
	case '+':
		return cmp.Or(respStatuses.find(text), "status")
	case '-', '!':
		code, _, _ := bytes.Cut(text, []byte(" "))
		return cmp.Or(respErrors.find(code), "ERR")
	case '#':
		return strconv.FormatBool(string(text) == "t")
	case '*', '~':
		return count(v.length, "item")
	case '%':
		return count(v.length/2, "pair")
	case ':', ',':
		if isNumber(text) {
			return string(text)
		}
	}
	return "value"
}

// respPushName names a push by its event, and its channel, pattern or first key.
func respPushName(event string, v *respValue) string {
	if event == "" {
		return "push"
	}
	return nameOf(bytes.TrimSpace(append([]byte(strings.ToLower(event)+" "), v.item(1)...)))
}
