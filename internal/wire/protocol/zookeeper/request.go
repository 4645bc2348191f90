package zookeeper

import (
	"cmp"
	"strconv"
	"strings"

	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/label"
)

// opcode is the type of a request, as in ZooDefs.OpCode.
type opcode int

// The opcodes whose messages need more than an entry in a table.
const (
	opError           opcode = -1
	opCreate          opcode = 1
	opDelete          opcode = 2
	opExists          opcode = 3
	opGetData         opcode = 4
	opSetData         opcode = 5
	opGetChildren     opcode = 8
	opPing            opcode = 11
	opGetChildren2    opcode = 12
	opCheck           opcode = 13
	opMulti           opcode = 14
	opCreate2         opcode = 15
	opCreateContainer opcode = 19
	opCreateTTL       opcode = 21
	opMultiRead       opcode = 22
)

const mayDoAnything = fact.Writes | fact.Unknown

// sessionRequests are the requests that name no single node.
var sessionRequests = map[opcode]label.Label{
	opPing: label.Plain(label.Ping, "ping"),
	// The end of a session is work, because the server then deletes the ephemeral nodes. Some locks release in that way.
	-11: label.Plain(label.Work, "closeSession").Doing(mayDoAnything),
	16:  label.Plain(label.Work, "reconfig").Doing(mayDoAnything),
	100: label.Plain(label.Handshake, "auth"),
	101: label.Plain(label.Handshake, "setWatches"),
	102: label.Plain(label.Handshake, "sasl"),
	105: label.Plain(label.Handshake, "setWatches"),
	107: label.Plain(label.Work, "whoAmI").Doing(fact.Configures),
}

// nodeRequest describes a request that begins with a path.
type nodeRequest struct {
	verb string
	does fact.Does
	// options consumes all fields after the path, and returns words for them. It is nil if a multi cannot contain the
	// request and the fields do not matter.
	options func(*record) string
}

var nodeRequests = map[opcode]nodeRequest{
	opCreate:          {"create", fact.Writes, createOptions},
	opCreate2:         {"create", fact.Writes, createOptions},
	opCreateContainer: {"create", fact.Writes, createOptions},
	opCreateTTL:       {"create", fact.Writes, createTTLOptions},
	opDelete:          {"delete", fact.Writes | fact.Deletes, versionOption},
	opExists:          {"exists", fact.Reads, watchOption},
	opGetData:         {"getData", fact.Reads, watchOption},
	opSetData:         {"setData", fact.Writes, setDataOptions},
	opGetChildren:     {"getChildren", fact.Reads | fact.Unknown, watchOption}, // the facts cannot name the children
	opGetChildren2:    {"getChildren", fact.Reads | fact.Unknown, watchOption},
	opCheck:           {"check", fact.Reads, versionOption},
	6:                 {"getACL", fact.Reads, nil},
	7:                 {"setACL", fact.Writes, nil},
	9:                 {"sync", fact.AwaitsReplica, nil},
	17:                {"checkWatches", fact.Upkeep, nil},
	18:                {"removeWatches", fact.Upkeep, nil},
	103:               {"getEphemerals", fact.Reads | fact.Unknown, nil},
	104:               {"getAllChildrenNumber", fact.Reads | fact.Unknown, nil},
	106:               {"addWatch", fact.Upkeep, nil},
}

// createModes has the words for each CreateMode.
var createModes = map[int]string{
	0: "persistent", 1: "ephemeral", 2: "persistent sequential", 3: "ephemeral sequential", 4: "container", 5: "ttl", 6: "ttl sequential",
}

type request struct {
	label.Label
	op         opcode
	xid        int
	sequential bool // the request creates a node that the server numbers
}

func readRequest(op opcode, body *record) request {
	if l, known := sessionRequests[op]; known {
		return request{Label: l, op: op}
	}
	if _, known := nodeRequests[op]; known {
		return readNodeRequest(op, body)
	}
	if op == opMulti || op == opMultiRead {
		return request{Label: readMulti(body), op: op}
	}
	return request{Label: label.Plain(label.Work, "opcode "+strconv.Itoa(int(op))).Doing(mayDoAnything), op: op}
}

func readNodeRequest(op opcode, body *record) request {
	form := nodeRequests[op]
	path := body.buffer()
	facts := fact.Request{Does: form.does, Form: uint64(label.Hash(0).Add([]byte(form.verb)))}
	facts.Add(string(path), form.does.Any(fact.Writes))
	options := ""
	if form.options != nil {
		options = form.options(body)
	}
	if body.short { // the options follow data of which the parser keeps only the beginning
		options = label.Ellipsis
		facts.Does |= fact.Unknown
	}
	l := labelAt(form.verb, path, options)
	l.Facts = facts
	return request{Label: l, op: op, sequential: strings.HasSuffix(options, "sequential")}
}

// readMulti returns a label that lists the first parts of a multi.
func readMulti(body *record) label.Label {
	const mostParts = 8
	var parts label.Label
	for n := 0; ; n++ {
		op, more := body.multiHeader()
		if !more && !body.short {
			break
		}
		readable := more && nodeRequests[op].options != nil
		if !readable || n == mostParts {
			parts = parts.Then(label.Plain(label.Work, label.Ellipsis).Doing(mayDoAnything))
			break
		}
		part := readNodeRequest(op, body).Label
		part.Text = cmp.Or(part.Text, part.Name) // the joined names may be cut off
		parts = parts.Then(part)
	}
	if parts.Name == "" {
		return label.Plain(label.Work, "multi")
	}
	multi := parts.After("multi")
	multi.Facts = parts.Facts
	if parts.Text != "" {
		multi.Text = label.TextOf("multi " + parts.Text)
	}
	return multi
}

func createOptions(body *record) string {
	body.buffer() // data
	body.skipACLs()
	return cmp.Or(createModes[body.int()], label.Ellipsis)
}

func createTTLOptions(body *record) string {
	mode := createOptions(body)
	body.next(longSize) // TTL
	return mode
}

func setDataOptions(body *record) string {
	body.buffer() // data
	return versionOption(body)
}

func versionOption(body *record) string {
	const anyVersion = -1
	if body.int() == anyVersion {
		return ""
	}
	return "if version"
}

func watchOption(body *record) string {
	if body.bool() {
		return "watch"
	}
	return ""
}
