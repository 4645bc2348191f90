package explore

import (
	"context"
	"slices"
)

// Meanwhile calls work on another goroutine, and returns when work has ended. It is only for the trial of Kind.Explain.
//
// With the order AsTheyEnd, the search goes on during that time, and calls the kind's functions as usual: it begins
// cases, and counts the trials without a symptom. Failed trials wait, because the finding may stand for them too.
func (t *Trial) Meanwhile(work func()) { t.meanwhile(work) }

// explain lets the kind explain a finding.
func (s *search) explain(ctx context.Context, t *Trial) {
	s.explaining = true
	t.meanwhile = func(work func()) { s.goOnDuring(ctx, work) }
	s.Explain(ctx, t)
	t.meanwhile = nil
	s.explaining = false
}

func (s *search) goOnDuring(ctx context.Context, work func()) {
	if s.Order != AsTheyEnd {
		work()
		return
	}
	done := make(chan struct{})
	go func() {
		defer close(done)
		work()
	}()
	for {
		s.fill(s.running)
		if t := s.takeHarmless(); t != nil {
			s.handle(ctx, s.decide(ctx, t))
			continue
		}
		select {
		case <-done:
			return
		case <-s.Roomier:
		case t := <-s.ended:
			if s.end(s.running, t) && !t.why.mayCount() {
				s.handle(ctx, s.decide(ctx, t))
			}
		}
	}
}

// takeHarmless removes and returns a trial that has ended, and that cannot become a finding. It returns nil if there is none.
func (s *schedule) takeHarmless() *Trial {
	i := slices.IndexFunc(s.open, func(t *Trial) bool { return t.state == ended && t.Symptom == "" && len(t.replaces) == 0 })
	if i < 0 {
		return nil
	}
	t := s.open[i]
	s.open = slices.Delete(s.open, i, i+1)
	return t
}
