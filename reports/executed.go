package reports

import "fmt"

// File says which hooked lines of a source file the stories have executed.
type File struct {
	Path       string    `json:"path"`
	Lines      int       `json:"lines" jsonschema:"lines inside functions"`
	Executed   int       `json:"executed" jsonschema:"those of them that have run"`
	Functions  []Stretch `json:"unreached_functions,omitempty" jsonschema:"functions of which no line has run"`
	ErrorPaths []Stretch `json:"unreached_error_paths,omitempty" jsonschema:"parts of other functions that handle or raise an error, and have not run"`
}

// Stretch is some lines in a row, inside one function.
type Stretch struct {
	Function string `json:"function"`
	From     int    `json:"from"`
	To       int    `json:"to"`
}

// String returns the function with its lines, as in "unlock (12-15)".
func (s Stretch) String() string {
	if s.From == s.To {
		return fmt.Sprintf("%s (%d)", s.Function, s.From)
	}
	return fmt.Sprintf("%s (%d-%d)", s.Function, s.From, s.To)
}

// Pauses counts the stories that pause one thread before one line.
type Pauses struct {
	Planned  int `json:"planned" jsonschema:"pauses that were planned, each with a line and the work of another thread"`
	Played   int `json:"played" jsonschema:"those whose story has a verdict"`
	Finished int `json:"finished" jsonschema:"those during which the other thread finished its work"`
	Blocked  int `json:"blocked" jsonschema:"those during which it ran until it had to wait"`
}

// String says how many pauses have tested something.
func (p Pauses) String() string {
	return fmt.Sprintf("%s paused a thread before a line: another thread finished its work in %d, and ran until it had to wait in %d",
		Stories(p.Finished+p.Blocked), p.Finished, p.Blocked)
}

// describeExecuted returns the share of the executed lines in a sentence. It counts unused files apart, because a package
// may have other locks too.
func describeExecuted(files []File) string {
	var lines, executed, unused int
	for _, f := range files {
		if f.Executed == 0 {
			unused++
			continue
		}
		lines += f.Lines
		executed += f.Executed
	}
	if executed == 0 {
		return "The stories executed no hooked line: check that the names under hooks are those of the lock"
	}
	share := fmt.Sprintf("The stories executed %d of the lock's %s (%d %%)", executed, Counted(lines, "line"), 100*executed/lines)
	if unused > 0 {
		share += ", and nothing in " + Counted(unused, "further hooked file")
	}
	return share
}
