package keeper

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"time"

	"github.com/lockcheck/lockcheck/internal/sys/execstop"
)

// Listener waits for the keeper of one server's container. The keeper connects again
// each time the container starts.
type Listener struct {
	unix *net.UnixListener
	dir  *os.File
}

// Listen creates the socket. Every process that can see the file may connect, because
// containers run as other users. The caller must close the listener.
func Listen(path string) (*Listener, error) {
	// Open the socket through its folder, because the path of a socket must be short.
	dir, err := os.Open(filepath.Dir(path))
	if err != nil {
		return nil, err
	}
	short := fmt.Sprintf("/proc/self/fd/%d/%s", dir.Fd(), filepath.Base(path))
	l, err := net.ListenUnix(network, &net.UnixAddr{Name: short, Net: network})
	if err == nil {
		if err = os.Chmod(path, 0o666); err != nil {
			err = errors.Join(err, l.Close())
		}
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("listen at %s: %w", path, err), dir.Close())
	}
	return &Listener{l, dir}, nil
}

// Close removes the socket.
func (l *Listener) Close() error { return errors.Join(l.unix.Close(), l.dir.Close()) }

// Accept waits for the keeper until the context ends.
func (l *Listener) Accept(ctx context.Context) (*Keeper, error) {
	conn, err := l.accept(ctx)
	if err != nil {
		return nil, fmt.Errorf("wait for the keeper: %w", err)
	}
	k := &Keeper{conn: conn, reports: make(chan report, reportsOfAStart), gone: make(chan struct{})}
	if k.pid, err = peer(conn); err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	go k.read()
	return k, nil
}

func (l *Listener) accept(ctx context.Context) (*net.UnixConn, error) {
	defer context.AfterFunc(ctx, func() { _ = l.unix.SetDeadline(time.Unix(1, 0)) })()
	conn, err := l.unix.AcceptUnix()
	if err != nil && ctx.Err() != nil {
		err = context.Cause(ctx)
	}
	return conn, err
}

// Keeper lets the harness control a keeper process. Call Start again only after the server
// has ended. Kill may be called at any time.
type Keeper struct {
	conn    *net.UnixConn
	pid     int
	reports chan report
	gone    chan struct{}
}

// reportsOfAStart is the number of reports per start: started, and ended.
const reportsOfAStart = 2

// PID returns the keeper's process id on this machine.
func (k *Keeper) PID() int { return k.pid }

// Gone returns a channel that is closed when the keeper has ended.
func (k *Keeper) Gone() <-chan struct{} { return k.gone }

// Start starts the server with patches applied and appends its output to a log. The
// channel receives one value: how the server ended.
func (k *Keeper) Start(ctx context.Context, log *os.File, patches []execstop.Portable) (<-chan error, error) {
	o := order{Start: &start{}}
	files := []*os.File{log}
	for _, p := range patches {
		kind, option := p.Kind()
		own := p.Files()
		o.Start.Patches = append(o.Start.Patches, patch{kind, option, len(own)})
		files = append(files, own...)
	}
	if err := send(k.conn, o, files...); err != nil {
		return nil, fmt.Errorf("tell the keeper to start the server: %w", err)
	}
	r, err := k.next(ctx)
	if err == nil && !r.Started {
		err = errors.New(r.Failed)
	}
	if err != nil {
		return nil, err
	}
	ended := make(chan error, 1)
	go func() {
		r, err := k.next(context.Background())
		if err == nil {
			err = errors.New(r.Ended)
		}
		ended <- err
	}()
	for _, p := range patches {
		if err := p.Applied(); err != nil {
			return nil, errors.Join(err, k.Kill())
		}
	}
	return ended, nil
}

// Kill makes the keeper kill the server, as SIGKILL does. The channel of Start reports
// when the server has ended.
func (k *Keeper) Kill() error {
	if err := send(k.conn, order{Kill: true}); err != nil {
		return fmt.Errorf("tell the keeper to kill the server: %w", err)
	}
	return nil
}

// Close ends the keeper and everything in its container. It returns when the keeper
// has ended.
func (k *Keeper) Close() error {
	err := k.conn.Close()
	<-k.gone
	if errors.Is(err, net.ErrClosed) {
		return nil
	}
	return err
}

func (k *Keeper) next(ctx context.Context) (report, error) {
	select {
	case r := <-k.reports:
		return r, nil
	case <-ctx.Done():
		return report{}, context.Cause(ctx)
	case <-k.gone:
		return report{}, errors.New("its container has ended")
	}
}

func (k *Keeper) read() {
	defer close(k.gone)
	for {
		var r report
		files, err := receive(k.conn, &r)
		for _, f := range files {
			_ = f.Close() // no files are expected
		}
		if err != nil {
			_ = k.conn.Close() // the keeper is gone
			return
		}
		k.reports <- r
	}
}
