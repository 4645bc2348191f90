package services

import (
	"context"

	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/kinds/services/kind"
)

// kindRules is how the search differs between the kinds of programs.
type kindRules struct {
	// start starts the copies and schedules the rounds. It reports whether the search can go on.
	start func(*search, context.Context) (ok bool, err error)
	// lanesPerCore is 0 for a program that always has one lane. A service has short stories, and may have large copies.
	lanesPerCore float64

	answers   bool // the copies answer requests
	findsWork bool // the copies fetch their work themselves
	// awaitsTimers means that the search may be over before a timer's first tick, and so must wait for it.
	awaitsTimers bool
}

var kinds = map[kind.Kind]kindRules{
	kind.Service:     {start: (*search).startWithControl, answers: true, awaitsTimers: true},
	kind.Application: {start: (*search).startWithRecording, lanesPerCore: 0.5, answers: true},
	kind.Job:         {start: (*search).startWithControl, lanesPerCore: 1},
	kind.Worker:      {start: (*search).startWithControl, lanesPerCore: 2, findsWork: true},
	kind.Scheduler:   {start: (*search).startWithControl, lanesPerCore: 2, findsWork: true},
}

func rulesOf(c *program.Config) kindRules { return kinds[kind.Of(c)] }
