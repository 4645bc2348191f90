package moves

import (
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/servers"
	"github.com/lockcheck/lockcheck/internal/wire"
)

// gauge reads from the servers which lease each renewal of a holder has left.
type gauge struct {
	*player
	holder *member
	key    string
	names  []string // of the keys that carry the lease
}

// gaugeOf returns the gauge for the lock of a holder, or nil if the servers show no key with its name and an expiry.
func (p *player) gaugeOf(i int) *gauge { return p.gaugeFor(i, p.key) }

// gaugeFor is gaugeOf for any lock of a holder.
func (p *player) gaugeFor(i int, key string) *gauge {
	g := &gauge{player: p, holder: p.cast[i], key: key}
	wholeName := regexp.MustCompile(regexp.QuoteMeta(key) + `($|[^\pL\d-])`) // similar locks have longer names
	var fitting []string
	for _, e := range p.stage.Entries(p.ctx, key) {
		if !e.Expires() || !wholeName.MatchString(e.Name) {
			continue
		}
		g.names = append(g.names, e.Name)
		if time.Until(e.Earliest) < 2*p.lease {
			fitting = append(fitting, e.Name)
		}
	}
	if fitting != nil { // the others are no leases, but expire some day so that they do not pile up
		g.names = fitting
	}
	if g.names == nil {
		return nil
	}
	return g
}

// expiry returns the key that expires last, or the zero value if all are gone.
func (g *gauge) expiry() (last servers.Entry) {
	for _, e := range g.stage.Entries(g.ctx, g.key) {
		if slices.Contains(g.names, e.Name) && e.Latest.After(last.Latest) {
			last = e
		}
	}
	return last
}

// renewal is a call that the server has carried out between two times.
type renewal struct {
	from, to time.Time
	call     string
	request  string
}

// note records the lease that a renewal has left, if the lock has an expiry.
func (g *gauge) note(r renewal, expiry servers.Entry) {
	if !expiry.Expires() || r.call == "" {
		return
	}
	lease := record.Lease{
		Client: g.holder.name, Call: r.call, Request: r.request, Declared: int64(g.holder.declared),
		Least: int64(expiry.Earliest.Sub(r.to)), Most: int64(expiry.Latest.Sub(r.from)),
	}
	record.Note(g.stage.Events, history.Event{F: record.LeaseEvent, Key: g.key, Value: record.Encode(lease)})
}

// followRenewals notes each renewal in the background, for as long as pause returns true. All readings between two
// renewals together tell the expiry more exactly than one.
func (g *gauge) followRenewals(pause func() bool) {
	var traffic overheard
	if stop := g.stage.Overhear(g.holder.name, traffic.add); stop != nil {
		defer stop()
	}
	var last renewal
	asked := time.Now()
	expiry := g.expiry()
	for pause() {
		before := asked
		asked = time.Now()
		next := g.expiry()
		if next.Earliest.After(expiry.Latest) || next.Latest.Before(expiry.Earliest) {
			g.note(last, expiry)
			last = traffic.renewalSince(before, g.key)
			last.request = g.quote(last.request)
			expiry = next
			continue
		}
		expiry.Earliest = slices.MaxFunc([]time.Time{expiry.Earliest, next.Earliest}, time.Time.Compare)
		expiry.Latest = slices.MinFunc([]time.Time{expiry.Latest, next.Latest}, time.Time.Compare)
	}
	g.note(last, expiry)
}

// quote returns the beginning of a request, without secrets.
func (p *player) quote(request string) string {
	const most = 90
	text := []rune(p.stage.Secrets.Hide(request))
	if len(text) > most {
		return string(text[:most]) + "…"
	}
	return string(text)
}

// overheard is the recent traffic of a client.
type overheard struct {
	mu       sync.Mutex
	messages []timed
}

type timed struct {
	wire.Heard
	at time.Time
}

func (o *overheard) add(m wire.Heard) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.messages = append(o.messages, timed{m, time.Now()})
}

// renewalSince returns the time in which a renewal since t can have been carried out. That lasts from the first
// request that was open at t or later until the last reply. It forgets the earlier messages.
func (o *overheard) renewalSince(t time.Time, key string) renewal {
	o.mu.Lock()
	defer o.mu.Unlock()
	for i, m := range slices.Backward(o.messages) {
		if !m.Request && m.at.Before(t) {
			o.messages = o.messages[i+1:]
			break
		}
	}
	r := renewal{from: t, to: time.Now(), call: record.BackgroundRenewal}
	first := slices.IndexFunc(o.messages, func(m timed) bool { return m.Request })
	if first < 0 {
		return r
	}
	r.from = o.messages[first].at
	if last := o.messages[len(o.messages)-1]; !last.Request {
		r.to = last.at
	}
	if i := slices.IndexFunc(o.messages, func(m timed) bool { return m.Request && strings.Contains(m.Text, key) }); i >= 0 {
		r.request = o.messages[i].Text
	}
	return r
}
