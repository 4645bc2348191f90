package hooks

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync"
	"time"
)

// The hooks of a process read requests from its file descriptor 3, and write to 4. Each message is a line of words.
//
//	watch          tell each line that runs
//	arm LINE       pause the next thread that reaches the line; * means any line
//	resume THREAD
//	rest           undo all of the above
//	report         tell the hooked and the executed lines that are new since the last report
//
// The hooks answer each request with "done", and also write:
//
//	ready [threads]             first of all; with "threads", they can pause
//	unable WHY
//	at THREAD LINE              after watch
//	paused THREAD LINE NAME     NAME is that of the thread
//	line LINE FLAGS FUNCTION    in a report. The flag s: it may touch shared state; e: it belongs to an error
//	ran LINE                    in a report

// answerTimeout is how long the hooks of a running process may take for an answer.
const answerTimeout = 5 * time.Second

// Link is lockcheck's end of the hooks in one process. One goroutine at a time may use it.
type Link struct {
	lines    *Lines
	requests *os.File
	done     chan struct{} // has an entry for each answer that nobody has taken
	owed     int           // answers that nobody has taken
	greeted  chan struct{} // closed after the first message, or when there can be none
	gone     chan struct{} // closed when the process has ended
	obstacle error         // why it cannot pause; valid when greeted is closed

	mu    sync.Mutex
	watch *Watch // nil for none
}

// Launch is how to start a client.
type Launch struct {
	Command []string
	Env     []string
	Files   []*os.File // the caller must close them when the process has started
	Link    *Link      // never nil, but it may be unable to pause
}

// Attach returns how to start a command with hooks. If that is not possible, it returns the command as it is,
// and [Lines.Obstacles] says why.
func (ls *Lines) Attach(command []string) Launch {
	if program := goProgramOf(command[0]); program != nil {
		return Launch{Command: command, Env: ls.countGo(program), Link: Unable(errNoThreads)}
	}
	launch, err := ls.link(command)
	if err != nil {
		ls.noteObstacle(err.Error())
		return Launch{Command: command, Link: Unable(err)}
	}
	return launch
}

var errNoThreads = errors.New("lockcheck pauses threads only in the JVM and in Python")

// Unable returns a link that cannot pause, for a reason.
func Unable(why error) *Link {
	l := &Link{greeted: make(chan struct{}), obstacle: why}
	close(l.greeted)
	return l
}

func (ls *Lines) link(command []string) (launch Launch, err error) {
	if launch.Command, err = withHooks(command); err != nil {
		return launch, err
	}
	theirRequests, requests, err := os.Pipe()
	if err != nil {
		return launch, err
	}
	answers, theirAnswers, err := os.Pipe()
	if err != nil {
		return launch, errors.Join(err, theirRequests.Close(), requests.Close())
	}
	const mostOwed = 1000
	launch.Env = []string{namesVariable + "=" + strings.Join(ls.names, ",")}
	launch.Files = []*os.File{theirRequests, theirAnswers}
	launch.Link = &Link{lines: ls, requests: requests, done: make(chan struct{}, mostOwed), greeted: make(chan struct{}), gone: make(chan struct{})}
	go launch.Link.read(answers)
	return launch, nil
}

// read handles the messages of the hooks until their process has ended.
func (l *Link) read(answers *os.File) {
	defer close(l.gone)
	defer answers.Close()
	defer l.requests.Close()
	messages := bufio.NewScanner(answers)
	messages.Scan()
	l.greet(messages.Text())
	for messages.Scan() {
		verb, rest, _ := strings.Cut(messages.Text(), " ")
		switch verb {
		case "done":
			l.done <- struct{}{}
		case "at", "paused":
			l.noteStep(rest, verb == "paused")
		default:
			l.lines.note(verb, rest)
		}
	}
}

var errSilent = errors.New("the client's process has not loaded the hooks: start java, python3 or node directly")

func (l *Link) greet(message string) {
	defer close(l.greeted)
	why, isUnable := strings.CutPrefix(message, "unable ")
	switch {
	case isUnable:
		l.obstacle = errors.New(why)
		l.lines.noteObstacle(why)
	case message == "":
		l.obstacle = errSilent // the process may have been killed early, so this says nothing about others
	case message != "ready threads":
		l.obstacle = errNoThreads
	}
}

// Obstacle says why the hooks cannot pause a thread, or returns nil. The client must have answered a request.
func (l *Link) Obstacle() error {
	select {
	case <-l.greeted:
		return l.obstacle
	case <-time.After(time.Second): // the greeting is written before the client's first line runs
		return errSilent
	}
}

// ask sends a request, and waits for its answer.
func (l *Link) ask(ctx context.Context, request string) error {
	if _, err := fmt.Fprintln(l.requests, request); err != nil {
		return err
	}
	timeout := time.After(answerTimeout)
	for l.owed++; l.owed > 0; l.owed-- {
		select {
		case <-l.done:
		case <-l.gone:
			return errors.New("the client has ended")
		case <-timeout:
			return fmt.Errorf("the hooks did not answer within %v", answerTimeout)
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
	return nil
}

// Collect adds what the process has executed to its [Lines]. A process that does not answer adds nothing.
func (l *Link) Collect(ctx context.Context) {
	select {
	case <-l.greeted:
	default:
		return
	}
	if l.requests != nil && (l.obstacle == nil || l.obstacle == errNoThreads) {
		_ = l.ask(ctx, "report")
	}
}
