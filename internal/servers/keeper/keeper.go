// Package keeper implements the keeper, the first process of a server's container. The
// keeper is a process of this program, and starts the server as its child when the harness
// orders it. So a server in any image can have its own clock and disk, as a local process
// can. And when the server is killed, its container keeps running with the same addresses,
// as a machine does.
//
// Harness and keeper communicate over a Unix socket, one message per packet. When the
// harness is gone, the keeper ends the server and itself, and thus the container.
package keeper

import (
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/lockcheck/lockcheck/internal/servers/border"
	"github.com/lockcheck/lockcheck/internal/sys/execstop"
	"github.com/lockcheck/lockcheck/internal/sys/selfexec"
)

// Role is the keeper's name among the program's roles. Its arguments are the path of
// the socket and the server's command line.
const Role = "keeper"

func init() { selfexec.Register(Role, serve) }

// order is a message to the keeper.
type order struct {
	// Start starts the server. The files sent with the message are its log and the
	// files of the patches, in order.
	Start *start `json:"start,omitempty"`
	// Kill ends all processes of the container except the keeper.
	Kill bool `json:"kill,omitempty"`
}

type start struct {
	Patches []patch `json:"patches"`
}

// patch is a serialized execstop.Portable.
type patch struct {
	Kind   string `json:"kind"`
	Option string `json:"option"`
	Files  int    `json:"files"` // number of its files
}

// report is a message to the harness.
type report struct {
	Started bool   `json:"started,omitempty"`
	Failed  string `json:"failed,omitempty"` // why the server did not start
	// Ended says how the server ended. By then, all its processes are gone.
	Ended string `json:"ended,omitempty"`
	// Calls is the answer of a holder to [Holder.Calls].
	Calls []border.Call `json:"calls,omitempty"`
}

const (
	maxMessage = 64 << 10
	maxFiles   = 16
)

// network preserves message boundaries.
const network = "unixpacket"

func send(conn *net.UnixConn, message any, files ...*os.File) error {
	body, err := json.Marshal(message)
	if err != nil {
		return err
	}
	var rights []byte
	if len(files) > 0 {
		fds := make([]int, len(files))
		for i, f := range files {
			fds[i] = int(f.Fd())
		}
		rights = unix.UnixRights(fds...)
	}
	_, _, err = conn.WriteMsgUnix(body, rights, nil)
	return err
}

// receive returns the files sent with a message. The caller must close them.
func receive(conn *net.UnixConn, message any) ([]*os.File, error) {
	body, rights := make([]byte, maxMessage), make([]byte, unix.CmsgSpace(4*maxFiles))
	n, m, _, _, err := conn.ReadMsgUnix(body, rights)
	if err != nil {
		return nil, err
	}
	if n == 0 {
		return nil, errEnd
	}
	messages, err := unix.ParseSocketControlMessage(rights[:m])
	if err != nil {
		return nil, err
	}
	var files []*os.File
	for i := range messages {
		fds, err := unix.ParseUnixRights(&messages[i])
		if err != nil {
			return files, err
		}
		for _, fd := range fds {
			unix.CloseOnExec(fd)
			files = append(files, os.NewFile(uintptr(fd), "received"))
		}
	}
	return files, json.Unmarshal(body[:n], message)
}

// errEnd means that the other side is gone.
var errEnd = errors.New("the connection has ended")

// serve runs the keeper.
func serve(args []string) int {
	if len(args) < 2 {
		fmt.Fprintln(os.Stderr, Role+": want the path of a socket and a command")
		return 2
	}
	conn, err := net.DialUnix(network, nil, &net.UnixAddr{Name: args[0], Net: network})
	if err != nil {
		fmt.Fprintln(os.Stderr, Role+":", err)
		return 1
	}
	for {
		var o order
		files, err := receive(conn, &o)
		if err != nil {
			killAll()
			return 0
		}
		switch {
		case o.Start != nil:
			err = keep(conn, args[1:], o.Start.Patches, files)
		case o.Kill:
			killAll()
		}
		for _, f := range files {
			_ = f.Close() // only the server needs them
		}
		if err != nil {
			killAll()
			return 1
		}
	}
}

// keep starts the server. It reports to the harness whether that worked, and later how the
// server ended. It returns only errors of the connection.
func keep(conn *net.UnixConn, command []string, patches []patch, files []*os.File) error {
	cmd := exec.Command(command[0], command[1:]...)
	if err := launch(cmd, patches, files); err != nil {
		return send(conn, report{Failed: err.Error()})
	}
	err := send(conn, report{Started: true}) // sent before its end can be reported
	go func() {
		end := "exit status 0"
		if err := cmd.Wait(); err != nil {
			end = err.Error()
		}
		killAll()
		reap()
		_ = send(conn, report{Ended: end}) // the harness may be gone
	}()
	return err
}

func launch(cmd *exec.Cmd, patches []patch, files []*os.File) error {
	if len(files) == 0 {
		return errors.New("the file for the server's log is missing")
	}
	cmd.Stdout, cmd.Stderr = files[0], files[0]
	files = files[1:]
	var unpacked []execstop.Patch
	for _, p := range patches {
		if p.Files > len(files) {
			return fmt.Errorf("the files of the patch %s are missing", p.Kind)
		}
		u, err := execstop.Unpack(p.Kind, p.Option, files[:p.Files])
		if err != nil {
			return err
		}
		unpacked, files = append(unpacked, u), files[p.Files:]
	}
	return execstop.Start(cmd, execstop.Options{}, unpacked...)
}

// killAll ends all processes of the container except this one, if this is the container's
// first process. Anywhere else, it does nothing, because signalling -1 would hit unrelated
// processes.
func killAll() {
	if os.Getpid() == 1 {
		_ = syscall.Kill(-1, syscall.SIGKILL) // fails if there are none
	}
}

// reap waits until all children, which must have been killed, have ended. The first process
// of a container also inherits the children of dead servers.
func reap() {
	for {
		_, err := unix.Wait4(-1, nil, 0, nil)
		if err != nil && !errors.Is(err, unix.EINTR) {
			return // ECHILD
		}
	}
}
