package protocol

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

// zkFrame encodes fields as ZooKeeper does. An int has four bytes.
func zkFrame(fields ...any) string {
	var body []byte
	for _, field := range fields {
		switch v := field.(type) {
		case int:
			body = binary.BigEndian.AppendUint32(body, uint32(v))
		case string:
			body = binary.BigEndian.AppendUint32(body, uint32(len(v)))
			body = append(body, v...)
		default:
			body, _ = binary.Append(body, binary.BigEndian, v)
		}
	}
	return string(binary.BigEndian.AppendUint32(nil, uint32(len(body)))) + string(body)
}

func zkSession(turns ...turn) conversation {
	password := fmt.Sprintf("%16s", secret)
	return append(conversation{client(zkFrame(0, int64(0), 1000, int64(0), password)), server(zkFrame(0, 1000, int64(1), password))}, turns...)
}

// zkCreate creates an ephemeral sequential node, with a private value as its data and in its ACL.
func zkCreate(xid int, path, private string) turn {
	return client(zkFrame(xid, 1, path, private, 1, 31, "digest", private, 3))
}

func zkList(xid int) turn { return client(zkFrame(xid, 8, "/k", false)) }

func zkReply(xid, code int, fields ...any) turn {
	return server(zkFrame(append([]any{xid, int64(xid), code}, fields...)...))
}

// zkLogin logs in with auth and with SASL.
func zkLogin(credential string) conversation {
	return zkSession(client(zkFrame(-4, 100, 0, "digest", credential)), zkReply(-4, 0), client(zkFrame(1, 102, credential)), zkReply(1, 0, credential))
}

func TestZooKeeperRareMessages(t *testing.T) {
	const readable, malformed = "ZooKeeper", "malformed"
	for name, c := range map[string]struct {
		conversation
		last, outcome string
	}{
		"a ping overtakes":    {zkSession(zkList(1), client(zkFrame(7, 11)), zkReply(-2, 0), zkReply(1, 0, 0)), "getChildren /k → 0 children", readable},
		"unknown codes":       {zkSession(client(zkFrame(1, 77, secret)), zkReply(1, -999)), "opcode 77 → error -999", readable},
		"large data":          {zkSession(zkCreate(1, "/k", strings.Repeat(secret, 9000)), zkReply(1, 0, "/k")), "create /k … → OK", readable},
		"a path too long":     {zkSession(client(zkFrame(1, 2, 99, []byte(secret)))), "delete ? …", readable},
		"a space":             {zkSession(zkCreate(1, "/a b", "")), "create /a%20b ephemeral sequential", readable},
		"an empty multi":      {zkSession(client(zkFrame(1, 14, -1, true, -1))), "multi", readable},
		"an unknown part":     {zkSession(client(zkFrame(1, 14, 77, false, -1, secret))), "multi …", readable},
		"a long queue":        {zkSession(zkList(1), zkReply(1, 0, 4, "a0000000012", "b0000000009", "c0000000011", "d0000000010")), "getChildren /k → 4 children: 9, 10, 11, …", readable},
		"an unnumbered child": {zkSession(zkList(1), zkReply(1, 0, 2, "a0000000012", "leases")), "getChildren /k → 2 children", readable},
		"a list is cut off":   {zkSession(zkList(1), zkReply(1, 0, 1<<30, "a0000000012")), "getChildren /k → 1073741824 children", readable},
		"an unknown xid":      {zkSession(zkList(1), zkReply(2, 0)), "getChildren /k", malformed},
		"no header":           {zkSession(zkList(1), client(zkFrame(2))), "getChildren /k", malformed},
		"a negative size":     {zkSession(zkList(1), server("\xff\xff\xff\xff")), "getChildren /k", malformed},
	} {
		messages, outcome := c.decode(t)
		if last := title(messages[len(messages)-1]); last != c.last || outcome != c.outcome {
			t.Errorf("%s: %q and %s, want %q and %s", name, last, outcome, c.last, c.outcome)
		}
		checkSplit(t, c.conversation, func() int { return 3 })
	}
}

// Two attempts at a lock must get the same shapes and sums. The wire uses those to number messages and to detect retries.
func TestZooKeeperAttemptsLookAlike(t *testing.T) {
	const dashed = `[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}`
	attempt := func(t *rapid.T, pattern string) (steady []string) {
		prefix := rapid.StringMatching(pattern).Draw(t, "prefix")
		n := rapid.IntRange(1, 1<<30).Draw(t, "number")
		node := fmt.Sprintf("%s%010d", prefix, n)
		messages, _ := zkSession(
			zkCreate(n, "/k/"+prefix, prefix), zkReply(n, 0, "/k/"+node), zkList(n+1), zkReply(n+1, 0, 1, node),
			client(zkFrame(n+2, 2, "/k/"+node, -1)), zkReply(-1, 0, 2, 3, "/k/"+node), zkReply(n+2, 0),
		).decode(t)
		for _, m := range messages {
			steady = append(steady, fmt.Sprint(m.Answers, m.Shape, m.Sum))
		}
		return steady
	}
	check(t, func(t *rapid.T) {
		for _, pattern := range []string{``, `[0-9a-f]{32}`, `[0-9a-f]{32}__lock__`, `_c_` + dashed + `-lock-`, `_c_` + dashed + `-__READ__`, `x-[0-9]{17}-`} {
			first := attempt(t, pattern)
			second := attempt(t, pattern)
			if len(first) != 9 || !slices.Equal(first, second) {
				t.Fatalf("%q, and then %q", first, second)
			}
		}
	})
}

func TestOnlyTheIgnoredProtocolGivesChunks(t *testing.T) {
	for want, first := range map[string]turn{"48 bytes": zkSession()[0], "GET k": command("GET", "k")} {
		d := NewDecoder()
		d.Ignore("ZooKeeper")
		if got := feed(t, d, first); len(got) != 1 || got[0].Name != want {
			t.Errorf("%+v, want %s", got, want)
		}
	}
}
