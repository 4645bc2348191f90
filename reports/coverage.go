package reports

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/checker"
)

// Coverage says what generated stories have tested.
type Coverage struct {
	Stories     int `json:"stories" jsonschema:"number of stories that were run"`
	Failed      int `json:"failed,omitempty" jsonschema:"stories that failed in the way of a finding"`
	Unproved    int `json:"unproved,omitempty" jsonschema:"stories that proved nothing, and were run again"`
	Unconfirmed int `json:"unconfirmed,omitempty" jsonschema:"stories with a violation that the machine may explain, and that new processes did not show"`
	Stopped     int `json:"stopped,omitempty" jsonschema:"further stories that could not end, because virtual time stood still"`

	Planned     int            `json:"planned" jsonschema:"pairs of state and move in the plan"`
	Covered     int            `json:"covered" jsonschema:"planned pairs that were tested"`
	Missing     map[string]int `json:"missing,omitempty" jsonschema:"planned pairs that were not tested, by move"`
	Unreachable int            `json:"unreachable,omitempty" jsonschema:"further pairs of an ideal lock, which did not come about with this one"`
	Beyond      int            `json:"beyond,omitempty" jsonschema:"pairs in more unusual states, for which the budget left time"`
	Grid        Grid           `json:"-"` // Planned and Covered, by move
	ByStory     bool           `json:"-"` // the plan is that of a program: it counts stories, not pairs

	Shard string `json:"shard,omitempty" jsonschema:"for a lock: the part of the whole plan that this plan is, such as 2/4"`
	Short bool   `json:"short,omitempty" jsonschema:"the plan is the short one of a variant"`

	Programs     int `json:"programs,omitempty" jsonschema:"stories that were random programs, and have a verdict"`
	ProgramCalls int `json:"program_calls,omitempty" jsonschema:"calls in those programs"`

	Pauses Pauses `json:"pauses,omitzero" jsonschema:"stories that pause one thread before one line of the library"`
	Files  []File `json:"files,omitempty" jsonschema:"the hooked source files that the client has loaded, with the lines that were executed"`

	Assumed    []string `json:"assumed,omitempty" jsonschema:"capabilities that the lock showed, although the client does not declare them"`
	Violations []string `json:"violations,omitempty" jsonschema:"violations that count, known ones included, as property: cause, and for a lock as property: cause (deciding call)"`
	Doubt      string   `json:"doubt,omitempty" jsonschema:"the first violation that was not confirmed"`
	Refuted    []string `json:"refuted,omitempty" jsonschema:"failures that a replay at the production lease has refuted; their stories count as passed"`
	Timeouts   []string `json:"timeouts,omitempty" jsonschema:"what the client did when a call got no response, and after how long"`
	Vanished   string   `json:"vanished,omitempty" jsonschema:"how long the lock stayed taken after the host of a client had vanished, and what bounds that"`
	Waiting    string   `json:"waiting,omitempty" jsonschema:"how quickly a waiter got a released lock, and how many calls a second it sent"`
	Notes      []string `json:"notes,omitempty" jsonschema:"habits of the lock that violate nothing, but may harm a deployment"`

	Requests []string       `json:"requests,omitempty" jsonschema:"for a program that is judged by its data: the requests that were tested"`
	Harms    []checker.Harm `json:"harms,omitempty" jsonschema:"for such a program: its findings, accepted ones included"`
	Defects  []DefectRecord `json:"defects,omitempty" jsonschema:"for such a program: the findings that count, grouped by their defect, in the order of the list"`
	Routes   []Route        `json:"routes,omitempty" jsonschema:"for an application that is tested with --tests or --browse: the result of each route"`
	Unmet    int            `json:"unmet,omitempty" jsonschema:"for such an application: planned races between requests that have no verdict although their routes were tested, because no time was left or an obstacle ended them"`

	Recorded  RequestCounts  `json:"recorded,omitzero" jsonschema:"for such an application: what has become of all recorded requests"`
	Phases    Phases         `json:"phases,omitzero" jsonschema:"for such an application: how long each phase took"`
	Unreached []checker.Harm `json:"unreached,omitempty" jsonschema:"findings in stories that the baseline never reached; they fail only with --strict"`
}

