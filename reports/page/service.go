package page

import (
	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
)

// showService shows the copies of a service like those of a program. The upper bar of a copy says when
// it relied on a lock, and the lower one when it had a request.
func (v *view) showService(l *servicelog.Log) {
	v.Changes = l.Changes
	v.OfService, v.kind = true, l.Kind
	v.showCopies()
	for _, r := range l.Requests {
		v.addBar(r.Copy, checker.Period{From: r.Sent, Until: r.Answered, Believed: r.Sent, End: "has a request"})
	}
	for _, h := range l.Calls.Holds() {
		v.addBar(h.Copy, checker.Period{From: h.From, Until: h.From, Believed: h.To, End: "holds a lock"})
	}
	v.sortBars()
	for _, c := range l.Calls[:min(len(l.Calls), mostRequests)] {
		q := worklog.Request{Copy: c.Copy, Server: c.Server, Time: c.Sent, Name: c.Text, Answer: c.Answer, HeldUntil: c.HeldUntil}
		v.Requests = append(v.Requests, requestRow{q, milliseconds(q.Time)})
	}
}
