package protocolcheck

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/internal/sys/guard"
	"github.com/lockcheck/lockcheck/internal/sys/secret"
)

// maxStray is how many unsolicited lines a client may write.
const maxStray = 100

// killTimeout is how long killed processes may take to end.
const killTimeout = 10 * time.Second

// peer is a client process. It accepts any output, line by line. Only one
// goroutine may use it.
type peer struct {
	name     string
	cmd      *exec.Cmd
	stdin    *os.File
	stdout   *os.File
	stderr   string // file
	secrets  secret.Set
	patience time.Duration
	lines    chan []byte
	exited   chan struct{} // closed when the process and its group have ended

	hello    client.Hello
	ttl      time.Duration // lease that the client must request
	acquired time.Time     // when its last acquire was sent
	last     int64         // id of the last request
	awaited  int64         // id of the request whose answer must come next
	stray    int

	mu            sync.Mutex
	rest          []byte // output after the last newline
	broken        error  // why its output is no longer read
	status        error  // exit status
	leftProcesses bool   // the program left processes of its group behind
}

// mayHaveLapsed reports whether the lease of the client's last acquire can have ended by now.
func (p *peer) mayHaveLapsed() bool {
	ends := p.hello.Can(client.CanLease) && !p.hello.Can(client.CanKeep)
	return ends && time.Since(p.acquired) >= p.ttl
}

// faulty is a violation of the protocol by a client. After a fatal one, the
// conversation cannot continue.
type faulty struct {
	why      string
	messages []string // the related messages
	fatal    bool
}

func (f *faulty) Error() string { return f.why }

func start(name string, o Options) (*peer, error) {
	cmd := exec.Command(o.Command[0], o.Command[1:]...)
	p := &peer{
		name: name, cmd: cmd, stderr: filepath.Join(o.Dir, "client-"+name+".log"), patience: o.Patience, secrets: o.Secrets,
		lines: make(chan []byte, maxStray), exited: make(chan struct{}),
	}
	stdinR, stdinW, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	defer stdinR.Close()
	stdoutR, stdoutW, err := os.Pipe()
	if err != nil {
		stdinW.Close()
		return nil, err
	}
	defer stdoutW.Close()
	log, finishLog, err := client.OpenLog(p.stderr, o.Secrets)
	if err == nil {
		defer log.Close()
		cmd.Stdin, cmd.Stdout, cmd.Stderr = stdinR, stdoutW, log
		err = guard.Start(cmd)
	}
	if err != nil {
		stdinW.Close()
		stdoutR.Close()
		return nil, err
	}
	p.stdin, p.stdout = stdinW, stdoutR
	go p.read()
	go p.reap(finishLog)
	return p, nil
}

// reap waits for the process to end, and kills what it left behind.
func (p *peer) reap(finishLog func()) {
	status := p.cmd.Wait()
	left := false
	for range 50 { // killed processes may take a moment to end
		// The id still belongs to this group: it is not reused while the group has members.
		if left = syscall.Kill(-p.cmd.Process.Pid, 0) == nil; !left {
			break
		}
		time.Sleep(10 * time.Millisecond)
	}
	if left {
		_ = syscall.Kill(-p.cmd.Process.Pid, syscall.SIGKILL)
	}
	guard.Forget(p.cmd)
	finishLog()
	p.mu.Lock()
	p.status, p.leftProcesses = status, left
	p.mu.Unlock()
	close(p.exited)
}

// read forwards lines until the output ends or exceeds the limits.
func (p *peer) read() {
	defer close(p.lines)
	in := bufio.NewReader(p.stdout)
	for n := 0; ; n++ {
		var line []byte
		for {
			b, err := in.ReadByte()
			if err != nil {
				return
			}
			if b == '\n' {
				break
			}
			line = append(line, b)
			p.mu.Lock()
			p.rest = line
			p.mu.Unlock()
			if len(line) > client.MaxLine {
				p.stopReading(fmt.Errorf("it %w", client.ErrLongLine))
				return
			}
		}
		p.mu.Lock()
		p.rest = nil
		p.mu.Unlock()
		if line = client.Trim(line); len(line) == 0 {
			continue
		}
		select {
		case p.lines <- line:
		default:
			p.stopReading(fmt.Errorf("it wrote more than %d lines that nobody asked for", maxStray))
			return
		}
	}
}

func (p *peer) stopReading(why error) {
	p.mu.Lock()
	p.broken = why
	p.mu.Unlock()
}

