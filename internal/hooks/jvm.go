package hooks

import (
	"archive/zip"
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
)

// trials has a function for each JVM, which tries the agent only once.
var trials sync.Map

// withAgent loads the Java agent. A JVM that cannot load an agent does not start at all, so each JVM gets a trial.
func withAgent(java string, args []string) ([]string, error) {
	dir, err := unpacked("jvm", func(dir string) error { return buildAgent(javacFor(java), dir) })
	if err != nil {
		return nil, err
	}
	agent := "-javaagent:" + filepath.Join(dir, "agent.jar") + "=" + dir
	try := func() error { return runTool("", java, agent, "-version") }
	trial, _ := trials.LoadOrStore(java, sync.OnceValue(try))
	if err := trial.(func() error)(); err != nil {
		return nil, fmt.Errorf("hooks need JDK 17 or later: %w", err)
	}
	return slices.Concat([]string{agent}, args), nil
}

// javacFor returns the compiler beside a JVM, or else the one on PATH.
func javacFor(java string) string {
	if javac, err := exec.LookPath(java + "c"); err == nil {
		return javac
	}
	return "javac"
}

// buildAgent compiles the sources in a folder.
func buildAgent(javac, dir string) error {
	// Inline concatenation spares each client the classes that the JVM would generate for it.
	compile := []string{javac, "-J-XX:TieredStopAtLevel=1", "--release", "17", "-proc:none", "-XDstringConcat=inline", "-cp", "asm.jar", "-d"}
	if err := runTool(dir, append(compile, "rewriter", "Rewriter.java")...); err != nil {
		return fmt.Errorf("hooks need a JDK, version 17 or later: %w", err)
	}
	if err := runTool(dir, append(compile, "agent", "Agent.java", "Hook.java")...); err != nil {
		return err
	}
	var jar bytes.Buffer
	w := zip.NewWriter(&jar)
	manifest, err := w.Create("META-INF/MANIFEST.MF")
	if err != nil {
		return err
	}
	fmt.Fprintln(manifest, "Premain-Class: lockcheck.Agent")
	if err := errors.Join(w.AddFS(os.DirFS(filepath.Join(dir, "agent"))), w.Close()); err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(dir, "agent.jar"), jar.Bytes(), 0o644)
}

// runTool runs a program in a folder. The error has the last line of its output.
func runTool(dir string, command ...string) error {
	cmd := exec.Command(command[0], command[1:]...)
	cmd.Dir = dir
	out, err := cmd.CombinedOutput()
	if err == nil {
		return nil
	}
	lines := strings.Split(strings.TrimSpace(string(out)), "\n")
	return fmt.Errorf("%s: %w %s", filepath.Base(command[0]), err, lines[len(lines)-1])
}
