package transient

import (
	"bytes"
	"crypto/sha1"
	"fmt"
	"strconv"
	"strings"

	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
)

// Values of Connection.Software.
const sentinel, cluster = "redis-sentinel", "redis-cluster"

const readOnly = "READONLY You can't write against a read only replica."

var redisErrors = []kind{
	redisError(readOnly, func(c command) bool { return c.writes && !c.clustered }), // a cluster redirects instead
	redisError("LOADING Redis is loading the dataset in memory", func(c command) bool { return c.usesData }),
	redisError("BUSY Redis is busy running a script. You can only call SCRIPT KILL or SHUTDOWN NOSAVE.",
		func(c command) bool { return c.usesData || c.usesChannel }),
	redisError("CLUSTERDOWN The cluster is down", func(c command) bool { return c.usesData && c.clustered && !c.keyless }),
}

// command is what decides the errors of a request to Redis.
type command struct{ usesData, writes, usesChannel, clustered, keyless bool }

// flagsOf returns whether Redis counts a command as a write, as a read, or as neither. words has at least the verb.
func flagsOf(words [][]byte) fact.Does {
	withSubcommand := bytes.Join(words[:min(len(words), 2)], []byte("|"))
	switch {
	case redisWrites.Find(words[0]) != "", redisWrites.Find(withSubcommand) != "":
		return fact.Writes
	case redisReads.Find(words[0]) != "":
		return fact.Reads
	}
	return 0
}

// redisDoes returns what a request adds to a transaction. The decoder takes each command that it does not know for a write.
func redisDoes(r Request) fact.Does {
	if words, _ := respWords(r.data); len(words) > 0 && flagsOf(words) != 0 {
		return flagsOf(words)
	}
	return r.Facts.Does
}

func commandOf(r Request, verb string, flags fact.Does) command {
	c := command{clustered: r.Software == cluster, keyless: redisKeyless[verb] != ""}
	if flags != 0 {
		c.usesData = true
		c.writes = flags.Any(fact.Writes)
		return c
	}
	switch verb {
	case "PUBLISH", "SPUBLISH", "SUBSCRIBE", "PSUBSCRIBE", "SSUBSCRIBE":
		c.usesChannel = true
	case "EXEC":
		c.usesData = r.did.Any(fact.Reads | fact.Writes)
		c.writes = r.did.Any(fact.Writes)
	default:
		c.usesData = r.Facts.Objects != "" && r.Facts.Does.Any(fact.Reads|fact.Writes)
		queuedScript := r.begun && strings.HasPrefix(verb, "EVAL") // Redis finds its writes only when it runs
		c.writes = c.usesData && r.Facts.Does.Any(fact.Writes) && !queuedScript
	}
	return c
}

func redisError(text string, given func(command) bool) kind {
	code, _, _ := strings.Cut(text, " ")
	return kind{code, func(r Request) *swap {
		words, size := respWords(r.data)
		if len(words) == 0 || r.Software == sentinel {
			return nil
		}
		verb := strings.ToUpper(string(words[0]))
		if !given(commandOf(r, verb, flagsOf(words))) {
			return nil
		}
		s := &swap{request: r.data[:size], substitute: respCommand(marker), size: lineSize}
		answer := text
		switch {
		case verb == "EXEC":
			s.substitute = append(s.substitute, respCommand("DISCARD")...)
			s.surplus = 1
			if code != "CLUSTERDOWN" {
				answer = "EXECABORT Transaction discarded because of: " + text
			}
		case r.begun: // the Redis of virtual time aborts a transaction only for a command that it knows
			s.substitute = append(s.substitute, respCommand("GET")...)
			s.surplus = 1
		case text == readOnly && len(words) > 1:
			answer += scriptPlace(verb, words[1])
		}
		s.answer = []byte("-" + answer + "\r\n")
		return s
	}}
}

// scriptPlace returns what Redis adds to an error that a command inside a script got, or "" for no script.
func scriptPlace(verb string, script []byte) string {
	switch verb {
	case "EVAL":
		return fmt.Sprintf(" script: %x, on @user_script:1.", sha1.Sum(script))
	case "EVALSHA":
		return fmt.Sprintf(" script: %s, on @user_script:1.", script)
	}
	return ""
}

func respCommand(verb string) []byte { return fmt.Appendf(nil, "*1\r\n$%d\r\n%s\r\n", len(verb), verb) }

func lineSize(data []byte) int { return bytes.IndexByte(data, '\n') + 1 }

// respWords returns the words and the size of the command with which data begins, or nil if data lacks a part of it.
func respWords(data []byte) (words [][]byte, size int) {
	count, rest := respLength(data, "*")
	for range count {
		var n int
		n, rest = respLength(rest, "$")
		if n < 0 || n > len(rest)-2 {
			return nil, 0
		}
		words = append(words, rest[:n])
		rest = rest[n+2:]
	}
	return words, len(data) - len(rest)
}

// respLength reads a line such as "$3". It returns -1 if data begins otherwise.
func respLength(data []byte, prefix string) (n int, rest []byte) {
	line, rest, _ := bytes.Cut(data, []byte("\r\n"))
	digits, found := strings.CutPrefix(string(line), prefix)
	n, err := strconv.Atoi(digits)
	if !found || err != nil {
		return -1, nil
	}
	return n, rest
}
