package stage

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/wire"
	"github.com/lockcheck/lockcheck/nemesis"
)

// rejectionTimeout is how long a server may take to reject the substitute for a request.
const rejectionTimeout = 10 * time.Second

// AnswerWithError lets a held request go on, and lets its server answer with a transient error. That is a fault on
// the client, which has taken effect only if the proxy has passed the error on.
func (s *Stage) AnswerWithError(ctx context.Context, h wire.Hit, name string) (*Fault, error) {
	f := &Fault{Fault: serverError{h, name}, Kind: nemesis.Kind{Name: record.ServerError}}
	return s.inject(ctx, f, s.member(s.NodeOf(h.Client)))
}

type serverError struct {
	hit  wire.Hit
	name string
}

// Inject implements nemesis.Fault.
func (e serverError) Inject(ctx context.Context, _ []nemesis.Target) (nemesis.Proof, error) {
	h := e.hit
	filter := h.Request.Fail(e.name)
	if filter == nil {
		return "", fmt.Errorf("%s never answers %s with %s", h.To, h.Name, e.name)
	}
	h.Scope.Filter(filter)
	h.Release()
	var err error
	select {
	case <-filter.Given():
	case <-h.Scope.Abandoned():
		err = errors.New("the connection ended before the error came")
	case <-time.After(rejectionTimeout):
		err = fmt.Errorf("%s did not reject the substitute for %s", h.To, h.Name)
	case <-ctx.Done():
		err = context.Cause(ctx)
	}
	select {
	case <-filter.Given(): // a client may close its connection because of the error
		return nemesis.Proof(fmt.Sprintf("%s answered %s with the error %s", h.To, h.Name, e.name)), nil
	default:
		return "", err
	}
}

// Heal implements nemesis.Fault.
func (serverError) Heal(context.Context) (nemesis.Proof, error) {
	return "later requests get the server's own responses", nil
}

// FailRequests lets the servers answer the requests of a client's node with transient errors, as a fault on that node.
// given counts those errors. Some traffic must pass proxies, and the scenario must have moves.
func (s *Stage) FailRequests(ctx context.Context, who string) (f *Fault, given func() int, err error) {
	e := &lastingErrors{wire: s.messages.wire, who: who}
	f, err = s.inject(ctx, &Fault{Fault: e, Kind: nemesis.Kind{Name: record.LastingErrors}}, s.member(s.NodeOf(who)))
	return f, func() int { return e.failing.Given() }, err
}

type lastingErrors struct {
	wire    *wire.Wire
	who     string
	failing *wire.Failing // nil before Inject
}

// Inject implements nemesis.Fault.
func (e *lastingErrors) Inject(context.Context, []nemesis.Target) (nemesis.Proof, error) {
	e.failing = e.wire.Fail(e.who)
	return "the servers answer each request with an error, if they have one for it", nil
}

// Heal implements nemesis.Fault.
func (e *lastingErrors) Heal(context.Context) (nemesis.Proof, error) {
	if e.failing != nil {
		e.failing.End()
	}
	return nemesis.Proof(fmt.Sprint("later requests get the server's own responses; ", record.ErrorCount, e.failing.Given())), nil
}
