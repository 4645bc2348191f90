package client

import (
	"bytes"
	"os"
	"path"
	"regexp"
	"strings"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/record"
)

// This file reads the reports of Go's race detector from the standard error of a client.

// raceOptions returns the environment that keeps the detector from changing how a process ends. The user's options win.
func raceOptions() string { return "GORACE=atexit_sleep_ms=0 exitcode=0 " + os.Getenv("GORACE") }

// raceReader records each data race in what is written to it.
type raceReader struct {
	client string
	rec    *history.Recorder

	partial []byte   // the beginning of a line
	report  []string // the lines of the present report so far, or nil
}

// Write implements io.Writer.
func (r *raceReader) Write(b []byte) (int, error) {
	const longestLine = 4096
	for piece := range bytes.Lines(b) {
		r.partial = append(r.partial, piece[:min(len(piece), longestLine-len(r.partial))]...)
		if piece[len(piece)-1] == '\n' {
			r.readLine(strings.TrimSuffix(string(r.partial), "\n"))
			r.partial = r.partial[:0]
		}
	}
	return len(b), nil
}

func (r *raceReader) readLine(line string) {
	const longestReport = 2000 // lines
	switch {
	case line == "WARNING: DATA RACE":
		r.report = []string{}
	case r.report == nil:
	case strings.HasPrefix(line, "======") || len(r.report) == longestReport:
		if accesses := accessesIn(r.report); len(accesses) == 2 {
			race := record.Race{Client: r.client, Accesses: [2]record.Access(accesses)}
			record.Note(r.rec, history.Event{F: record.RaceEvent, Value: record.Encode(race)})
		}
		r.report = nil
	default:
		r.report = append(r.report, line)
	}
}

var (
	accessHeading = regexp.MustCompile(`(?i)^(?:previous )?(?:atomic )?(read|write) at 0x`)
	stackFrame    = regexp.MustCompile(`(?m)^  (\S.*)\(\)\n {6}(.+:\d+)`)
)

// accessesIn returns the accesses in the lines of a report. Paths of this machine are left out.
func accessesIn(report []string) (all []record.Access) {
	for paragraph := range strings.SplitSeq(strings.Join(report, "\n"), "\n\n") {
		heading := accessHeading.FindStringSubmatch(paragraph)
		if heading == nil {
			continue
		}
		a := record.Access{Writes: strings.EqualFold(heading[1], "write")}
		for _, frame := range stackFrame.FindAllStringSubmatch(paragraph, -1) {
			function := frame[1]
			place := frame[2]
			a.Stack = append(a.Stack, shortName(function)+" at "+path.Base(place))
			if a.In == "" && !isStandard(function, place) {
				a.In = shortName(function)
			}
		}
		all = append(all, a)
	}
	return all
}

// isStandard reports whether a function belongs to the standard library. The import paths of that library have no
// domain, and follow the folder src.
func isStandard(function, place string) bool {
	root, _, _ := strings.Cut(function, "/")
	if root != function && strings.Contains(root, ".") {
		return false
	}
	root, _, _ = strings.Cut(root, ".")
	return root != "main" && (strings.Contains("/"+place, "/src/"+root+"/") || strings.HasPrefix(place, root+"/"))
}

var importFolders = regexp.MustCompile(`^(?:[^/\[]+/)*?([^/\[]+?)(?:/v\d+)?(\.[^/]*)$`)

// shortName leaves out the folders of a function's package, and the marks around its receiver.
func shortName(function string) string {
	function, _, _ = strings.Cut(function, "[") // type arguments
	return strings.NewReplacer("(*", "", ")", "").Replace(importFolders.ReplaceAllString(function, "$1$2"))
}
