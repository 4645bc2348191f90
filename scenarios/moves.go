package scenarios

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/sys/registry"
)

// Move is one thing that a client or the nemesis does in a story. `lockcheck list moves` lists
// the moves. lockcheck adds a probe after each move, and the same ending to each story.
type Move struct {
	Name   string
	Client string // who makes the move; "" for moves of time and of servers
	At     At     // the zero value means that nothing disturbs the move's messages
	// Program is set for the move random-program, and nil for all others.
	Program *Program `json:",omitempty"`
	// Pause is set for the move pause-thread, and nil for all others.
	Pause *Pause `json:",omitempty"`

	Line int
}

// At is what happens at one message of a move: a fault begins, or another client overtakes it.
type At struct {
	Fault string // kind of fault; "" if the message is overtaken
	By    string // the client that makes the move Doing while the message waits
	Doing string

	To, From string // a server, or AnyServer
	Command  string
	Number   int

	Error string // with which the server answers the request, if Fault is "error"
}

// AnyServer is a value of At.To and At.From. The messages of all servers are then counted together.
const AnyServer = "servers"

// Message returns the place of the message within its move.
func (a At) Message() Message {
	return Message{To: a.To, From: a.From, Command: a.Command, Number: a.Number}
}

// String describes the move, such as "A release (latency before DEL on redis)".
func (m Move) String() string {
	text, at := strings.TrimSpace(m.Client+" "+m.Name), m.At
	if m.Program != nil {
		return text + " " + m.Program.String()
	}
	if m.Pause != nil {
		return text + " " + m.Pause.String()
	}
	if at == (At{}) {
		return text
	}
	what, message := at.Fault, at.Command
	if at.By != "" {
		what = at.By + " " + at.Doing
	}
	switch {
	case message == "":
		message = fmt.Sprint("message ", at.Number)
	case at.Number > 1:
		message += fmt.Sprint(" ", at.Number)
	}
	if server := at.To + at.From; server != AnyServer {
		message += " on " + server
	}
	if at.From != "" {
		message = "the response to " + message
	}
	if at.Error != "" {
		return fmt.Sprintf("%s (error %s at %s)", text, at.Error, message)
	}
	return fmt.Sprintf("%s (%s before %s)", text, what, message)
}

// YAML returns the move as one line in the syntax of scenario files.
func (m Move) YAML() string {
	var pairs []string
	at := m.At
	for _, f := range [][2]string{
		{"client", m.Client}, {"move", m.Name}, {"fault", at.Fault}, {"error", at.Error}, {"overtaken_by", at.By}, {"doing", at.Doing},
		{"to", at.To}, {"from", at.From}, {"command", at.Command},
	} {
		if f[1] != "" {
			pairs = append(pairs, f[0]+": "+plain(f[1]))
		}
	}
	if at.Number > 1 {
		pairs = append(pairs, fmt.Sprintf("message: %d", at.Number))
	}
	if m.Program != nil {
		pairs = append(pairs, "program: "+m.Program.String())
	}
	if m.Pause != nil {
		pairs = append(pairs, "pause: "+m.Pause.String())
	}
	return join(pairs)
}

// MovesFile returns the text of a scenario with moves. It has the fields that such a story needs,
// and no others.
func MovesFile(s *Scenario) []byte {
	text := fmt.Appendf(nil, "name: %s\n", plain(s.Name))
	for _, f := range [][2]string{
		{"summary", plain(s.Summary)}, {"clients", list(s.Clients)}, {"nodes", flow(s.Nodes)}, {"key", plain(s.Key)}, {"ttl", s.TTL.String()},
		{"backends", list(s.For.Backends)}, {"resources", list(s.Resources)}, {"assume", list(s.Assume)}, {"violates", s.Violates},
	} {
		if f[1] != "" && f[1] != "[]" && f[1] != "{}" {
			text = fmt.Appendf(text, "%s: %s\n", f[0], f[1])
		}
	}
	text = append(text, "moves:\n"...)
	for _, m := range s.Moves {
		text = fmt.Appendf(text, "  - %s\n", m.YAML())
	}
	return text
}

