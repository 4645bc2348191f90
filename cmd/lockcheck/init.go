package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"github.com/lockcheck/lockcheck/internal/config/compose"
	"github.com/lockcheck/lockcheck/internal/config/framework"
	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/config/settings"
	"github.com/lockcheck/lockcheck/internal/config/starter"
	"github.com/lockcheck/lockcheck/internal/config/toolchain"
	"github.com/lockcheck/lockcheck/internal/sys/registry"
)

func (a *app) initCommand() *cobra.Command {
	kinds := slices.Concat(starter.Names(), framework.Names())
	names := strings.Join(kinds, "|")
	var chosen program.Compose
	var libraryName string
	var copies bool
	c := &cobra.Command{
		Use:   "init [" + names + "]",
		Short: "Write lockcheck.yaml for your lock, application or compose file, or for an example",
		Long: `Without an argument, search the folder for the following, and write lockcheck.yaml for
the first match:

  a compose file with your service, and your tests if they use Playwright or Cypress
  an application on Spring Boot, Django or Express
  a lock library in pom.xml, Gradle's files, Python's requirements, package.json or go.mod

"init spring", "init django" and "init express" name your application's framework. They also
write a shim: code that makes MockMvc, Django's test client or supertest send its requests
to lockcheck. "init flask" and "init fastapi" write the shim for WSGI and for ASGI.

--library chooses the lock library. An adapter is the small program through which lockcheck
calls a lock. --copy writes the library's adapter into the folder lockcheck-adapter, where
you can change the library's settings.

If you name a language, lockcheck writes an adapter, a correct example lock and
lockcheck.yaml. "lockcheck run" tests the example lock until you replace it with your own.
The example uses the etcd that is built into lockcheck, and needs no library. "init go" adds
the example to your Go module, and "init java" adds it to your Maven project.
"init service" writes an example service, and "init program" writes an example job.
lockcheck tests the service or job unchanged.

Nothing is overwritten: if one of the files already exists, lockcheck writes no file.`,
		Example: `  lockcheck init
  lockcheck init django
  lockcheck init --library redisson-fair --copy
  lockcheck init python
  lockcheck run --strict`,
		ValidArgs: kinds,
		RunE: func(c *cobra.Command, args []string) error {
			byHand := c.Flags().Changed(settings.LibraryField)
			wantsLibrary := byHand || copies
			wantsService := chosen.Subject != "" || chosen.Port != 0
			composeFile, hasCompose := compose.In(".")
			switch {
			case wantsLibrary && len(args) > 0:
				return usagef("a library brings its own adapter: leave out %q, or --library and --copy", args[0])
			case wantsLibrary && wantsService:
				return usagef("--service and --port are for a compose file: leave them out, or --library and --copy")
			case len(args) > 1:
				return usagef("which language? Choose one: lockcheck init %s", names)
			case len(args) == 1:
				return a.initNamed(args[0], kinds)
			case hasCompose && !wantsLibrary:
				defer a.mentionLibrary() // also after an error: the file may have only the project's servers
				chosen.Files = []string{composeFile}
				return a.initCompose(c.Context(), chosen)
			case !wantsLibrary:
				if done, err := a.initUsedFramework(); done {
					return err
				}
			}
			uses := a.usedLibraries()
			switch {
			case byHand:
				return a.initLibrary(libraryName, copies, uses)
			case len(uses) > 0:
				return a.initLibrary(uses[0].Lock.Name, copies, uses)
			case copies:
				return usagef("which adapter? %s", noLibraryFound)
			}
			return usagef("which language? Choose one: lockcheck init %s\n%s", names, noLibraryFound)
		},
	}
	addLibrary(c, &libraryName)
	c.Flag(settings.LibraryField).Usage = "library to test, as NAME[@VERSION]: see lockcheck list libraries (default: the library that your project uses)"
	c.Flags().BoolVar(&copies, "copy", false, "copy the library's adapter into your project, so that you can change its settings")
	c.Flags().StringVar(&chosen.Subject, program.SubjectField, "", "service of the compose file to test (default: lockcheck picks the service, if there is only one candidate)")
	c.Flags().IntVar(&chosen.Port, "port", 0, "container port on which the tested service takes requests (default: its only port)")
	return c
}

