package confine

import (
	"net/netip"
	"os/exec"
	"strconv"
	"strings"
)

// This file finds sockets on systems without /proc. It is built everywhere, so that the tests on Linux cover it.

// lsofSocket is a TCP socket as lsof lists it.
type lsofSocket struct {
	process       string // "PID COMMAND"
	local, remote netip.AddrPort
}

// lsof returns the TCP sockets that meet all of some options.
func lsof(options ...string) (all []lsofSocket) {
	// lsof fails if it finds nothing.
	out, _ := exec.Command("lsof", append([]string{"-nP", "-Fpcn", "-a", "-iTCP"}, options...)...).Output()
	process := ""
	for line := range strings.Lines(string(out)) {
		switch value := strings.TrimSpace(line[1:]); line[0] {
		case 'p':
			process = value
		case 'c':
			process += " " + value
		case 'n':
			local, remote, _ := strings.Cut(strings.Replace(value, "*", "0.0.0.0", 1), "->")
			s := lsofSocket{process: process}
			s.local, _ = netip.ParseAddrPort(local)
			s.remote, _ = netip.ParseAddrPort(remote) // a listener has none
			all = append(all, s)
		}
	}
	return all
}

func lsofListeners() (all []listener) {
	for _, s := range lsof("-sTCP:LISTEN") {
		all = append(all, listener{address: s.local, id: s.process})
	}
	return all
}

func lsofProgram(l listener) string {
	_, command, _ := strings.Cut(l.id, " ")
	return command
}

func lsofConnections(pids []int) (remote []netip.AddrPort) {
	var list []string
	for _, pid := range pids {
		list = append(list, strconv.Itoa(pid))
	}
	if list == nil {
		return nil
	}
	for _, s := range lsof("-p", strings.Join(list, ",")) {
		if s.remote.IsValid() {
			remote = append(remote, s.remote)
		}
	}
	return remote
}
