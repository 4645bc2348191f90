package requests

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"net"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/config/request"
	"github.com/lockcheck/lockcheck/internal/config/request/destination"
	"github.com/lockcheck/lockcheck/internal/kinds/programs/process"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/wire/protocol"
	"github.com/lockcheck/lockcheck/nemesis/network/proxy"
)

// longestOutput limits what is kept of the output of a command.
const longestOutput = 1 << 20

// progressMeter matches the lines that curl prints unless it gets -s.
var progressMeter = regexp.MustCompile(`^\r|^ +(?:% Total|Dload) `)

// setCookie matches a header that sets a cookie, and captures its value.
var setCookie = regexp.MustCompile(`(?im)^set-cookie: *([^\r\n]*)`)

// IsUntrusted reports whether r is a shell command whose destination has not been checked yet. --prepare is exempt.
// Such a command runs behind a gate that stops requests to other hosts.
func (s *Sender) IsUntrusted(r request.Request) bool {
	return r.Script != "" && !r.Prepares && !slices.Contains(s.trusted, r.Script)
}

// Trust lets a shell command run without the gate from now on.
func (s *Sender) Trust(r request.Request) { s.trusted = append(s.trusted, r.Script) }

// runScript runs a shell command whose {port1} leads through a proxy. The proxy reads the HTTP status,
// because curl exits with 0 after any status.
func (s *Sender) runScript(ctx context.Context, r request.Request, to string, arrived func()) (result Result, err error) {
	mesh, err := proxy.NewMesh()
	if err != nil {
		return result, err
	}
	defer mesh.Close()
	status := &statusReader{arrived: arrived}
	mesh.Tap(status.tap)
	address, err := mesh.Listen("request", to, s.copies.Address(to))
	if err != nil {
		return result, err
	}
	values := maps.Clone(s.copies.Placeholders(to))
	if _, values[program.FreePort(1)], err = net.SplitHostPort(address); err != nil {
		return result, err
	}
	command := s.shell.Command(r.Script, values)
	if s.IsUntrusted(r) {
		gate, err := destination.OpenGate(values)
		if err != nil {
			return result, err
		}
		defer func() { result.Stray = gate.Close() }()
		command.Env = append(command.Env, gate.Variables(r.Script)...)
	}
	if result.Reply, err = runCommand(ctx, command); err != nil {
		return result, err
	}
	status.addTo(&result)
	return result, nil
}

func runCommand(ctx context.Context, command process.Command) (learn.Reply, error) {
	var output strings.Builder
	command.Line = func(line string) string {
		if output.Len() < longestOutput && !progressMeter.MatchString(line) {
			output.WriteString(line + "\n")
		}
		return WithoutAssignments(line)
	}
	started, err := process.Start(command)
	if err != nil {
		return learn.Reply{}, err
	}
	failure, err := started.Wait(ctx)
	if err := errors.Join(err, started.End()); err != nil {
		return learn.Reply{}, err
	}
	reply := learn.Reply{Said: failure, Body: output.String()}
	if started.Err() != nil {
		reply.Exit = started.Err().Error()
	}
	return reply, nil
}

// statusReader reads the HTTP messages on the connections of one command.
type statusReader struct {
	arrived func()

	mu       sync.Mutex
	method   string            // of the latest request
	last     *protocol.Message // the latest request or answer, or nil
	received []byte            // the bytes of all answers, up to about longestOutput
}

func (s *statusReader) tap(proxy.Link) proxy.Tap {
	decoder := protocol.NewDecoder()
	return func(up bool, data []byte) ([]proxy.Stop, bool) {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.arrived()
		if !up && len(s.received) < longestOutput {
			s.received = append(s.received, data...)
		}
		for _, m := range decoder.Feed(up, data) {
			if decoder.Protocol() != "HTTP" || m.Kind != protocol.Work {
				continue
			}
			s.last = &m
			if m.Request {
				s.method = m.Facts.Method
			}
		}
		return nil, false
	}
}

func (s *statusReader) addTo(result *Result) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.last == nil {
		return
	}
	code, _ := strconv.Atoi(s.last.Reply.Code) // this fails if the last message is a request without an answer
	result.Method = s.method
	result.Reply.Code = cmp.Or(code, -1)
	result.Reply.RetryAfter = s.last.RetryAfter
	for _, header := range setCookie.FindAllSubmatch(s.received, -1) {
		result.Reply.Cookies += string(header[1]) + "\n"
	}
}
