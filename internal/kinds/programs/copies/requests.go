package copies

import (
	"cmp"
	"slices"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
	"github.com/lockcheck/lockcheck/internal/stage"
	"github.com/lockcheck/lockcheck/internal/wire"
	"github.com/lockcheck/lockcheck/scenarios"
)

const (
	// MostRequests limits the requests in the history of a story.
	MostRequests     = 5000
	requestsPerEvent = 500 // readers limit the length of a line
	answerWindow     = 64  // requests among which an answer finds its own
)

// heard handles a message between a copy and a server.
func (p *player) heard(m wire.Message) {
	p.update(func() {
		r := p.copyOf(m.Client)
		switch {
		case r.execution == nil:
		case m.To != "":
			r.requested, r.reached[m.To] = r.requested || !stage.IsData(m.To), true
			if m.Kind != "" {
				return
			}
			// A copy that waits for the lock may ask for it for ever.
			name := cmp.Or(m.Unreadable, m.Name) // the name of a chunk is only its size
			if len(r.names) < MostRequests {
				if r.names[name]++; r.names[name] <= 2 {
					r.progress = p.now()
				}
			}
			if m.Unreadable != "" {
				p.unreadable = []wire.Message{m}
			}
			if len(p.requests) < MostRequests {
				p.requests = append(p.requests, worklog.Request{
					Copy: r.name, Server: m.To, Data: stage.IsData(m.To), Time: m.Time, Name: m.Name, Command: m.Command, Number: m.Number,
				})
			}
		case m.Answers != "":
			recent := p.requests[max(0, len(p.requests)-answerWindow):]
			if i := slices.IndexFunc(recent, func(q worklog.Request) bool { return q.Copy == r.name && q.Name == m.Answers && q.Answer == "" }); i >= 0 {
				recent[i].Answer = m.Name
			}
		}
	})
}

// sentBy returns the requests of a copy's latest execution, or none if some may be missing. The
// caller must hold mu.
func (p *player) sentBy(r *programCopy) []worklog.Request {
	if len(p.requests) == MostRequests {
		return nil
	}
	return (&worklog.Log{Requests: p.requests}).Sent(r.name, int64(r.began), history.Never)
}

// noteHeld notes that the first copy's request at a place goes on now.
func (p *player) noteHeld(at scenarios.At) {
	p.update(func() {
		for i, q := range p.requests {
			if q.Copy == first && placeOf(q).Message() == at.Message() {
				p.requests[i].HeldUntil = p.stage.Events.Now()
			}
		}
	})
}

// placeOf returns the place of a request in a move.
func placeOf(q worklog.Request) scenarios.At {
	return scenarios.At{To: q.Server, Command: q.Command, Number: q.Number}
}

// noteRequests records the requests, without secrets.
func (p *player) noteRequests() {
	p.stage.Listen(nil)
	for i, q := range p.requests {
		p.requests[i].Name, p.requests[i].Answer = p.rig.Hide(q.Name), p.rig.Hide(q.Answer)
	}
	if why := wire.Unreadable(p.unreadable); why != "" {
		record.Remark(p.stage.Events, why)
	}
	for some := range slices.Chunk(p.requests, requestsPerEvent) {
		record.Note(p.stage.Events, history.Event{F: worklog.RequestsEvent, Value: record.Encode(some)})
	}
}
