package services

import (
	"context"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/judge/cause/race"
	"github.com/lockcheck/lockcheck/internal/judge/verdict"
	"github.com/lockcheck/lockcheck/internal/kinds/services/replicas"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/reports"
)

// These limit the time for measuring one window. A race gets more, because its cause depends on the window. Other
// findings get less, because each of their stories may wait for a lease to end or for a copy to start.
const raceAllowance, otherAllowance = 3 * time.Minute, 20 * time.Second

// explain measures the window of a finding, and finds the lines of its edges.
func (s *search) explain(ctx context.Context, t *explore.Trial) {
	story, log, property := t.Data.(story), logOf(t), t.Run.Primary()
	if log == nil || property.Harm == nil {
		return
	}
	log.Tables = s.plan.Tables.Only(log.Calls.Objects())
	harm := s.findings.newPart(*property.Harm, log)
	if len(harm.Data) > 0 {
		log.Lead = harm.Data[0]
	}
	if story.holdIndex() == 0 || story.holdIndex() > 0 && story.theme == queuedWork {
		log.Window = s.holdsOf(ctx, t, harm, &log.Stories).window()
	}
	var blamed []replicas.Blamed
	for _, c := range race.Blamed(log, property.Name) {
		request := story.pair[0]
		if c.Copy == b || !s.plan.Requests[request].Has(c) {
			request = story.pair[1]
		}
		blamed = append(blamed, replicas.Blamed{Call: c, Request: request})
	}
	if blamed != nil && ctx.Err() == nil {
		log.Origins = s.theatre.locate(ctx, blamed)
	}
	t.Note(servicelog.InquiryEvent, log.Inquiry)
}

// holdsOf returns the holds of a finding's story. It counts the stories that it plays in played.
func (s *search) holdsOf(ctx context.Context, t *explore.Trial, harm checker.Harm, played *int) holds {
	found, allowance := t.Data.(story), otherAllowance
	if found.isRace() && harm.Kind != servicelog.Stuck {
		allowance = raceAllowance
	}
	if s.test.Budget > 0 {
		allowance = min(allowance, s.test.Left())
	}
	until := time.Now().Add(allowance - t.Run.Duration)
	h := holds{story: found}
	h.calls, h.offset = s.plan.stretchOf(found)
	h.step -= h.offset
	h.known = func(x story) (harmful, ok bool) {
		harms, ok := s.harms[keyOf(x.moves)]
		if i := slices.IndexFunc(s.classes, func(c class) bool { return c.has(x) }); !ok && i >= 0 {
			harms, ok = s.classes[i].harms, true
		}
		return harm.CoveredBy(harms...), ok
	}
	h.harms = func(x story) (harmful, ok bool) {
		if _, known := h.known(x); !known && ctx.Err() == nil && time.Now().Before(until) {
			*played++
			s.probe(ctx, x, *t.Run.Harm())
		}
		return h.known(x)
	}
	return h
}

// probe plays one story to measure a window. It records the story's harm if the story got a verdict, or if its hold was
// never reached. It keeps a run with a verdict, so that the search need not play that story again. If the story shows
// new harm, probe puts it first on the agenda, where it becomes a finding of its own. Harm is new if it differs from
// the argument other and from all findings.
func (s *search) probe(ctx context.Context, x story, other checker.Harm) {
	x = s.asPlanned(x)
	played, result, err := s.theatre.play(s.caseOf(x), s.pace(ctx, true))
	if err != nil || !played.Status.Conclusive() && !result.Missed {
		return
	}
	s.remember(x, played.Run)
	if played.Status.Conclusive() {
		s.mu.Lock()
		s.probes[keyOf(x.moves)] = probe{played, result}
		s.mu.Unlock()
	}
	if known := append(slices.Clone(s.findings.harms), other); played.Status == reports.Violation &&
		slices.ContainsFunc(newHarms(played.Run), func(h checker.Harm) bool { return !h.CoveredBy(known...) }) {
		s.urge(x)
	}
}

// probe is a story that was played for a window, and that the search has not counted.
type probe struct {
	played *run.Played
	result replicas.Result
}

// remember notes the harm of a story, for the windows of findings.
func (s *search) remember(x story, r *reports.Run) {
	var harms []checker.Harm
	for _, p := range verdict.Flaws(r) {
		harms = append(harms, *p.Harm)
	}
	if s.harms[keyOf(x.moves)] = harms; x.theme == overtake && s.plan.isLarge() && r.Status.Conclusive() {
		s.classes = append(s.classes, class{s.plan.sameAs(x, servicelog.Read(r.History.Other)), harms})
	}
}

// class is the stories that would end like one that has been played. The window of a large request needs only one of each.
type class struct {
	has   func(story) bool
	harms []checker.Harm
}
