// Command kubernetes tests the leader election of k8s.io/client-go on a Lease. The lock is
// held by the leader.
//
// Its timings have the proportions of the defaults, which are 15, 10 and 2 seconds. A
// Lease states its duration in whole seconds.
package main

import (
	"context"
	"crypto/sha256"
	"errors"
	"flag"
	"fmt"
	"math"
	"net/url"
	"strconv"
	"time"

	coordination "k8s.io/api/coordination/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	client "k8s.io/client-go/kubernetes/typed/coordination/v1"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/leaderelection"
	"k8s.io/client-go/tools/leaderelection/resourcelock"

	"github.com/lockcheck/lockcheck/clients/go/adapter"
)

func main() {
	transitions := flag.Bool("transitions", false, "use the Lease's leaseTransitions as the fencing token, not its resourceVersion")
	flag.Parse()
	adapter.Main(adapter.Adapter{
		Name: "client-go", Module: "k8s.io/client-go",
		Capabilities: []string{"wait", "token", "lease", "lost", "keepalive"},
		Open: func(ctx context.Context, c adapter.Config) (adapter.Lock, error) {
			return open(ctx, c, *transitions)
		},
	})
}

type lock struct {
	process     string
	duration    time.Duration // of a Lease
	client      client.CoordinationV1Interface
	transitions bool
	candidacies int // number of electors so far
	held        map[string]*candidacy
	// refused keeps the elector of a refused acquire for the next acquire. An elector takes over only after it has
	// watched the Lease stay unchanged for the whole duration, so a new elector would never succeed in a try.
	refused map[string]*candidacy
}

// candidacy is an elector from its start to its end.
type candidacy struct {
	*leaderelection.LeaderElector
	leading chan context.Context // receives the context in which this client leads
	lost    <-chan struct{}      // closed when the elector says that it does not lead any more
	ended   chan struct{}
	record
}

// namespace is where the Leases are.
const namespace = "default"

func open(ctx context.Context, c adapter.Config, transitions bool) (adapter.Lock, error) {
	l := &lock{
		process: c.Process, transitions: transitions, held: map[string]*candidacy{}, refused: map[string]*candidacy{},
		duration: time.Duration(math.Ceil(c.TTL.Seconds())) * time.Second,
	}
	server, err := url.Parse(c.URLs[len(c.URLs)-1]) // the first is that of its etcd server
	if err != nil {
		return nil, err
	}
	if server.Scheme == "kubernetes" {
		server.Scheme = "http" // kubectl proxy
	}
	token, _ := server.User.Password()
	l.client, err = client.NewForConfig(&rest.Config{
		Host: server.Scheme + "://" + server.Host, BearerToken: token,
		TLSClientConfig: rest.TLSClientConfig{Insecure: server.Scheme == "https"},
		Timeout:         max(time.Second, l.renewDeadline()/2),                    // as resourcelock.NewFromKubeconfig sets it
		QPS:             -1,                                                       // the default limit suits the default timings only
		ContentConfig:   rest.ContentConfig{ContentType: runtime.ContentTypeJSON}, // lockcheck's own server of Leases reads nothing else
	})
	if err != nil {
		return nil, err
	}
	_, err = l.client.Leases(namespace).Get(ctx, "lockcheck", metav1.GetOptions{})
	if apierrors.IsNotFound(err) {
		err = nil // the server has answered
	}
	return l, err
}

func (l *lock) renewDeadline() time.Duration { return l.duration * 10 / 15 }
func (l *lock) retryPeriod() time.Duration   { return l.duration * 2 / 15 }

func (l *lock) Acquire(ctx context.Context, key string, wait time.Duration) (adapter.Grant, error) {
	asked := time.Now()
	c, err := l.candidacyFor(key)
	if err != nil {
		return adapter.Grant{}, err
	}
	c.stand(wait == 0)
	if wait > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, wait)
		defer cancel()
	}
	select {
	case leads := <-c.leading:
		c.lost = leads.Done()
		l.held[key] = c
		token, err := strconv.ParseInt(c.granted.ResourceVersion, 10, 64)
		if l.transitions {
			token = int64(*c.granted.Spec.LeaseTransitions)
		}
		return adapter.Grant{Token: token, Lease: c.requested.Sub(asked) + l.duration, Lost: c.lost}, err
	case <-ctx.Done():
	case <-c.ended:
	}
	c.cancel()
	<-c.ended
	if c.unknown != nil || c.IsLeader() {
		return adapter.Grant{}, errors.Join(errors.New("nobody knows whether it was elected"), c.unknown)
	}
	l.refused[key] = c
	if c.interrupted && ctx.Err() == nil {
		return l.Acquire(ctx, key, wait)
	}
	return adapter.Grant{}, adapter.ErrBusy
}

