// Package sockets reads the kernel's tables of TCP sockets; see proc_net(5). They are empty on other systems than Linux.
package sockets

import (
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/lockcheck/lockcheck/internal/sys/guard"
)

// Socket is a listener, or a connection in any state.
type Socket struct {
	Local, Remote netip.AddrPort
	Listens       bool
	Inode         string
}

// Of returns the sockets in the network namespace of a process.
func Of(pid int) (all []Socket) {
	for _, table := range []string{"tcp", "tcp6"} {
		text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/net/%s", pid, table)) // the process may have ended, and there may be no IPv6
		for line := range strings.Lines(string(text)) {
			const local, remote, state, inode, listening = 1, 2, 3, 9, "0A"
			if f := strings.Fields(line); len(f) > inode && strings.HasSuffix(f[0], ":") {
				all = append(all, Socket{parseAddress(f[local]), parseAddress(f[remote]), f[state] == listening, f[inode]})
			}
		}
	}
	return all
}

// OwnedBy returns the sockets of some processes in this network namespace.
func OwnedBy(pids []int) []Socket {
	own := Inodes(pids)
	if len(own) == 0 {
		return nil
	}
	return slices.DeleteFunc(Of(os.Getpid()), func(s Socket) bool { return !own[s.Inode] })
}

// Inodes returns the inodes of the sockets that some processes have open.
func Inodes(pids []int) map[string]bool {
	inodes := map[string]bool{}
	for _, to := range guard.OpenFiles(pids) {
		if strings.HasPrefix(to, "socket:[") {
			inodes[strings.Trim(to, "socket:[]")] = true
		}
	}
	return inodes
}

// parseAddress reads an address that the kernel has printed as words of 32 bits in its own byte order.
func parseAddress(text string) netip.AddrPort {
	host, port, _ := strings.Cut(text, ":")
	raw, _ := hex.DecodeString(host)
	for word := range slices.Chunk(raw, 4) {
		binary.NativeEndian.PutUint32(word, binary.BigEndian.Uint32(word))
	}
	ip, _ := netip.AddrFromSlice(raw)
	number, _ := strconv.ParseUint(port, 16, 16)
	return netip.AddrPortFrom(ip.Unmap(), uint16(number))
}
