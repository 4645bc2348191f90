package servicelog

import (
	"cmp"
	"regexp"
	"strings"

	"github.com/lockcheck/lockcheck/internal/record/worklog"
)

// Kind says what a request is for a program: an HTTP request, a run, a queued item or a tick.
type Kind string

// Kinds of programs.
const (
	Service   Kind = ""
	Job       Kind = "job"
	Worker    Kind = "worker"
	Scheduler Kind = "scheduler"
)

func (k Kind) String() string { return cmp.Or(string(k), "service") }

// FindsWork reports whether the copies fetch their work by themselves, so that nobody gets an answer.
func (k Kind) FindsWork() bool { return k == Worker || k == Scheduler }

// Answers reports whether clients get answers that must be those of a serial run.
func (k Kind) Answers() bool { return k == Service }

var requestWord = regexp.MustCompile("`[^`]*`|-*\\b[Rr]equest")

// Reword replaces the word "request" with the one for this kind, except in flags and between backquotes.
func (k Kind) Reword(text string) string {
	word := map[Kind]string{Service: "request", Job: "run", Worker: "worker", Scheduler: "run"}[k]
	return requestWord.ReplaceAllStringFunc(text, func(found string) string {
		switch {
		case word == "":
		case found == "request":
			return word
		case found == "Request":
			return strings.ToUpper(word[:1]) + word[1:]
		}
		return found
	})
}

// Questions returns those that the test of this kind answers: the one about the state, and the one about liveness.
func (k Kind) Questions() []worklog.Question {
	state := "Are data and responses those of a serial run?"
	liveness := "Does a later request succeed?"
	switch k {
	case Job:
		state, liveness = "Do two runs end like one after another?", worklog.RecoveryQuestion.Text
	case Worker:
		state, liveness = "Does each item have the effect of one run?", "Is each item finished?"
	case Scheduler:
		state, liveness = "Does each tick have its effect only once?", "Do the ticks go on?"
	}
	return []worklog.Question{{Text: state, Property: "state", Held: "Yes", Violated: "No"}, {Text: liveness, Property: "liveness", Held: "Yes", Violated: "No"}}
}
