package hooks

import (
	"bufio"
	"crypto/sha256"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

// counter is a running program of testdata.
type counter struct {
	*Link
	lines *Lines
	cmd   *exec.Cmd
	in    io.WriteCloser
	out   *bufio.Scanner
}

func start(t *testing.T, name string, command ...string) *counter {
	t.Helper()
	c := &counter{lines: NewLines([]string{name})}
	launch := c.lines.Attach(append(command, "two", "-words"))
	c.Link = launch.Link
	c.cmd = exec.Command(launch.Command[0], launch.Command[1:]...)
	c.cmd.Dir, c.cmd.Env, c.cmd.ExtraFiles, c.cmd.Stderr = "testdata", append(os.Environ(), launch.Env...), launch.Files, t.Output()
	c.in, _ = c.cmd.StdinPipe()
	out, _ := c.cmd.StdoutPipe()
	c.out = bufio.NewScanner(out)
	if err := c.cmd.Start(); err != nil {
		t.Fatal(err)
	}
	for _, f := range launch.Files {
		f.Close()
	}
	t.Cleanup(func() {
		_ = c.cmd.Process.Kill() // it may have ended
		_ = c.cmd.Wait()
		if err := c.lines.Close(); err != nil {
			t.Error(err)
		}
	})
	c.expect(t, "two -words")
	return c
}

func (c *counter) add() { fmt.Fprintln(c.in) }

func (c *counter) expect(t *testing.T, want string) {
	t.Helper()
	if c.out.Scan(); c.out.Text() != want {
		t.Fatalf("the program printed %q, want %q; obstacles: %q", c.out.Text(), want, c.lines.Obstacles())
	}
}

func (c *counter) expectUnreached(t *testing.T, want string) {
	t.Helper()
	files := c.lines.Executed()
	if len(files) != 1 {
		t.Fatalf("files: %+v; obstacles: %q", files, c.lines.Obstacles())
	}
	f := files[0]
	if got := fmt.Sprint(filepath.Base(f.Path), " ", f.Functions, f.ErrorPaths); got != want || f.Executed == 0 || f.Executed >= f.Lines {
		t.Errorf("%d of %d lines have run, and not: %s; want %s", f.Executed, f.Lines, got, want)
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func need(t *testing.T, program string) {
	if _, err := exec.LookPath(program); err != nil {
		t.Skip("needs " + program)
	}
}

// loseAnUpdate pauses a thread between its read and its write, while two others count.
func loseAnUpdate(t *testing.T, c *counter, read, write string) {
	ctx := t.Context()
	w, err := c.Watch(ctx)
	must(t, err)
	pause, err := w.Arm(ctx, write)
	must(t, err)
	c.add()
	select {
	case <-pause.Reached:
	case <-time.After(time.Minute):
		t.Fatalf("no thread was paused; steps: %v", w.Steps())
	}
	if pause.Line != write || pause.Name != "a counter" || !slices.Contains(w.Steps(), Step{pause.Thread, read}) {
		t.Errorf("pause %+v after the steps %v", pause, w.Steps())
	}
	for _, want := range []string{"1", "2"} {
		c.add()
		c.expect(t, want)
	}
	must(t, w.Resume(ctx, pause))
	c.expect(t, "1")
	must(t, w.End(ctx))
	c.Collect(ctx)
	if c.lines.TouchesSharedState(read) || !c.lines.TouchesSharedState(write) {
		t.Errorf("only %s touches shared state", write)
	}
}

func TestAThreadOfEachJVMIsPaused(t *testing.T) {
	need(t, "javac")
	classes := t.TempDir()
	must(t, runTool("testdata", "javac", "--release", "17", "-d", classes, "Counter.java"))
	must(t, runTool(classes, "jar", "cf", "counter.jar", "Counter.class"))
	others, _ := filepath.Glob("/usr/lib/jvm/java-[12][0-9]-openjdk-*/bin/java")
	for _, java := range append(others, "java") {
		for _, path := range []string{classes, filepath.Join(classes, "counter.jar")} { // the agent loads the classes of a jar early
			c := start(t, "Counter", java, "-cp", path, "Counter")
			loseAnUpdate(t, c, "Counter.java:9", "Counter.java:10")
			c.expectUnreached(t, "Counter.java [Counter.<init> (5) Counter.unused (19-20)] [Counter.add (13-14)]")
		}
	}
}

func TestAThreadOfPythonIsPaused(t *testing.T) {
	if exec.Command("python3", "-c", "from sys import monitoring").Run() != nil {
		t.Skip("needs Python 3.12 or later")
	}
	for _, args := range [][]string{{"-B", "counter.py"}, {"-EB", "-S", "-X", "dev", "counter.py"}, {"-B", "-m", "counter"}} {
		c := start(t, "counter", append([]string{"env", "python3"}, args...)...)
		loseAnUpdate(t, c, "counter.py:10", "counter.py:11")
		c.expectUnreached(t, "counter.py [unused (19)] [add (14-15)]")
	}
}

func TestNodeReportsItsLinesAcrossReports(t *testing.T) {
	need(t, "node")
	c := start(t, "counter.mjs", "node", "counter.mjs")
	c.Collect(t.Context())
	c.add()
	c.expect(t, "1")
	c.Collect(t.Context())
	c.Collect(t.Context())
	c.expectUnreached(t, "counter.mjs [unused (16)] [add (10-11)]")
	if _, err := c.Watch(t.Context()); err != errNoThreads {
		t.Errorf("a watch gets %v", err)
	}
	must(t, c.in.Close())
	must(t, c.cmd.Wait()) // the hooks must not keep it alive
}

func TestGoReportsItsLines(t *testing.T) {
	const name = "github.com/lockcheck/lockcheck/internal/hooks/testdata/counter"
	program := filepath.Join(t.TempDir(), "counter")
	flags := slices.DeleteFunc(GoFlags([]string{name + "/main.go"}), func(flag string) bool { return flag == "-race" }) // that takes long
	must(t, runTool("testdata/counter", slices.Concat([]string{"go", "build", "-ldflags=-s -w", "-o", program}, flags)...))
	c := start(t, name, program)
	c.add()
	c.expect(t, "1")
	must(t, c.in.Close())
	must(t, c.cmd.Wait())
	c.expectUnreached(t, "main.go [unused (24)] [add (18)]")
	if !LacksRaceDetector([]string{program}) {
		t.Error("the program has no race detector")
	}
}

func TestACommandThatCannotGetHooksStaysAsItIs(t *testing.T) {
	for command, why := range map[string]string{
		"sh start.sh":      "none of the words java, python3 and node",
		"python3 -c pass":  "option -c",
		"python3 -B":       "no script",
		"/nowhere/java -h": "hooks need",
	} {
		lines := NewLines([]string{"lock"})
		launch := lines.Attach(strings.Fields(command))
		if strings.Join(launch.Command, " ") != command || launch.Files != nil {
			t.Errorf("%s became %q", command, launch.Command)
		}
		if got := fmt.Sprint(launch.Link.Obstacle(), lines.Obstacles()); strings.Count(got, why) != 2 {
			t.Errorf("%s: the obstacles are %s", command, got)
		}
		launch.Link.Collect(t.Context())
	}
}

func TestASMIsThePublishedJar(t *testing.T) {
	jar, err := sources.ReadFile("jvm/asm.jar")
	must(t, err)
	licence, err := sources.ReadFile("jvm/asm.txt")
	must(t, err)
	if sum := fmt.Sprintf("%x", sha256.Sum256(jar)); !strings.Contains(string(licence), sum) {
		t.Errorf("jvm/asm.txt lacks the jar's SHA-256, %s", sum)
	}
}
