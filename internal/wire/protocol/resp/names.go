package resp

import (
	"bytes"
	"cmp"
	"strconv"
	"strings"

	"github.com/lockcheck/lockcheck/internal/wire/protocol/label"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/scan"
)

// maxKey is the number of runes shown of a key. It leaves room for options.
const maxKey = 40

// command says which arguments of a command are shown.
type command struct {
	verb string
	kind label.Kind
	// roles has a letter for each argument. The last one applies to all further arguments.
	//
	//	-  hidden       k  key          n  number       w  one of options
	//	o  one of options, or a number after one of timeouts
	//	t  key, but the last argument is a timeout
	//	s  script       h  its SHA-1    f  function     c  number of keys that follow
	roles string
}

var commands = func() map[string]command {
	table := map[string]command{}
	add := func(kind label.Kind, roles, verbs string) {
		for verb := range scan.Words(verbs) {
			table[verb] = command{verb, kind, roles}
		}
	}
	add(label.Ping, "-", "PING")
	add(label.Handshake, "-", "AUTH READONLY READWRITE RESET QUIT COMMAND")
	add(label.Handshake, "n-", "HELLO SELECT")
	add(label.Handshake, "ww-", "CLIENT")
	add(label.Work, "-", "MULTI EXEC DISCARD UNWATCH TIME INFO ROLE ECHO")
	add(label.Handshake, "w-", "CLUSTER SENTINEL") // clients look for their servers at any time
	add(label.Work, "w-", "ACL CONFIG FUNCTION PUBSUB")
	add(label.Work, "ws-", "SCRIPT")
	add(label.Work, "n", "WAIT WAITAOF")
	add(label.Work, "k", `GET MGET GETDEL DEL UNLINK EXISTS TOUCH WATCH TTL PTTL PERSIST TYPE INCR DECR RENAME
		RENAMENX RPOPLPUSH LMOVE SUBSCRIBE UNSUBSCRIBE PSUBSCRIBE PUNSUBSCRIBE SSUBSCRIBE SUNSUBSCRIBE`)
	add(label.Work, "k-", `SETNX GETSET MSET MSETNX APPEND PUBLISH SPUBLISH HGET HMGET HGETALL HSET HMSET HSETNX
		HDEL HEXISTS HINCRBY HLEN LPUSH RPUSH LPOP RPOP LREM LLEN LINDEX LRANGE SADD SREM SCARD SISMEMBER
		SMEMBERS ZADD ZREM ZCARD ZCOUNT ZRANK ZSCORE ZRANGE ZRANGEBYSCORE ZREMRANGEBYSCORE ZPOPMIN XADD`)
	add(label.Work, "t", "BLPOP BRPOP BZPOPMIN BZPOPMAX BRPOPLPUSH BLMOVE")
	add(label.Work, "k-o", "SET")
	add(label.Work, "ko", "GETEX DELEX")
	add(label.Work, "kn-", "SETEX PSETEX INCRBY DECRBY")
	add(label.Work, "knw", "EXPIRE PEXPIRE EXPIREAT PEXPIREAT")
	add(label.Work, "sck", "EVAL EVAL_RO")
	add(label.Work, "hck", "EVALSHA EVALSHA_RO")
	add(label.Work, "fck", "FCALL FCALL_RO")
	return table
}()

var (
	timeouts = scan.Words("EX PX EXAT PXAT")
	options  = scan.Words(`EX PX EXAT PXAT NX XX GT LT GET SET KEEPTTL PERSIST IFEQ IFNE LOAD EXISTS FLUSH KILL
		LIST ID INFO SETNAME SETINFO TRACKING MAINT_NOTIFICATIONS REPLY ON OFF SKIP SETUSER WHOAMI UNBLOCK PAUSE
		UNPAUSE SLOTS SHARDS NODES MASTER MASTERS REPLICAS SLAVES SENTINELS GET-MASTER-ADDR-BY-NAME NUMSUB`)
	// interventions lists what CLIENT does to other connections.
	interventions = scan.Words("KILL UNBLOCK PAUSE UNPAUSE")
	events        = scan.Words(`MESSAGE PMESSAGE SMESSAGE INVALIDATE
		SUBSCRIBE UNSUBSCRIBE PSUBSCRIBE PUNSUBSCRIBE SSUBSCRIBE SUNSUBSCRIBE`)
	statuses   = scan.Words("OK PONG QUEUED RESET NOKEY")
	errorCodes = scan.Words(`NOSCRIPT WRONGTYPE NOAUTH WRONGPASS NOPERM NOPROTO READONLY LOADING BUSY MOVED ASK
		TRYAGAIN CROSSSLOT CLUSTERDOWN MASTERDOWN NOREPLICAS EXECABORT OOM MISCONF UNBLOCKED DENIED`)
)

