package client

import (
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/record"
)

// This file reads the reports with which Node.js and Go end a process that has not caught an exception. Python
// and Java end only the thread, and their main thread belongs to the adapter.

var (
	nodeTrailer = regexp.MustCompile(`^Node\.js v\d`)
	nodeHeader  = regexp.MustCompile(`^\S+:\d+$`) // the place of the throw, above the line of source
	goFrame     = regexp.MustCompile(`^\S+\(.*\)$`)
)

// throwerIn returns whose exception has ended a process, by the end of its log. It returns "" if the runtime
// reports none. adapter has the absolute paths of the adapter's own files.
func throwerIn(log string, adapter []string) record.Thrower {
	lines := strings.Split(strings.TrimSpace(log), "\n")
	if nodeTrailer.MatchString(lines[len(lines)-1]) {
		return throwerInNode(fromLast(lines, nodeHeader), adapter)
	}
	return throwerInGo(fromLast(lines, crashLine))
}

// fromLast returns the lines from the last one that matches, or nil.
func fromLast(lines []string, pattern *regexp.Regexp) []string {
	for i, line := range slices.Backward(lines) {
		if pattern.MatchString(line) {
			return lines[i:]
		}
	}
	return nil
}

func throwerInNode(report, adapter []string) record.Thrower {
	if report == nil {
		return ""
	}
	// A library that emits an error has done its part: its caller must listen.
	unheard := slices.ContainsFunc(report, func(line string) bool { return strings.HasPrefix(line, "Emitted 'error' event") })
	top := slices.IndexFunc(report, func(line string) bool { return strings.HasPrefix(line, "    at ") })
	ownCode := top >= 0 && slices.ContainsFunc(adapter, func(file string) bool { return strings.Contains(report[top], file+":") })
	if unheard || ownCode {
		return record.ByAdapter
	}
	return record.ByLibrary
}

func throwerInGo(report []string) record.Thrower {
	for _, line := range report {
		ofRuntime := strings.HasPrefix(line, "panic(") || strings.HasPrefix(line, "runtime.")
		switch {
		case !goFrame.MatchString(line), ofRuntime:
		case strings.HasPrefix(line, "main."):
			return record.ByAdapter
		default:
			return record.ByPanic
		}
	}
	return ""
}

// filesOf returns the absolute paths of the files that a command names.
func filesOf(cmd *exec.Cmd) (files []string) {
	for _, arg := range cmd.Args {
		if !filepath.IsAbs(arg) {
			arg = filepath.Join(cmd.Dir, arg)
		}
		path, err := filepath.Abs(arg)
		if err == nil {
			path, err = filepath.EvalSymlinks(path)
		}
		if err == nil {
			files = append(files, path)
		}
	}
	return files
}
