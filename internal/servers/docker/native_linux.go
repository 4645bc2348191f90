package docker

import (
	"net"
	"syscall"
)

func peerIsHidden(c *net.UnixConn) (hidden bool) {
	if raw, err := c.SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) { // it fails only for a closed connection
			peer, err := syscall.GetsockoptUcred(int(fd), syscall.SOL_SOCKET, syscall.SO_PEERCRED)
			hidden = err == nil && peer.Pid == 0
		})
	}
	return hidden
}
