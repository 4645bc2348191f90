package zookeeper

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/label"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/stream"
)

const sessionExpired = -112

// errorNames has the codes of KeeperException.
var errorNames = map[int]string{
	-1: "SystemError", -2: "RuntimeInconsistency", -3: "DataInconsistency", -4: "ConnectionLoss", -5: "MarshallingError",
	-6: "Unimplemented", -7: "OperationTimeout", -8: "BadArguments", -12: "UnknownSession", -13: "NewConfigNoQuorum",
	-14: "ReconfigInProgress", -100: "APIError", -101: "NoNode", -102: "NoAuth", -103: "BadVersion",
	-108: "NoChildrenForEphemerals", -110: "NodeExists", -111: "NotEmpty", sessionExpired: "SessionExpired",
	-113: "InvalidCallback", -114: "InvalidACL", -115: "AuthFailed", -118: "SessionMoved", -119: "NotReadOnly",
	-120: "EphemeralOnLocalSession", -121: "NoWatcher", -122: "RequestTimeout", -123: "ReconfigDisabled",
	-124: "SessionClosedRequireAuth", -125: "QuotaExceeded", -127: "Throttled",
}

var eventNames = map[int]string{1: "NodeCreated", 2: "NodeDeleted", 3: "NodeDataChanged", 4: "NodeChildrenChanged"}

func errorName(code int) string { return cmp.Or(errorNames[code], "error "+strconv.Itoa(code)) }

// reply is an answer or an event.
type reply struct {
	name string
	// content is equal for the replies to a client that polls. It lacks xids, zxids, times and the names of nodes.
	content string
	facts   fact.Reply
}

var done = reply{"OK", "OK", fact.Reply{Says: fact.Done}}

func failure(code int) reply {
	name := errorName(code)
	return reply{name, name, fact.Error(name)}
}

func (r reply) report(in *stream.Input, to label.Label) {
	in.Answer(to, r.name, label.Hash(0).Add([]byte(r.content)))
	in.Explain(r.facts)
}

func readReply(to request, code int, body *record) reply {
	switch {
	case code != 0:
		return failure(code)
	case to.sequential:
		return readCreated(body)
	case to.op == opGetChildren, to.op == opGetChildren2:
		return readChildren(body)
	case to.op == opGetData:
		return reply{"value", "value " + string(body.buffer()), fact.Reply{Says: fact.Value}}
	case to.op == opMulti:
		return readMultiReply(body)
	}
	return done
}

// readCreated names a new sequential node by its number, as in "node 7".
func readCreated(body *record) reply {
	created := done
	if n, ok := sequenceOf(body.buffer()); ok {
		created.name = "node " + strconv.Itoa(n)
	}
	return created
}

// readChildren counts the children. If all are sequential, the name also has the lowest numbers, which say whose turn
// it is: "2 children: 6, 7".
func readChildren(body *record) reply {
	count := max(0, body.int())
	name := strconv.Itoa(count) + " children"
	says := fact.Items
	switch count {
	case 0:
		says |= fact.Empty
	case 1:
		name = "1 child"
	}
	listing := reply{name, name, fact.Reply{Says: says}}
	if lowest := lowestNumbers(body, count); lowest != "" {
		listing.name += ": " + lowest
	}
	return listing
}

// lowestNumbers lists the lowest sequence numbers of some names. It returns "" unless each name has a number.
func lowestNumbers(names *record, count int) string {
	const mostShown = 3
	var numbers []int
	for range count {
		n, ok := sequenceOf(names.buffer())
		if !ok {
			return ""
		}
		numbers = append(numbers, n)
	}
	slices.Sort(numbers)
	var shown []string
	for _, n := range numbers[:min(count, mostShown)] {
		shown = append(shown, strconv.Itoa(n))
	}
	if count > mostShown {
		shown = append(shown, label.Ellipsis)
	}
	return strings.Join(shown, ", ")
}

// readMultiReply finds the error of a multi, which the header of the reply does not show. All parts of a failed multi
// are errors, and those before the part at fault have the code 0.
func readMultiReply(body *record) reply {
	result := done
	for {
		if op, more := body.multiHeader(); !more || op != opError {
			return result
		}
		if code := body.int(); code != 0 {
			return failure(code)
		}
		result = reply{"error", "error", fact.Error("")} // the code may be beyond the bytes that the parser keeps
	}
}

func readEvent(body *record) reply {
	kind := cmp.Or(eventNames[body.int()], "event")
	body.next(intSize) // state of the session
	l := labelAt(kind, body.buffer(), "")
	return reply{name: l.Name, content: l.Shape}
}
