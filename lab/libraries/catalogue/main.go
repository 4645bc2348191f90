// Command catalogue plays the whole suite ci on the named locks of the catalogue, or on all, one after another.
// It fails if a verdict differs from the one in the lock's manifest. `make catalogue` runs it.
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/lockcheck/lockcheck/lab/libraries"
)

func main() {
	var s libraries.Suite
	flag.StringVar(&s.Program, "lockcheck", "bin/lockcheck", "program that plays the suite")
	flag.StringVar(&s.Out, "out", "dist/catalogue", "folder that keeps the output, the runs and the time of each lock")
	flag.Int64Var(&s.Seed, "seed", 1, "seed of the suite")
	flag.BoolVar(&s.Reuse, "reuse", false, "compare the verdicts that the folder already has, and play only the other locks")
	slice := flag.String("slice", "1/1", "part of the locks to play, such as 3/8")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := compare(ctx, s, flag.Args(), *slice); err != nil {
		fmt.Fprintln(os.Stderr, "catalogue:", err)
		os.Exit(1)
	}
}

func compare(ctx context.Context, s libraries.Suite, names []string, slice string) error {
	locks, err := libraries.Choose(names)
	if err != nil {
		return err
	}
	if locks, err = libraries.Slice(locks, slice); err != nil {
		return err
	}
	var differing []string
	for _, l := range locks {
		v, err := s.Play(ctx, l)
		if err != nil {
			return fmt.Errorf("%v: %w", l, err)
		}
		differences := v.Differences(l)
		word := "as expected"
		if differences != nil {
			word = "DIFFERS"
		}
		fmt.Printf("%-37v %4.0f s  %-11s  %s\n", l, v.Seconds, word, v.Headline)
		if differences != nil {
			differing = append(differing, l.Name)
			fmt.Printf("%s\nsee %s\n\n", strings.Join(differences, "\n"), filepath.Join(s.Folder(l), libraries.OutputFile))
		}
	}
	if differing != nil {
		return fmt.Errorf("%d of %d verdicts differ from their manifests: %s", len(differing), len(locks), strings.Join(differing, " "))
	}
	fmt.Printf("%d of %[1]d verdicts are as expected\n", len(locks))
	return nil
}
