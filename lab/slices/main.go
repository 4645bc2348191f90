// Command slices runs the slices of the gate, or says which of them a change touches. `make gate` and `make touched` run it.
//
//	slices run 3/43   runs one slice. With another total, such as 3/8, the slices are dealt into that many parts
//	slices touched    reads the names of changed files from standard input, one on each line
package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/lab/libraries"
)

func main() {
	if err := command(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "gate:", err)
		os.Exit(1)
	}
}

func command(args []string) error {
	switch {
	case len(args) == 2 && args[0] == "run":
		return run(args[1], runMake)
	case len(args) == 1 && args[0] == "touched":
		text, err := io.ReadAll(os.Stdin)
		if err != nil {
			return err
		}
		fmt.Println(touched(strings.FieldsFunc(string(text), func(r rune) bool { return r == '\n' })))
		return nil
	}
	return errors.New("usage: slices run 3/8, or slices touched")
}

// run plays each chosen slice, even after one has failed, and prints a line for each at the end.
func run(choice string, play func(slice) error) error {
	numbers := make([]int, len(gate))
	for i := range gate {
		numbers[i] = i + 1
	}
	chosen, err := libraries.Slice(numbers, choice)
	if err != nil {
		return err
	}
	if chosen == nil {
		return fmt.Errorf("%s is empty, because the gate has only %d slices", choice, len(gate))
	}
	var lines, failed []string
	for _, number := range chosen {
		s := gate[number-1]
		name := fmt.Sprint(number, "/", len(gate))
		began := time.Now()
		result := "passed"
		if err := play(s); err != nil {
			result = "FAILED"
			failed = append(failed, name)
		}
		lines = append(lines, fmt.Sprintf("slice %s %s after %v: %s", name, result, time.Since(began).Round(time.Second), strings.Join(s.args, " ")))
	}
	fmt.Println(strings.Join(lines, "\n"))
	if failed != nil {
		return fmt.Errorf("failed: %s", strings.Join(failed, " "))
	}
	return nil
}

func runMake(s slice) error {
	// An outer make passes its SLICE on, which the target catalogue would take for its own.
	cmd := exec.Command("make", append([]string{"-k", "SLICE=1/1"}, s.args...)...)
	cmd.Stdout = os.Stdout
	cmd.Stderr = os.Stderr
	return cmd.Run()
}
