package stage

import (
	"context"

	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/nemesis"
)

// AllowCancelling records that the calls of a client's node may be cancelled until the fault is healed. That is a
// fault, because a library may close its connection to abandon a request.
func (s *Stage) AllowCancelling(ctx context.Context, who string) (*Fault, error) {
	return s.inject(ctx, &Fault{Fault: cancelling{}, Kind: nemesis.Kind{Name: client.Cancel}}, s.member(s.NodeOf(who)))
}

type cancelling struct{}

// Inject implements nemesis.Fault.
func (cancelling) Inject(context.Context, []nemesis.Target) (nemesis.Proof, error) {
	return "the caller is cancelled", nil
}

// Heal implements nemesis.Fault.
func (cancelling) Heal(context.Context) (nemesis.Proof, error) {
	return "no further call is cancelled", nil
}
