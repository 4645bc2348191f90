package home

import (
	"context"
	"errors"
	"io"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"time"
)

// Guest is a process that is away.
type Guest struct {
	Task           []byte // see Host
	Stdout, Stderr Console
	Interrupted    context.Context // ends when the user interrupts the Host
	Lost           <-chan struct{} // is closed when the link has ended

	console *Stream
	columns atomic.Pointer[[2]int]
}

// Console is an output of the Host.
type Console struct {
	guest *Guest
	index int
}

func (c Console) Write(text []byte) (int, error) {
	return writerFunc(func(text []byte) error { return c.guest.console.Send(output{To: c.index, Text: text}) }).Write(text)
}

// Columns returns the width of the output, and whether it is a terminal.
func (c Console) Columns() (int, bool) {
	n := c.guest.columns.Load()[c.index]
	return n, n > 0
}

// usersTemp has the user's entry for TMPDIR, if there is one.
var usersTemp []string

// Join makes this process one that is away. It takes over the input, the time zone, the path of the working folder and
// the variables of the [Host], except TMPDIR. The process must have a file system of its own, and must not have begun its work.
func Join(c io.ReadWriteCloser) (*Guest, error) {
	session := multiplex(c, false)
	first, err := session.Open()
	if err != nil {
		return nil, broken(err)
	}
	g := &Guest{console: newStream(first), Lost: session.CloseChan()}
	var w welcome
	if err := g.console.Receive(&w); err != nil {
		return nil, broken(err)
	}
	input, typed, err := os.Pipe()
	if err := errors.Join(err, os.MkdirAll(w.Dir, 0o700), os.Chdir(w.Dir)); err != nil {
		return nil, err
	}
	temp := os.TempDir()
	os.Clearenv()
	for _, entry := range append(w.Env, "TMPDIR="+temp) {
		name, value, _ := strings.Cut(entry, "=")
		_ = os.Setenv(name, value) // no program could read a variable that this refuses
	}
	usersTemp = slices.DeleteFunc(w.Env, func(entry string) bool { return !strings.HasPrefix(entry, "TMPDIR=") })
	link, os.Stdin, time.Local = session, input, time.FixedZone(w.Zone, w.Offset)
	g.Task, g.Stdout, g.Stderr = w.Task, Console{g, 0}, Console{g, 1}
	g.columns.Store(&w.Columns)
	var interrupt context.CancelFunc
	g.Interrupted, interrupt = context.WithCancel(context.Background())
	go g.listen(interrupt, typed)
	return g, nil
}

func (g *Guest) listen(interrupt func(), typed *os.File) {
	defer interrupt()
	for e := (event{}); g.console.Receive(&e) == nil; e = (event{}) {
		switch {
		case e.Interrupt:
			interrupt()
		case e.Columns != nil:
			g.columns.Store(e.Columns)
		case e.InputEnded:
			typed.Close()
		default:
			_ = typed.SetWriteDeadline(time.Now().Add(time.Second))
			_, _ = typed.Write(e.Input) // input that nobody reads must not block an interrupt
		}
	}
}

// Leave tells the Host the exit status, and waits until it has closed the link.
func (g *Guest) Leave(status int) {
	_ = g.console.Send(output{Ended: true, Status: status}) // then the link is lost already
	<-g.Lost
}

// Environment returns variables of this process as a command on the user's machine needs them: with the user's TMPDIR.
func Environment(variables []string) []string {
	if i := slices.Index(variables, "TMPDIR="+os.TempDir()); Away() && i >= 0 {
		return slices.Concat(variables[:i], usersTemp, variables[i+1:])
	}
	return variables
}
