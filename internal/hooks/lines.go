package hooks

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/lockcheck/lockcheck/internal/sys/guard"
	"github.com/lockcheck/lockcheck/reports"
)

// Lines collects the hooked lines of many processes, and which of them have run. Its methods may be called concurrently.
type Lines struct {
	names []string

	mu        sync.Mutex
	hooked    map[string]line // by name
	executed  map[string]bool
	obstacles []string
	counters  *goCounters // nil unless a Go program has started
}

// line is what the code of a line shows.
type line struct {
	file     string
	number   int
	function string
	shared   bool // it may touch state that other threads see
	fails    bool // it handles or raises an error
}

// NewLines returns an empty collection for the hooks in some packages, classes, modules or files. The caller must close it.
func NewLines(names []string) *Lines {
	return &Lines{names: names, hooked: map[string]line{}, executed: map[string]bool{}}
}

// note handles a message of a report.
func (ls *Lines) note(verb, words string) {
	if verb == "unable" {
		ls.noteObstacle(words)
		return
	}
	ls.mu.Lock()
	defer ls.mu.Unlock()
	name, rest, _ := strings.Cut(words, " ")
	switch verb {
	case "ran":
		ls.executed[name] = true
	case "line":
		flags, function, _ := strings.Cut(rest, " ")
		file, digits, _ := strings.CutLast(name, ":")
		number, _ := strconv.Atoi(digits) // our hooks have written it
		earlier := ls.hooked[name]        // a compiler may split a line
		ls.hooked[name] = line{
			file: file, number: number, function: cmp.Or(earlier.function, function),
			shared: earlier.shared || strings.Contains(flags, "s"), fails: earlier.fails || strings.Contains(flags, "e"),
		}
	}
}

func (ls *Lines) noteObstacle(why string) {
	ls.mu.Lock()
	defer ls.mu.Unlock()
	if !slices.Contains(ls.obstacles, why) {
		ls.obstacles = append(ls.obstacles, why)
	}
}

// Obstacles says why some or all lines have no hook.
func (ls *Lines) Obstacles() []string {
	ls.mu.Lock()
	defer ls.mu.Unlock()
	return slices.Clone(ls.obstacles)
}

// TouchesSharedState reports whether the code of a line may read or change what other threads use. The answer
// is a guess from the instructions, and false until a process with the line has been collected.
func (ls *Lines) TouchesSharedState(name string) bool {
	ls.mu.Lock()
	defer ls.mu.Unlock()
	return ls.hooked[name].shared
}

// Executed describes the lines so far, by file. It returns nil if none is hooked.
func (ls *Lines) Executed() (files []reports.File) {
	if err := ls.readGoCounters(); err != nil {
		ls.noteObstacle(err.Error())
	}
	ls.mu.Lock()
	defer ls.mu.Unlock()
	byFile := map[string][]line{}
	for _, l := range ls.hooked {
		byFile[l.file] = append(byFile[l.file], l)
	}
	for _, path := range slices.Sorted(maps.Keys(byFile)) {
		lines := byFile[path]
		slices.SortFunc(lines, func(a, b line) int { return a.number - b.number })
		files = append(files, ls.describe(path, lines))
	}
	return files
}

func (ls *Lines) hasRun(l line) bool { return ls.executed[l.file+":"+strconv.Itoa(l.number)] }

// describe counts the ordered lines of a file, and lists the functions and the error paths that have not run.
func (ls *Lines) describe(path string, lines []line) reports.File {
	f := reports.File{Path: path, Lines: len(lines)}
	entered := map[string]bool{}
	for _, l := range lines {
		if ls.hasRun(l) {
			f.Executed++
			entered[l.function] = true
		}
	}
	for len(lines) > 0 {
		first := lines[0]
		differs := func(l line) bool { return l.function != first.function || ls.hasRun(l) != ls.hasRun(first) }
		n := slices.IndexFunc(lines, differs)
		if n < 0 {
			n = len(lines)
		}
		stretch := reports.Stretch{Function: first.function, From: first.number, To: lines[n-1].number}
		switch {
		case ls.hasRun(first):
		case !entered[first.function]:
			entered[first.function] = true // a function inside it may split it
			f.Functions = append(f.Functions, stretch)
		case slices.ContainsFunc(lines[:n], func(l line) bool { return l.fails }):
			f.ErrorPaths = append(f.ErrorPaths, stretch)
		}
		lines = lines[n:]
	}
	return f
}

// Close removes the files that clients have written.
func (ls *Lines) Close() error {
	ls.mu.Lock()
	defer ls.mu.Unlock()
	if ls.counters == nil {
		return nil
	}
	return guard.RemoveDir(ls.counters.dir)
}
