//go:build !linux

package keeper

import (
	"errors"
	"net"
)

// peer returns an error: the keeper's process is only known on Linux.
func peer(*net.UnixConn) (pid int, err error) {
	return 0, errors.New("the process of a keeper is known on Linux only")
}
