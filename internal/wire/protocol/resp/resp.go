// Package resp decodes RESP 2 and 3, the protocol of Redis.
package resp

import (
	"strconv"
	"strings"

	"github.com/lockcheck/lockcheck/internal/wire/protocol/label"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/scan"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/stream"
)

// parser pairs the commands and replies of RESP 2 and 3.
type parser struct {
	values  stream.Sides[value]
	pending stream.Queue[request]

	channels, patterns, shards int  // subscriptions
	arraysPush                 bool // subscribed in RESP 2, where pushes look like replies
	muted, skipNext            bool // by CLIENT REPLY
}

type request struct {
	label.Label
	verb string
	args int // of SUBSCRIBE and its kin: those that are not confirmed yet
}

// Opens recognises an array of bulk strings, a refusal or a known inline command. That must
// be in upper case, which tells it from memcached.
func Opens(request bool, first []byte) scan.Match {
	n := scan.Span(first, scan.IsUpper)
	switch {
	case !request: // The server refuses the connection.
		return scan.StartsWith(first, "-ERR max ", "-DENIED ")
	case n == len(first):
		return scan.Maybe
	case scan.LookUp(commands, first[:n]).verb != "":
		return scan.StartsWith(first[n:], " ", "\r", "\n")
	}
	return scan.StartsWith(first, "*#\r\n$", "*##\r\n$", "*###\r\n$", "*####")
}

// New returns a parser for one connection.
func New() stream.Parser { return new(parser) }

func (*parser) Protocol() string { return "RESP" }

func (r *parser) Step(in *stream.Input) {
	v := r.values.Of(in.Request)
	if !v.read(in) {
		return
	}
	if !in.Request {
		r.reply(in, v)
	} else if len(v.items) > 0 {
		r.command(in, v)
	}
	v.reset()
}

func (r *parser) command(in *stream.Input, v *value) {
	c := findCommand(v)
	call := request{c.label(v), c.verb, v.length - 1}
	var steps []label.Label
	if in.Scripts != nil && strings.ContainsAny(c.roles, "sh") {
		steps = c.scriptSteps(v, in.Scripts)
	}
	if strings.Contains(c.roles, "c") {
		call.Text, call.Facts = c.scriptText(steps), scriptFacts(call.Facts, steps)
	}
	in.Ask(call.Label)
	skip := r.skipNext
	r.skipNext = call.Name == "CLIENT REPLY SKIP"
	switch call.Name {
	case "CLIENT REPLY OFF":
		r.muted = true
	case "CLIENT REPLY ON", "RESET":
		r.muted, skip = false, false
	}
	if !r.muted && !skip && !r.skipNext {
		r.pending.Push(in, call)
	}
}

func (r *parser) reply(in *stream.Input, v *value) {
	event := events.Find(v.item(0))
	inArray := v.typ == '*' && event != "" && (r.arraysPush || event == r.pending.First().verb)
	switch {
	case v.typ != '>' && !inArray:
		call := r.pending.Pop()
		if call.verb == "RESET" {
			r.channels, r.patterns, r.shards, r.arraysPush = 0, 0, 0, false
		}
		name := replyName(v)
		if call.verb == "PING" && v.typ == '*' { // while subscribed in RESP 2
			name = "PONG"
		}
		in.Answer(call.Label, name, v.sum)
		in.Explain(replyFacts(v))
		in.Digest(stream.Columns{v.sum})
	case strings.HasSuffix(event, "SUBSCRIBE"):
		in.Answer(r.confirm(event, v), pushName(event, v), v.sum)
	default:
		in.Answer(label.Label{}, pushName(event, v), v.sum)
	}
}

// confirm returns the command that a change of subscriptions answers. A command gets one
// confirmation for each argument or, without arguments, for each subscription that it ends.
func (r *parser) confirm(event string, v *value) label.Label {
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
	if r.pending.First().verb != event {
		return label.Label{}
	}
	call := &r.pending[0]
	if call.args--; call.args == 0 || call.args < 0 && left <= 0 {
		return r.pending.Pop().Label
	}
	return call.Label
}