// send writes a request. It adds the fields in more, which the protocol does not define.
func (p *peer) send(r client.Request, more map[string]any) (string, error) {
	p.last++
	r.ID, p.awaited = p.last, p.last
	if p.hello.Can(client.CanActors) && r.F != "close" && r.F != client.End {
		r.Actor = cmp.Or(r.Actor, p.name)
	}
	b, err := json.Marshal(r)
	if err != nil {
		return "", err
	}
	if len(more) > 0 {
		fields, err := json.Marshal(more)
		if err != nil {
			return "", err
		}
		b = append(append(b[:len(b)-1], ','), fields[1:]...)
	}
	return string(b), p.write(b)
}

func (p *peer) write(line []byte) error {
	p.stdin.SetWriteDeadline(time.Now().Add(p.patience)) // pipes support deadlines
	if _, err := p.stdin.Write(append(line, '\n')); err != nil {
		return p.noAnswer(string(line), fmt.Sprintf("it does not read its standard input (%v)", err))
	}
	return nil
}

// noAnswer returns the fault of a client that gave no answer, with the details.
func (p *peer) noAnswer(request, why string) *faulty {
	f := &faulty{fatal: true, messages: []string{"→ " + request}}
	p.mu.Lock()
	rest, broken := client.Trim(p.rest), p.broken
	p.mu.Unlock()
	exited := false
	select {
	case <-p.exited:
		exited = true
	default:
	}
	switch {
	case broken != nil:
		f.why = broken.Error()
	case len(rest) > 0:
		f.why = "its response has no newline at the end: write each response as one line, and flush it"
	case exited:
		f.why = "it exited (" + p.exitDescription() + ")"
	default:
		f.why = why
	}
	if len(rest) > 0 {
		f.messages = append(f.messages, "← "+p.excerpt(rest))
	}
	if tail := client.LastWords(p.stderr); tail != "" {
		f.messages = append(f.messages, "stderr: "+p.excerpt([]byte(tail)))
	}
	return f
}

// exitDescription describes how the process ended.
func (p *peer) exitDescription() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.status == nil {
		return "exit status 0"
	}
	return p.status.Error()
}

// exchange is a request and its answer.
type exchange struct {
	request string
	line    string
	client.Response
	duration    time.Duration
	lossNoticed bool // a loss notice came before the answer
}

func (e *exchange) messages() []string { return []string{"→ " + e.request, "← " + e.line} }

// request sends a request and waits for its answer. It calls stray for everything
// else that arrives.
func (p *peer) request(ctx context.Context, r client.Request, more map[string]any, stray func(*faulty)) (*exchange, error) {
	begin := time.Now()
	request, err := p.send(r, more)
	if err != nil {
		return nil, err
	}
	return p.awaitAnswer(ctx, r, request, begin, stray)
}

func (p *peer) awaitAnswer(ctx context.Context, r client.Request, request string, begin time.Time, stray func(*faulty)) (*exchange, error) {
	e := &exchange{request: request}
	patience := p.patience + time.Duration(r.Wait)*time.Millisecond
	timeout := time.NewTimer(patience)
	defer timeout.Stop()
	for {
		select {
		case line, more := <-p.lines:
			if !more {
				p.awaitExit(time.Second)
				return nil, p.noAnswer(request, "it closed its standard output")
			}
			e.line, e.duration = p.excerpt(line), time.Since(begin)
			done, err := p.parse(e, line, r)
			if err == nil && done {
				return e, nil
			}
			if err == nil {
				e.lossNoticed = true
				continue
			}
			stray(&faulty{why: err.Error(), messages: e.messages()})
			if done { // a wrong answer also ends the exchange
				return e, nil
			}
			if p.stray++; p.stray > maxStray {
				return nil, &faulty{why: fmt.Sprintf("it wrote more than %d lines that nobody asked for", maxStray), messages: e.messages(), fatal: true}
			}
		case <-timeout.C:
			return nil, p.noAnswer(request, fmt.Sprintf("it gave no response for %v: does it flush its output after each line?", patience))
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		}
	}
}