const noLibraryFound = "No library of \"lockcheck list libraries\" was found in this folder. To name one, add --library NAME"

// initNamed writes the files for a framework or a starter. known has the names of both.
func (a *app) initNamed(name string, known []string) error {
	if f, found := framework.Named(name); found {
		return a.initFramework(f)
	}
	if err := registry.OneOf("language", name, known); err != nil {
		return usage(err)
	}
	return a.initExample(name)
}

// initExample writes the files of a starter, such as "python", into the working folder.
func (a *app) initExample(name string) error {
	s, err := starter.New(name, ".")
	if err != nil {
		return usage(err)
	}
	kept, err := s.Write(".")
	if errors.As(err, new(starter.InTheWayError)) {
		return usagef("%w. Move that away, or start in a new folder: mkdir lock-test && cd lock-test && lockcheck init %s", err, name)
	} else if err != nil {
		return environment(err)
	}
	return a.started(s, kept, fmt.Sprintf("Test it as it is, which takes a few minutes. Then put your own in %s.", s.Edit))
}

// initCompose writes the lockcheck.yaml for a compose file in the working folder.
func (a *app) initCompose(ctx context.Context, chosen program.Compose) error {
	dir, err := os.Getwd()
	if err != nil {
		return environment(err)
	}
	p, err := compose.Read(ctx, &program.Config{Dir: dir, Compose: chosen, Service: program.Service{Requests: []string{starter.SampleRequest}}})
	if err != nil {
		f, found := usedFramework()
		if !found || chosen.Subject != "" || chosen.Port != 0 {
			return usage(err)
		}
		// The file often has only the servers of an application that runs on the host.
		fmt.Fprintf(a.stdout, "did not use %s: %s\n\n", chosen.Files[0], printableLines(a.hide(err)))
		return a.initFramework(f)
	}
	tests := starter.FindTests(dir)
	if _, err := starter.ForCompose(chosen.Files[0], p.Subject, p.Port, tests).Write(dir); errors.As(err, new(starter.InTheWayError)) {
		return usagef("%w. Move that away, or add the line \"compose: %s\" to it", err, chosen.Files[0])
	} else if err != nil {
		return environment(err)
	}
	fmt.Fprintf(a.stdout, "%v\nwrote %s\n\n", p, settings.FileName)
	if err := p.Check(); err != nil {
		fmt.Fprintf(a.stdout, "%v\n\n", err)
	}
	advice := "Its comments say what is missing, such as the command of your tests."
	if tests != "" {
		advice = "It runs your tests with \"" + tests + "\". Check that they use the address in BASE_URL."
	}
	fmt.Fprintln(a.stdout, advice, "Then:\n\n  lockcheck run --strict")
	a.mentionFramework()
	return nil
}

// started prints what init has written, and what to do next.
func (a *app) started(s starter.Starter, kept []string, next string) error {
	w := tabwriter.NewWriter(a.stdout, 0, 0, 2, ' ', 0)
	for _, f := range s.Files {
		verb := "wrote"
		if slices.Contains(kept, f.Path) {
			verb = "kept"
		}
		fmt.Fprintf(w, "%s\t%s\t%s\n", verb, f.Path, f.Purpose)
	}
	fmt.Fprintln(w)
	for _, note := range s.Notes {
		fmt.Fprintf(w, "%s\n\n", printableLines(note))
	}
	for _, program := range s.Needs {
		if err := toolchain.Installed(program); err != nil {
			fmt.Fprintf(w, "%v\n\n", err)
		}
	}
	fmt.Fprintf(w, "%s\n\n  lockcheck run --strict\n", next)
	if err := w.Flush(); err != nil {
		return environment(err)
	}
	return nil
}
