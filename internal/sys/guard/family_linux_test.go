package guard

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"testing"

	"github.com/lockcheck/lockcheck/internal/sys/selfexec"
)

// daemon leaves a child behind that has another parent, another session and no environment. It prints that child's id.
var daemon = []string{"sh", "-c", `setsid env -i sh -c 'echo $$; exec sleep 1000' & exit 3`}

func init() {
	selfexec.Register("test-family", func([]string) int {
		f, err := StartFamily(daemon, "/", nil, os.Stdout)
		if err != nil {
			return 1
		}
		<-f.Exited
		fmt.Println(0)
		<-f.Gone
		return 0
	})
}

func readNumber(t *testing.T, lines *bufio.Scanner) int {
	t.Helper()
	lines.Scan()
	n, err := strconv.Atoi(lines.Text())
	if err != nil {
		t.Fatal(err)
	}
	return n
}

func TestAFamilyKeepsItsOrphans(t *testing.T) {
	output, sink, _ := os.Pipe()
	defer output.Close()
	f, err := StartFamily(daemon, "/", nil, sink)
	if sink.Close(); err != nil {
		t.Fatal(err)
	}
	orphan := readNumber(t, bufio.NewScanner(output))
	if err := f.Err(); err == nil || err.Error() != "exit status 3" {
		t.Errorf("the main process ended with %v", err)
	}
	if pids, err := f.PIDs(); !slices.Equal(pids, []int{orphan}) {
		t.Errorf("the family is %v (%v), want only %d", pids, err, orphan)
	}
	if err := f.Kill(t.Context()); err != nil {
		t.Fatal(err)
	}
	if p, err := lookup(orphan); err == nil && !p.ended() {
		t.Errorf("process %d is still there", orphan)
	}
}

func TestOrphansEndWithAKilledHarness(t *testing.T) {
	harness := exec.Command(os.Args[0], "test-family")
	output, sink, _ := os.Pipe()
	defer output.Close()
	harness.Stdout = sink
	if err := harness.Start(); err != nil {
		t.Fatal(err)
	}
	sink.Close()
	lines := bufio.NewScanner(output)
	if orphan := readNumber(t, lines) + readNumber(t, lines); orphan == 0 { // the two lines come in any order
		t.Error("there is no orphan")
	}
	harness.Process.Kill()
	harness.Wait()
	if lines.Scan() { // the orphan has the pipe open for as long as it lives
		t.Errorf("unexpected output %q", lines.Text())
	}
}