// parse parses a line that should be the answer to r. It returns false and no error if the
// line is a loss notice instead.
func (p *peer) parse(e *exchange, line []byte, r client.Request) (answer bool, err error) {
	if !json.Valid(line) {
		return false, errors.New("it wrote a line that is not JSON: only responses may go to standard output, logs go to standard error")
	}
	var head struct {
		ID json.RawMessage `json:"id"`
		F  any             `json:"f"`
	}
	if json.Unmarshal(line, &head) != nil {
		return false, errors.New("it wrote a line that is not a response, which is a JSON object")
	}
	if string(head.ID) == "null" {
		head.ID = nil
	}
	if head.F == history.Lost && head.ID == nil {
		return false, p.checkNotice(line)
	}
	if head.F == client.CrashNote && head.ID == nil {
		return false, client.Validate(client.CrashNote, line)
	}
	if head.ID == nil {
		return false, errors.New("its line has no id: a response repeats the id of its request")
	}
	// The id is read alone, because an answer with another wrong field still ends the exchange.
	answered, err := client.Parse(fmt.Appendf(nil, `{"id":%s}`, head.ID))
	id := answered.ID
	switch {
	case err != nil:
		return false, fmt.Errorf("its id is %s, not the number of a request", p.excerpt(head.ID))
	case id < p.awaited && id > 0:
		return false, fmt.Errorf("it answered request %d a second time", id)
	case id != p.awaited:
		return false, fmt.Errorf("it answered request %d, but request %d was open: a response repeats the id of its request", id, p.awaited)
	}
	response, err := client.Parse(line)
	if err != nil {
		return true, fmt.Errorf("its response has a field of a wrong kind: %w", err)
	}
	switch response.Type {
	case history.OK, history.Fail, history.Info:
	default:
		return true, fmt.Errorf(`its response has the type %q, not "ok", "fail" or "info"`, response.Type)
	}
	if err := client.Validate(client.AnswerTo(r.F, response.Type), line); err != nil {
		return true, fmt.Errorf("its response has a field of a wrong kind: %s", reason(err))
	}
	e.Response = response
	return true, nil
}

// checkNotice returns an error unless the line is a loss notice of the first actor. The checks
// make no other actor lose a lock.
func (p *peer) checkNotice(line []byte) error {
	if err := client.Validate(client.LostNote, line); err != nil {
		return err
	}
	notice, err := client.Parse(line)
	if err != nil {
		return err
	}
	if p.hello.Can(client.CanActors) && notice.Actor != p.name {
		return fmt.Errorf(`it declares "actors", so its loss notice needs "actor":%q`, p.name)
	}
	return nil
}

// reason returns the end of a validation error, without the schema's path.
func reason(err error) string {
	s := err.Error()
	if i := strings.LastIndex(s, "/properties/"); i >= 0 {
		return s[i+len("/properties/"):]
	}
	if i := strings.LastIndex(s, ": "); i >= 0 && strings.Contains(s, "required") {
		return s[strings.LastIndex(s[:i], ": ")+1:]
	}
	return s
}

// awaitExit waits for the process to end.
func (p *peer) awaitExit(patience time.Duration) bool {
	timeout := time.NewTimer(patience)
	defer timeout.Stop()
	select {
	case <-p.exited:
		return true
	case <-timeout.C:
		return false
	}
}

// Name and PIDs make peer a target that can be frozen.
func (p *peer) Name() string { return p.name }

func (p *peer) PIDs() ([]int, error) { return guard.PIDs(p.cmd) }

// kill kills the client if it is still running, and returns its unread output.
func (p *peer) kill() (unread [][]byte) {
	p.stdin.Close()
	select {
	case <-p.exited:
	default:
		ctx, cancel := context.WithTimeout(context.Background(), killTimeout)
		defer cancel()
		_ = guard.Kill(ctx, p.cmd) // the guard kills whatever is left when this process ends
		<-p.exited
	}
	p.stdout.SetReadDeadline(time.Now().Add(time.Second)) // another process may keep the pipe open
	for line := range p.lines {
		unread = append(unread, line)
	}
	p.stdout.Close()
	return unread
}

// excerpt quotes a line with arbitrary bytes, without secrets.
func (p *peer) excerpt(line []byte) string {
	const most = 200
	line = bytes.ToValidUTF8([]byte(p.secrets.Hide(string(line))), []byte("?"))
	more := ""
	if len(line) > most {
		more = fmt.Sprintf(" ... and %d bytes more", len(line)-most)
		line = bytes.ToValidUTF8(line[:most], nil)
	}
	return strings.Map(func(r rune) rune {
		if r < ' ' || r == 0x7f || r >= 0x80 && r < 0xa0 {
			return '?'
		}
		return r
	}, string(line)) + more
}