// findCommand returns the rules for a request. An unlisted command shows at most its verb.
func findCommand(v *value) command {
	verb := v.item(0)
	if c := scan.LookUp(commands, verb); c.verb != "" {
		if c.verb == "CLIENT" && interventions.Find(v.item(1)) != "" {
			c.kind = label.Work
		}
		return c
	}
	if v.typ == '*' && len(verb) <= 20 && scan.All(verb, func(c byte) bool { return scan.IsLetter(c) || c == '.' || c == '_' }) {
		return command{strings.ToUpper(string(verb)), label.Work, "-"}
	}
	return command{"unknown command", label.Work, "-"}
}

func (c command) label(v *value) label.Label {
	name := append(make([]byte, 0, 128), c.verb...)
	shape := append(make([]byte, 0, 128), c.verb...)
	for i, end := 1, len(v.items); i < end; i++ {
		switch arg, role := v.item(i), c.role(v, i); {
		case role == 'k':
			name = label.AppendPrintable(append(name, ' '), arg, maxKey)
			shape = label.AppendMasked(append(shape, ' '), arg)
		case role == 'n' && isNumber(arg):
			name = append(append(name, ' '), arg...)
		case role == 'w' && options.Find(arg) != "":
			word := " " + options.Find(arg)
			name, shape = append(name, word...), append(shape, word...)
		case role == 'h' && len(arg) == 40 && scan.All(arg, scan.IsHex):
			name, shape = append(append(name, ' '), arg[:8]...), label.AppendHash(shape, v.items[i].sum)
		case role == 'f':
			name, shape = append(append(name, ' '), arg...), label.AppendHash(shape, v.items[i].sum)
		case role == 's' || role == 'h':
			name, shape = append(name, " "+label.Ellipsis...), label.AppendHash(shape, v.items[i].sum)
		case role == 'c':
			keys, _ := strconv.Atoi(string(arg))
			end = min(end, i+1+min(keys, maxItems))
		}
	}
	return label.Label{Kind: c.kind, Name: label.NameOf(name), Shape: label.ShapeOf(shape), Facts: c.facts(v)}
}

// role returns the role of argument i, with 'o' and 't' resolved.
func (c command) role(v *value, i int) byte {
	switch role := c.roles[min(i, len(c.roles))-1]; {
	case role == 't' && i == v.length-1, role == 'o' && isNumber(v.item(i)) && timeouts.Find(v.item(i-1)) != "":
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
	return len(b) <= 24 && scan.All(b, func(c byte) bool { return scan.IsDigit(c) || c == '-' || c == '.' })
}

func replyName(v *value) string {
	switch text := v.item(0); v.typ {
	case '_':
		return "nil"
	case '+':
		return cmp.Or(statuses.Find(text), "status")
	case '-', '!':
		code, _, _ := bytes.Cut(text, []byte(" "))
		return cmp.Or(errorCodes.Find(code), "ERR")
	case '#':
		return strconv.FormatBool(string(text) == "t")
	case '*', '~':
		return label.Count(v.length, "item")
	case '%':
		return label.Count(v.length/2, "pair")
	case ':', ',':
		if isNumber(text) {
			return string(text)
		}
	}
	return "value"
}

// pushName names a push by its event, and its channel, pattern or first key.
func pushName(event string, v *value) string {
	if event == "" {
		return "push"
	}
	return label.NameOf(bytes.TrimSpace(append([]byte(strings.ToLower(event)+" "), v.item(1)...)))
}
