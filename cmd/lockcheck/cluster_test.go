package main

import (
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/internal/sys/guard"
	"github.com/lockcheck/lockcheck/nemesis/network/netns"
)

// cutHolder is the scenario cut-holder with a fault that others know how to inject.
const cutHolder = `
name: cut-holder-by-command
summary: A is cut off from the lock while it holds it, until B is granted the lock
why: lockcheck cannot disturb the network of other machines
clients: [A, B]
ttl: 1s
steps:
  - {client: A, do: acquire}
  - fault: command
    on: A
    with:
      inject: on-$LOCKCHECK_TARGET nft 'add table ip cut; add chain ip cut out { type filter hook output priority 0; policy drop; }'
      proof: "! on-$LOCKCHECK_TARGET timeout 0.3 redis-cli -h $REDIS ping"
      heal: on-$LOCKCHECK_TARGET nft delete table ip cut
  - {client: B, do: acquire, within: 20 ttl}
  - {client: A, do: check, may_fail: true}
  - {heal: command}
  - {client: B, do: release}
excuse:
  - {properties: [mutex], without: [lost, deadline], unnoticeable: true, why: nobody tells A that its lease has ended}
expect:
  - {properties: {lease: held}, status: pass}
`

// TestClientsOnOtherMachines has a network of four machines: three clients, reached by a
// command, and a server. lockcheck itself is outside of that network.
func TestClientsOnOtherMachines(t *testing.T) {
	for _, program := range []string{"redis-server", "redis-cli", "nft"} {
		if _, err := exec.LookPath(program); err != nil {
			t.Skip(err)
		}
	}
	if err := netns.Available(); err != nil {
		t.Skip(err)
	}
	net, err := netns.NewNet()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = net.Close() })
	node := func(name string) *netns.Node {
		n, err := net.Node(name)
		if err != nil {
			t.Fatal(err)
		}
		return n
	}

	server := node("redis")
	argv := server.Command(nil, "redis-server", "--bind", server.Addr.String(), "--protected-mode", "no", "--save", "")
	redis := exec.Command(argv[0], argv[1:]...)
	if err := guard.Start(redis); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = guard.Kill(t.Context(), redis) })
	await(t, "redis answers", func() (bool, string) {
		c, err := net.Dial(netip.AddrPortFrom(server.Addr, 6379))
		if err != nil {
			return false, err.Error()
		}
		return c.Close() == nil, ""
	})

	dir := t.TempDir()
	for _, name := range []string{"a", "b", "c"} {
		script := fmt.Sprintf("#!/bin/sh\nexec %s \"$@\"\n", strings.Join(node(name).Command(nil), " "))
		if err := os.WriteFile(filepath.Join(dir, "on-"+name), []byte(script), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	scenario := filepath.Join(dir, "cut-holder.yaml")
	if err := os.WriteFile(scenario, []byte(cutHolder), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, args := range [][]string{{"verify", "no-fault"}, {"reproduce", "gc-pause"}, {"verify", scenario}} {
		t.Run(args[0]+" "+filepath.Base(args[1]), func(t *testing.T) {
			cmd := lockcheck(t, append(args, "--backend", "redis", "--ttl", "500ms", "--out", t.TempDir(),
				"--endpoints", "redis://"+server.Addr.String()+":6379", "--allow-remote")...)
			cmd.Args = append(cmd.Args, "--client", fmt.Sprintf("%s/on-{client} %s agent %[2]s worker redis", dir, cmd.Path))
			cmd.Env = append(os.Environ(), "PATH="+dir+":"+os.Getenv("PATH"), "REDIS="+server.Addr.String())
			if text, err := cmd.CombinedOutput(); err != nil {
				t.Errorf("%v:\n%s", err, text)
			}
		})
	}
}
