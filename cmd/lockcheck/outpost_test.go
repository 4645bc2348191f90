package main

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// enterLaptop moves the team's folder into memory that the engine cannot see, and hides the engine's files.
// The function left lists what the lockchecks of this namespace have in the engine.
const enterLaptop = `ip link set lo up
mount -t tmpfs tmpfs "$(docker info --format '{{.DockerRootDir}}')"
mount -t tmpfs tmpfs "$LAPTOP"
mkdir "$LAPTOP/tmp" && cp -a . "$LAPTOP/project" && cd "$LAPTOP/project"
export TMPDIR="$LAPTOP/tmp" XDG_STATE_HOME="$LAPTOP/state" OWNER="+$(readlink /proc/self/ns/pid | tr -dc 0-9)/"
left() {
	for list in 'ps -a' 'network ls' 'volume ls'; do docker $list --format '{{.Labels}}'; done
	docker images -q --filter label=org.lockcheck.owner | xargs -r docker inspect --format '{{.Config.Labels}}' 2>/dev/null || true
}
`

// leaveLaptop fails if anything is left in the engine.
const leaveLaptop = `
if left | grep -F "$OWNER"; then exit 99; fi`

// onLaptop returns a shell script whose lockcheck shares no network, processes or files with the engine.
func onLaptop(t testing.TB, script string) *exec.Cmd {
	unshare := []string{"--net", "--pid", "--mount-proc", "--kill-child"}
	if out, err := exec.Command("unshare", append(unshare, "ip", "link")...).CombinedOutput(); err != nil {
		t.Skipf("needs unshare, ip and the rights of root: %v: %s", err, out)
	}
	path := `PATH="` + filepath.Dir(lockcheck(t).Path) + `:$PATH"; `
	return exec.Command("unshare", append(unshare, "env", "LAPTOP="+t.TempDir(), "sh", "-ec", path+enterLaptop+script+leaveLaptop)...)
}

func TestComposeOnAForeignEngine(t *testing.T) {
	beginLong(t)
	m := exampleTeam(t)
	m.add(t, "laptop")
	for name, want := range map[string]string{
		"request": `lockcheck runs there.*balance is -70 instead of 0.*Cause Read before the lock.* service.go:\d+.*Page file://\S+/project/lockcheck-runs/.*returned in 1 of 1 runs`,
		"tests":   `balance is -40 instead of 30.*1 of 1 route tested.*Failed: `,
		"ctrl-c":  `interrupted.*status 130`,
		"kill":    `status 137`,
	} {
		t.Run(name, func(t *testing.T) {
			if out := m.expect(t, onLaptop(t, ". ./"+name+".sh"), exitOK, want); strings.Contains(out, "correct-horse") {
				t.Errorf("the output has a password:\n%s", out)
			}
		})
	}
}

// BenchmarkComposeOnAForeignEngine plays all stories of the example's repaired service, from an outpost and directly.
// The worker is left out, because its polls would hide the difference.
func BenchmarkComposeOnAForeignEngine(b *testing.B) {
	const command = `program compose.yaml --without worker --json --request '` + debit + `'`
	compareWholeTests(b,
		func() *exec.Cmd { return onLaptop(b, "lockcheck "+command) },
		func() *exec.Cmd { return exec.Command("sh", "-c", `"$0" `+command, lockcheck(b).Path) })
}
