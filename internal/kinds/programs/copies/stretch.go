package copies

import (
	"time"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
)

// sign is evidence that a copy worked at some instant between two times.
type sign struct {
	from, to  time.Duration
	suspected bool // both times may be much too late
}

// burst is the time within which lines without a timestamp count as one sign. They may have waited
// in a buffer together.
const burst = 10 * time.Millisecond

// stretch joins the signs of work without a break. It claims only the time that is certain.
type stretch struct {
	*player
	of *programCopy
	// trimmed leaves out the first and the last sign, because a log line may be written before or after its work.
	trimmed    bool
	longestGap time.Duration // between two signs; 0 means no limit

	signs  int
	latest sign
	worklog.Stretch
}

func (s *stretch) add(next sign) {
	if s.signs > 0 && s.longestGap > 0 && next.from-s.latest.to > s.longestGap {
		s.close()
	}
	if s.signs > 0 && next.suspected && s.latest.suspected && next.from-s.latest.to < burst {
		return
	}
	s.signs++
	opening, closing := s.signs == 1, next
	if opening {
		s.Stretch = worklog.Stretch{Copy: s.of.name, First: int64(next.to), From: int64(next.to), To: int64(next.to)}
	}
	if s.trimmed {
		opening, closing = s.signs == 2, s.latest
	}
	if opening {
		s.From, s.To = int64(next.to), int64(next.to)
	} else if s.signs > 1 {
		s.To = max(s.To, int64(closing.from))
	}
	s.latest, s.Suspected = next, s.Suspected || next.suspected
	s.update(func() {
		s.of.worked, s.of.established = max(s.of.worked, next.from), s.of.established || s.From < s.To
	})
}

// close records the stretch. A later sign begins a new one.
func (s *stretch) close() {
	if s.signs > 0 {
		record.Note(s.stage.Events, history.Event{F: worklog.WorkEvent, Value: record.Encode(s.Stretch)})
		s.update(func() { s.of.stretches++ })
	}
	s.signs = 0
}