// Grid splits the coverage by move, and by the fault at one of the move's messages.
type Grid map[Cell]Share

// Cell names a move, and in With the fault at one of its messages. With is "" if there is no such fault.
type Cell struct{ Move, With string }

// Share counts the pairs of situation and move in one cell: how many were tested, and how many were planned.
type Share struct{ Covered, Planned int }

// Add counts a planned pair.
func (g Grid) Add(c Cell, covered bool) {
	s := g[c]
	s.Planned++
	if covered {
		s.Covered++
	}
	g[c] = s
}

// Passed returns the number of stories that passed.
func (c Coverage) Passed() int { return c.Stories - c.Failed - c.Unproved - c.Unconfirmed }

// Partial reports whether more than a tenth of the plan was left out.
func (c Coverage) Partial() bool { return 10*c.Covered < 9*c.Planned }

// Unit names what Planned and Covered count, in the plural.
func (c Coverage) Unit() string {
	if c.ByStory {
		return "stories"
	}
	return "pairs of state and move"
}

// String says how many stories covered how much, with a further line for each reservation.
func (c Coverage) String() string {
	share := fmt.Sprintf("%d of %d", c.Covered, c.Planned)
	if c.Covered == c.Planned {
		share = fmt.Sprint("all ", c.Planned)
	}
	text := fmt.Sprintf("%s covered %s planned %s", Stories(c.Stories), share, c.Unit())
	if c.ByStory {
		text = fmt.Sprintf("Ran %s planned stories", share)
	}
	if c.Beyond > 0 && c.ByStory {
		text += fmt.Sprintf(", and %d more", c.Beyond)
	} else if c.Beyond > 0 {
		text += fmt.Sprintf(", and %d in more unusual states", c.Beyond)
	}
	if c.Unreachable > 0 {
		text += fmt.Sprintf("; %d more did not come about with this lock", c.Unreachable)
	}
	if c.Programs > 0 {
		text += fmt.Sprintf("\n%s made %s", Counted(c.Programs, "random program"), Counted(c.ProgramCalls, "call"))
	}
	if c.Pauses.Played > 0 {
		text += "\n" + c.Pauses.String()
	}
	if len(c.Files) > 0 {
		text += "\n" + describeExecuted(c.Files)
	}
	if len(c.Timeouts) > 0 {
		text += "\nWithout a response, the client " + Printable(strings.Join(c.Timeouts, "; "))
	}
	if c.Vanished != "" {
		text += "\n" + Printable(c.Vanished)
	}
	if c.Waiting != "" {
		text += "\n" + Printable(c.Waiting)
	}
	for _, note := range slices.Concat(c.Notes, c.Refuted) {
		text += "\nnote: " + Printable(note)
	}
	for _, capability := range c.Assumed {
		text += fmt.Sprintf("\nnote: the lock behaves like one with the capability %q, and was tested as one; its client should declare that", capability)
	}
	if c.Stopped > 0 {
		text += fmt.Sprintf("\nnote: %s could not end in virtual time, because a goroutine waited for a mutex", Stories(c.Stopped))
	}
	if c.Unconfirmed > 0 {
		text += fmt.Sprintf("\nnote: %s showed a violation that the machine may explain, and that did not return on new processes: %s", Stories(c.Unconfirmed), Printable(c.Doubt))
	}
	return text
}

// Untested describes the missing pairs, or returns "" if there are none.
func (c Coverage) Untested() string {
	if c.Covered == c.Planned {
		return ""
	}
	const most = 5
	names := slices.SortedFunc(maps.Keys(c.Missing), func(a, b string) int { return cmp.Or(c.Missing[b]-c.Missing[a], cmp.Compare(a, b)) })
	var parts []string
	for _, name := range names[:min(most, len(names))] {
		parts = append(parts, fmt.Sprintf("%s %d", name, c.Missing[name]))
	}
	if len(names) > most {
		parts = append(parts, Counted(len(names)-most, "other kind"))
	}
	return fmt.Sprintf("%d of %d %s (%s)", c.Planned-c.Covered, c.Planned, c.Unit(), strings.Join(parts, ", "))
}

// Stories returns "1 story" or "2 stories".
func Stories(n int) string {
	if n == 1 {
		return "1 story"
	}
	return fmt.Sprint(n, " stories")
}
