//go:build !linux

package docker

import "net"

func peerIsHidden(*net.UnixConn) bool { return true }