func moveFields(m *Move) []field {
	return []field{
		{"move", "the name of the move, such as `try`. `lockcheck list moves` prints all names", true, text(&m.Name)},
		{"client", "the client that makes the move. Leave this field out if the move belongs to no single client, as with `linger` or `restart`", false, text(&m.Client)},
		{"fault", "a fault that begins at one message of the move, such as `latency`", false, text(&m.At.Fault)},
		{"error", "for `fault: error`, the error that the client gets in reply to its request, such as `READONLY` or `deadlock`", false, text(&m.At.Error)},
		{"overtaken_by", "the name of a second client. lockcheck delays the chosen message while the second client makes the move that `doing` names", false, text(&m.At.By)},
		{"doing", "the move that the second client (`overtaken_by`) makes while the message is delayed", false, text(&m.At.Doing)},
		{"to", "the server that receives the message, if the message is a request. The value `servers` means any server", false, text(&m.At.To)},
		{"from", "the server that sends the message, if the message is a reply. The value `servers` means any server", false, text(&m.At.From)},
		{"command", "the command in the message, such as `SET`, `DELETE` or `KV/Txn`. If the message is a reply, give the command of its request", false, text(&m.At.Command)},
		{"message", "which message gets the fault, if several messages of the move match the other fields. For example, `2` means the second match. The default is `1`", false, number(&m.At.Number)},
		{"program", "for the move `random-program`, what its threads do", false,
			mapping(&m.Program, "a program", programFields, func(p *Program, line int) { p.Line = line })},
		{"pause", "for the move `pause-thread`, what the two threads do", false,
			mapping(&m.Pause, "a pause", pauseFields, func(p *Pause, line int) { p.Line = line })},
	}
}

// moves checks a scenario with moves, and fills in the number of each message.
func (v *validator) moves() {
	s := v.scenario
	for _, name := range []string{"steps", "workload", "nemesis", "messages", "excuse", "single_faults", "as"} {
		if line, given := s.lines[name]; given {
			v.errorf(line, "%q cannot be used with \"moves\"", name)
		}
	}
	for i, m := range s.Moves {
		v.knownClients(m.Line, m.Client, m.At.By)
		v.program(m.Program)
		v.pause(m.Pause)
		at := m.At
		if at == (At{}) {
			continue
		}
		s.Moves[i].At.Number = max(1, at.Number)
		switch {
		case m.Client == "":
			v.errorf(m.Line, "only the move of a client has messages: add \"client\"")
		case (at.Fault == "") == (at.By == ""):
			v.errorf(m.Line, "what happens at the message? Name one of \"fault\" and \"overtaken_by\"")
		case (at.By == "") != (at.Doing == ""):
			v.errorf(m.Line, "\"overtaken_by\" and \"doing\" belong together: name both")
		case (at.Fault == record.ServerError) != (at.Error != ""):
			v.errorf(m.Line, "\"fault: error\" and \"error\" belong together: write both, as in \"fault: error, error: deadlock\"")
		case at.Error != "" && (at.To == "" || at.Command == ""):
			v.errorf(m.Line, "which request gets the error? Name it with \"to\" and \"command\"")
		}
		v.message(MessageFault{Message: at.Message(), Line: m.Line})
	}
}

// nodes checks the clients that share a node.
func (v *validator) nodes() {
	s := v.scenario
	for _, client := range slices.Sorted(maps.Keys(s.Nodes)) {
		host := s.Nodes[client]
		v.knownClients(s.lines["nodes"], client, host)
		if s.Nodes[host] != "" {
			v.errorf(s.lines["nodes"], "%s cannot join %s, which has no node of its own", quote(client), quote(host))
		}
	}
}

// knownClients reports the names that are neither "" nor a client.
func (v *validator) knownClients(line int, names ...string) {
	for _, name := range names {
		if name != "" && !v.errs.full() && !slices.Contains(v.scenario.Clients, name) {
			v.errorf(line, "unknown client %s%s", quote(name), registry.Hint(name, v.scenario.Clients))
		}
	}
}
