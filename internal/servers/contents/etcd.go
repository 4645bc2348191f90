package contents

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

// etcdStore is an etcd cluster. A watch on all keys tells its changes.
type etcdStore struct {
	client   *clientv3.Client
	events   clientv3.WatchChan
	revision int64 // of the last event
	touched  map[string]*etcdKey
}

// etcdKey has the values of a key at the mark and now. Either is nil if the key did not exist.
type etcdKey struct{ was, now *mvccpb.KeyValue }

// openEtcd returns a store only for the leader, since all members have the same data.
func openEtcd(ctx context.Context, url string) ([]store, error) {
	c, err := clientv3.New(clientv3.Config{Endpoints: []string{url}, Logger: zap.NewNop()})
	if err != nil {
		return nil, err
	}
	status, err := c.Status(ctx, url)
	if err != nil || status.Leader != status.Header.MemberId {
		return nil, errors.Join(err, c.Close())
	}
	e := &etcdStore{client: c, touched: map[string]*etcdKey{}}
	e.events = c.Watch(c.Ctx(), "", clientv3.WithPrefix(), clientv3.WithPrevKV(), clientv3.WithCreatedNotify())
	created := <-e.events
	e.revision = created.Header.GetRevision()
	return []store{e}, created.Err()
}

// listen reads the events up to the cluster's current revision.
func (e *etcdStore) listen(ctx context.Context) error {
	current, err := e.client.Get(ctx, "lockcheck", clientv3.WithCountOnly())
	for err == nil && e.revision < current.Header.Revision {
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case answer, open := <-e.events:
			if err = answer.Err(); !open {
				return errors.New("the watch has ended")
			}
			for _, event := range answer.Events {
				key := cmp.Or(e.touched[string(event.Kv.Key)], &etcdKey{was: event.PrevKv})
				if key.now = event.Kv; event.Type == clientv3.EventTypeDelete {
					key.now = nil
				}
				e.touched[string(event.Kv.Key)], e.revision = key, event.Kv.ModRevision
			}
		}
	}
	return err
}

// takeStock has nothing to do, because the watch misses no change.
func (*etcdStore) takeStock(context.Context) error { return nil }

func etcdRows(kv *mvccpb.KeyValue) []Row {
	if kv == nil {
		return nil
	}
	return []Row{{KeyColumn: string(kv.Key), ValueColumn: string(kv.Value)}}
}

func (e *etcdStore) changes(ctx context.Context) (all []Change, err error) {
	if err := e.listen(ctx); err != nil {
		return nil, err
	}
	for _, name := range slices.Sorted(maps.Keys(e.touched)) {
		key := e.touched[name]
		like := Change{Table: Pattern(name), Key: []string{KeyColumn}, Expires: key.was.GetLease() != 0, source: name}
		if id := key.now.GetLease(); id != 0 {
			lease, err := e.client.TimeToLive(ctx, clientv3.LeaseID(id))
			if err != nil {
				return nil, err
			}
			like.Expires, like.Left = true, time.Duration(max(lease.TTL, 0)+1)*time.Second // etcd rounds down
		}
		changed := pair(like, etcdRows(key.was), etcdRows(key.now))
		if changed == nil && key.was.GetLease() != key.now.GetLease() {
			changed = []Change{like.ofKey(name)}
		}
		if all = append(all, changed...); changed == nil {
			delete(e.touched, name)
		}
	}
	return all, nil
}

func (e *etcdStore) undo(ctx context.Context, changes []Change) (err error) {
	for _, c := range changes {
		name := c.source.(string)
		if was := e.touched[name].was; was == nil {
			_, err = e.client.Delete(ctx, name)
		} else {
			_, err = e.client.Put(ctx, name, string(was.Value), clientv3.WithLease(clientv3.LeaseID(was.Lease)))
		}
		if errors.Is(err, rpctypes.ErrLeaseNotFound) { // the key has ended with its session
			e.touched[name].was = nil
		} else if err != nil {
			return err
		}
	}
	return nil
}

func (e *etcdStore) close() error { return e.client.Close() }

func (e *etcdStore) wipe(ctx context.Context) error {
	_, err := e.client.Delete(ctx, "", clientv3.WithPrefix())
	return err
}
