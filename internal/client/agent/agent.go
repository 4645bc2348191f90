// Package agent starts a client of a lock on this machine, for a harness on another one. See
// client.AgentGreeting for how the two talk.
package agent

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/yamux"

	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/internal/servers/address"
	"github.com/lockcheck/lockcheck/internal/sys/guard"
	"github.com/lockcheck/lockcheck/internal/sys/selfexec"
	"github.com/lockcheck/lockcheck/nemesis"
)

const usage = `usage: lockcheck agent COMMAND [ARGUMENT...]

Run a client of a lock on this machine for a lockcheck on another machine:
  lockcheck run ci --client 'ssh host-{client} lockcheck agent ./my-lock'
https://github.com/lockcheck/lockcheck/blob/main/docs/cluster.md explains it.`

func init() {
	selfexec.Describe("agent", usage)
	selfexec.Register("agent", func(args []string) int {
		if len(args) == 0 || strings.HasPrefix(args[0], "-") {
			fmt.Fprintln(os.Stderr, usage)
			return 2
		}
		if err := Serve(args, os.Stdin, os.Stdout); err != nil {
			fmt.Fprintln(os.Stderr, "lockcheck agent:", err)
			return 1
		}
		return 0
	})
}

// orderTimeout limits the time for an order and for ending the client.
const orderTimeout = 10 * time.Second

// agent is the agent's side of the connection. Faults on the client have it as their target.
type agent struct {
	session *yamux.Session
	cmd     *exec.Cmd
	pause   nemesis.Fault
	orders  sync.Mutex // held while an order is carried out and answered

	mu     sync.Mutex
	via    []string          // hosts and ports that the client reaches through the harness
	local  map[string]string // for each address in via, the local address that leads there
	last   int64             // ID of the last request
	readAt time.Time         // when that request was read
}

// Serve runs a client until it ends or the connection to the harness breaks. It kills
// all processes of the client before it returns. The program must exit then, because a
// goroutine still reads from in.
func Serve(command []string, in io.Reader, out io.Writer) error {
	input := bufio.NewReader(in)
	first, err := input.ReadBytes('\n')
	if err != nil {
		return fmt.Errorf("read the first request: %w", err)
	}
	if _, err := io.WriteString(out, client.AgentGreeting); err != nil {
		return err
	}
	a := &agent{cmd: exec.Command(command[0], command[1:]...), local: map[string]string{}}
	pause, err := nemesis.Find("pause")
	if err != nil {
		return err
	}
	if a.pause, err = pause.Make(nil); err != nil {
		return err
	}
	if a.session, err = yamux.Server(client.Pipes{Reader: input, Writer: out}, client.AgentStreams()); err != nil {
		return err
	}
	harness, err := a.session.Accept()
	if err != nil {
		return err
	}
	a.cmd.Stderr = os.Stderr
	requests, err := a.cmd.StdinPipe()
	if err != nil {
		return err
	}
	answers, err := a.cmd.StdoutPipe()
	if err != nil {
		return err
	}
	if err := guard.Start(a.cmd); err != nil {
		return err
	}
	defer guard.Forget(a.cmd)
	go a.passRequests(io.MultiReader(bytes.NewReader(first), harness), requests)
	go a.obey()
	a.passAnswers(answers, harness)
	a.end()
	a.orders.Lock() // wait until the last order is answered
	return a.cmd.Wait()
}

// end kills the client and everything that it started.
func (a *agent) end() error {
	ctx, cancel := context.WithTimeout(context.Background(), orderTimeout)
	defer cancel()
	return guard.Kill(ctx, a.cmd)
}

// passRequests passes requests on to the client until the harness closes the conversation.
func (a *agent) passRequests(harness io.Reader, requests io.WriteCloser) {
	defer a.end() // the guard kills survivors later
	defer requests.Close()
	for lines := json.NewDecoder(harness); ; {
		var r client.Request
		if lines.Decode(&r) != nil {
			return
		}
		if r.Via != nil {
			a.via, r.Via = r.Via, nil
		}
		for i := range r.Servers {
			r.Servers[i].URL = a.localURL(r.Servers[i].URL)
		}
		r.URL, r.ResourceDSN = a.localURL(r.URL), a.localURL(r.ResourceDSN)
		a.mu.Lock()
		a.last, a.readAt = r.ID, time.Now()
		a.mu.Unlock()
		if json.NewEncoder(requests).Encode(r) != nil {
			return // the client has ended
		}
	}
}

