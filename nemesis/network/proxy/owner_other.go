//go:build !linux

package proxy

import (
	"errors"
	"net"
)

var errNoDiag = errors.New("only Linux tells the inode of a socket")

func socketInode(_, _ *net.TCPAddr) (uint32, error) { return 0, errNoDiag }

func holdsSocket(int, uint32) bool { return false }
