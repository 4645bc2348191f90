package copies

import (
	"context"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"github.com/lockcheck/lockcheck/internal/sys/selfexec"
	"github.com/lockcheck/lockcheck/internal/sys/shell"
)

// The payload is a process that answers lockcheck's questions over a connection of its own. Each
// answer proves that it ran between the question and the answer. It ends with the connection.
const payloadRole = "payload"

const (
	questionInterval = 20 * time.Millisecond
	leastQuestions   = 3 // for a stretch that is not empty
)

func init() {
	selfexec.Register(payloadRole, func(args []string) int {
		if len(args) == 0 {
			fmt.Fprintln(os.Stderr, "lockcheck payload is not a command for people: write {payload} in the command of lockcheck program")
			return 2
		}
		c, err := net.Dial("tcp", args[0])
		if err == nil {
			_, err = io.Copy(struct{ io.Writer }{c}, c)
		}
		if err != nil {
			fmt.Fprintln(os.Stderr, "lockcheck payload:", err)
			return 1
		}
		return 0
	})
}

// offerPayload returns the path of a copy's payload. It is a program without arguments, so that it
// fits wherever a command is expected.
func (p *player) offerPayload(r *programCopy) (path string, err error) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return "", err
	}
	over, end := context.WithCancel(context.Background())
	p.rig.Defer(func() error { end(); return l.Close() })
	p.background.Go(func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			context.AfterFunc(over, func() { c.Close() })
			p.background.Go(func() { p.question(r, c) })
		}
	})
	command, err := selfexec.Command(payloadRole, l.Addr().String())
	if err != nil {
		return "", err
	}
	path = filepath.Join(p.rig.Private, "payload-"+r.name)
	// A process that is forked while the file is open for writing would keep it from being run.
	syscall.ForkLock.RLock()
	defer syscall.ForkLock.RUnlock()
	return path, os.WriteFile(path, []byte("#!/bin/sh\nexec "+shell.Join(command...)+"\n"), 0o700)
}

// question questions a payload until it dies, or until the story lets it finish.
func (p *player) question(r *programCopy, c net.Conn) {
	p.update(func() { r.payloads++ })
	defer p.update(func() { r.payloads-- })
	defer c.Close()
	s, question := &stretch{player: p, of: r}, []byte{'?'}
	defer s.close()
	for s.signs < leastQuestions || !p.holds(func() bool { return r.finish }) {
		asked := p.now()
		if _, err := c.Write(question); err != nil {
			return
		}
		if _, err := c.Read(question); err != nil {
			return
		}
		s.add(sign{from: asked, to: p.now()})
		time.Sleep(questionInterval)
	}
}
