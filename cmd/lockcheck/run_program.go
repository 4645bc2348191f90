package main

import (
	"os"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/lockcheck/lockcheck/internal/config/compose"
	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/config/project"
	"github.com/lockcheck/lockcheck/internal/config/settings"
	"github.com/lockcheck/lockcheck/scenarios"
)

// This file lets the command run take every command line of the command program.

// onlyOfPrograms is the annotation of a flag that run has from program.
const onlyOfPrograms = "only of programs"

// addProgramFlags gives run each flag of program that it lacks. run only notices whether such a flag is set.
func (a *app) addProgramFlags(run *cobra.Command) {
	a.programCommand().Flags().VisitAll(func(f *pflag.Flag) {
		if run.Flags().Lookup(f.Name) == nil {
			f.Annotations = map[string][]string{onlyOfPrograms: nil}
			run.Flags().AddFlag(f)
		}
	})
}

// firstGiven returns the name of the first flag on the command line that meets a condition, or "".
func firstGiven(c *cobra.Command, condition func(*pflag.Flag) bool) (name string) {
	c.Flags().Visit(func(f *pflag.Flag) {
		if name == "" && condition(f) {
			name = f.Name
		}
	})
	return name
}

// lockFlag returns the name of a given flag that the command program lacks, or "".
func (a *app) lockFlag(c *cobra.Command) string {
	ofPrograms := a.programCommand().Flags()
	return firstGiven(c, func(f *pflag.Flag) bool {
		return c.InheritedFlags().Lookup(f.Name) == nil && ofPrograms.Lookup(f.Name) == nil
	})
}

// signOfProgram returns the part of run's command line that only a program can have, in words for a message.
// It returns "" if there is none.
func (a *app) signOfProgram(c *cobra.Command, args []string) string {
	flag := firstGiven(c, func(f *pflag.Flag) bool {
		_, found := f.Annotations[onlyOfPrograms]
		return found
	})
	if flag != "" {
		return "--" + flag
	}
	files, command := splitAtDash(c, args)
	// Scenarios and the file of a lock may follow -- too, where it only ends the flags.
	if len(command) > 0 && !isPipe(command[0]) && !isScenario(command[0]) && !namesTest(command[0]) {
		return "a command after --"
	}
	if len(args) == 0 && a.lockFlag(c) == "" {
		files = []string{"."}
	}
	if slices.ContainsFunc(files, namesCompose) {
		return "a compose file"
	}
	return ""
}

// splitAtDash returns the arguments before and after "--".
func splitAtDash(c *cobra.Command, args []string) (before, after []string) {
	if dash := c.ArgsLenAtDash(); dash >= 0 {
		return args[:dash], args[dash:]
	}
	return args, nil
}

// isPipe reports whether an argument names a file that can be read only once.
func isPipe(arg string) bool {
	info, err := os.Stat(arg)
	return err == nil && !info.Mode().IsRegular() && !info.IsDir()
}

func isScenario(arg string) bool {
	_, err := scenarios.LoadAll(arg)
	return err == nil
}

// namesCompose reports whether an argument is a compose file, or a folder with one and without a lockcheck.yaml.
// A built-in scenario goes before a folder of the same name.
func namesCompose(arg string) bool {
	_, hasCompose := compose.In(arg)
	_, hasSettings := settings.In(arg)
	return compose.IsFile(arg) || hasCompose && !hasSettings && !isScenario(arg)
}

// refuseLock returns an error if the arguments of run name a lock or a scenario, although sign belongs to a program.
func refuseLock(c *cobra.Command, args []string, sign string) error {
	remedy := ""
	if sign == "--"+program.AcceptField {
		remedy = ". Accept the violations of a lock with --baseline"
	}
	files, _ := splitAtDash(c, args)
	if len(args) == 0 && !c.Flags().Changed(program.ComposeField) {
		files = []string{"."}
	}
	for _, arg := range slices.DeleteFunc(slices.Clone(files), isPipe) {
		if isScenario(arg) {
			return usagef("%s is for a service, a worker or a job, but the scenario %s tests a lock: leave out one of them%s", sign, arg, remedy)
		}
		if file, _ := project.Read(arg); file.Lock != nil { // the command program reports a mistake in the file
			return usagef("%s is for a service, a worker or a job, but %s describes a lock: leave it out, or name the file of a program%s", sign, file.Path, remedy)
		}
	}
	return nil
}

// runAsProgram hands the arguments and flags of the command run to the command program. reason says in a clause
// why the test is one of a program.
func (a *app) runAsProgram(c *cobra.Command, reason string) error {
	if name := a.lockFlag(c); name != "" {
		return usagef("--%s does not apply to a whole program, %s: lockcheck program --help lists the flags", name, reason)
	}
	_, args, err := c.Root().Find(a.args)
	if err != nil {
		return err
	}
	root := a.root()
	a.args = append([]string{"program"}, args...)
	root.SetArgs(a.args)
	return root.ExecuteContext(c.Context())
}
