package proxy

import (
	"errors"
	"fmt"
	"maps"
	"net"
	"os"
	"slices"
	"sync"
)

// Owners finds out which node opened a connection, even if all nodes dial the same
// address. To do so, it looks for the process that owns the socket.
type Owners struct {
	// PIDs returns the ids of the running processes of each node, by the node's name.
	PIDs func() map[string][]int
}

// ErrNoOwner means that the connection belongs to none of the nodes.
var ErrNoOwner = errors.New("no process of any node owns it")

// Identify returns the node whose process opened the connection, for ListenPeers. It asks
// the kernel for the socket at the other end, and looks for this socket only among the
// open files of the known processes. If the kernel cannot be asked, as on macOS, it runs lsof.
func (o Owners) Identify(accepted net.Conn) (string, error) {
	local, ok1 := accepted.LocalAddr().(*net.TCPAddr)
	remote, ok2 := accepted.RemoteAddr().(*net.TCPAddr)
	if !ok1 || !ok2 {
		return "", fmt.Errorf("%s is not a TCP connection", accepted.RemoteAddr())
	}
	nodes := o.PIDs()
	holds, err := holdersOf(remote, local, slices.Concat(slices.Collect(maps.Values(nodes))...))
	if err != nil {
		return "", fmt.Errorf("find the socket behind %s: %w", remote, err)
	}
	for node, pids := range nodes {
		if slices.ContainsFunc(pids, holds) {
			return node, nil
		}
	}
	return "", fmt.Errorf("the connection from %s: %w", remote, ErrNoOwner)
}

// holdersOf returns a function that reports whether one of some processes has the socket with
// these addresses open.
func holdersOf(local, remote *net.TCPAddr, pids []int) (func(pid int) bool, error) {
	if !kernelTellsOwners() {
		found, err := lsofHolders(local, remote, pids)
		return func(pid int) bool { return slices.Contains(found, pid) }, err
	}
	inode, err := socketInode(local, remote)
	return func(pid int) bool { return holdsSocket(pid, inode) }, err
}

// kernelTellsOwners reports whether socketInode works, by trying it on a connection of this process.
var kernelTellsOwners = sync.OnceValue(func() bool {
	l, err := net.Listen("tcp4", "127.0.0.1:0")
	if err != nil {
		return false
	}
	defer l.Close()
	c, err := net.Dial("tcp4", l.Addr().String())
	if err != nil {
		return false
	}
	defer c.Close()
	inode, err := socketInode(c.LocalAddr().(*net.TCPAddr), c.RemoteAddr().(*net.TCPAddr))
	return err == nil && holdsSocket(os.Getpid(), inode)
})

// OwnersAvailable returns nil if [Owners.Identify] works on this machine.
func OwnersAvailable() error {
	if kernelTellsOwners() {
		return nil
	}
	if _, err := findLsof(); err != nil {
		return fmt.Errorf("proxies between servers need lsof here, to find out who opened a connection: %w", err)
	}
	return nil
}
