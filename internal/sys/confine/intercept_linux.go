package confine

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/lockcheck/lockcheck/internal/sys/guard"
	"github.com/lockcheck/lockcheck/internal/sys/seccomp"
	"github.com/lockcheck/lockcheck/internal/sys/selfexec"
)

// This file decides about each connect(2) of a program. role_linux.go has the program's side.

// startIntercepted starts a command whose connections wait for the fence. isIntercepted is false if the system forbids that.
func (f *Fence) startIntercepted(s Subject, command []string, start StartFunc) (_ *guard.Family, isIntercepted bool, err error) {
	meeting, err := net.ListenUnix("unix", &net.UnixAddr{Name: "@lockcheck-" + rand.Text()})
	if err != nil {
		return nil, false, err
	}
	defer meeting.Close()
	command, err = selfexec.Command(role, append([]string{meeting.Addr().String()}, command...)...)
	if err != nil {
		return nil, false, err
	}
	family, err := start(command)
	if err != nil {
		return nil, false, err
	}
	f.watchers.Go(func() { // a role that dies early must not leave Accept waiting
		select {
		case <-family.Exited:
		case <-f.closing.Done():
		}
		meeting.Close()
	})
	listener, err := receiveListener(meeting)
	if err != nil {
		return nil, false, errors.Join(err, family.Kill(f.closing))
	}
	if listener != nil {
		f.watchers.Go(func() { f.serve(s, listener) })
	}
	return family, listener != nil, nil
}

// receiveListener returns what the role sends: the listener of its filter, nil without a filter, or why it cannot start.
func receiveListener(meeting *net.UnixListener) (*os.File, error) {
	conn, err := meeting.AcceptUnix()
	if err != nil {
		return nil, fmt.Errorf("confine the program: %w", err)
	}
	defer conn.Close() // the role goes on then
	text := make([]byte, 4096)
	control := make([]byte, unix.CmsgSpace(4))
	n, controlSize, _, _, err := conn.ReadMsgUnix(text, control)
	switch {
	case err != nil:
		return nil, fmt.Errorf("confine the program: %w", err)
	case string(text[:n]) != ready:
		return nil, errors.New(string(text[:n]))
	case controlSize == 0:
		return nil, nil
	}
	return seccomp.Listener(control[:controlSize])
}

func (f *Fence) serve(s Subject, listener *os.File) {
	defer context.AfterFunc(f.closing, func() { listener.Close() })()
	seccomp.Serve(listener, func(c seccomp.Call) {
		var failure unix.Errno
		if to, isKnown := destinationOf(c); isKnown && f.judge(s, to, tried) != allow {
			failure = unix.ECONNREFUSED
		}
		seccomp.Answer(listener, c.ID, failure)
	})
}

// destinationOf reads where a connect(2) leads. isKnown is false for UDP, with which resolvers probe routes, and for a
// process that forbids the look.
func destinationOf(c seccomp.Call) (_ destination, isKnown bool) {
	protocol := make([]byte, 32)
	_, _ = unix.Getxattr(fmt.Sprintf("/proc/%d/fd/%d", c.Thread, int32(c.Args[0])), "system.sockprotoname", protocol)
	if strings.HasPrefix(string(protocol), "UDP") {
		return destination{}, false
	}
	address := make([]byte, unix.SizeofSockaddrAny)
	size := min(int(uint32(c.Args[2])), len(address))
	local := unix.Iovec{Base: &address[0]}
	local.SetLen(size)
	remote := unix.RemoteIovec{Base: uintptr(c.Args[1]), Len: size}
	if _, err := unix.ProcessVMReadv(int(c.Thread), []unix.Iovec{local}, []unix.RemoteIovec{remote}, 0); err != nil {
		return destination{}, false
	}
	return parseAddress(address)
}

// parseAddress reads a struct sockaddr, which must be padded to the size of the largest.
func parseAddress(raw []byte) (_ destination, isKnown bool) {
	port := binary.BigEndian.Uint16(raw[2:])
	switch binary.NativeEndian.Uint16(raw) {
	case unix.AF_INET:
		return destination{address: netip.AddrPortFrom(netip.AddrFrom4([4]byte(raw[4:])), port)}, true
	case unix.AF_INET6:
		return destination{address: netip.AddrPortFrom(netip.AddrFrom16([16]byte(raw[8:])).Unmap(), port)}, true
	case unix.AF_UNIX:
		path, _, _ := bytes.Cut(raw[2:], []byte{0})
		return destination{path: string(path)}, len(path) > 0
	}
	return destination{}, false
}