// candidacyFor removes the candidacy for a key from refused and returns it. If there is none, it returns a new one.
func (l *lock) candidacyFor(key string) (*candidacy, error) {
	if c := l.refused[key]; c != nil {
		delete(l.refused, key)
		return c, nil
	}
	l.candidacies++
	c := &candidacy{leading: make(chan context.Context, 1)}
	c.identity = fmt.Sprintf("%s_%d", l.process, l.candidacies)
	c.LeasesGetter = l.client
	var err error
	c.LeaderElector, err = leaderelection.NewLeaderElector(leaderelection.LeaderElectionConfig{
		Lock: &resourcelock.LeaseLock{
			LeaseMeta:  metav1.ObjectMeta{Namespace: namespace, Name: fmt.Sprintf("lockcheck-%x", sha256.Sum224([]byte(key)))},
			Client:     &c.record,
			LockConfig: resourcelock.ResourceLockConfig{Identity: c.identity},
		},
		LeaseDuration: l.duration, RenewDeadline: l.renewDeadline(), RetryPeriod: l.retryPeriod(),
		ReleaseOnCancel: true,
		Callbacks: leaderelection.LeaderCallbacks{
			OnStartedLeading: func(leads context.Context) { c.leading <- leads },
			OnStoppedLeading: func() {},
		},
	})
	return c, err
}

// stand starts the elector. If once is set, the elector gives up when another client leads.
func (c *candidacy) stand(once bool) {
	ctx, cancel := context.WithCancel(context.Background())
	c.cancel = cancel
	c.once = once
	c.interrupted = false
	c.ended = make(chan struct{})
	go func() {
		defer close(c.ended)
		c.Run(ctx)
	}()
}

// Release ends the elector, as the end of a program does.
func (l *lock) Release(ctx context.Context, key string) error {
	c := l.held[key]
	if c == nil {
		return adapter.ErrNotHeld
	}
	delete(l.held, key)
	c.cancel()
	<-c.ended
	switch leader := c.GetLeader(); {
	case leader == "":
		return nil
	case !c.IsLeader():
		return fmt.Errorf("%w: %s leads", adapter.ErrNotHeld, leader)
	}
	return errors.New("the Lease could not be released")
}

// Check reports what the application knows: its context ends when it does not lead any more.
func (l *lock) Check(key string) bool {
	c := l.held[key]
	if c == nil {
		return false
	}
	select {
	case <-c.lost:
		return false
	default:
		return true
	}
}

// record passes requests on, and remembers those by which a client was elected.
//
// An elector cannot try once. So during a try, Get cancels the elector if the Lease names another leader. A cancelled
// elector still calls Update if it considers that Lease expired. Acquire then starts the elector again, and Get lets
// that version of the Lease pass.
type record struct {
	client.LeasesGetter
	client.LeaseInterface
	granted   *coordination.Lease // as the server stored it when the client was elected
	requested time.Time           // when the client sent that request
	unknown   error               // of a request that may have taken effect

	identity    string
	cancel      context.CancelFunc // of the elector
	once        bool               // this acquire is a try
	interrupted bool               // the elector called Update after it was cancelled
	expired     string             // resourceVersion of the Lease in that call
}

func (r *record) Leases(namespace string) client.LeaseInterface {
	r.LeaseInterface = r.LeasesGetter.Leases(namespace)
	return r
}

func (r *record) Get(ctx context.Context, name string, o metav1.GetOptions) (*coordination.Lease, error) {
	lease, err := r.LeaseInterface.Get(ctx, name, o)
	trying := r.once && r.granted == nil
	if err == nil && trying && r.anotherLeads(lease) {
		r.cancel()
	}
	return lease, err
}

func (r *record) anotherLeads(lease *coordination.Lease) bool {
	leader := resourcelock.LeaseSpecToLeaderElectionRecord(&lease.Spec).HolderIdentity
	return leader != "" && leader != r.identity && lease.ResourceVersion != r.expired
}

func (r *record) Create(ctx context.Context, lease *coordination.Lease, o metav1.CreateOptions) (*coordination.Lease, error) {
	begin := time.Now()
	stored, err := r.LeaseInterface.Create(ctx, lease, o)
	return r.note(begin, stored, err)
}

func (r *record) Update(ctx context.Context, lease *coordination.Lease, o metav1.UpdateOptions) (*coordination.Lease, error) {
	if r.granted == nil && ctx.Err() != nil {
		r.interrupted = true
		r.expired = lease.ResourceVersion
		return nil, ctx.Err()
	}
	begin := time.Now()
	stored, err := r.LeaseInterface.Update(ctx, lease, o)
	return r.note(begin, stored, err)
}

func (r *record) note(begin time.Time, stored *coordination.Lease, err error) (*coordination.Lease, error) {
	switch {
	case r.granted != nil:
	case err == nil:
		r.granted, r.requested = stored, begin
	case !apierrors.IsConflict(err) && !apierrors.IsAlreadyExists(err):
		r.unknown = err
	}
	return stored, err
}
