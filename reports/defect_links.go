package reports

import (
	"cmp"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

// clues is what tells the defect of a finding. In doubt, two findings stay apart: a second entry costs the reader a
// minute, but a defect inside the entry of another is never repaired.
type clues struct {
	run        *Run
	harm       *checker.Harm
	statements []Statement // each has a Request, and no ids in its Text
	isRace     bool        // the finding takes no fault
}

// idInKey matches a part of a key that has a digit, such as the 42 in "lock:item:42". Each test may have its own item.
var idInKey = regexp.MustCompile(`([:/])[\w-]*\d[\w-]*`)

func cluesOf(r *Run) clues {
	c := clues{run: r, harm: r.Harm(), isRace: r.Gravity() == NoFault}
	for _, s := range r.diagnosis().Statements {
		s.Request = cmp.Or(s.Request, strings.Join(c.harm.Requests, " and "))
		s.Text = idInKey.ReplaceAllString(s.Text, "$1*")
		c.statements = append(c.statements, s)
	}
	return c
}

// linkedTo reports whether two findings have one defect. The relation is symmetric, but not transitive.
func (c clues) linkedTo(other clues) bool {
	if c.run.Scenario != other.run.Scenario || c.run.Backend != other.run.Backend {
		return false
	}
	isRepeat := reflect.DeepEqual(c.harm, other.harm)
	if isRepeat || c.hasStatementsOf(other) || c.differsOnlyInTables(other) {
		return true
	}
	// After a fault, a part in common proves too little: a missing lock and a missing transaction may meet at one write.
	if !c.isRace || !other.isRace {
		return false
	}
	sharesFailedWrite := c.failsAtWriteOf(other) || other.failsAtWriteOf(c)
	lackOneRetry := c.lacksRetry() && other.lacksRetry()
	sharesPart := c.overlaps(other) || c.isEntangledWith(other)
	return sharesPart || sharesFailedWrite || lackOneRetry
}

// lacksRetry reports whether a finding is only an error after a serialization failure. The server may reject any
// statement of any transaction that way, so one loop around the transactions repairs all such findings.
func (c clues) lacksRetry() bool {
	return c.harm.Kind == servicelog.Error && strings.EqualFold(c.run.diagnosis().Anomaly, string(servicelog.SerializationFailure))
}

// hasStatementsOf reports whether two findings blame the same statements. Two handlers may send equal statements, so
// findings of different requests also need a common line.
func (c clues) hasStatementsOf(other clues) bool {
	deciding := slices.DeleteFunc(slices.Clone(c.statements), Statement.isCommit)
	if len(deciding) == 0 || !slices.EqualFunc(c.statements, other.statements, Statement.mayBe) {
		return false
	}
	if slices.EqualFunc(c.statements, other.statements, Statement.hasRequestOf) {
		return true
	}
	// A single statement usually marks only where the story held a request back, or where its fault hit.
	areRaces := c.isRace && other.isRace
	isRacyWrite := areRaces && len(c.statements) == 1 && deciding[0].isWrite()
	return (len(deciding) > 1 || isRacyWrite) && c.anyPair(other, Statement.hasLineOf)
}

// differsOnlyInTables reports whether two findings blame two lines that send their statements to any table. All
// handlers share the lines of a generic repository, so the lines must be in one function, or harm the same data.
func (c clues) differsOnlyInTables(other clues) bool {
	hasTwoLines := len(c.statements) == 2 && !c.statements[0].hasLineOf(c.statements[1])
	if !hasTwoLines || !c.hasLinesOf(other) {
		return false
	}
	if c.inOneFunction() && other.inOneFunction() && slices.EqualFunc(c.statements, other.statements, Statement.hasFormOf) {
		return true
	}
	harmsSameData := len(c.harm.Data) > 0 && slices.Equal(c.harm.Data, other.harm.Data)
	hasCommit := slices.ContainsFunc(c.statements, Statement.isCommit)
	return harmsSameData && !hasCommit && slices.EqualFunc(c.statements, other.statements, Statement.hasVerbOf)
}

func (c clues) hasLinesOf(other clues) bool {
	return slices.EqualFunc(c.statements, other.statements, Statement.hasLineOf)
}

// overlaps reports whether two races in one handler or function share a statement, as in "check, check again, write".
func (c clues) overlaps(other clues) bool {
	mayBeWrapper := c.hasLinesOf(other) // the same lines send other statements too
	inFunctions := c.inOneFunction() && other.inOneFunction() && !mayBeWrapper
	return c.anyPair(other, func(a, b Statement) bool {
		isOneCode := a.hasRequestOf(b) || inFunctions && a.hasLineOf(b)
		return isOneCode && a.mayBe(b) && !a.isCommit()
	})
}

// failsAtWriteOf reports whether a finding is an error without a stale read of its own, at a write that another race of
// the handler blames. Their lines may differ, because a stack has both the handler and the function that it calls.
func (c clues) failsAtWriteOf(other clues) bool {
	if c.harm.Kind != servicelog.Error || slices.ContainsFunc(c.statements, Statement.isRead) {
		return false
	}
	return c.anyPair(other, func(a, b Statement) bool { return a.isWrite() && a.Text == b.Text && a.hasRequestOf(b) })
}

// isEntangledWith reports whether two races in one handler harm some of the same data, and each of them also harms what
// the statements of the other use. A long handler without a lock has many such windows.
func (c clues) isEntangledWith(other clues) bool {
	sharesData := slices.ContainsFunc(c.harm.Data, func(name string) bool { return slices.Contains(other.harm.Data, name) })
	if !sharesData || c.isWhole() && other.isWhole() {
		return false
	}
	return c.anyPair(other, func(own, foreign Statement) bool {
		return own.hasRequestOf(foreign) && c.harmsDataOf(foreign) && other.harmsDataOf(own)
	})
}

// isWhole reports whether a finding blames a read, and then a write to the same table. Such a race has its own repair.
func (c clues) isWhole() bool {
	if len(c.statements) != 2 {
		return false
	}
	read := c.statements[0]
	write := c.statements[1]
	sharesTable := slices.ContainsFunc(write.Objects, func(object string) bool { return slices.Contains(read.Objects, object) })
	return read.isRead() && write.isWrite() && sharesTable
}

func (c clues) harmsDataOf(s Statement) bool {
	return slices.ContainsFunc(s.Objects, func(object string) bool {
		return slices.ContainsFunc(c.harm.Data, func(name string) bool { return name == object || strings.HasPrefix(name, object+".") })
	})
}

func (c clues) anyPair(other clues, match func(a, b Statement) bool) bool {
	return slices.ContainsFunc(c.statements, func(a Statement) bool {
		return slices.ContainsFunc(other.statements, func(b Statement) bool { return match(a, b) })
	})
}

// inOneFunction reports whether the excerpts show that two different lines are in one function. In any language,
// the end of a function or the head of the next would be indented less than both lines.
func (c clues) inOneFunction() bool {
	if len(c.statements) != 2 {
		return false
	}
	first := c.statements[0]
	second := c.statements[1]
	if first.File != second.File || first.Line >= second.Line {
		return false
	}
	depth := min(indentOf(first.code(first.Line)), indentOf(second.code(second.Line)))
	for n := first.Line + 1; n < second.Line; n++ {
		code := cmp.Or(first.code(n), second.code(n))
		isUnknown := !first.shows(n) && !second.shows(n)
		if isUnknown || strings.TrimSpace(code) != "" && indentOf(code) < depth {
			return false
		}
	}
	return depth > 0
}

func indentOf(code string) int { return len(code) - len(strings.TrimLeft(code, " \t")) }

// shows reports whether the excerpt has a line.
func (s Statement) shows(line int) bool {
	return s.FirstLine <= line && line < s.FirstLine+len(s.Source)
}

// code returns a line of the excerpt, or "".
func (s Statement) code(line int) string {
	if !s.shows(line) {
		return ""
	}
	return s.Source[line-s.FirstLine]
}

// mayBe reports whether two statements have the same text, and no different lines.
func (s Statement) mayBe(other Statement) bool {
	lacksLine := s.File == "" || other.File == ""
	isEqual := s.Role == other.Role && s.Text == other.Text
	return isEqual && (lacksLine || s.hasLineOf(other))
}

// hasFormOf reports whether two statements are equal except for the names of their tables.
func (s Statement) hasFormOf(other Statement) bool {
	form := func(s Statement) []string {
		words := strings.FieldsFunc(s.Text, func(r rune) bool { return r == ' ' || r == '.' })
		return slices.DeleteFunc(words, func(word string) bool { return slices.Contains(s.Objects, word) })
	}
	return slices.Equal(form(s), form(other))
}

func (s Statement) hasVerbOf(other Statement) bool {
	verb, _, _ := strings.Cut(s.Text, " ")
	otherVerb, _, _ := strings.Cut(other.Text, " ")
	return strings.EqualFold(verb, otherVerb)
}

func (s Statement) hasLineOf(other Statement) bool {
	return s.File != "" && s.File == other.File && s.Line == other.Line
}

func (s Statement) hasRequestOf(other Statement) bool { return s.Request == other.Request }
func (s Statement) isCommit() bool                    { return s.Role == "commit" }
func (s Statement) isRead() bool                      { return s.Role == "read" }
func (s Statement) isWrite() bool                     { return s.Role == "write" }
