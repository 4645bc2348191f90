package protocol

import (
	"strconv"
	"strings"
)

// resp pairs the commands and replies of RESP 2 and 3.
type resp struct {
	values  sides[respValue]
	pending queue[respCall]

	channels, patterns, shards int  // subscriptions
	arraysPush                 bool // subscribed in RESP 2, where pushes look like replies
	muted, skipNext            bool // by CLIENT REPLY
}

type respCall struct {
	label
	verb string
	args int // of SUBSCRIBE and its kin: those that are not confirmed yet
}

// opensRESP recognises an array of bulk strings or a known inline command. The latter must
// be in upper case, which tells it from memcached.
func opensRESP(request bool, first []byte) match {
	n := span(first, isUpper)
	switch {
	case !request: // The server refuses the connection.
		return startsWith(first, "-ERR max ", "-DENIED ")
	case n == len(first) || opensHTTP1(request, first) == maybe:
		return maybe
	case lookUp(respCommands, first[:n]).verb != "":
		return startsWith(first[n:], " ", "\r", "\n")
	}
	return startsWith(first, "*#\r\n$", "*##\r\n$", "*###\r\n$", "*####")
}

func (*resp) protocol() string { return "RESP" }

func (r *resp) step(in *input) {
	v := r.values.of(in.request)
	if !v.read(in) {
		return
	}
	if !in.request {
		r.reply(in, v)
	} else if len(v.items) > 0 {
		r.command(in, v)
	}
	v.reset()
}

func (r *resp) command(in *input, v *respValue) {
	c := findCommand(v)
	call := respCall{c.label(v), c.verb, v.length - 1}
	in.ask(call.label)
	skip := r.skipNext
	r.skipNext = call.name == "CLIENT REPLY SKIP"
	switch call.name {
	case "CLIENT REPLY OFF":
		r.muted = true
	case "CLIENT REPLY ON", "RESET":
		r.muted, skip = false, false
	}
	if !r.muted && !skip && !r.skipNext {
		r.pending.push(in, call)
	}
}

func (r *resp) reply(in *input, v *respValue) {
	event := respEvents.find(v.item(0))
	inArray := v.typ == '*' && event != "" && (r.arraysPush || event == r.pending.first().verb)
	switch {
	case v.typ != '>' && !inArray:
		call := r.pending.pop()
		if call.verb == "RESET" {
			r.channels, r.patterns, r.shards, r.arraysPush = 0, 0, 0, false
		}
		name := respReplyName(v)
		if call.verb == "PING" && v.typ == '*' { // while subscribed in RESP 2
			name = "PONG"
		}
		in.answer(call.label, name, v.sum)
	case strings.HasSuffix(event, "SUBSCRIBE"):
		in.answer(r.confirm(event, v), respPushName(event, v), v.sum)
	default:
		in.answer(label{}, respPushName(event, v), v.sum)
	}
}

// confirm returns the command that a change of subscriptions answers. A command gets one
// confirmation for each argument or, without arguments, for each subscription that it ends.
func (r *resp) confirm(event string, v *respValue) label {
	left, _ := strconv.Atoi(string(v.item(2)))
	switch event {
	case "SUBSCRIBE", "UNSUBSCRIBE":
		left -= r.patterns
		r.channels = left
	case "PSUBSCRIBE", "PUNSUBSCRIBE":
		left -= r.channels
		r.patterns = left
	default:
		r.shards = left
	}
	r.arraysPush = v.typ == '*' && r.channels+r.patterns+r.shards > 0
	if r.pending.first().verb != event {
		return label{}
	}
	call := &r.pending[0]
	if call.args--; call.args == 0 || call.args < 0 && left <= 0 {
		return r.pending.pop().label
	}
	return call.label
}
