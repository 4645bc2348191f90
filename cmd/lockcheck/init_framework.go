package main

import (
	"errors"
	"fmt"

	"github.com/lockcheck/lockcheck/internal/config/framework"
	"github.com/lockcheck/lockcheck/internal/config/starter"
)

// usedFramework returns the framework of the project in the working folder.
func usedFramework() (framework.Framework, bool) {
	p, _ := framework.Open(".") // whichever init follows warns of the problems
	return framework.Of(p)
}

// initUsedFramework is init without arguments for a project with a framework. done is false if the project has
// none, or if its application cannot be tested but its lock library can.
func (a *app) initUsedFramework() (done bool, err error) {
	p, _ := framework.Open(".") // whichever init follows warns of the problems
	f, found := framework.Of(p)
	if !found {
		return false, nil
	}
	if _, err := f.Starter(p); err != nil && hasLibrary() {
		fmt.Fprintf(a.stdout, "found %s, but cannot test the application: %s\n\n", f.Title, printableLines(err.Error()))
		return false, nil
	}
	defer a.mentionLibrary()
	return true, a.initFramework(f)
}

// initFramework writes the files that test the application in the working folder with its own tests.
func (a *app) initFramework(f framework.Framework) error {
	p, problems := framework.Open(".")
	a.warnOfUnread(problems)
	isRecognised := f.UsedBy != nil
	if isRecognised && !f.UsedBy(p) {
		return usagef("this folder has no %s application: run lockcheck init %s in the folder in which you build it and run its tests", f.Title, f.Name)
	}
	s, err := f.Starter(p)
	if err != nil {
		return usage(err)
	}
	kept, err := s.Write(".")
	if errors.As(err, new(starter.InTheWayError)) {
		return usagef("%w. Move that away, and run lockcheck init %s again", err, f.Name)
	} else if err != nil {
		return environment(err)
	}
	if isRecognised {
		fmt.Fprintf(a.stdout, "found %s\n\n", f.Title)
	}
	return a.started(s, kept, "Race the requests of your tests, which takes a few minutes:")
}

// mentionFramework says how to test the project with the tests of its framework, if it has one.
func (a *app) mentionFramework() {
	if f, found := usedFramework(); found {
		fmt.Fprintf(a.stdout, "\nalso found %s\nIf your tests call the application in their own process, remove lockcheck.yaml, and run: lockcheck init %s\n", f.Title, f.Name)
	}
}
