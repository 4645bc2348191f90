package etcd

import (
	"context"
	"errors"
	"time"

	"go.etcd.io/etcd/client/v3/concurrency"
)

func init() { register("etcd-election", lockElection) }

// lead is how long a single try may campaign after it has found no leader. It needs a
// limit because another client may become the leader first.
const lead = time.Second

// lockElection uses concurrency.Election: the leader holds the lock. The
// library can only wait for leadership. So a single try waits briefly if there
// is no leader.
func lockElection(ctx context.Context, s *concurrency.Session, name string, wait bool) (owner, error) {
	e := concurrency.NewElection(s, name)
	campaign := ctx
	if !wait {
		_, err := e.Leader(ctx)
		if err == nil {
			return owner{}, errBusy
		}
		if !errors.Is(err, concurrency.ErrElectionNoLeader) {
			return owner{}, err
		}
		var cancel context.CancelFunc
		campaign, cancel = context.WithTimeout(ctx, lead)
		defer cancel()
	}
	err := e.Campaign(campaign, "")
	if err != nil && !wait && ctx.Err() == nil && campaign.Err() != nil {
		return owner{}, errBusy
	}
	if err != nil {
		return owner{}, err
	}
	return owner{e.Key(), e.Rev()}, nil
}
