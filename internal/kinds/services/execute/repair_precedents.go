package execute

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/judge/cause/race"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/routes"
	"github.com/lockcheck/lockcheck/internal/kinds/services/record/recorder"
	"github.com/lockcheck/lockcheck/internal/record/schema"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

// This file checks that a repair changes no answer of a request that runs alone.

// ErrNoTime means that the time for trying repairs is used up.
var ErrNoTime = errors.New("the time for trying repairs was used up")

// precedent is a request whose answer is known.
type precedent struct {
	title  string
	status int
	calls  servicelog.Calls
	repair race.Repair // as it applies to this request
	// restore brings back the data before the request, and send sends the request.
	restore func(context.Context) error
	send    func(context.Context) (*attempt, error)
}

// RepeatRepaired sends each request that a repair concerns, alone and in its own data. It returns how many there are.
// The error is a Refutation if one of them answers differently. No request begins after the deadline.
func (x *Executor) RepeatRepaired(ctx context.Context, repair race.Repair, deadline time.Time) (int, error) {
	n := x.engine
	m, hasRequests := n.modeller.(*serviceModeller)
	if !hasRequests || !n.canPlay() {
		return 0, errCannotTry
	}
	precedents, resume := m.source.precedents(repair)
	var err error
	for _, p := range precedents {
		if time.Now().After(deadline) {
			err = ErrNoTime
		} else {
			err = n.checkPrecedent(ctx, p)
		}
		if err != nil {
			break
		}
	}
	return len(precedents), n.hideSecrets(cmp.Or(resume(ctx), err))
}

func (n *engine) checkPrecedent(ctx context.Context, p precedent) error {
	repaired, err := n.repeat(ctx, p, p.repair)
	if err != nil || (repaired[0].status == p.status && repaired[len(repaired)-1].rejection == "") {
		return err
	}
	plain, err := n.repeat(ctx, p, race.Repair{}) // the request may depend on more than the data, such as on a token's age
	if err != nil {
		return err
	}
	for i, now := range repaired[:min(len(repaired), len(plain))] {
		title := p.title
		if i > 0 {
			title = "a second " + title
		}
		if now.status != plain[i].status {
			return Refutation(fmt.Sprintf("%s got %s instead of %s", title, now, plain[i]))
		}
		if now != plain[i] {
			return Refutation(fmt.Sprintf("the server rejected a statement of %s (%s)", title, now.rejection))
		}
	}
	return nil
}

// sendings returns how often the request is sent in a row. A request that may add an equal row refutes an index,
// even if the tests never do that.
func (p precedent) sendings() int {
	if p.repair.Index != nil {
		return 2
	}
	return 1
}

// repetition is how a precedent has ended.
type repetition struct {
	status    int    // 0 without an answer
	rejection string // see newRejection
}

func (r repetition) String() string {
	if r.status == 0 {
		return "no response"
	}
	return fmt.Sprint(r.status)
}

// repeat returns a repetition for each sending, up to the first that hangs.
func (n *engine) repeat(ctx context.Context, p precedent, repair race.Repair) (all []repetition, err error) {
	e := n.env
	if err := p.restore(ctx); err != nil {
		return nil, err
	}
	_, err = n.withRepair(ctx, repair, func() error {
		for range p.sendings() {
			x, err := p.send(ctx)
			if err != nil {
				return err
			}
			all = append(all, repetition{status: x.Reply.Code, rejection: newRejection(p.calls, e.calls())})
			if x.Reply.Hung {
				return e.copies.Stop(a, b)
			}
		}
		return nil
	})
	return all, err
}

func (g *givenRequests) precedents(repair race.Repair) (all []precedent, resume func(context.Context) error) {
	m := g.env.model
	for i, r := range m.Requests {
		alone := m.Serial(i)
		if !repair.Concerns(r.All()) || alone.Requests == nil {
			continue
		}
		all = append(all, precedent{
			title:   r.Title,
			status:  alone.Requests[0].Reply.Code,
			calls:   alone.Calls,
			repair:  repair,
			restore: g.tools.serial.reset,
			send:    func(ctx context.Context) (*attempt, error) { return g.tools.client.ask(ctx, i, a) },
		})
	}
	return all, func(context.Context) error { return nil }
}

func (r *recordedRequests) precedents(repair race.Repair) (all []precedent, resume func(context.Context) error) {
	for _, recorded := range r.app.Catalog.Requests {
		canRepeat := recorded.Obstacle == "" && recorded.Operation != nil
		if !canRepeat || !repair.Concerns(recorded.Calls) {
			continue
		}
		own := fixture{requests: []*routes.Request{recorded}, data: r.points[recorded.Index]}
		all = append(all, precedent{
			title:   recorded.Route,
			status:  recorded.Status,
			calls:   recorded.Calls,
			repair:  repairFor(repair, recorded),
			restore: func(ctx context.Context) error { return r.restore(ctx, own) },
			send:    func(ctx context.Context) (*attempt, error) { return r.sendWithLateWork(ctx, recorded) },
		})
	}
	return all, r.resume
}

// repairFor gives a condition the value that a recorded request has read. Any other repair is the same for all requests.
func repairFor(repair race.Repair, recorded *routes.Request) race.Repair {
	if repair.Compared == nil {
		return repair
	}
	changes := recorded.Changes()
	i := slices.IndexFunc(changes, func(c recorder.Change) bool { return schema.Same(c.Table, repair.Compared.Table) && c.Old != nil })
	if i < 0 {
		return race.Repair{}
	}
	return repair.WithOldRow(changes[i].Old)
}

func (r *recordedRequests) restore(ctx context.Context, f fixture) error {
	if err := r.load(ctx, f); err != nil {
		return err
	}
	return r.tools.restorer.restore(ctx)
}

// sendWithLateWork sends the loaded request, and waits for work that the model of the current round does not know.
func (r *recordedRequests) sendWithLateWork(ctx context.Context, recorded *routes.Request) (*attempt, error) {
	x, err := r.tools.client.ask(ctx, 0, a)
	if err != nil {
		return nil, err
	}
	return x, r.timers.awaitUnknownWork(ctx, moment+recorded.Operation.Pause*3/2)
}

// resume returns to the data of the current round. If that fails, the next story makes its model anew.
func (r *recordedRequests) resume(ctx context.Context) error {
	err := r.restore(ctx, r.current)
	if err != nil {
		r.round = ""
	}
	return err
}