// passAnswers passes answers and loss notices on to the harness until the client ends. It adds
// the time since the last request.
func (a *agent) passAnswers(answers io.Reader, harness io.Writer) {
	for lines := bufio.NewReaderSize(answers, client.MaxLine+len("\n")); ; {
		line, err := lines.ReadSlice('\n')
		if errors.Is(err, bufio.ErrBufferFull) {
			err = nil // the harness refuses the line when it has read this much
		} else if r, wrong := client.Parse(client.Trim(line)); wrong == nil {
			a.mu.Lock()
			r.After, r.Elapsed = a.last, max(1, time.Since(a.readAt).Nanoseconds())
			a.mu.Unlock()
			line, _ = json.Marshal(r) // an answer that was read can be written
			line = append(line, '\n')
		}
		if _, failed := harness.Write(line); err != nil || failed != nil {
			return
		}
	}
}

// obey carries out the harness's orders until the connection ends.
func (a *agent) obey() {
	for {
		s, err := a.session.Accept()
		if err != nil {
			return
		}
		go func() {
			defer s.Close()
			order, err := bufio.NewReader(s).ReadString('\n')
			if err != nil {
				return
			}
			a.orders.Lock()
			defer a.orders.Unlock()
			said, err := a.carryOut(strings.TrimSpace(order))
			if err != nil {
				said = client.AgentError + err.Error()
			}
			fmt.Fprintln(s, said)
		}()
	}
}

func (a *agent) carryOut(order string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), orderTimeout)
	defer cancel()
	var proof nemesis.Proof
	var err error
	switch order {
	case client.FreezeClient:
		proof, err = a.pause.Inject(ctx, []nemesis.Target{a})
	case client.ThawClient:
		proof, err = a.pause.Heal(ctx)
	case client.KillClient:
		proof, err = "gone", a.end()
	default:
		err = fmt.Errorf("%q is unknown here: use the same version of lockcheck on both machines", order)
	}
	return string(proof), err
}

// Name implements nemesis.Target.
func (a *agent) Name() string { return a.cmd.Path }

// PIDs implements nemesis.Processes.
func (a *agent) PIDs() ([]int, error) { return guard.PIDs(a.cmd) }

// localURL returns the URL at which the client reaches a service, through the harness if
// necessary.
func (a *agent) localURL(text string) string {
	u, err := address.Parse(text)
	if err != nil || !slices.Contains(a.via, u.Hosts[0].String()) {
		return text
	}
	hosts := u.Addresses()
	for i, h := range u.Hosts {
		if hosts[i], err = a.listen(h.String()); err != nil {
			fmt.Fprintf(os.Stderr, "lockcheck agent: the client cannot reach %s: %v\n", h, err)
			return text
		}
		if _, port, _ := net.SplitHostPort(hosts[i]); strings.EqualFold(h.Name, "localhost") {
			hosts[i] = net.JoinHostPort(h.Name, port) // a certificate may be for this name
		}
	}
	return u.With(hosts...)
}

// listen returns the local address that leads to an address of the harness. It is the
// same address if possible, because servers may tell it to clients.
func (a *agent) listen(address string) (string, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if local := a.local[address]; local != "" {
		return local, nil
	}
	l, err := net.Listen("tcp", address)
	if err != nil {
		if l, err = net.Listen("tcp", "127.0.0.1:0"); err != nil {
			return "", err
		}
	}
	go func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			go a.forward(c, address)
		}
	}()
	a.local[address] = l.Addr().String()
	return a.local[address], nil
}

// forward connects the client to an address of the harness.
func (a *agent) forward(c net.Conn, address string) {
	s, err := a.session.Open()
	if err != nil {
		c.Close()
		return
	}
	fmt.Fprintln(s, address)
	client.Splice(c, c, s)
}
