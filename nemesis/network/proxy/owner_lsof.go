package proxy

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os/exec"
	"strconv"
	"strings"
)

// findLsof returns the path of lsof. macOS has it in a folder that is not on every PATH.
func findLsof() (string, error) {
	if path, err := exec.LookPath("/usr/sbin/lsof"); err == nil {
		return path, nil
	}
	return exec.LookPath("lsof")
}

// lsofHolders returns those of some processes that have the socket with these addresses open.
func lsofHolders(local, remote *net.TCPAddr, pids []int) (holders []int, err error) {
	lsof, err := findLsof()
	if err != nil || len(pids) == 0 {
		return nil, err
	}
	ids := make([]string, len(pids))
	for i, pid := range pids {
		ids[i] = strconv.Itoa(pid)
	}
	ctx, cancel := context.WithTimeout(context.Background(), dialTimeout)
	defer cancel()
	out, err := exec.CommandContext(ctx, lsof, "-nPw", "-Fpn", "-a", "-p", strings.Join(ids, ","), "-iTCP:"+strconv.Itoa(local.Port)).Output()
	// The status is 1 if any of the processes has no such socket.
	if exit, ok := errors.AsType[*exec.ExitError](err); err != nil && (!ok || exit.ExitCode() != 1) {
		return nil, fmt.Errorf("lsof: %w", err)
	}
	// Each line is a field with a letter in front: p begins a process, and n names one of its files.
	pid := 0
	for line := range strings.FieldsSeq(string(out)) {
		if id, ok := strings.CutPrefix(line, "p"); ok {
			pid, _ = strconv.Atoi(id) // 0 is nobody's id
		} else if line == "n"+local.String()+"->"+remote.String() {
			holders = append(holders, pid)
		}
	}
	return holders, nil
}
